#include "harness/support/secrets.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "harness/support/secret_pieces.h"

namespace causalcheck {
namespace {

// # stands for the first placeholder, % for the second.
std::string with_real_placeholders(const std::string& text) {
  std::string result;
  for (const char c : text) {
    result += c == '#'   ? "${CAUSALCHECK_SECRET}"
              : c == '%' ? "${CAUSALCHECK_SECRET_2}"
                         : std::string(1, c);
  }
  return result;
}

TEST(Secrets, AreHiddenAndComeBack) {
  const std::pair<const char*, const char*> cases[] = {
      {"redis://:PA?SS@h:1", "redis://:#@h:1"},
      {"s3://ID:SEC/RET@h:1/b", "s3://ID:#@h:1/b"},
      {"postgres:app:p@ss@h/db?x=a@b", "postgres:app:#@h/db?x=a@b"},
      {"exec:URL=mongodb+srv://a:one@h,nats://two@k node a.js",
       "exec:URL=mongodb+srv://a:#@h,nats://%@k node a.js"},
      {"exec:a 'db://h?password=p&w&user=u' x", "exec:a 'db://h?password=#&user=u' x"},
      {"exec:PGPASSWORD='a b' API_KEY=k;a", "exec:PGPASSWORD='#' API_KEY=%"},
      {"exec:a --db-password \"x\\\"y\" --token=$ecret b",
       "exec:a --db-password \"#\" --token=% b"},
      {"exec:a '--password=two words' b", "exec:a '--password=#' b"},
      {"exec:a \"host=h password=p dbname=d\"", "exec:a \"host=h password=# dbname=d\""},
      {"exec:a '{\"password\": \"p\", \"token\":\"t\"}'",
       "exec:a '{\"password\": \"#\", \"token\":\"%\"}'"},
      {"exec:a 'root:p@tcp(h)/db' 'UID=u;PWD=q;X=1'",
       "exec:a 'root:#@tcp(h)/db' 'UID=u;PWD=%;X=1'"},
      {"exec:a -u app -p 5432 -p pw b", "exec:a -u app -p 5432 -p # b"},
      {"exec:a -p 'two words' --user app", "exec:a -p '#' --user app"},
      {"valkeys://pw@h:1", "valkeys://#@h:1"},
      {"exec:export TOKEN=t; a", "exec:export TOKEN=#; a"},
  };
  for (const auto& [spec, expected] : cases) {
    const std::string hidden = hide_secrets(spec);
    EXPECT_EQ(hidden, with_real_placeholders(expected));
    EXPECT_EQ(mask_secrets(hidden), hidden);
    EXPECT_EQ(reveal_secrets(hidden).value(), spec);
  }
}

TEST(Secrets, WhatIsNoneStays) {
  for (const char* spec :
       {"postgres://app@h:5432,k:5433/db", "postgres://h:5432/db?user=a@b", "fs:/tmp/a:b@c",
        "exec:docker run image:tag@sha256:0a",
        "exec:BYPASS=x USE_TOKEN=1 PWD=/x a --password-file f",
        "exec:a --no-password db --token --fast", "exec:PASSWORD=$DB_PASS a db://u:${PW}@h",
        "exec:a --password \"$(cat f)\"",
        "exec:docker run -u app -p 127.0.0.1:80:80/tcp -p $PORT -p {port} a",
        "exec:cargo run -p store", "exec:mkdir -p data && a -u app",
        "exec:python3 -u a.py -p prefix", "sync:@scope/engine.mjs", "redis?reads=feed"}) {
    EXPECT_EQ(mask_secrets(spec), spec);
  }
}

TEST(Secrets, AMissingOneIsAskedFor) {
  const Result<std::string> whole = reveal_secrets("a ${CAUSALCHECK_SECRET_NOT_SET}");
  ASSERT_TRUE(whole.has_error());
  EXPECT_NE(whole.error().text.find("variable CAUSALCHECK_SECRET_NOT_SET"), std::string::npos);
}

TEST(Secrets, AreScrubbedFromOutput) {
  EXPECT_EQ(hide_variable("MY_TOKEN", "s3 cret"), "${CAUSALCHECK_SECRET_MY_TOKEN}");
  EXPECT_EQ(hide_variable("MODE", "cached"), "cached");
  EXPECT_EQ(scrub_secrets("denied: s3 cret at db://u:other@h"), "denied: *** at db://u:***@h");
}

// # stands for a password that no other case has.
TEST(Secrets, OfAScriptAreScrubbedWhereverTheyAppear) {
  ::setenv("FROM_VAULT", "inherited-value", 1);
  learn_secrets("server --password \"$FROM_VAULT\"");
  EXPECT_EQ(scrub_secrets("got inherited-value"), "got ***");
  int number = 10;
  for (std::string script :
       {"server --password #", "DB_PASSWORD=# client", "client postgres://app:#@{n1}/db",
        R"(printf 'port 1\nrequirepass #\nbind x\n' >conf)", "cat >c <<E\nuser: a\npassword: #\nE",
        "echo 'auth_token = \"#\"'", "echo '<password>#</password>'", "echo password # >conf",
        "psql -c \"ALTER USER a PASSWORD '#'\"", "mysql -e \"CREATE USER a IDENTIFIED BY '#';\"",
        "mysql -uroot -p# db", "redis-cli -a # ping", "etcdctl --user root:# get k",
        R"(sh -c "server --password \"#\"")", R"(sh -c 'server --password '\''#'\''')",
        "echo sentinel auth-pass main #", "curl -H 'Authorization: Bearer #' x",
        "server --password ${NOT_SET:-#}", "X='#'; server --password $X"}) {
    const std::string password = "open" + std::to_string(number++) + "sesame";
    script.replace(script.find('#'), 1, password);
    EXPECT_EQ(scrub_secrets("got " + password), "got " + password);
    learn_secrets(script);
    EXPECT_EQ(scrub_secrets("got " + password), "got ***") << script;
    EXPECT_EQ(scrub_script(script).find(password), std::string::npos) << script;
  }
}

TEST(Secrets, OfSeveralLinesAreScrubbedInPieces) {
  ::setenv("SOME_SIGNING_KEY_2", "first-of-three\r\n  second-of-three\nq\n", 1);
  EXPECT_EQ(scrub_secrets("10:00 second-of-three"), "10:00 ***");
  EXPECT_EQ(scrub_secrets(R"("first-of-three\r\n  second-of-three")"), R"("***\r\n  ***")");
  EXPECT_EQ(scrub_across_lines({"a: first-of-three\r", "  second-of-three", "q", "", "q"}),
            std::vector<std::string>({"a: ***", "***", "***", "", "q"}));
  EXPECT_EQ(rest_of_cut_secret("nd-of-three, and more"), 11U);
  EXPECT_EQ(rest_of_cut_secret("nd-of-it"), 0U);
  ::unsetenv("SOME_SIGNING_KEY_2");
}

TEST(Secrets, OtherScriptsAndProseStay) {
  for (const char* script :
       {"mongod --auth --bind_ip {ip}", "cat password > copy", "mkdir {data}/secret other",
        "server --password-file file", "ls -a dir"}) {
    EXPECT_EQ(scrub_script(script), script);
  }
  for (const char* said : {"password authentication failed", "unexpected token: brace"}) {
    EXPECT_EQ(scrub_secrets(said), said);
  }
  EXPECT_EQ(scrub_secrets(R"(unrecognized token: "{", token: "a1")"),
            R"(unrecognized token: "{", token: "***")");
  EXPECT_EQ(scrub_secrets("password: a1\nrequirepass b2\n"), "password: ***\nrequirepass ***\n");
}

}  // namespace
}  // namespace causalcheck
