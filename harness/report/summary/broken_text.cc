#include "harness/report/summary/broken_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "harness/campaign/seed_command.h"
#include "harness/report/summary/summary_text.h"
#include "harness/report/summary/workload_notes.h"
#include "harness/support/text/words.h"

namespace causalcheck {

bool breaks_only_when_shrunk(const CampaignResult& result, Guarantee id) {
  if (result.summary[id].runs_broken > 0) return false;
  return std::ranges::any_of(result.found, [id](const FoundViolation& found) {
    return found.shrunk_comes_first() &&
           std::ranges::count(found.shrunk_broken, id, &BrokenGuarantee::guarantee) > 0;
  });
}

BrokenGuarantee broken_text(const CampaignOptions& options, const CampaignResult& result,
                            Guarantee id) {
  const GuaranteeExamples& examples = result.examples[static_cast<std::size_t>(id)];
  const GuaranteeTally& tally = result.summary[id];
  BrokenGuarantee said = examples.lowest;
  said.guarantee = id;
  const std::uint64_t seed = examples.seeds.empty() ? 0 : examples.seeds.front();
  // The kind of violation that this seed is the example of, if it is one.
  const auto found = std::ranges::find_if(result.found, [&](const FoundViolation& f) {
    return f.seed == seed && (f.report == nullptr || (*f.report)[id].answer == Answer::kBreaks);
  });
  std::string more;  // to be said of the run that explains it
  bool is_of_shrunk = false;
  if (found != result.found.end() && found->shrunk_comes_first()) {
    auto same = std::ranges::find(found->shrunk_broken, id, &BrokenGuarantee::guarantee);
    // A shrunk script may show the same symptom under another guarantee.
    if (same == found->shrunk_broken.end() && id == found->guarantee)
      same = found->shrunk_broken.begin();
    if (same != found->shrunk_broken.end()) {
      is_of_shrunk = true;
      said = *same;
      said.guarantee = id;
      more = fmt::format("This is the run of seed {}, {}{}{}.\n", seed, shrunk_sizes(*found),
                         found->shrunk_replays.doubt().empty() ? "" : "; it ",
                         found->shrunk_replays.doubt());
    }
  } else if (found != result.found.end() && !found->shrunk_explanation.empty()) {
    more = fmt::format("It was {}, but that run {}.\n", shrunk_sizes(*found),
                       found->shrunk_replays.doubt());
  }
  std::string& text = said.explanation;
  if (found != result.found.end()) text += note_lines(found->notes);
  text += fmt::format("It broke in {} of {} checked; seed{} {}{}.\n", tally.runs_broken,
                      counted(tally.runs_judged, "run"), examples.seeds.size() == 1 ? "" : "s",
                      fmt::join(examples.seeds, ", "),
                      tally.runs_broken > examples.seeds.size() ? " and others" : "");
  text += more;
  if (found == result.found.end()) {
    const std::string command = seed_command(options, result.summary, seed);
    text += command.empty() ? "That run was not saved, and its seed alone makes another one.\n"
                            : "Again: " + command + '\n';
    return said;
  }
  std::vector<std::string> others = found->folders();
  for (const WayBack& way : ways_back(options, *found)) {
    // The shrunk run need not break what the recorded one does.
    if (!is_of_shrunk && !way.folder.empty() && way.folder == found->shrunk_folder) continue;
    if (!way.folder.empty()) text += "Artifact: " + way.folder + '\n';
    std::erase(others, way.folder);
    text += way.text();
  }
  for (const std::string& folder : others) text += "Artifact: " + folder + '\n';
  if (!found->test_file.empty() && !found->shrunk_folder.empty()) {
    text += "Test: " + found->shrunk_folder + '/' + found->test_file + '\n';
  }
  return said;
}

}  // namespace causalcheck
