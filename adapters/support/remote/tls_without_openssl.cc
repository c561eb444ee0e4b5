#include "adapters/support/remote/tls.h"

namespace causalcheck {

Result<std::shared_ptr<const TlsContext>> TlsContext::load(TlsFiles) {
  return Error(ErrorCode::kRejected,
               "this build has no TLS, because OpenSSL was missing; install the package libssl-dev "
               "and build again");
}

}  // namespace causalcheck
