#include "harness/campaign/shards/checkpoint.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "checker/visible.h"
#include "harness/campaign/shards/subject_version.h"
#include "harness/support/files/out_folder.h"
#include "harness/support/text/hex_hash.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

constexpr const char* kStartOver = "To start over, delete that file or name another --out";

bool accepts(const std::vector<KnownFailure>& known, const std::string& fingerprint) {
  const auto one = std::ranges::find(known, fingerprint, &KnownFailure::fingerprint);
  return one != known.end() && !one->is_over;
}

/// Why the runs in `there` say nothing about the campaign `asked`; empty if they do.
std::string why_stale(const CampaignRecord& there, const CampaignRecord& asked,
                      const std::vector<KnownFailure>& known) {
  if (tested_other_code(there.version, asked.version)) return "the code under test has changed";
  // A search runs backends that are linked into the program.
  if (asked.subject_kind == SubjectKind::kSearch &&
      there.version.program == asked.version.program &&
      there.version.build != asked.version.build) {
    return "the program was built again";
  }
  for (const KnownFailure& was : there.result.known) {
    if (was.runs > 0 && was.is_over == accepts(known, was.fingerprint)) {
      return fmt::format("the known failure {} is {} accepted", was.fingerprint,
                         was.is_over ? "now" : "no longer");
    }
  }
  for (const FoundViolation& found : there.result.found) {
    if (accepts(known, found.fingerprint) || accepts(known, found.replays_as()))
      return found.fingerprint + " is now a known failure";
  }
  return {};
}

/// Named after all that decides which runs a search makes and how they are checked.
std::string search_file_name(const CampaignOptions& options) {
  std::string asked =
      fmt::format("{} {}/{}", seeds_command(options, {}), options.shard, options.shards);
  for (const KnownFailure& known : options.known) {
    if (!known.is_over) asked += ' ' + known.fingerprint;
  }
  return "search-" + hex_hash(asked) + ".bookmark";
}

/// Makes the record of this shard an unfinished one, with `change`.
Attempt<void> reopen_record(const CampaignOptions& options,
                            const std::function<void(CampaignRecord&)>& change) {
  const std::string path = fs::path(options.out) / record_name(options);
  Attempt<CampaignRecord> there = read_record(path);
  if (!there) return {};  // absent or damaged, it gives no verdict either
  there->finished = false;
  change(*there);
  return write_record(path, *there);
}

}  // namespace

Checkpoint::Checkpoint(CampaignOptions& options, bool for_merge, Say say)
    : options_(options),
      for_merge_(for_merge),
      say_(say ? std::move(say) : Say([](const std::string&) {})),
      path_(fs::path(options.out) /
            (for_merge ? record_name(options) : search_file_name(options))) {}

Attempt<void> Checkpoint::open(CampaignRecord asked, Mode mode) {
  record_ = std::move(asked);
  record_.version = subject_version(options_.plan.backend);
  if (for_merge_) {
    if (Attempt<void> made = make_out_folder(options_.out); !made) return made;
  }
  if (mode == Mode::kResume) {
    if (Attempt<void> locked = lock(); !locked) return locked;
  }
  std::error_code error;
  if (mode != Mode::kReplace && (fs::exists(path_, error) || error)) {
    Attempt<CampaignRecord> there = read_own();
    if (!there && mode == Mode::kResume) {
      return Refusal::because(there.error().text + "\n" + kStartOver);
    }
    if (!there) {
      say_(there.error().text + "; starting over");
    } else if (const std::string why = why_stale(*there, record_, options_.known); !why.empty()) {
      say_(fmt::format("{} is stale: {}; starting over", path_, why));
    } else if (there->result.summary.runs > 0 && (mode == Mode::kResume || !there->finished)) {
      resume(*std::move(there));
    }
  }
  return for_merge_ && !earlier_ ? write_record(path_, record_) : Attempt<void>();
}

Attempt<void> Checkpoint::lock() {
  const std::string path = path_ + ".lock";
  lock_ = FileDescriptor(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  if (!lock_.is_open()) return Refusal::because(path + ": " + std::strerror(errno));
  // The file systems of some clusters have no locks, which is no reason not to run.
  if (::flock(lock_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  return Refusal::because("the campaign of " + path_ + " is still running in another process");
}

/// Errors: the file cannot be read, or is of another campaign.
Attempt<CampaignRecord> Checkpoint::read_own() const {
  if (std::optional<CampaignRecord> old = read_old_bookmark(path_, record_)) return *std::move(old);
  Attempt<CampaignRecord> there = read_record(path_);
  if (!there) return there;
  CampaignRecord asked = record_;
  if (!asked.seed_was_named) asked.first_seed = there->first_seed;
  // Another version of the program may have had another default strategy.
  if (there->version.program != asked.version.program &&
      asked.plan.strategy == default_strategy(Execution::kDeterministic)) {
    asked.plan.strategy = there->plan.strategy;
    asked.subject_flags = there->subject_flags;
    asked.kind = seeds_command(options_of(asked), {});
  }
  // The budget of a search is for one start, so it may change.
  const bool budget_fits = asked.subject_kind == SubjectKind::kSearch || asked.time == there->time;
  if (of_one_campaign(asked, *there) && asked.shard == there->shard && budget_fits &&
      asked.on_violation == there->on_violation) {
    return there;
  }
  return Refusal::because(
      fmt::format("{} belongs to another campaign:\n  {}", path_, visible(there->command)));
}

void Checkpoint::resume(CampaignRecord there) {
  const std::string runs = counted(there.result.summary.runs, "run");
  const bool is_search = there.subject_kind == SubjectKind::kSearch;
  if (there.finished) {
    say_(fmt::format("This campaign has finished; its checkpoint is {}. {}", path_, kStartOver));
  } else if (there.version.program != record_.version.program) {
    say_(fmt::format(
        "resuming after {} of causalcheck {}. Their counts and findings are kept; {}", runs,
        visible(there.version.program),
        is_search ? "this version searches every program again"
                  : "a seed may now give another plan, so replay them from their artifacts"));
    there.result.position.clear();
  } else {
    say_("resuming after " + runs);
  }
  if (!there.finished) there.version = record_.version;
  record_ = std::move(there);
  earlier_ = record_.result;
  if (is_search) earlier_->elapsed = {};
  options_.first_seed = record_.first_seed;
  options_.plan.strategy = record_.plan.strategy;
  options_.subject_flags = record_.subject_flags;
  options_.earlier = &*earlier_;
}

Attempt<void> Checkpoint::save(const CampaignResult& so_far) {
  // A machine that shuts down ends the store, too. The run that this cuts off is made again.
  const CampaignResult& kept = record_.result;
  if (options_.stopped() && so_far.found.size() == kept.found.size() &&
      so_far.summary.cut_off + so_far.summary.contaminated >
          kept.summary.cut_off + kept.summary.contaminated) {
    return {};
  }
  if (!for_merge_ && (so_far.summary.runs == 0 || so_far.position.empty())) return {};
  record_.result = so_far;
  if (Attempt<void> made = make_out_folder(options_.out); !made) return made;
  return write_record(path_, record_);
}

Attempt<void> Checkpoint::close(const CampaignResult& result) {
  if (result.interrupted || result.failure || result.overdue || options_.stopped() ||
      !result.position.empty()) {
    return {};
  }
  record_.finished = true;
  record_.result = result;
  if (for_merge_) return write_record(path_, record_);
  std::error_code error;
  fs::remove(path_, error);
  if (error) return Refusal::because(path_ + " was not removed: " + error.message());
  return {};
}

std::string Checkpoint::left_to_resume() const {
  return record_.finished || record_.result.position.empty() ? std::string() : path_;
}

Attempt<void> invalidate_record(const CampaignOptions& options) {
  return reopen_record(options, [](CampaignRecord& record) {
    record.corpus = {};
    record.result = {};
  });
}

Attempt<void> mark_not_started(const CampaignOptions& options, const std::string& why) {
  return reopen_record(options, [&](CampaignRecord& record) {
    record.result.failure = {RunFailure::Kind::kBackend, why};
    record.result.failed_seed = options.first_seed;
  });
}

}  // namespace causalcheck
