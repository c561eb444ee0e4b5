#pragma once

#include <string>

#include "checker/history.h"

/// Names as they stand in a sentence. One that could be taken for a number, or for a word of the
/// sentence, says what it names: "message 7", "client \"7-b\"".
namespace causalcheck::told {

/// "nothing" for kNothing.
std::string name(MessageId message, const History& history);
/// "the drain" for kDrainClient.
std::string client(ClientId id, const History& history);
std::string topic_name(TopicId id, const History& history);
/// The message of `o`, which is called a delete where it is one.
std::string message_of(const Operation& o, const History& history);
/// "[3..9]"; open to the right when it has no end.
std::string span(Position start, Position end);

}  // namespace causalcheck::told
