#include "harness/support/result.h"

namespace causalcheck {

std::string_view to_string(ErrorCode code) {
  switch (code) {
    case ErrorCode::kRejected:
      return "rejected";
    case ErrorCode::kUnavailable:
      return "unavailable";
    case ErrorCode::kDeadline:
      return "deadline";
    case ErrorCode::kConnectionLost:
      return "connection-lost";
    case ErrorCode::kUndecodable:
      return "undecodable";
  }
  return "unknown";
}

}  // namespace causalcheck
