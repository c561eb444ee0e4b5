#include "harness/cli/documents/engine_of.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "adapters/sync/program_engine.h"
#include "fixtures/sync/sync_bugs.h"
#include "harness/cli/documents/commands.h"
#include "harness/cli/options/values.h"
#include "harness/store/adapter_kind.h"
#include "harness/store/backend_url.h"
#include "harness/store/guarantee_ids.h"
#include "harness/support/text/words.h"

namespace causalcheck::cli {
namespace {

constexpr std::string_view kProgramPrefix = "sync:";

AdapterKind sync_kind() {
  return {"sync",
          "a sync engine, whose replicas show whole documents: yours, or without a name the "
          "reference engine, which has these settings (docs/reference/sync-engines.md)",
          "sync[:MODULE.mjs|:COMMAND]",
          {{"document", "all|list|set|map|text|counter|nested",
            "what the replicas edit; all: each in turn"},
           {"through", "peers|server", "whether replicas sync with each other or with a server"}}};
}

std::optional<documents::SyncBug> planted_in(const std::string& spec) {
  for (const documents::SyncBug& bug : documents::sync_bugs()) {
    if (spec.substr(0, spec.find_first_of("/?")) == "planted:" + bug.name) return bug;
  }
  return std::nullopt;
}

Result<std::unique_ptr<documents::Engine>> reference_of(const std::string& spec) {
  const Result<BackendUrl> url = parse_backend_url(spec);
  if (!url) return url.error();
  const AdapterKind kind = sync_kind();
  SettingsReader settings(*url, kind);
  std::vector shapes = documents::every<documents::Shape>();
  if (const std::size_t one = settings.choice("document"); one > 0) shapes = {shapes[one - 1]};
  const bool has_server = settings.is("through", "server");
  if (const Result<void> known = settings.finish(); !known) return known.error();
  return documents::reference_engine({shapes.begin(), shapes.end()}, has_server);
}

/// The values in `list`, with commas between. `alone` are the words that the caller has taken.
template <class Enum>
Attempt<std::set<Enum>> values_in(const std::string& flag, const std::string& list,
                                  std::vector<std::string> alone) {
  std::set<Enum> values;
  for (std::size_t at = 0; at <= list.size();) {
    const std::size_t end = std::min(list.find(',', at), list.size());
    const std::string word = list.substr(at, end - at);
    const std::optional<Enum> value = documents::named<Enum>(word);
    if (!value) {
      if (word != list) alone.clear();
      for (const Enum known : documents::every<Enum>()) alone.push_back(name_of(known));
      return Refusal::because("for sync engines " + flag + ' ' + knows_not(alone, word));
    }
    values.insert(*value);
    at = end + 1;
  }
  return values;
}

}  // namespace

bool is_planted_engine(const std::string& spec) { return planted_in(spec).has_value(); }

Result<std::unique_ptr<documents::Engine>> engine_of(const std::string& spec,
                                                     const std::atomic<bool>* stop) {
  if (!is_sync_engine(spec)) {
    return Error(ErrorCode::kRejected, "that is not a sync engine: write sync, or sync:MODULE.mjs");
  }
  if (const auto bug = planted_in(spec)) {
    const std::string plain = "planted:" + bug->name;
    if (spec == plain) return bug->make();
    if (spec == plain + "/twin") return bug->make_twin();
    return Error(ErrorCode::kRejected, plain + " can only be followed by /twin");
  }
  if (!spec.starts_with(kProgramPrefix)) return reference_of(spec);
  const std::size_t begin = spec.find_first_not_of(' ', kProgramPrefix.size());
  if (begin == std::string::npos) {
    return Error(ErrorCode::kRejected, "sync: needs a module or a command, as in sync:engine.mjs");
  }
  auto engine = documents::program_engine(spec.substr(begin), stop);
  if (!engine) return Error(ErrorCode::kUnavailable, engine.error().text);
  return *std::move(engine);
}

Attempt<std::optional<std::set<documents::Guarantee>>> document_claims(const std::string& list) {
  using Claims = std::optional<std::set<documents::Guarantee>>;
  if (list.empty()) return Claims();
  const Attempt<GuaranteeList> asked = parse_guarantee_list(list, CheckerKind::kDocuments);
  if (!asked) return Refusal::because("--claim: " + asked.error().text);
  if (asked->all) {
    return Refusal::because("--claim all does not apply to sync engines; name the guarantees: " +
                            guarantee_ids_of(CheckerKind::kDocuments));
  }
  std::set<documents::Guarantee> claims;
  for (const GuaranteeId& id : asked->named) claims.insert(id.of_documents.value());
  return Claims(claims);
}

Attempt<documents::Faults> document_faults(const std::string& list,
                                           const documents::Faults& possible) {
  if (list == "none") return documents::Faults();
  if (list == "heavy") return possible;
  if (list == "light") {
    documents::Faults light = possible;
    light.erase(documents::Fault::kCrash);
    light.erase(documents::Fault::kClockBack);
    return light;
  }
  auto faults = values_in<documents::Fault>("--faults", list, {"none", "light", "heavy"});
  if (!faults) return faults;
  for (const documents::Fault fault : *faults) {
    if (possible.contains(fault)) continue;
    return Refusal::because(
        fmt::format("--faults: this engine does not support {}; see docs/reference/sync-engines.md "
                    "for what it needs",
                    name_of(fault)));
  }
  return faults;
}

Attempt<documents::PlanOptions> document_plan_options(const std::string& engine,
                                                      std::uint32_t clients, std::uint32_t events,
                                                      const std::string& claim) {
  documents::PlanOptions options{engine, clients, events};
  if (options.replicas < 2 || options.replicas > documents::kReplicasMax) {
    return Refusal::because(
        fmt::format("--clients: a sync engine has from 2 to {} replicas", documents::kReplicasMax));
  }
  if (options.steps < 1 || options.steps > documents::kStepsMax) {
    return Refusal::because("--events: a run of a sync engine has from 1 to " +
                            grouped(documents::kStepsMax));
  }
  const auto claims = document_claims(claim);
  if (!claims) return claims.error();
  options.claims = *claims;
  return options;
}

void list_sync_engines(std::string& text, nlohmann::ordered_json& json) {
  const AdapterKind kind = sync_kind();
  const auto faults = documents::names_in(documents::every<documents::Fault>());
  text += fmt::format("{}  {}\n    {}\n", kind.name, kind.url_form, kind.summary);
  nlohmann::ordered_json entry{
      {"name", kind.name}, {"form", kind.url_form}, {"summary", kind.summary}, {"faults", faults}};
  for (const SettingHelp& setting : kind.settings) {
    text += fmt::format("    ?{}={}   {}\n", setting.name, setting.values, setting.meaning);
    entry["settings"].push_back(
        {{"name", setting.name}, {"values", setting.values}, {"meaning", setting.meaning}});
  }
  text += "    faults  " + listed(faults) + "\n\n";
  json["sync_engines"].push_back(std::move(entry));
}

}  // namespace causalcheck::cli
