#pragma once

#include "checker/invocation.h"

namespace causalcheck {

/// Of a table with revisions: moves the result of a put to ApiReply::revision, and takes the values
/// of a read out of `{value, revision}` and `[value, revision]`.
void take_revisions(ApiCall& call);

}  // namespace causalcheck
