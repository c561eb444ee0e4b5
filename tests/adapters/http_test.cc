// The HTTP client against a server that answers byte for byte what a test tells it to.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "adapters/support/http/http_client.h"
#include "adapters/support/http/http_origin.h"
#include "tests/adapters/byte_server.h"
#include "tests/adapters/far_deadline.h"

namespace causalcheck {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

// For an answer that never comes, and long enough to send the request.
constexpr milliseconds kSoon{500};

HttpRequest get(std::string target = "/") { return {"GET", std::move(target), {}, {}}; }

ErrorCode code_of(const Result<HttpAnswer>& answer) {
  EXPECT_TRUE(answer.has_error()) << "status " << (answer.has_value() ? answer->status : 0);
  return answer.has_error() ? answer.error().code : ErrorCode::kRejected;
}

TEST(HttpClient, SendsWhatItIsGivenAndNothingOfItsOwn) {
  ByteServer server({{"HTTP/1.1 201 Created\r\nContent-Length: 2\r\n\r\nok"}});
  HttpClient client({server.authority(), {}});
  const auto answer = client.send(
      {"PUT", "/a/../%25b?x=1", {{"If-None-Match", "*"}, {"X-Empty", ""}}, "body"}, kFar);
  ASSERT_TRUE(answer.has_value()) << answer.error().text;
  EXPECT_EQ(*answer, (HttpAnswer{201, "ok"}));
  EXPECT_EQ(server.received(), "PUT /a/../%25b?x=1 HTTP/1.1\r\nHost: " + server.authority() +
                                   "\r\nIf-None-Match: *\r\nX-Empty:\r\nContent-Length: 4\r\n\r\n"
                                   "body");
}

TEST(HttpClient, KeepsItsConnection) {
  const std::string answer = "HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n";
  ByteServer server({{answer + "1", answer + "2"}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(client.send(get(), kFar)->body, "1");
  EXPECT_EQ(client.send(get(), kFar)->body, "2");
  EXPECT_EQ(server.connections(), 1);
}

TEST(HttpClient, GoesThroughAProxyThatTheServerNeedNotKnowOf) {
  ByteServer proxy({{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"}});
  HttpClient client({"s3.example:9000", proxy.authority()});
  EXPECT_EQ(client.send(get(), kFar)->status, 200);
  EXPECT_THAT(proxy.received(), HasSubstr("\r\nHost: s3.example:9000\r\n"));
}

TEST(HttpClient, FollowsNoRedirect) {
  ByteServer server({{"HTTP/1.1 302 Found\r\nLocation: /there\r\nContent-Length: 0\r\n\r\n"}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(client.send(get(), kFar)->status, 302);
}

TEST(HttpClient, TakesNoProxyFromTheEnvironment) {
  ByteServer server({{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"}});
  ASSERT_EQ(::setenv("http_proxy", "http://127.0.0.1:1", 1), 0);
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(client.send(get(), kFar)->status, 200);
  ::unsetenv("http_proxy");
}

TEST(HttpClient, ARefusedConnectionMeansThatNothingWasSent) {
  std::string authority;
  { authority = ByteServer({}).authority(); }  // nobody listens there any more
  HttpClient client({authority, {}});
  EXPECT_EQ(code_of(client.send(get(), kFar)), ErrorCode::kUnavailable);
}

TEST(HttpClient, WithoutTimeNothingIsSent) {
  ByteServer server({});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(code_of(client.send(get(), seconds(0))), ErrorCode::kUnavailable);
  EXPECT_EQ(server.connections(), 0);
}

TEST(HttpClient, AnAnswerThatDoesNotComeIsADeadline) {
  ByteServer server({{""}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(code_of(client.send(get(), kSoon)), ErrorCode::kDeadline);
}

TEST(HttpClient, AConnectionThatEndsBeforeTheAnswerIsLost) {
  ByteServer server({{ByteServer::kHangUp}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(code_of(client.send(get(), kFar)), ErrorCode::kConnectionLost);
}

TEST(HttpClient, ABodyThatIsCutIsNoAnswer) {
  ByteServer server(
      {{std::string("HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nhalf"), ByteServer::kHangUp}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(code_of(client.send(get(), kFar)), ErrorCode::kConnectionLost);
}

TEST(HttpClient, AnAnswerThatIsNoHttpIsUndecodable) {
  ByteServer server({{"SSH-2.0-OpenSSH_9.2\r\n"}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(code_of(client.send(get(), kFar)), ErrorCode::kUndecodable);
}

TEST(HttpClient, AnAnswerWithoutAnEndIsRefusedAtItsLimit) {
  ByteServer server({{"HTTP/1.1 200 OK\r\nContent-Length: 101\r\n\r\n" + std::string(101, 'x')}});
  HttpClient client({server.authority(), {}}, 100);
  const auto answer = client.send(get(), kFar);
  EXPECT_EQ(code_of(answer), ErrorCode::kUndecodable);
  EXPECT_THAT(answer.error().text, HasSubstr("more than 100 bytes"));
}

// libcurl would send the request again, on a new connection, and nobody would know how often it
// took effect.
TEST(HttpClient, ARequestOnAKeptConnectionThatDiesIsNotSentAgain) {
  ByteServer server({{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", ByteServer::kHangUp},
                     {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(client.send(get("/first"), kFar)->status, 200);
  EXPECT_EQ(code_of(client.send({"PUT", "/second", {}, "x"}, kFar)), ErrorCode::kConnectionLost);
  EXPECT_EQ(server.received().find("/second"), server.received().rfind("/second"));
  EXPECT_THAT(server.received(), HasSubstr("/second"));
}

TEST(HttpClient, AServerThatIsGoneAfterTheRequestWasSentIsNoRefusal) {
  ByteServer server({{"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", ByteServer::kGone}});
  HttpClient client({server.authority(), {}});
  EXPECT_EQ(client.send(get(), kFar)->status, 200);
  EXPECT_EQ(code_of(client.send({"PUT", "/", {}, "x"}, kFar)), ErrorCode::kConnectionLost);
}

TEST(HttpOrigin, AConnectionWithAnErrorIsNotUsedAgain) {
  ByteServer server({{""}, {"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"}});
  HttpOrigin origin({server.authority(), {}});
  EXPECT_EQ(code_of(origin.send(get(), kSoon)), ErrorCode::kDeadline);
  EXPECT_EQ(origin.send(get(), kFar)->status, 200);
  EXPECT_EQ(server.connections(), 2);
}

TEST(Authority, IsAHostAndAPort) {
  for (const char* good : {"127.0.0.1:80", "localhost:65535", "[::1]:8080"}) {
    EXPECT_EQ(*parse_authority(good, "s3"), good);
  }
  EXPECT_EQ(*parse_authority("80", "s3"), "127.0.0.1:80");
  for (const char* bad :
       {"", ":80", "host", "host:", "host:0", "host:65536", "host:8o", "::1:80", "a b:80"}) {
    const auto parsed = parse_authority(bad, "s3");
    ASSERT_TRUE(parsed.has_error()) << bad;
    EXPECT_EQ(parsed.error().code, ErrorCode::kRejected);
    EXPECT_THAT(parsed.error().text, StartsWith("s3: '" + std::string(bad) + "'"));
  }
  // What stands there may be a password.
  EXPECT_THAT(parse_authority("user:secret@host:80", "s3").error().text,
              StartsWith("s3: '...@host:80'"));
}

TEST(PercentEncode, LeavesWhatNeedsNone) {
  EXPECT_EQ(percent_encode("aZ09-._~/ %+\xFF", Slashes::kKeep), "aZ09-._~/%20%25%2B%FF");
  EXPECT_EQ(percent_encode("a/b", Slashes::kEncode), "a%2Fb");
}

}  // namespace
}  // namespace causalcheck
