#include "adapters/stores/s3/s3_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "adapters/support/http/throttling.h"
#include "adapters/support/remote/clear_text.h"
#include "adapters/support/servers/owner_mark.h"
#include "adapters/support/servers/retry.h"
#include "harness/run/schedule/backoff.h"
#include "harness/run/schedule/steady_runtime.h"

namespace causalcheck {
namespace {

using std::chrono::nanoseconds;

// A feed's receive waits for less long than an answer may take, and what it began, it ends.
constexpr nanoseconds kLookLeast = std::chrono::milliseconds(400);
// A drain has no deadline, and one answer that never comes must not hold it up for ever.
constexpr nanoseconds kLookMost = std::chrono::seconds(5);
// For what no client waits for.
constexpr nanoseconds kForgetWait = std::chrono::seconds(20);

constexpr int kConflict = 409;

// The text of an element of an error; empty where there is none, or none that is a name.
std::string_view element(const HttpAnswer& answer, std::string_view name) {
  const std::string_view body = answer.body;
  const std::size_t open = body.find(fmt::format("<{}>", name));
  if (open == std::string_view::npos) return {};
  const std::string_view rest = body.substr(open + name.size() + 2);
  const std::string_view text = rest.substr(0, rest.find("</"));
  const bool is_name = std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
  });
  return is_name && text.size() < 100 ? text : std::string_view();
}

std::string_view code_of(const HttpAnswer& answer) { return element(answer, "Code"); }

std::string text_of(const HttpAnswer& answer) {
  std::string text = std::to_string(answer.status);
  if (const std::string_view code = code_of(answer); !code.empty())
    text += fmt::format(" {}", code);
  if (const std::string_view region = element(answer, "Region"); !region.empty()) {
    text += fmt::format(" (it is in the region {}: set AWS_REGION)", region);
  }
  if (answer.status == 400 && code_of(answer).empty()) {
    text += " (without an S3 error code; a port that expects TLS needs tls=on)";
  }
  return text;
}

// Refused before anything happened.
bool is_refusal(int status) {
  switch (status) {
    case 400:
    case 401:
    case 403:
    case 404:
    case 405:
    case 411:
    case 413:
    case 501:
      return true;
    default:
      return status >= 300 && status < 400;
  }
}

// What an answer to a DELETE says.
bool is_gone(const HttpAnswer& answer) {
  return (answer.status >= 200 && answer.status < 300) ||
         (answer.status == 404 && code_of(answer) != "NoSuchBucket");
}

Error problem_of(const HttpAnswer& answer, std::string_view where) {
  return Error(is_refusal(answer.status) ? ErrorCode::kRejected : ErrorCode::kConnectionLost,
               fmt::format("{} answered {}", where, text_of(answer)));
}

HttpServer server_of(const S3Bucket& bucket) {
  return {bucket.is_virtual_host ? bucket.name + "." + bucket.authority : bucket.authority,
          {},
          bucket.tls};
}

// Without the scheme's own port: some stores find the bucket, or check the signature, only so.
std::string_view host_header(const HttpServer& server) {
  std::string_view host = server.authority;
  const std::string_view port = server.tls ? ":443" : ":80";
  if (host.ends_with(port)) host.remove_suffix(port.size());
  return host;
}

}  // namespace

Result<Created> created_of(const HttpAnswer& answer, std::string_view where) {
  switch (answer.status) {
    case 200:
    case 201:
    case 204:
      return Created::kCreated;
    case 304:
    case 412:
      return Created::kTaken;
    case kConflict:
      return Error(ErrorCode::kConnectionLost,
                   fmt::format("{} answered {}: another create of this key was under way", where,
                               text_of(answer)));
    default:
      return problem_of(answer, where);
  }
}

S3Store::S3Store(S3Bucket bucket) : bucket_(std::move(bucket)), origin_(server_of(bucket_)) {
  if (bucket_.tls || bucket_.credentials.empty()) return;
  if (const Attempt<Endpoint> server = parse_endpoint(bucket_.authority)) {
    warn_of_clear_text(*server,
                       bucket_.credentials.session_token.empty()
                           ? "signed requests and the access key's id"
                           : "signed requests and the session token",
                       "add tls=on");
  }
}

std::string S3Store::where() const {
  return fmt::format("s3://{}/{}", bucket_.authority, bucket_.name);
}

std::string S3Store::path_of(std::string_view object) const {
  const std::string path = "/" + percent_encode(object, Slashes::kKeep);
  if (bucket_.is_virtual_host) return path;
  return "/" + bucket_.name + (object.empty() ? "" : path);
}

std::string S3Store::target_of(std::string_view key) const {
  return path_of(folder_ + std::string(key));
}

void S3Store::use_folder(std::string folder) {
  const std::lock_guard lock(mutex_);
  folder_ = std::move(folder);
  acknowledged_.clear();
}

void S3Store::send_through(const Runtime& runtime, HttpServer way) {
  const std::lock_guard lock(mutex_);
  // A way that is there already is the same one, and may be in use.
  std::unique_ptr<HttpOrigin>& origin = routed_[&runtime];
  if (origin == nullptr) origin = std::make_unique<HttpOrigin>(std::move(way));
}

void S3Store::send_straight() {
  const std::lock_guard lock(mutex_);
  routed_.clear();
}

HttpOrigin& S3Store::origin_of(const Runtime& runtime) {
  const std::lock_guard lock(mutex_);
  const auto found = routed_.find(&runtime);
  return found == routed_.end() ? origin_ : *found->second;
}

Result<HttpAnswer> S3Store::send(HttpRequest request, const Runtime& runtime, nanoseconds limit,
                                 Repeat repeat) {
  if (!bucket_.credentials.empty()) {
    sign_v4(request, host_header(destination()), bucket_.credentials, sigv4_timestamp());
  }
  return send_with_backoff(origin_of(runtime), request, limit, [repeat](const HttpAnswer& answer) {
    if (answer.status != kTooManyRequests) return Throttled::kNo;
    return repeat == Repeat::kNo ? Throttled::kOnce : Throttled::kRepeatable;
  });
}

Result<Created> S3Store::create_if_absent(std::string_view key, std::string_view content,
                                          Runtime& runtime, Time deadline) {
  const auto put = [&] {
    return send({"PUT", target_of(key), {{"If-None-Match", "*"}}, content}, runtime,
                deadline - runtime.now());
  };
  Result<HttpAnswer> answer = put();
  Backoff backoff;
  while (answer.has_value() && answer->status == kConflict && backoff.sleep(runtime, deadline)) {
    Result<HttpAnswer> retried = put();
    // A retry that was not sent says nothing about the requests before it.
    if (retried.has_error() && retried.error().code == ErrorCode::kUnavailable) break;
    answer = std::move(retried);
  }
  if (answer.has_error()) return answer.error();
  const Result<Created> created = created_of(*answer, where());
  if (created.has_error()) return created;
  if (*created == Created::kTaken) return taken_by(key, content, runtime, deadline);
  acknowledge(key);
  return created;
}

Result<Created> S3Store::taken_by(std::string_view key, std::string_view content, Runtime& runtime,
                                  Time deadline) {
  std::string found;
  const Result<bool> got = get_into(key, found, runtime, deadline);
  if (got.has_error()) {
    return Error(ErrorCode::kConnectionLost,
                 fmt::format("the key is taken, and whether by this very create, sent twice on its "
                             "way, is open: {}",
                             got.error().text));
  }
  const bool is_ours = *got && found == content && acknowledge(key);
  return is_ours ? Created::kCreated : Created::kTaken;
}

bool S3Store::acknowledge(std::string_view key) {
  const std::lock_guard lock(mutex_);
  return acknowledged_.emplace(key).second;
}

Result<std::optional<S3Content>> S3Store::read(std::string_view key, Runtime& runtime,
                                               Time deadline) {
  const nanoseconds limit =
      std::clamp<nanoseconds>(deadline - runtime.now(), kLookLeast, kLookMost);
  Result<HttpAnswer> answer = send({"GET", target_of(key), {}, {}}, runtime, limit);
  if (answer.has_error()) return std::move(answer).error();
  if (answer->status == 200) {
    return std::optional<S3Content>({std::move(answer->body), std::move(answer->tag)});
  }
  if (answer->status == 404 && code_of(*answer) != "NoSuchBucket") {
    return std::optional<S3Content>();
  }
  return problem_of(*answer, where());
}

Result<std::string> S3Store::put(std::string_view key, std::string_view content,
                                 std::pair<std::string, std::string> condition, Runtime& runtime,
                                 Time deadline) {
  HttpRequest request{"PUT", target_of(key), {}, content};
  if (!condition.first.empty()) request.headers.push_back(std::move(condition));
  Result<HttpAnswer> answer =
      send(std::move(request), runtime, deadline - runtime.now(), Repeat::kNo);
  if (answer.has_error()) return std::move(answer).error();
  const Result<Created> put = created_of(*answer, where());
  if (put.has_error()) return put.error();
  if (*put == Created::kCreated) return std::move(answer->tag);
  return Error(ErrorCode::kRejected, "the key holds something else");
}

Result<void> S3Store::remove(std::string_view key, Runtime& runtime, Time deadline) {
  const Result<HttpAnswer> answer =
      send({"DELETE", target_of(key), {}, {}}, runtime, deadline - runtime.now(), Repeat::kNo);
  if (answer.has_error()) return answer.error();
  if (is_gone(*answer)) return {};
  return problem_of(*answer, where());
}

Result<bool> S3Store::get_into(std::string_view key, std::string& content, Runtime& runtime,
                               Time deadline) {
  Result<std::optional<S3Content>> found = read(key, runtime, deadline);
  if (found.has_error()) return std::move(found).error();
  if (!*found) return false;
  content = std::move((*found)->body);
  return true;
}

Result<std::optional<std::string>> S3Store::get(std::string_view key, Runtime& runtime,
                                                Time deadline) {
  std::string content;
  const Result<bool> found = get_into(key, content, runtime, deadline);
  if (found.has_error()) return found.error();
  if (!*found) return std::optional<std::string>();
  return std::optional<std::string>(std::move(content));
}

Result<std::vector<std::string>> S3Store::list(std::string_view prefix, Runtime& runtime,
                                               Time deadline) {
  const std::string whole = folder_ + std::string(prefix);
  const Result<std::vector<S3Object>> objects = list_whole("list-type=2", whole, runtime, deadline);
  if (objects.has_error()) return objects.error();
  std::vector<std::string> keys;
  keys.reserve(objects->size());
  for (const S3Object& one : *objects) keys.push_back(one.key.substr(folder_.size()));
  std::sort(keys.begin(), keys.end());
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

Result<std::vector<S3Object>> S3Store::list_whole(std::string_view kind, std::string_view prefix,
                                                  Runtime& runtime, Time deadline) {
  std::vector<S3Object> objects;
  std::set<std::string> pages;
  std::string next;
  do {
    const std::string target = fmt::format("{}?{}&prefix={}{}", path_of({}), kind,
                                           percent_encode(prefix, Slashes::kEncode), next);
    const Result<HttpAnswer> answer =
        send({"GET", target, {}, {}}, runtime,
             std::min<nanoseconds>(deadline - runtime.now(), kLookMost));
    if (answer.has_error()) return answer.error();
    if (answer->status != 200 || !code_of(*answer).empty()) return problem_of(*answer, where());
    std::optional<S3Listing> page = parse_listing(answer->body);
    // A page may be empty and not the last one. One that was there before leads round and round.
    if (!page || (!page->next.empty() && !pages.insert(page->next).second)) {
      return Error(ErrorCode::kUndecodable, where() + " answered a listing that is none");
    }
    for (S3Object& one : page->objects) {
      if (one.key.starts_with(prefix)) objects.push_back(std::move(one));
    }
    next = std::move(page->next);
  } while (!next.empty());
  return objects;
}

Result<void> S3Store::remove_whole(std::string_view prefix,
                                   const std::function<bool(std::string_view key)>& spares) {
  SteadyRuntime clock;
  // 501 is a refusal: a store that knows no versioning says so.
  const auto ask = [&](const char* method, const std::string& target) {
    return with_retries([&]() -> Result<HttpAnswer> {
      Result<HttpAnswer> answer = send({method, target, {}, {}}, clock, kForgetWait);
      if (answer.has_error() || answer->status < 300 || is_refusal(answer->status)) return answer;
      return problem_of(*answer, where());
    });
  };
  if (!keeps_versions_) {
    const Result<HttpAnswer> answer = ask("GET", path_of({}) + "?versioning");
    if (answer.has_error()) return answer.error();
    keeps_versions_ = answer->status == 200 && keeps_versions(answer->body);
  }
  const Result<std::vector<S3Object>> objects = with_retries([&] {
    return list_whole(*keeps_versions_ ? "versions" : "list-type=2", prefix, clock,
                      clock.now() + kForgetWait);
  });
  if (objects.has_error()) return objects.error();
  for (const S3Object& one : *objects) {
    if (spares(one.key)) continue;
    std::string target = path_of(one.key);
    if (!one.version.empty()) {
      target += "?versionId=" + percent_encode(one.version, Slashes::kEncode);
    }
    const Result<HttpAnswer> answer = ask("DELETE", target);
    if (answer.has_error()) return answer.error();
    if (!is_gone(*answer)) return problem_of(*answer, where());
  }
  return {};
}

Result<void> S3Store::forget(std::string_view prefix) {
  const auto none = [](std::string_view) { return false; };
  if (Result<void> gone = remove_whole(folder_ + std::string(prefix), none); gone.has_error()) {
    return gone;
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(acknowledged_, [&](const std::string& key) { return key.starts_with(prefix); });
  return {};
}

Result<void> S3Store::forget_abandoned() {
  // A mark belongs to many keys in a row, and to look for its process takes a while.
  std::string last;
  bool abandoned = false;
  return remove_whole(kS3Folder, [&](std::string_view key) {
    const std::string_view rest = key.substr(kS3Folder.size());
    const std::string_view mark = rest.substr(0, rest.find('/'));
    if (mark != last) {
      last = mark;
      abandoned = is_abandoned(mark);
    }
    return !abandoned;
  });
}

}  // namespace causalcheck
