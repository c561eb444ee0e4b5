#pragma once

#include "adapters/hosts/s3_endpoint/bucket/buckets.h"

// Each of these responds with one page.

namespace causalcheck::s3 {

[[nodiscard]] Response list_objects(const Bucket& bucket, const Request& request,
                                    const Liberties& liberties, bool is_stale);
[[nodiscard]] Response list_versions(const Bucket& bucket, const Request& request,
                                     const Liberties& liberties);
[[nodiscard]] Response list_uploads(const Bucket& bucket, const Request& request,
                                    const Liberties& liberties);
[[nodiscard]] Response list_parts(const Upload& upload, const Request& request,
                                  const Liberties& liberties);

}  // namespace causalcheck::s3
