// Finds kept failures whose test was renamed, moved or deleted. A test does not know which other
// tests exist, so this looks for their names in the package's sources. Where it cannot tell, as
// with a computed name, it stays silent.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>
#include <string_view>
#include <system_error>

#include "checker/visible.h"
#include "harness/campaign/corpus.h"
#include "harness/campaign/test_places.h"
#include "harness/support/files/files.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;

bool is_identifier_letter(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
}

/// Whether `accepts` takes what follows some occurrence of `word` that starts an identifier.
template <class Accepts>
bool has_word_before(std::string_view text, std::string_view word, Accepts accepts) {
  for (std::size_t at = text.find(word); at != text.npos; at = text.find(word, at + 1)) {
    const bool starts = at == 0 || (!is_identifier_letter(text[at - 1]) && text[at - 1] != '.');
    if (starts && accepts(text.substr(at + word.size()))) return true;
  }
  return false;
}

bool has_identifier(std::string_view text, std::string_view word) {
  return has_word_before(text, word, [](std::string_view rest) {
    return rest.empty() || !is_identifier_letter(rest.front());
  });
}

/// Whether `title` is quoted in `text`, other than as the name of a suite.
bool has_literal(std::string_view text, const std::string& title) {
  for (const char quote : std::string_view("'\"`")) {
    const std::string literal = quote + title + quote;
    for (std::size_t at = text.find(literal); at != text.npos; at = text.find(literal, at + 1)) {
      const std::string_view before = text.substr(0, at);
      if (!before.ends_with("describe(") && !before.ends_with("suite(")) return true;
    }
  }
  return false;
}

/// Whether JavaScript `text` has the title as a literal, or may compute it.
bool may_have_title(const std::string& text, const std::string& title) {
  const auto is_computed = [](std::string_view rest) {
    rest.remove_prefix(std::min(rest.find_first_not_of(" \n"), rest.size()));
    if (!rest.starts_with('\'') && !rest.starts_with('"')) return true;
    const std::size_t end = rest.find(rest.front(), 1);
    return end == rest.npos || !rest.substr(end + 1).starts_with(',');
  };
  return has_literal(text, title) || text.find("test(") == text.npos ||
         has_word_before(text, "test(", is_computed);
}

/// Whether a source below `package` with one of `extensions` has all `words`, or if there is none.
bool may_be_in_sources(const fs::path& package, const std::set<std::string>& extensions,
                       const std::vector<std::string>& words) {
  constexpr int kFilesMax = 20'000;
  int files = 0;
  bool has_sources = false;
  std::error_code error;
  for (fs::recursive_directory_iterator file(package, error), end; !error && file != end;
       file.increment(error)) {
    const std::string name = file->path().filename();
    if (name.starts_with('.') || name == "node_modules" || name == "target" ||
        name == kDefaultTestOut || name == "CMakeFiles") {
      file.disable_recursion_pending();
    }
    if (++files > kFilesMax) return true;
    if (!extensions.contains(file->path().extension())) continue;
    has_sources = true;
    const Attempt<std::string> text = read_file(file->path());
    const auto is_in_text = [&text](const std::string& word) {
      return has_identifier(*text, word);
    };
    if (!text || std::ranges::all_of(words, is_in_text)) return true;
  }
  return error || !has_sources;
}

/// Each runner has its own form of `name`.
bool may_be_a_test(const std::string& name, const fs::path& package) {
  const auto identifier_at = [&name](std::size_t at) {
    const std::string_view rest = std::string_view(name).substr(at);
    return std::string(rest.begin(), std::ranges::find_if_not(rest, is_identifier_letter));
  };
  if (const std::size_t end = name.find(".py::");
      end != name.npos) {  // FILE::CLASS::FUNCTION[CASE]
    const Attempt<std::string> text = read_file(package / name.substr(0, end + 3));
    const std::string function = identifier_at(name.rfind("::", name.find('[', end)) + 2);
    return text && has_identifier(*text, identifier_at(end + 5)) &&
           (has_identifier(*text, function) || may_be_in_sources(package, {".py"}, {function}));
  }
  if (const std::size_t end = name.find(" > "); end != name.npos) {  // FILE > SUITE > TITLE
    const std::string file = name.substr(0, end);
    if (!fs::path(file).has_extension() || file.starts_with('['))
      return true;  // a project of Vitest
    const Attempt<std::string> text = read_file(package / file);
    return text && may_have_title(*text, name.substr(name.rfind(" > ") + 3));
  }
  if (const std::size_t at = name.rfind("::", name.find_first_of("/[ "));
      at != name.npos) {  // TARGET::FUNCTION
    return may_be_in_sources(package, {".rs"}, {"fn " + identifier_at(at + 2)});
  }
  const std::string first = identifier_at(0);
  if (name[first.size()] == '.') {  // SUITE.NAME
    return may_be_in_sources(package, {".cc", ".cpp", ".cxx", ".h", ".hpp"},
                             {first, identifier_at(first.size() + 1)});
  }
  return !first.starts_with("Test") || may_be_in_sources(package, {".go"}, {"func " + first});
}

/// The name of the test that `folder` is called after, or nothing.
std::string test_of_folder(const fs::path& folder) {
  const Attempt<std::vector<std::string>> paths = corpus_files(folder);
  if (!paths || paths->empty()) return "";
  const Attempt<std::string> text = read_file(paths->front());
  const Attempt<CorpusEntry> entry = text ? parse_corpus_entry(*text) : text.error();
  if (!entry) return "";
  const std::string& backend = entry->plan.backend;
  for (const std::string& name : {backend, backend.substr(backend.find(':') + 1)}) {
    if (test_folder_name(name) == folder.filename()) return name;
  }
  // It has been moved. In Go and C++ a folder has the very name of its test.
  const std::string first = backend.substr(backend.find(':') + 1);
  return test_folder_name(first) == first ? folder.filename().string() : "";
}

/// Whether the test `name` has become the group or function of which `own` is one case.
bool has_become_cases(const std::string& name, const std::string& own, const fs::path& package) {
  if (name.starts_with(own + '[') && own.find(".py::") != own.npos) return true;  // the reverse
  if (!own.starts_with(name)) return false;
  const std::string_view rest = std::string_view(own).substr(name.size());
  const std::size_t file_end = name.find(" > ");
  if (file_end == name.npos) return rest.starts_with('[') || rest.starts_with('/');
  const Attempt<std::string> text = read_file(package / name.substr(0, file_end));
  return text && !has_literal(*text, name.substr(name.rfind(" > ") + 3));
}

/// Whether `own` is the test `name` inside a new suite or class of the same file.
bool is_wrapped(const std::string& name, const std::string& own, const fs::path& package) {
  const std::string separator = name.find(".py::") == name.npos ? " > " : "::";
  const std::size_t file_end = name.find(separator);
  if (file_end == name.npos || !own.starts_with(name.substr(0, file_end + separator.size())))
    return false;
  const std::string last = name.substr(name.rfind(separator) + separator.size());
  const Attempt<std::string> text = read_file(package / name.substr(0, file_end));
  if (!text || !own.ends_with(separator + last)) return false;
  // Two tests of one name in different suites would both be in the source.
  const std::string word = last.substr(0, last.find('['));
  const auto is_once = [&text](const std::string& spelt) {
    return text->find(spelt) != text->npos && text->find(spelt) == text->rfind(spelt);
  };
  return own.size() > name.size() &&
         (separator == "::" ? is_once("def " + word + '(')
                            : is_once('\'' + word + '\'') != is_once('"' + word + '"'));
}

/// Whether `name` and `own` are cases of one function, and only that of `own` is in the sources.
bool is_renamed_case(const std::string& name, const std::string& own, const fs::path& package) {
  const std::size_t file_end = name.find("::");
  const std::size_t at = name.find_first_of("[/", file_end == name.npos ? 0 : file_end);
  if (at == name.npos || name.find(" > ") != name.npos || !own.starts_with(name.substr(0, at + 1)))
    return false;
  // Empty unless it is a plain word, since runners number and escape other names.
  const auto case_of = [at](const std::string& test) {
    const std::string word = test.substr(at + 1, test.find(']', at) - at - 1);
    return std::ranges::all_of(word, [](unsigned char c) { return std::isalpha(c) != 0; }) ? word
                                                                                           : "";
  };
  const auto is_quoted = [&package](const std::string& word) {
    const std::set<std::string> extensions{".py", ".go", ".rs"};
    return may_be_in_sources(package, extensions, {'"' + word + '"'}) ||
           may_be_in_sources(package, extensions, {'\'' + word + '\''});
  };
  return !case_of(name).empty() && !case_of(own).empty() && is_quoted(case_of(own)) &&
         !is_quoted(case_of(name));
}

std::set<std::string> folders_in(const fs::path& corpus) {
  std::set<std::string> folders;
  std::error_code error;
  for (const auto& folder : fs::directory_iterator(corpus, error)) folders.insert(folder.path());
  return folders;
}

/// The folders of the test `own` from a time when its package began higher up in the repository.
std::vector<std::string> folders_above(const std::string& own, const fs::path& package) {
  std::vector<std::string> found;
  std::error_code error;
  const fs::path start = fs::canonical(package, error);
  for (fs::path top = start; top.has_relative_path() && !fs::exists(top / ".git", error);) {
    top = top.parent_path();
    const std::string longer = start.lexically_relative(top) / own;
    for (const std::string& name : {longer, own}) {
      const fs::path folder = top / kKeptFailures / test_folder_name(name);
      if (fs::exists(folder, error) && (name == longer || !may_be_a_test(name, top)))
        found.push_back(fs::proximate(folder, error));
    }
  }
  return found;
}

}  // namespace

std::string orphaned_failures_text(const NamedTest& test, const std::string& language) {
  const TestPlaces places(test);
  const std::vector<std::string> own = places.kept_folders();
  std::set<std::string> folders = folders_in(places.corpus());
  for (const std::string& folder : own) folders.erase(folder);
  std::string text;
  const auto warn = [&](const std::string& folder, const std::string& finding) {
    text += fmt::format(
        "warning: the kept failures in {} {}. If they are this test's, move them to {}\n",
        places.for_shell(folder, language), finding, places.for_shell(own.front(), language));
  };
  for (const std::string& folder : folders) {
    const std::string name = test_of_folder(folder);
    if (name.empty()) continue;
    if (!may_be_a_test(name, places.package())) {
      warn(folder, fmt::format("belong to no test, since \"{}\" was not found", visible(name)));
    } else if (has_become_cases(name, test.name, places.package()) ||
               is_wrapped(name, test.name, places.package()) ||
               is_renamed_case(name, test.name, places.package())) {
      warn(folder, fmt::format("run only in a test with the very name \"{}\"", visible(name)));
    }
  }
  for (const std::string& folder : folders_in(own.front())) {
    if (std::error_code error; fs::is_directory(folder, error))
      warn(folder, "lie one folder too deep");
  }
  for (const std::string& folder : folders_above(test.name, places.package()))
    warn(folder, "lie outside the package of this test");
  return text;
}

}  // namespace causalcheck
