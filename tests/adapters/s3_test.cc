// S3: signatures, what is made of each answer, the start-up probe, and two real stores, of which
// one ignores the condition of a create.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/s3/s3_listing.h"
#include "adapters/stores/s3/s3_probe.h"
#include "adapters/stores/s3/s3_settings.h"
#include "adapters/stores/s3/s3_store.h"
#include "adapters/stores/s3/sigv4.h"
#include "adapters/support/servers/owner_mark.h"
#include "harness/run/schedule/steady_runtime.h"
#include "harness/store/server_logs.h"
#include "tests/adapters/byte_server.h"
#include "tests/adapters/campaign_on.h"
#include "tests/adapters/far_deadline.h"
#include "tests/adapters/killed_writer.h"
#include "tests/adapters/needs_program.h"
#include "tests/plain_runtime.h"
#include "tests/scripted_store.h"

namespace causalcheck {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// The examples of AWS's documentation, "Signature Calculations for the Authorization Header"; the
// last one is ours. All were computed a second time with Python's hmac.
struct SigningExample {
  HttpRequest request{};
  std::string session_token{};
  std::string signed_headers{};
  std::string signature{};
};

TEST(SigV4, SignsAsTheDocumentationDoes) {
  const std::string authority = "examplebucket.s3.amazonaws.com";
  const std::vector<SigningExample> examples = {
      {{"GET", "/test.txt", {{"Range", "bytes=0-9"}}, {}},
       "",
       "host;range;x-amz-content-sha256;x-amz-date",
       "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"},
      {{"PUT",
        "/test%24file.text",
        {{"Date", "Fri, 24 May 2013 00:00:00 GMT"}, {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
        "Welcome to Amazon S3."},
       "",
       "date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
       "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"},
      {{"GET", "/?lifecycle", {}, {}},
       "",
       "host;x-amz-content-sha256;x-amz-date",
       "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"},
      {{"GET", "/?prefix=J&max-keys=2", {}, {}},
       "",
       "host;x-amz-content-sha256;x-amz-date",
       "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"},
      {{"PUT",
        "/run%252F1/x/log/00000000000000000000",
        {{"If-None-Match", "*"}},
        std::string_view("\0\xFF", 2)},
       "TOKEN",
       "host;if-none-match;x-amz-content-sha256;x-amz-date;x-amz-security-token",
       "05a84b689266725196336cf144ac7b87a283119ac6410626f77f7c5120d1cc24"}};
  for (const SigningExample& example : examples) {
    S3Credentials credentials;
    credentials.access_key = "AKIAIOSFODNN7EXAMPLE";
    credentials.secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
    credentials.session_token = example.session_token;
    HttpRequest request = example.request;
    sign_v4(request, authority, credentials, "20130524T000000Z");
    const auto& [name, value] = request.headers.back();
    EXPECT_EQ(name, "Authorization");
    EXPECT_EQ(value,
              "AWS4-HMAC-SHA256 "
              "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,SignedHeaders=" +
                  example.signed_headers + ",Signature=" + example.signature)
        << example.request.method << " " << example.request.target;
  }
}

TEST(SigV4, ATimestampIsDateAndTimeInUtc) {
  EXPECT_THAT(sigv4_timestamp(), testing::MatchesRegex("20[0-9]{6}T[0-9]{6}Z"));
}

std::string create_answered_with(int status) {
  const Result<Created> made = created_of({status, "<Error><Code>Reason</Code></Error>"}, "there");
  if (made.has_value()) return *made == Created::kCreated ? "created" : "taken";
  EXPECT_THAT(made.error().text, HasSubstr("there answered " + std::to_string(status)));
  return std::string(to_string(made.error().code));
}

// 412 is taken, 304 on a PUT is 412 in disguise, and 409 is neither taken nor
// made.
TEST(S3Store, EachAnswerToACreateMeansOneThing) {
  for (const int status : {200, 201, 204})
    EXPECT_EQ(create_answered_with(status), "created") << status;
  for (const int status : {304, 412}) EXPECT_EQ(create_answered_with(status), "taken") << status;
  for (const int status : {400, 401, 403, 404, 405, 411, 413, 501, 301, 302, 307, 308}) {
    EXPECT_EQ(create_answered_with(status), "rejected") << status;
  }
  for (const int status : {409, 408, 429, 500, 502, 503, 504, 599, 299, 418}) {
    EXPECT_EQ(create_answered_with(status), "connection-lost") << status;
  }
}

std::string http_response(int status, const std::string& body) {
  return "HTTP/1.1 " + std::to_string(status) +
         " Said\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

S3Bucket bucket_at(const ByteServer& server) { return {server.authority(), "bkt", {}}; }

TEST(S3Store, ACreateIsOneConditionalPut) {
  ByteServer server({{http_response(200, "")}});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  EXPECT_EQ(*store.create_if_absent("run%2F1/log/0", "content", runtime, kFar), Created::kCreated);
  EXPECT_THAT(server.received(), testing::StartsWith("PUT /bkt/run%252F1/log/0 HTTP/1.1\r\n"));
  EXPECT_THAT(server.received(), HasSubstr("\r\nIf-None-Match: *\r\n"));
  EXPECT_THAT(server.received(), testing::EndsWith("\r\n\r\ncontent"));
}

TEST(S3Store, CleaningUpGoesOnAfterServerErrors) {
  const std::string busy = http_response(503, "<Error><Code>SlowDown</Code></Error>");
  const std::string listing = http_response(
      200, "<ListBucketResult><Contents><Key>p/a</Key></Contents></ListBucketResult>");
  ByteServer server({{busy, http_response(200, "<VersioningConfiguration/>"), busy, listing, busy,
                      busy, http_response(204, "")}});
  S3Store store(bucket_at(server));
  const Result<void> gone = store.forget("p/");
  EXPECT_TRUE(gone.has_value()) << gone.error().text;
}

/// What becomes of a create that is answered so, one request after another.
std::string created_by(std::vector<std::string> answers) {
  ByteServer server({std::move(answers)});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  const auto made = store.create_if_absent("k", "mine", runtime, runtime.now() + 2s);
  if (made.has_error()) return std::string(to_string(made.error().code));
  return *made == Created::kCreated ? "created" : "taken";
}

// What stands in between may repeat a PUT whose answer was lost: nginx does, with
// `proxy_next_upstream error timeout`, its default.
TEST(S3Store, AKeyThatIsTakenByWhatWasSentIsCreated) {
  EXPECT_EQ(created_by({http_response(412, ""), http_response(200, "mine")}), "created");
  EXPECT_EQ(created_by({http_response(304, ""), http_response(200, "mine")}), "created");
  EXPECT_EQ(created_by({http_response(412, ""), http_response(200, "another's")}), "taken");
  EXPECT_EQ(created_by({http_response(412, ""), http_response(200, "")}), "taken");
  EXPECT_EQ(created_by({http_response(412, ""), http_response(404, "")}), "taken");
  // Nobody knows whose it is.
  EXPECT_EQ(created_by({http_response(412, ""), http_response(503, "")}), "connection-lost");
  EXPECT_EQ(created_by({http_response(412, ""), ByteServer::kHangUp}), "connection-lost");
}

TEST(S3Store, ASecondCreateWithTheSameContentIsNotTheFirstOneSentTwice) {
  ByteServer server({{http_response(200, ""), http_response(412, ""), http_response(200, "mine"),
                      http_response(412, ""), http_response(200, "mine"), http_response(412, ""),
                      http_response(200, "mine")}});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  const auto create = [&](std::string_view key) {
    return *store.create_if_absent(key, "mine", runtime, kFar);
  };
  EXPECT_EQ(create("k"), Created::kCreated);
  EXPECT_EQ(create("k"), Created::kTaken);
  EXPECT_EQ(create("l"), Created::kCreated);
  EXPECT_EQ(create("l"), Created::kTaken);
}

// "On a 409 failure you should retry the upload."
TEST(S3Store, AConflictIsTriedAgainUntilTheDeadline) {
  const std::string conflict =
      http_response(409, "<Error><Code>ConditionalRequestConflict</Code></Error>");
  EXPECT_EQ(created_by({conflict, conflict, http_response(200, "")}), "created");
  EXPECT_EQ(created_by({conflict, http_response(412, ""), http_response(200, "another's")}),
            "taken");
  EXPECT_EQ(created_by({conflict, http_response(412, ""), http_response(200, "mine")}), "created");
  EXPECT_EQ(created_by({conflict, http_response(403, "")}), "rejected");
  // The deadline falls between two requests or into the last one. Either way the outcome is
  // unknown.
  EXPECT_THAT(created_by(std::vector<std::string>(5000, conflict)),
              testing::AnyOf("connection-lost", "deadline"));
}

TEST(S3Store, ACreateWhoseAnswerIsCutOrLateMayHaveHappened) {
  SteadyRuntime runtime;
  ByteServer cut({{"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nha", ByteServer::kHangUp}});
  EXPECT_EQ(S3Store(bucket_at(cut)).create_if_absent("k", "c", runtime, kFar).error().code,
            ErrorCode::kConnectionLost);
  ByteServer silent({{""}});
  const auto late =
      S3Store(bucket_at(silent)).create_if_absent("k", "c", runtime, runtime.now() + 1s);
  EXPECT_EQ(late.error().code, ErrorCode::kDeadline);
}

std::string got(std::vector<std::string> answers) {
  ByteServer server({std::move(answers)});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  const auto answer = store.get("k", runtime, kFar);
  if (answer.has_error()) return std::string(to_string(answer.error().code));
  return answer->has_value() ? "'" + **answer + "'" : "nothing";
}

TEST(S3Store, AGetFindsNothingOnlyWhereTheStoreSaysSo) {
  EXPECT_EQ(got({http_response(200, "content")}), "'content'");
  EXPECT_EQ(got({http_response(200, "")}), "''");
  EXPECT_EQ(got({http_response(404, "<Error><Code>NoSuchKey</Code></Error>")}), "nothing");
  EXPECT_EQ(got({http_response(404, "")}), "nothing");
  EXPECT_EQ(got({http_response(404, "<Error><Code>NoSuchBucket</Code></Error>")}), "rejected");
  EXPECT_EQ(got({http_response(403, "<Error><Code>AccessDenied</Code></Error>")}), "rejected");
  EXPECT_EQ(got({http_response(412, "")}), "connection-lost");
  EXPECT_EQ(got({http_response(503, "<Error><Code>SlowDown</Code></Error>")}), "connection-lost");
  EXPECT_EQ(got({"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", ByteServer::kHangUp}),
            "connection-lost");
}

std::string page(const std::string& keys, const std::string& next) {
  return "<ListBucketResult xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">" + keys +
         (next.empty() ? "<IsTruncated>false</IsTruncated>"
                       : "<IsTruncated>true</IsTruncated><NextContinuationToken>" + next +
                             "</NextContinuationToken>") +
         "</ListBucketResult>";
}

TEST(S3Store, AListingHasAllPagesInByteOrder) {
  ByteServer server(
      {{http_response(200, page("<Contents><Key>p/b&amp;c</Key></Contents>", "to ken/")),
        http_response(
            200,
            page("<Contents><Key>p/a</Key></Contents><Contents><Key>q</Key></Contents>", ""))}});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  EXPECT_THAT(*store.list("p/", runtime, kFar), ElementsAre("p/a", "p/b&c"));
  EXPECT_THAT(server.received(), HasSubstr("GET /bkt?list-type=2&prefix=p%2F HTTP"));
  EXPECT_THAT(server.received(),
              HasSubstr("GET /bkt?list-type=2&prefix=p%2F&continuation-token=to%20ken%2F HTTP"));
}

TEST(S3Store, AnEmptyPageOfAListingIsNotItsLast) {
  const std::string one = "<Contents><Key>p/a</Key></Contents>";
  ByteServer server({{http_response(200, page("", "first")), http_response(200, page("", "second")),
                      http_response(200, page(one, "third")), http_response(200, page("", ""))}});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  EXPECT_THAT(*store.list("p/", runtime, kFar), ElementsAre("p/a"));
}

TEST(S3Store, AListingThatGoesRoundIsNone) {
  ByteServer server({{http_response(200, page("", "a")), http_response(200, page("", "b")),
                      http_response(200, page("", "a"))}});
  S3Store store(bucket_at(server));
  SteadyRuntime runtime;
  EXPECT_EQ(store.list("p/", runtime, kFar).error().code, ErrorCode::kUndecodable);
}

TEST(S3Store, AListingThatIsNoneIsNotAnEmptyOne) {
  for (const std::string& body :
       {std::string(), std::string("<html/>"), std::string("<ListBucketResult>"),
        page("<Contents><Size>1</Size></Contents>", ""),
        std::string("<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>")}) {
    ByteServer server({{http_response(200, body)}});
    S3Store store(bucket_at(server));
    SteadyRuntime runtime;
    const auto listed = store.list("p/", runtime, kFar);
    ASSERT_TRUE(listed.has_error()) << body;
    EXPECT_EQ(listed.error().code, ErrorCode::kUndecodable) << body;
  }
}

// A deletion alone leaves all versions of an object in such a bucket, and one more.
TEST(S3Store, OfABucketThatKeepsVersionsItRemovesThemAll) {
  const std::string status =
      "<VersioningConfiguration><Status>Enabled</Status>"
      "</VersioningConfiguration>";
  const std::string first =
      "<ListVersionsResult><Version><Key>run/a</Key><VersionId>v/1</VersionId></Version>"
      "<IsTruncated>true</IsTruncated><NextKeyMarker>run/a</NextKeyMarker>"
      "<NextVersionIdMarker>v/1</NextVersionIdMarker></ListVersionsResult>";
  const std::string second =
      "<ListVersionsResult><DeleteMarker><Key>run/b</Key><VersionId>v2</VersionId></DeleteMarker>"
      "<IsTruncated>false</IsTruncated></ListVersionsResult>";
  ByteServer server({{http_response(200, status), http_response(200, first),
                      http_response(200, second), http_response(204, ""), http_response(204, "")}});
  S3Store store(bucket_at(server));
  const Result<void> gone = store.forget("run/");
  ASSERT_TRUE(gone.has_value()) << gone.error().text;
  EXPECT_THAT(server.received(), HasSubstr("GET /bkt?versions&prefix=run%2F HTTP"));
  EXPECT_THAT(server.received(), HasSubstr("GET /bkt?versions&prefix=run%2F&key-marker=run%2Fa"
                                           "&version-id-marker=v%2F1 HTTP"));
  EXPECT_THAT(server.received(), HasSubstr("DELETE /bkt/run/a?versionId=v%2F1 HTTP"));
  EXPECT_THAT(server.received(), HasSubstr("DELETE /bkt/run/b?versionId=v2 HTTP"));
}

TEST(S3Settings, RefuseWhatDoesNotFit) {
  const auto refusal = [](const std::string& spec) {
    const auto made = make_backend(spec);
    if (made.has_value()) return std::string("it was taken");
    EXPECT_EQ(made.error().code, ErrorCode::kRejected);
    return made.error().text;
  };
  EXPECT_THAT(refusal("s3"), HasSubstr("s3://HOST:PORT/BUCKET"));
  EXPECT_THAT(refusal("s3://127.0.0.1:9000"), HasSubstr("names no bucket"));
  EXPECT_THAT(refusal("s3://127.0.0.1:9000/a/b"), HasSubstr("names no bucket"));
  EXPECT_THAT(refusal("s3://127.0.0.1/bucket"), HasSubstr("is not HOST:PORT"));
  EXPECT_THAT(refusal("s3://127.0.0.1:9000/b?server=s3rver"), HasSubstr("leave one of them out"));
  EXPECT_THAT(refusal("s3?server=minio"), HasSubstr("server"));
}

using Variables = std::vector<std::pair<const char*, const char*>>;

/// The environment has these variables of AWS, and no others, for as long as it lives.
class Environment {
 public:
  explicit Environment(const Variables& variables) {
    clear();
    for (const auto& [name, value] : variables) ::setenv(name, value, 1);
  }
  ~Environment() { clear(); }
  Environment(const Environment&) = delete;
  Environment& operator=(const Environment&) = delete;

 private:
  static void clear() {
    for (const char* name :
         {"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN",
          "AWS_REGION", "AWS_DEFAULT_REGION", "AWS_PROFILE", "AWS_DEFAULT_PROFILE"}) {
      ::unsetenv(name);
    }
  }
};

S3Credentials credentials_of(Variables variables) {
  variables.emplace_back("AWS_ACCESS_KEY_ID", "k");
  variables.emplace_back("AWS_SECRET_ACCESS_KEY", "s");
  const Environment environment(variables);
  return read_s3_settings(*parse_backend_url("s3://127.0.0.1:1/b"))->bucket.credentials;
}

TEST(S3Settings, TakeTheRegionAsOtherToolsDo) {
  EXPECT_EQ(credentials_of({}).region, "us-east-1");
  EXPECT_EQ(credentials_of({{"AWS_DEFAULT_REGION", "eu-west-1"}}).region, "eu-west-1");
  EXPECT_EQ(credentials_of({{"AWS_REGION", ""}, {"AWS_DEFAULT_REGION", "eu-west-1"}}).region,
            "eu-west-1");
  EXPECT_EQ(credentials_of({{"AWS_REGION", "auto"}, {"AWS_DEFAULT_REGION", "eu-west-1"}}).region,
            "auto");
  EXPECT_EQ(credentials_of({{"AWS_SECURITY_TOKEN", "t"}}).session_token, "t");
}

TEST(S3Settings, WithoutKeysRequestsGoOutUnsignedAndARefusalSaysSo) {
  const Environment profile(Variables{{"AWS_PROFILE", "work"}});
  ByteServer server({{http_response(403, "<Error><Code>AccessDenied</Code></Error>")}});
  const auto made = make_backend("s3://" + server.authority() + "/bkt");
  ASSERT_TRUE(made.has_error());
  EXPECT_THAT(made.error().text, HasSubstr("export-credentials"));
  EXPECT_THAT(server.received(), Not(HasSubstr("Authorization")));
}

TEST(S3Settings, AWrongRegionIsNamed) {
  const Environment keys(Variables{{"AWS_ACCESS_KEY_ID", "k"}, {"AWS_SECRET_ACCESS_KEY", "s"}});
  ByteServer server({{http_response(400,
                                    "<Error><Code>AuthorizationHeaderMalformed</Code>"
                                    "<Region>eu-central-1</Region></Error>")}});
  const auto made = make_backend("s3://" + server.authority() + "/bkt");
  ASSERT_TRUE(made.has_error());
  EXPECT_THAT(made.error().text, HasSubstr("in the region eu-central-1: set AWS_REGION"));
}

TEST(S3Settings, TakeTheCredentialsOfTheEnvironmentAndTellNobody) {
  const Environment both(
      Variables{{"AWS_ACCESS_KEY_ID", "an-access-key"}, {"AWS_SECRET_ACCESS_KEY", "a-secret-key"}});
  ByteServer server({{http_response(403, "<Error><Code>AccessDenied</Code></Error>")}});
  const auto made = make_backend("s3://" + server.authority() + "/bkt");
  ASSERT_TRUE(made.has_error());
  EXPECT_THAT(made.error().text, HasSubstr("403 AccessDenied"));
  EXPECT_THAT(made.error().text, Not(HasSubstr("-key")));
  EXPECT_THAT(server.received(), HasSubstr("Credential=an-access-key/"));
  EXPECT_THAT(server.received(), Not(HasSubstr("a-secret-key")));
}

TEST(S3Settings, HalfOfTheCredentialsAreAMistake) {
  const Environment half(Variables{{"AWS_ACCESS_KEY_ID", "an-access-key"}});
  const auto made = make_backend("s3://127.0.0.1:1/bkt");
  ASSERT_TRUE(made.has_error());
  EXPECT_EQ(made.error().code, ErrorCode::kRejected);
  EXPECT_THAT(made.error().text, HasSubstr("one is set and the other is not"));
}

TEST(S3Probe, FindsNothingInAStoreThatKeepsTheCondition) {
  MemoryStore store(Execution::kThreads);
  EXPECT_EQ(*probe_conditional_creates(store), "");
  PlainRuntime runtime;
  EXPECT_THAT(*store.list("causalcheck-probe", runtime, kFar), IsEmpty());
}

TEST(S3Probe, FindsAConditionThatIsIgnored) {
  ScriptedStore store;
  store.on_create = [](std::string_view, std::string_view) {
    return std::optional<Result<Created>>(Created::kCreated);
  };
  store.on_get = [](std::string_view) {
    return std::optional<Result<std::optional<std::string>>>(std::optional<std::string>("first"));
  };
  EXPECT_THAT(*probe_conditional_creates(store), HasSubstr("ignores 'If-None-Match: *'"));
}

// C27: it creates only what is there.
TEST(S3Probe, FindsAConditionThatIsInverted) {
  ScriptedStore store;
  store.on_create = [](std::string_view, std::string_view) {
    return std::optional<Result<Created>>(Created::kTaken);
  };
  EXPECT_THAT(*probe_conditional_creates(store), HasSubstr("is answered with 'taken'"));
}

TEST(S3Probe, AStoreThatCannotBeUsedIsNoFinding) {
  ScriptedStore store;
  store.on_create = [](std::string_view, std::string_view) {
    return std::optional<Result<Created>>(Error(ErrorCode::kRejected, "no such bucket"));
  };
  const auto found = probe_conditional_creates(store);
  ASSERT_TRUE(found.has_error());
  EXPECT_EQ(found.error().text, "no such bucket");
}

/// With the stores of npm, which scripts/setup s3 installs.
class S3Servers : public testing::Test {
 protected:
  void SetUp() override {
    CAUSALCHECK_NEEDS_PROGRAM("node", "nodejs");
    const std::filesystem::path npm = CAUSALCHECK_SOURCE_DIR "/adapters/support/servers/npm";
    const bool there = std::filesystem::exists(npm / "node_modules");
    const std::string missing = "no " + (npm / "node_modules").string() + "; scripts/setup s3";
    if (!there) {
      ASSERT_EQ(std::getenv("CAUSALCHECK_CI"), nullptr) << missing;
      GTEST_SKIP() << missing;
    }
  }
};

TEST_F(S3Servers, S3rverIgnoresTheConditionAndIsCaughtWithoutAnyFault) {
  const CampaignResult result = campaign_on("s3?server=s3rver", 500);
  EXPECT_EQ(result.verdict.verdict, Verdict::kBreaks);
  EXPECT_TRUE(broke(result, Guarantee::kNoLostWrites));
  EXPECT_THAT(result.declared.limit, HasSubstr("the start-up probe found: the store ignores"));
}

TEST_F(S3Servers, AStrictProbeRefusesS3rver) {
  const auto made = make_backend("s3?server=s3rver&probe=strict");
  ASSERT_TRUE(made.has_error());
  EXPECT_EQ(made.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(made.error().text, HasSubstr("the store ignores"));
}

TEST_F(S3Servers, R2Holds) {
  const CampaignResult result = campaign_on("s3?server=miniflare", 5);
  for (const FoundViolation& found : result.found) ADD_FAILURE() << found.seed << found.sentence;
  EXPECT_EQ(result.verdict.verdict, Verdict::kHolds) << result.verdict.why;
  EXPECT_EQ(result.declared.limit, "");
}

/// All objects of a bucket with their content.
std::vector<std::string> everything_in(S3Store& store) {
  SteadyRuntime runtime;
  std::vector<std::string> objects;
  for (const std::string& key : *store.list("", runtime, kFar)) {
    objects.push_back(key + "=" + store.get(key, runtime, kFar)->value_or("gone"));
  }
  return objects;
}

TEST_F(S3Servers, ABucketIsLeftAsItWas) {
  const auto started = make_backend("s3?server=s3rver");
  ASSERT_TRUE(started.has_value()) << started.error().text;
  const std::string url = dynamic_cast<const OwnsServers&>(**started).url();
  const std::string address = parse_backend_url(url)->address;
  S3Store theirs({address.substr(0, address.find('/')), "bucket", {}});
  SteadyRuntime runtime;
  // The second only looks like ours, and the third is of a run that goes on.
  for (const std::string& key :
       {std::string("mine"), std::string("causalcheck/settings"),
        "causalcheck/" + make_owner_mark() + "/run/t/log/00000000000000000000"}) {
    ASSERT_TRUE(theirs.create_if_absent(key, "theirs", runtime, kFar).has_value()) << key;
  }
  const std::vector<std::string> before = everything_in(theirs);
  ASSERT_EQ(before.size(), 3U);
  EXPECT_GT(campaign_on(url, 2).summary.runs, 0U);
  EXPECT_EQ(everything_in(theirs), before);
  write_and_be_killed(url);
  EXPECT_EQ(everything_in(theirs).size(), 4U);
  ASSERT_TRUE(make_backend(url).has_value());
  EXPECT_EQ(everything_in(theirs), before);
}

TEST_F(S3Servers, WhatIsNotInstalledIsSaidInOneLine) {
  ASSERT_EQ(::setenv("CAUSALCHECK_NPM_SERVERS", "/nowhere", 1), 0);
  const auto made = make_backend("s3?server=s3rver");
  ::unsetenv("CAUSALCHECK_NPM_SERVERS");
  ASSERT_TRUE(made.has_error());
  EXPECT_EQ(made.error().code, ErrorCode::kUnavailable);
  EXPECT_THAT(made.error().text,
              testing::AllOf(HasSubstr("s3rver is not installed in /nowhere"),
                             HasSubstr("scripts/setup s3"), Not(HasSubstr("\n"))));
}

}  // namespace
}  // namespace causalcheck
