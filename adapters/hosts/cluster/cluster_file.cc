#include "adapters/hosts/cluster/cluster_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "adapters/hosts/cluster/plain_path.h"
#include "adapters/support/servers/server.h"
#include "checker/visible.h"
#include "harness/formats/json/json_document.h"
#include "harness/formats/json/json_node.h"
#include "harness/formats/json/json_text.h"
#include "harness/support/files/byte_input.h"
#include "harness/support/secrets.h"
#include "harness/support/text/nearest_word.h"
#include "harness/support/text/words.h"

namespace causalcheck {
namespace {

constexpr std::uint32_t kClusterNodesMax = 9;
constexpr std::size_t kClusterRolesMax = 3;
constexpr std::size_t kRoleNameBytesMax = 16;
constexpr std::size_t kUserBytesMax = 255;
constexpr std::size_t kClusterFileBytesMax = 1U << 20U;
// Linux takes 128 KiB for one argument, and the shell gets a command as one.
constexpr std::size_t kCommandBytesMax = 120U << 10U;
constexpr std::string_view kPlaceholderLetters = "abcdefghijklmnopqrstuvwxyz0123456789_";

/// Replaces the placeholders of one command.
class Expansion {
 public:
  explicit Expansion(const std::vector<NodePlace>& nodes) : nodes_(nodes) {}

  // Braces that hold anything but a lower-case name are left to the shell, and so is ${name}.
  Attempt<std::string> of(std::string_view text, std::optional<std::size_t> self) {
    // Nested lists multiply the work even where they come to nothing.
    bytes_read_ += text.size() + 1;
    if (text.size() > kCommandBytesMax || bytes_read_ > 2 * kCommandBytesMax) return too_long();
    std::string out;
    for (std::size_t at = 0; at < text.size() && out.size() <= kCommandBytesMax;) {
      if (text[at] != '{' || out.ends_with('$')) {
        out += text[at++];
        continue;
      }
      const bool is_escaped = text.substr(at).starts_with("{{");
      const std::size_t from = at + (is_escaped ? 2 : 1);
      const std::size_t end = text.find_first_not_of(kPlaceholderLetters, from);
      if (end == std::string_view::npos || end == from || text[from] < 'a') {
        out += text[at++];
        continue;
      }
      const std::string name(text.substr(from, end - from));
      Attempt<std::string> value = std::string("{");
      if (is_escaped && text.substr(end).starts_with("}}")) {
        value = "{" + name + "}";
        at = end + 2;
      } else if (!is_escaped && text[end] == '}') {
        value = value_of(name, self);
        at = end + 1;
      } else if (!is_escaped && text[end] == ':' &&
                 (name == "all" || name == "others" || is_role(name))) {
        const std::size_t close = closing_brace(text, end);
        if (close == text.size()) return Refusal::because("{" + name + ": has no closing brace");
        value = list_of(text.substr(end + 1, close - end - 1), name, self);
        at = close + 1;
      } else {
        ++at;
      }
      if (!value) return value;
      out += *value;
    }
    if (out.size() > kCommandBytesMax) return too_long();
    return out;
  }

 private:
  [[nodiscard]] bool is_role(const std::string& name) const {
    return std::ranges::any_of(nodes_, [&name](const NodePlace& node) {
      return node.role != nullptr && node.role->name == name;
    });
  }

  static Refusal too_long() {
    return Refusal::because(fmt::format(
        "the command is longer than the limit of {} KiB, with its placeholders replaced and each "
        "list written out; nest fewer lists, or move it into a script",
        kCommandBytesMax >> 10U));
  }

  static std::size_t closing_brace(std::string_view text, std::size_t at) {
    for (int depth = 1; at < text.size(); ++at) {
      if (text[at] == '{') ++depth;
      if (text[at] == '}' && --depth == 0) break;
    }
    return at;
  }

  static Refusal needs_node(std::string_view placeholder) {
    return Refusal::because(
        fmt::format("{{{}}} needs a node, and this command belongs to none; use {{n1}} or "
                    "{{all:...}}",
                    placeholder));
  }

  Attempt<std::string> value_of(const std::string& name, std::optional<std::size_t> self) const {
    const NodePlace& own = nodes_[self.value_or(0)];
    std::map<std::string, std::string> values{{"name", own.name},
                                              {"number", std::to_string(own.number)},
                                              {"ip", own.ip},
                                              {"data", own.data}};
    if (!self && values.contains(name)) return needs_node(name);
    values["port"] = std::to_string(own.port);
    for (const NodePlace& node : nodes_) values[node.name] = node.ip;
    if (values.contains(name)) return values[name];
    std::vector<std::string> known;
    for (const auto& entry : values) known.push_back(entry.first);
    return Refusal::because(fmt::format(
        "there is no placeholder {{{0}}}; known are {{name}}, {{number}}, {{ip}}, {{port}}, "
        "{{data}}, {{n1}} to {{{1}}}, {{all:...}} and {{others:...}}, and {{{{{0}}}}} stands for "
        "the text itself{2}",
        shown(name), nodes_.back().name, did_you_mean(name, known)));
  }

  // A template that ends in a space is repeated as it is; any other is joined by commas.
  Attempt<std::string> list_of(std::string_view each, const std::string& which,
                               std::optional<std::size_t> self) {
    const bool others = which == "others";
    if (others && !self) return needs_node("others:...");
    std::string out;
    for (std::size_t node = 0; node < nodes_.size(); ++node) {
      const ClusterRole* const role = nodes_[node].role;
      if ((others && node == self) || (role == nullptr ? is_role(which) : role->name != which))
        continue;
      const Attempt<std::string> one = of(each, node);
      if (!one) return one;
      out.append(out.empty() || each.ends_with(' ') ? "" : ",").append(*one);
      if (out.size() > kCommandBytesMax) return too_long();
    }
    return out;
  }

  const std::vector<NodePlace>& nodes_;
  std::size_t bytes_read_ = 0;
};

/// Reads the members of a file one by one, so that each problem has its line.
class ClusterReader {
 public:
  ClusterReader(const nlohmann::json& document, ClusterFile& file)
      : document_(document), file_(file) {}

  Attempt<void> read() {
    member("nodes", false, [this](const JsonNode& node) {
      file_.nodes = static_cast<std::uint32_t>(node.number(1, kClusterNodesMax));
    });
    member("port", true, [this](const JsonNode& node) {
      file_.port = static_cast<std::uint16_t>(node.number(1, UINT16_MAX));
    });
    member("roles", false, [this](const JsonNode& node) { read_roles(node); });
    member("start", true, [this](const JsonNode& node) { file_.start = commands(node); });
    member("adapter", true, [this](const JsonNode& node) { file_.adapter = command(node, false); });
    member("setup", false, [this](const JsonNode& node) { file_.setup = command(node, true); });
    member("init", false, [this](const JsonNode& node) { file_.init = command(node, false); });
    member("version", false,
           [this](const JsonNode& node) { file_.version = command(node, false); });
    member("failover", false, [this](const JsonNode& node) { file_.failover = time(node, 1); });
    member("start_timeout", false, [this](const JsonNode& node) {
      file_.start_timeout = time(node, 10);
      file_.sets_start_timeout = true;
    });
    member("leave", false, [this](const JsonNode& node) { file_.leave = command(node, true); });
    member("join", false, [this](const JsonNode& node) { file_.join = command(node, true); });
    member("upgrade", false, [this](const JsonNode& node) { read_upgrade(node); });
    member("parallel", false, [this](const JsonNode& node) { file_.parallel = node.flag(); });
    member("simulate", false, [this](const JsonNode& node) { file_.simulate = node.flag(); });
    member("survives_disk_loss", false,
           [this](const JsonNode& node) { file_.survives_disk_loss = node.flag(); });
    member("user", false, [this](const JsonNode& node) { read_user(node); });
    if (!problem_ && file_.leave.empty() != file_.join.empty()) {
      problem_ =
          at(file_.leave.empty() ? "join" : "leave", R"("join" and "leave" need each other)");
    }
    // A misspelt name explains a missing one, so it comes first.
    for (const auto& item : document_.items()) {
      if (std::ranges::count(known_, item.key()) > 0) continue;
      return at(item.key(),
                fmt::format("there is no field \"{}\"; known are {}{}", shown(item.key()),
                            fmt::join(known_, ", "), did_you_mean(item.key(), known_, '"')));
    }
    return problem_ ? Attempt<void>(*problem_) : Attempt<void>();
  }

 private:
  [[nodiscard]] Refusal at(const std::string& name, const std::string& problem) const {
    const std::string& text = file_.text;
    const std::string key = '"' + name + '"';
    std::size_t found = text.find(key);
    while (found != std::string::npos &&
           text[text.find_first_not_of(" \t\r\n", found + key.size())] != ':') {
      found = text.find(key, found + 1);
    }
    const std::string_view before(text.data(), found == std::string::npos ? 0 : found);
    return Refusal::because(
        fmt::format("line {}: {}", std::ranges::count(before, '\n') + 1, problem));
  }

  void member(const std::string& name, bool is_required,
              const std::function<void(const JsonNode&)>& take) {
    known_.push_back(name);
    if (problem_) return;
    if (!document_.contains(name)) {
      if (!is_required) return;
      problem_ = at(name, fmt::format("\"{}\" is missing; a cluster file needs start, port and "
                                      "adapter",
                                      name));
      return;
    }
    const Attempt<void> taken =
        read_json_node(document_, [&](const JsonNode& root) { take(root[name]); });
    if (!taken) problem_ = at(name, taken.error().text);
    if (taken && !slip_.empty()) problem_ = at(name, fmt::format("in \"{}\": {}", name, slip_));
  }

  std::vector<std::string> commands(const JsonNode& node) {
    std::vector<std::string> all;
    if (!node.parsed().is_array()) {
      all.assign(file_.nodes, command(node, true));
      return all;
    }
    if (node.parsed().size() != file_.nodes) {
      node.refuse(fmt::format("one command, or a list of {}, one for each node", file_.nodes));
    }
    for (const JsonNode& one : node.list()) all.push_back(command(one, true));
    return all;
  }

  // A node gets both versions as one command.
  void read_upgrade(const JsonNode& node) {
    file_.upgrade = commands(node);
    for (std::size_t i = 0; i < std::min(file_.start.size(), file_.upgrade.size()); ++i) {
      try_placeholders(file_.start[i] + file_.upgrade[i], true);
    }
  }

  void read_user(const JsonNode& node) {
    file_.user = node.text();
    if (file_.user.size() > kUserBytesMax || visible(file_.user) != file_.user)
      node.refuse(fmt::format("the name of a user, in up to {} printable bytes", kUserBytesMax));
  }

  void read_roles(const JsonNode& node) {
    if (!node.parsed().is_object() || node.parsed().size() > kClusterRolesMax) {
      return node.refuse(
          fmt::format("an object with up to {} roles, by their names", kClusterRolesMax));
    }
    for (const auto& item : node.parsed().items()) {
      const std::string& name = item.key();
      JsonMembers members(node[name]);
      if (name.size() < 2 || name.size() > kRoleNameBytesMax || name == "all" || name == "others" ||
          name.find_first_not_of(kPlaceholderLetters.substr(0, 26)) != std::string::npos) {
        node[name].refuse(
            "a role whose name has 2 to 16 lower-case letters, and is not all or others");
      }
      ClusterRole& role = file_.roles.emplace_back(ClusterRole{name});
      if (const JsonNode count = members["nodes"])
        role.nodes = static_cast<std::uint32_t>(count.number(1, kClusterNodesMax));
      role.port = static_cast<std::uint16_t>(members["port"].number(1, UINT16_MAX));
      role.start = members["start"].text();
      members["setup"].read(role.setup);
      members.expect_no_more();
    }
    for (const ClusterRole& role : file_.roles) {
      static_cast<void>(command(node[role.name]["start"], true));
      if (!role.setup.empty()) static_cast<void>(command(node[role.name]["setup"], true));
    }
  }

  std::string command(const JsonNode& node, bool of_node) {
    std::string text = node.text();
    if (text.find_first_not_of(' ') == std::string::npos) node.refuse("a shell command");
    try_placeholders(text, of_node);
    if (const std::size_t at = text.find('\0'); at != std::string::npos) {
      slip_ = fmt::format(
          R"(the shell would end the command at the \u0000 after {}; remove it, or let )"
          R"(printf '\\0' write that byte)",
          counted(at, "byte"));
    }
    if (text.size() <= kCommandBytesMax) learn_secrets(text);
    return text;
  }

  // With the longest values, so that no real ones make the command too long.
  void try_placeholders(const std::string& text, bool of_node) {
    std::vector<NodePlace> nodes = places_of(file_);
    for (NodePlace& place : nodes) {
      place.ip = "255.255.255.255";
      place.data = std::string(PlainPath::kBytesMax, '/') + '/' + place.name;
    }
    const Attempt<std::string> expanded =
        expand_placeholders(text, nodes, of_node ? std::optional<std::size_t>(0) : std::nullopt);
    if (!expanded) slip_ = expanded.error().text;
  }

  static Time time(const JsonNode& node, int minutes_max) {
    const auto parsed = parse_duration(node.parsed().is_string() ? node.text() : "");
    if (parsed && *parsed >= std::chrono::milliseconds(1) &&
        *parsed <= std::chrono::minutes(minutes_max)) {
      return *parsed;
    }
    node.refuse(fmt::format("a time such as \"3s\", up to {}m", minutes_max));
    return {};
  }

  const nlohmann::json& document_;
  ClusterFile& file_;
  std::vector<std::string> known_{};
  std::string slip_{};  // in a placeholder
  std::optional<Refusal> problem_{};
};

Attempt<std::string> read_cluster_text(const std::string& path) {
  Attempt<ByteInput> input = ByteInput::open(path);
  if (!input) return input.error();
  std::string text(kClusterFileBytesMax + 1, '\0');
  for (std::size_t filled = 0; filled < text.size();) {
    const Attempt<std::size_t> count = input->read(text.data() + filled, text.size() - filled);
    if (!count) return count.error();
    if (*count == 0) return text.substr(0, filled);
    filled += *count;
  }
  return Refusal::because(fmt::format("{} is larger than {} MiB, the limit for a cluster file",
                                      path, kClusterFileBytesMax >> 20U));
}

// Each command is scrubbed before it is written as JSON, whose escapes could hide a password.
void scrub_commands(nlohmann::json& value) {
  if (value.is_string()) value = scrub_script(value.get<std::string>());
  if (!value.is_structured()) return;
  for (nlohmann::json& inner : value) scrub_commands(inner);
}

}  // namespace

bool changes_user(const ClusterFile& file) { return !file.user.empty() && can_change_user(); }

std::vector<NodePlace> places_of(const ClusterFile& file) {
  std::vector<NodePlace> places;
  for (std::uint32_t i = 1; i <= file.nodes; ++i) {
    places.push_back({.name = fmt::format("n{}", i), .number = i, .port = file.port});
  }
  for (const ClusterRole& role : file.roles) {
    for (std::uint32_t i = 1; i <= role.nodes; ++i) {
      places.push_back(
          {.name = role.name + std::to_string(i), .number = i, .port = role.port, .role = &role});
    }
  }
  return places;
}

Attempt<std::string> expand_placeholders(std::string_view command,
                                         const std::vector<NodePlace>& nodes,
                                         std::optional<std::size_t> self) {
  return Expansion(nodes).of(command, self);
}

Attempt<ClusterFile> read_cluster_file(const std::string& path) {
  Attempt<std::string> text = read_cluster_text(path);
  if (!text) return text.error();
  std::error_code ignored;
  ClusterFile file{*std::move(text),
                   std::filesystem::absolute(path, ignored).parent_path().string()};
  Attempt<nlohmann::json> document = parse_json_document(file.text);
  const Attempt<void> read = !document ? Attempt<void>(document.error())
                             : document->is_object()
                                 ? ClusterReader(*document, file).read()
                                 : Refusal::because("line 1: a cluster file must be a JSON object");
  if (!read) return Refusal::because(fmt::format("{}, {}", path, scrub_secrets(read.error().text)));
  scrub_commands(*document);
  file.text = document->dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + '\n';
  return file;
}

}  // namespace causalcheck
