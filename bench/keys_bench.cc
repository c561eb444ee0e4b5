// Judging histories of keys in the shapes that make it hard, file reading included, each in a
// process of its own: processor time and memory. `--peer PROGRAM` also runs another checker, as
// `PROGRAM causal FILE`, on the histories in Plume's format. `--only TEXT` picks rows by name.
#include <fmt/core.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/keys/judge.h"
#include "harness/formats/foreign/foreign_history.h"
#include "harness/support/files/files.h"
#include "harness/workload/plan/split_mix.h"

namespace causalcheck {
namespace {

struct Shape {
  std::string_view name{};
  std::uint32_t sessions = 50;
  std::uint32_t operations_per_transaction = 1;
  std::uint32_t keys = 1000;
  bool skewed = true;
  std::uint32_t generations = 1;  // how often all sessions are replaced by new ones, plus 1
};

class Chance {
 public:
  /// From 0 up to 1.
  double next() {
    state_ += kSplitMixGamma;
    return static_cast<double>(split_mix(state_) >> 11U) * 0x1.0p-53;
  }
  std::uint32_t below(std::uint32_t n) { return static_cast<std::uint32_t>(next() * n); }

 private:
  std::uint64_t state_ = 7;
};

/// A causally consistent history in Plume's format: one log of transactions, of which every session
/// knows a beginning that only grows, and its own writes.
std::string make_history(const Shape& shape, std::uint32_t operations) {
  struct Version {
    std::int64_t transaction = -1;
    std::uint32_t value = 0;
  };
  Chance chance;
  std::vector<std::vector<Version>> versions(shape.keys, {Version{}});
  std::vector<std::int64_t> known(std::size_t{shape.sessions} * shape.generations, -1);
  std::vector<std::int64_t> written_by(shape.keys,
                                       -1);  // the last transaction that did, and its value
  std::vector<std::uint32_t> written(shape.keys, 0);
  std::vector<std::uint32_t> wrote;
  std::uint32_t value = 0;
  std::string text;
  const std::int64_t transactions = operations / shape.operations_per_transaction;
  for (std::int64_t t = 0; t < transactions; ++t) {
    const std::uint32_t session =
        chance.below(shape.sessions) +
        shape.sessions * static_cast<std::uint32_t>(t * shape.generations / transactions);
    const auto lag = static_cast<std::int64_t>(-200 * std::log(1 - chance.next()));
    known[session] = std::max(known[session], t - 1 - lag);
    wrote.clear();
    for (std::uint32_t i = 0; i < shape.operations_per_transaction; ++i) {
      const double where = chance.next();
      const auto key =
          static_cast<std::uint32_t>(shape.keys * (shape.skewed ? where * where : where));
      const bool own = written_by[key] == t;
      if (chance.next() < 0.5) {
        if (!own) wrote.push_back(key);
        written_by[key] = t;
        written[key] = ++value;
        text += fmt::format("w({},{},{},{})\n", key, value, session, t);
        continue;
      }
      std::size_t at = versions[key].size() - 1;
      while (versions[key][at].transaction > known[session]) --at;
      text += fmt::format("r({},{},{},{})\n", key, own ? written[key] : versions[key][at].value,
                          session, t);
    }
    if (!wrote.empty()) known[session] = t;
    for (const std::uint32_t key : wrote) versions[key].push_back({t, written[key]});
  }
  return text;
}

/// One call of a Jepsen client: what it is invoked with, and what it does to the store.
struct Call {
  std::string invoked{};
  std::function<std::string()> apply{};  // returns the completion from its :type on
};

/// A Jepsen history in which each call takes effect at one moment while it runs. One call in
/// `timeout_every` times out, and its client goes on as a new process.
std::string run_clients(std::uint32_t clients, std::uint32_t calls, std::uint32_t timeout_every,
                        Chance& chance, const std::function<Call()>& next_call) {
  struct Client {
    std::uint32_t process = 0;
    Call call{};
    std::string completion{};
  };
  std::vector<Client> all;
  for (std::uint32_t process = 0; process < clients; ++process) all.push_back({process});
  std::string text;
  for (std::uint32_t invoked = 0, completed = 0; completed < calls;) {
    Client& client = all[chance.below(clients)];
    if (!client.call.apply) {
      if (invoked == calls) continue;
      ++invoked;
      client.call = next_call();
      text +=
          fmt::format("{{:process {} :type :invoke {}}}\n", client.process, client.call.invoked);
    } else if (client.completion.empty()) {
      client.completion = client.call.apply();
    } else {
      const bool times_out = timeout_every != 0 && chance.below(timeout_every) == 0;
      text += fmt::format("{{:process {} :type {}}}\n", client.process,
                          times_out ? ":info " + client.call.invoked : client.completion);
      client = {client.process + (times_out ? clients : 0)};
      ++completed;
    }
  }
  return text;
}

/// Strictly serializable transactions of four steps on ten keys, each of which is replaced by a new
/// one after 32 appends or writes.
std::string make_transactions(bool appends, std::uint32_t operations) {
  constexpr std::uint32_t kSteps = 4;
  Chance chance;
  std::vector<std::string> contents(10);
  std::vector<std::pair<std::uint32_t, std::uint32_t>> active;  // a key, and its last value
  for (std::uint32_t key = 0; key < contents.size(); ++key) active.emplace_back(key, 0);
  const char* const verb = appends ? "append" : "w";
  return run_clients(10, operations / kSteps, 200, chance, [&] {
    std::vector<std::pair<std::uint32_t, std::uint32_t>> steps;  // a read has the value 0
    std::string invoked;
    while (steps.size() < kSteps) {
      auto& [key, value] = active[chance.below(10)];
      const bool writes = chance.next() < 0.5;
      steps.emplace_back(key, writes ? ++value : 0);
      invoked +=
          writes ? fmt::format("[:{} {} {}]", verb, key, value) : fmt::format("[:r {} nil]", key);
      if (value < 32) continue;
      key = static_cast<std::uint32_t>(contents.size());
      value = 0;
      contents.emplace_back();
    }
    return Call{":f :txn :value [" + invoked + "]", [&, steps] {
                  std::string done;
                  for (const auto& [key, value] : steps) {
                    std::string& content = contents[key];
                    if (value == 0) {
                      done += fmt::format("[:r {} {}]", key,
                                          content.empty() ? "nil"
                                          : appends       ? "[" + content + "]"
                                                          : content);
                    } else {
                      content = fmt::format("{} {}", appends ? content : "", value);
                      done += fmt::format("[:{} {} {}]", verb, key, value);
                    }
                  }
                  return ":ok :f :txn :value [" + done + "]";
                }};
  });
}

struct Register {
  std::string_view name{};
  std::uint32_t calls = 0;
  std::uint32_t clients = 0;
  std::uint32_t values = 0;  // 0: every write has a new one
  std::uint32_t timeout_every = 0;
  bool ends_stale = false;
};

/// Reads, writes and compare-and-sets of one linearizable register.
std::string make_register(const Register& shape) {
  Chance chance;
  std::uint32_t last = 0;
  std::string held = "nil";
  const auto next_value = [&] {
    return std::to_string(shape.values == 0 ? ++last : 1 + chance.below(shape.values));
  };
  std::string text = run_clients(shape.clients, shape.calls, shape.timeout_every, chance, [&] {
    const std::uint32_t kind = chance.below(3);
    if (kind == 0)
      return Call{":f :read :value nil", [&] { return ":ok :f :read :value " + held; }};
    const std::string old = shape.values == 0 ? held : next_value();
    const std::string value = next_value();
    const std::string invoked =
        kind == 1 ? ":f :write :value " + value : fmt::format(":f :cas :value [{} {}]", old, value);
    return Call{invoked, [&held, kind, old, value, invoked] {
                  if (kind == 2 && held != old) return ":fail " + invoked;
                  held = value;
                  return ":ok " + invoked;
                }};
  });
  if (!shape.ends_stale) return text;
  for (const char* call : {":f :write :value 1", ":f :write :value 2", ":f :read :value 1"}) {
    text += fmt::format("{{:process -1 :type :invoke {0}}}\n{{:process -1 :type :ok {0}}}\n", call);
  }
  return text;
}

/// A history, and what is asked of it.
struct Row {
  std::string name{};
  std::uint32_t operations = 0;
  std::function<std::string()> make{};
  foreign::Format format = foreign::Format::kPlume;
  std::string_view level{};  // empty: all that is judged unasked
  keys::Answer expected = keys::Answer::kHolds;
};

std::vector<Row> all_rows(const std::vector<std::uint32_t>& sizes) {
  std::vector<Row> rows;
  for (const Shape& shape :
       {Shape{"50 sessions, 100,000 uniform keys", 50, 1, 100'000, false},
        Shape{"50 sessions, 1,000 skewed keys", 50, 1, 1000, true},
        Shape{"5,000 sessions, 50 at a time, 1,000 skewed keys", 50, 1, 1000, true, 100},
        Shape{"5,000 sessions, all active, 1,000 skewed keys", 5000, 1, 1000, true},
        Shape{"100 sessions, 1,000 skewed keys, transactions of 10", 100, 10, 1000, true},
        Shape{"50 sessions, one key", 50, 1, 1, true},
        Shape{"50 sessions, 1,000 skewed keys, transactions of 1,000", 50, 1000, 1000, true}}) {
    for (const std::uint32_t size : sizes) {
      rows.push_back({std::string(shape.name), size, [=] { return make_history(shape, size); }});
    }
  }
  for (const bool appends : {true, false}) {
    for (const std::string_view level :
         {"causal", "real-time", "serializable", "strict-serializable"}) {
      for (const std::uint32_t size : sizes) {
        rows.push_back({fmt::format("{}, {}", appends ? "list-append" : "rw-register", level), size,
                        [=] { return make_transactions(appends, size); }, foreign::Format::kJepsen,
                        level});
      }
    }
  }
  for (const Register& shape :
       {Register{"5 clients", 100'000, 5, 5},
        Register{"10 clients, a stale read", 10'000, 10, 5, 0, true},
        Register{"15 clients, a stale read", 500, 15, 5, 0, true},
        Register{"20 clients, unique values", 2000, 20, 0},
        Register{"20 clients, unique values, a stale read", 2000, 20, 0, 0, true},
        Register{"15 clients", 30'000, 15, 5},
        Register{"10 clients, timeouts", 10'000, 10, 5, 50}}) {
    rows.push_back({fmt::format("cas-register, {}", shape.name), shape.calls,
                    [=] { return make_register(shape); }, foreign::Format::kJepsen, "real-time",
                    shape.ends_stale ? keys::Answer::kBreaks : keys::Answer::kHolds});
  }
  return rows;
}

struct Cost {
  double processor_seconds = 0;
  double mebibytes = 0;
  bool succeeded = false;
};

// Who needs more gets no answer.
constexpr rlim_t kSecondsMax = 300;

/// Runs `what` in a process of its own, with half of the machine's memory.
Cost cost_of(const std::function<int()>& what) {
  std::fflush(nullptr);
  const pid_t child = fork();
  if (child == 0) {
    const auto memory = static_cast<rlim_t>(sysconf(_SC_PHYS_PAGES) / 2 * sysconf(_SC_PAGESIZE));
    const rlimit seconds{kSecondsMax, kSecondsMax};
    const rlimit bytes{memory, memory};
    setrlimit(RLIMIT_CPU, &seconds);
    setrlimit(RLIMIT_AS, &bytes);
    _exit(what());
  }
  int status = 0;
  rusage used{};
  if (child < 0 || wait4(child, &status, 0, &used) != child) return {};
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return {seconds(used.ru_utime) + seconds(used.ru_stime),
          static_cast<double>(used.ru_maxrss) / 1024,
          WIFEXITED(status) && WEXITSTATUS(status) == 0};
}

std::string words(const Cost& cost) {
  return fmt::format("{}{:.2f} s, {:.0f} MiB", cost.succeeded ? "" : "gave up after ",
                     cost.processor_seconds, cost.mebibytes);
}

int judge_file(const std::string& path, const Row& row) {
  const Attempt<std::string> text = read_file(path);
  if (!text) return 1;
  const Attempt<foreign::ForeignHistory> read = foreign::parse_foreign(*text, row.format);
  if (!read) return 1;
  if (const auto level = keys::parse_guarantee(row.level)) {
    return keys::judge(read->history, {*level})[*level].answer == row.expected ? 0 : 1;
  }
  keys::Verdicts verdicts = keys::judge(read->history);
  verdicts[keys::Guarantee::kNoLostUpdates] = {};  // a causal store may lose updates
  for (const keys::Judgement& judgement : verdicts.judgements) {
    if (judgement.answer == keys::Answer::kBreaks) return 1;
  }
  return 0;
}

/// Prints a table with a row for each shape and size. Whether all of ours came out.
bool run(const std::vector<std::uint32_t>& sizes, const char* peer, std::string_view only) {
  const std::string path =
      (std::filesystem::temp_directory_path() / ("keys-bench-" + std::to_string(getpid())))
          .string();
  const std::string other =
      peer == nullptr ? "" : std::filesystem::path(peer).filename().string() + " | ";
  fmt::print("| history | operations | causalcheck | {}\n| --- | --- | --- | {}\n", other,
             peer == nullptr ? "" : "--- | ");
  bool all = true;
  for (const Row& row : all_rows(sizes)) {
    if (row.name.find(only) == std::string::npos) continue;
    const Cost making = cost_of([&] { return write_file_atomically(path, row.make()) ? 0 : 1; });
    const Cost ours = cost_of([&] { return judge_file(path, row); });
    all = all && making.succeeded && ours.succeeded;
    fmt::print("| {} | {} | {} | ", row.name, row.operations, words(ours));
    if (peer != nullptr && row.format == foreign::Format::kPlume) {
      fmt::print("{} | ", words(cost_of([&] {
                   // What it says of the history is of no interest here.
                   if (std::freopen("/dev/null", "w", stdout) == nullptr) return 127;
                   execl(peer, peer, "causal", path.c_str(), nullptr);
                   return 127;
                 })));
    }
    fmt::print("\n");
  }
  std::filesystem::remove(path);
  return all;
}

}  // namespace
}  // namespace causalcheck

int main(int count, char** words) {
  std::vector<std::uint32_t> sizes;
  const char* peer = nullptr;
  std::string_view only;
  for (int at = 1; at < count; ++at) {
    const std::string_view word = words[at];
    if (word == "--peer" && at + 1 < count) {
      peer = words[++at];
      continue;
    }
    if (word == "--only" && at + 1 < count) {
      only = words[++at];
      continue;
    }
    std::uint32_t operations = 0;
    const char* const end = word.data() + word.size();
    if (std::from_chars(word.data(), end, operations).ptr != end || operations < 1000) {
      fmt::print(stderr, "usage: keys_bench [OPERATIONS...] [--peer PROGRAM] [--only TEXT]\n");
      return 3;
    }
    sizes.push_back(operations);
  }
  if (sizes.empty()) sizes.push_back(1'100'000);
  return causalcheck::run(sizes, peer, only) ? 0 : 1;
}
