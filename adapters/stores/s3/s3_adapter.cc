#include "adapters/stores/s3/s3_adapter.h"

#include "adapters/stores/s3/started_s3.h"
#include "adapters/support/remote/tls.h"

namespace causalcheck {

namespace {

template <class Made>
Result<std::unique_ptr<Backend>> make(const S3Settings& settings, const BackendUrl& url) {
  if (settings.server != S3Server::kNone) return StartedS3<Made>::start(settings, url);
  return S3Backend<Made>::connect(settings);
}

}  // namespace

const AdapterKind& s3_adapter() {
  static const AdapterKind kKind = {
      "s3",
      "objects in an S3 bucket: a log of conditional creates, or keys that are overwritten",
      "s3://HOST:PORT/BUCKET",
      {kReadsSetting,
       kKeepsSetting,
       {"probe", "report|strict",
        "whether a store that ignores conditional creates is fuzzed anyway, or refused"},
       {"sign", "yes|no", "whether requests carry a signature, when there are credentials"},
       {"server", "none|miniflare|s3rver", "the store to start, when no address is given"},
       {"style", "path|virtual", "whether requests go to HOST/BUCKET or to BUCKET.HOST"},
       kTlsSetting,
       kCaSetting,
       kCertSetting,
       kKeySetting},
      &make_s3_backend};
  return kKind;
}

Result<std::unique_ptr<Backend>> make_s3_backend(const BackendUrl& url) {
  const Result<S3Settings> settings = read_s3_settings(url);
  if (settings.has_error()) return settings.error();
  return settings->keeps == Keeps::kLatest ? make<KeyValueBackend>(*settings, url)
                                           : make<ObjectLog>(*settings, url);
}

}  // namespace causalcheck
