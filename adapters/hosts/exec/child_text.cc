#include "adapters/hosts/exec/child_text.h"

#include "harness/formats/json/json_text.h"
#include "harness/store/table/store_error.h"
#include "harness/support/secrets.h"

namespace causalcheck {

// Scrubbing all of a long text would take seconds.
std::string excerpt_of(std::string_view text, std::size_t bytes_max) {
  constexpr std::size_t kScrubbedBytes = 32U << 10U;
  return shown(scrub_secrets(text.substr(0, kScrubbedBytes)), bytes_max);
}

std::string indented_words(std::string_view words) {
  std::string text;
  while (true) {
    const std::size_t end = words.find('\n');
    text += "\n  " + shown(words.substr(0, end), kWordsLineMax);
    if (end == std::string_view::npos) return text;
    words.remove_prefix(end + 1);
  }
}

std::string runner_failure_text(const Child& child, const std::string& how) {
  constexpr int kLinesShown = 40;
  std::string output = child.log();
  output.erase(output.find_last_not_of('\n') + 1);
  std::size_t from = output.size();
  for (int lines = 0; from > 0; --from) {
    if (output[from - 1] == '\n' && ++lines == kLinesShown) break;
  }
  return how + (output.empty() ? "" : ":" + indented_words(std::string_view(output).substr(from)));
}

Error error_with_frames(ErrorCode code, std::string_view text, const ErrorFacts& facts) {
  if (const std::size_t top =
          facts.stack.empty() ? std::string_view::npos : text.find(facts.stack.front());
      top != std::string_view::npos) {
    text = text.substr(0, text.rfind('\n', top));
  }
  Error error(code, excerpt_of(text, kWordsLineMax));
  error.facts = scrubbed_facts(facts);
  for (const std::string& frame : error.facts->stack)
    error.text += "\n  at " + shown(frame, kWordsLineMax);
  return error;
}

}  // namespace causalcheck
