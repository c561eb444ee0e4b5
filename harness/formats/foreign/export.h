#pragma once

#include <string>

#include "checker/history.h"
#include "harness/formats/foreign/foreign_history.h"
#include "harness/support/refusal.h"

namespace causalcheck::foreign {

/// A history of ours as another tool reads it: topics are keys, clients are sessions, each
/// operation is a transaction, and the drain is left out.
///
/// Values are numbers. Where slots are known the larger one is the later version, so that
/// `--versions ascending` judges by them. Formats: plume, dbcop and jepsen. The first two have no
/// word for an unknown outcome: such a write is left out, or is a session of its own when somebody
/// read it. A client that reads while a write of its own is open does two things at once, and these
/// tools know no such client: jepsen gets a further process, and for the others such a read is left
/// out where it fits neither before nor after the write.
///
/// A feed is no register: jepsen has it as messages that are sent and polled, in the form of its
/// Kafka tests. Errors: a feed in another format.
[[nodiscard]] Attempt<std::string> export_history(const History& history, Format format);

}  // namespace causalcheck::foreign
