#pragma once

#include <string>
#include <string_view>

namespace causalcheck {

/// A mark of this process and of now, another one each time, for the names of what it writes into a
/// store of somebody else's: lower-case letters, digits and '_', at most 42 of them.
///
/// A program that is killed removes nothing. By the mark the next one knows what is ours, and of
/// whom nobody is left.
[[nodiscard]] std::string make_owner_mark();

/// Whether `mark` is one of ours whose program is gone: one of this machine that does not run any
/// more, or one of another machine whose run began more than a day ago.
[[nodiscard]] bool is_abandoned(std::string_view mark);

}  // namespace causalcheck
