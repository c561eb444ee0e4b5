#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapters/hosts/s3_endpoint/bucket/message.h"

// What a request asks for, whether that is implemented, and whether S3 would accept it.
// libraries/python/causalcheck/_requests.py has the same rules.

namespace causalcheck::s3 {

enum class Operation : std::uint8_t {
  kGetObject,
  kPutObject,
  kCopyObject,
  kDeleteObject,
  kDeleteObjects,
  kCreateBucket,
  kHeadBucket,
  kGetBucketLocation,
  kGetBucketVersioning,
  kPutBucketVersioning,
  kListObjects,
  kListObjectVersions,
  kCreateMultipartUpload,
  kUploadPart,
  kCompleteMultipartUpload,
  kAbortMultipartUpload,
  kListParts,
  kListMultipartUploads,
};

[[nodiscard]] std::optional<Operation> operation_of(const Request& request);

/// The part of a request that is not implemented, in words. If there is none, it has an operation.
[[nodiscard]] std::optional<std::string> unimplemented_part(const Request& request);

/// The code of the error 400 for a request that exceeds a limit or has a wrong checksum.
[[nodiscard]] std::optional<std::string> why_invalid(const Request& request);

}  // namespace causalcheck::s3
