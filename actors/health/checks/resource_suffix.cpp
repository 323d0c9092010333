#include "actors/health/checks/resource_suffix.hpp"

#include "actors/health/checks/text_digest.hpp"
#include "config/text/glob.hpp"
#include "config/text/address.hpp"
#include "config/monitors/monitor_options.hpp"

#include <algorithm>
#include <sstream>

namespace overwatch {

namespace {

// The id of the monitor's resource, or a pattern for the ids, as its probe derives it from the target.
std::string resource_id_pattern(const monitor_definition& x) {
  if (x.target.empty()) {
    auto command = x.options.find("command");
    return command == x.options.end() ? "*" : command->second;
  }
  if (x.kind == monitor_kind::agent && x.target.front() != '/')
    return "/tmp/agent_" + x.target;
  if (x.kind == monitor_kind::workspace && x.target.front() != '/')
    return "/tmp/agent-workspaces/" + x.target;
  return without_secrets(x.target);
}

bool covers_resource_path(const monitor_definition& x, const std::string& path) {
  auto except = x.options.find("except");
  std::istringstream patterns{except == x.options.end() ? std::string{} : except->second};
  for (std::string pattern; std::getline(patterns >> std::ws, pattern, ',');)
    if (glob_pattern{pattern}.matches_name(path))
      return false;
  const glob_pattern target{resource_id_pattern(x)};
  return x.kind == monitor_kind::disk ? target.matches_name(path) : target.matches_path(path);
}

bool is_unit_pattern(const monitor_definition& x) {
  const auto by = x.options.find("by");
  return by != x.options.end() && by->second == "unit" && x.target.find_first_of("*?[") != std::string::npos;
}

// For two patterns, only the text in front of the wildcards is compared.
bool covers_unit(const monitor_definition& x, const monitor_definition& y) {
  return is_unit_pattern(x) &&
         (is_unit_pattern(y) ? y.target.starts_with(x.target.substr(0, x.target.find_first_of("*?[")))
                             : fits(x.target, y.target));
}

// A monitor that any one node checks has ids without a node's name, which only others of its sort share.
bool may_share_a_node(const monitor_definition& x, const monitor_definition& y) {
  if (!is_on_many_nodes(x) && !is_on_many_nodes(y))
    return x.node == y.node;
  auto is_placed = [](const monitor_definition& one) { return !one.node.empty() || is_on_many_nodes(one); };
  const auto labels = node_labels_of(x);
  for (const auto& [key, value] : node_labels_of(y))
    if (auto other = labels.find(key); other != labels.end() && other->second != value)
      return false;
  return is_placed(x) && is_placed(y);
}

bool shares_resource_ids(const monitor_definition& x, const monitor_definition& y) {
  if (x.kind != y.kind || is_pushed(x) || is_pushed(y))
    return false;
  if (!may_share_a_node(x, y))
    return false;
  switch (x.kind) {
  case monitor_kind::service:
  case monitor_kind::custom:
    return resource_id_pattern(x) == resource_id_pattern(y);
  case monitor_kind::process:
    return x.target == y.target || covers_unit(x, y) || covers_unit(y, x);
  case monitor_kind::file:
  case monitor_kind::system:
  case monitor_kind::disk:
  case monitor_kind::filesystem:
  case monitor_kind::agent:
  case monitor_kind::workspace:
  case monitor_kind::database:
    return resource_id_pattern(x) == resource_id_pattern(y) || covers_resource_path(x, resource_id_pattern(y)) ||
           covers_resource_path(y, resource_id_pattern(x));
  default:
    return (has_node_labels(x) || has_node_labels(y)) && x.target == y.target;
  }
}

bool may_cover_others(const monitor_definition& x) {
  return x.kind != monitor_kind::service && x.kind != monitor_kind::custom &&
         resource_id_pattern(x).find_first_of("*?[{\\") != std::string::npos;
}

uint64_t key_of_patterns(monitor_kind kind) { return digest_of_texts("pattern", name_of(kind)); }

} // namespace

uint64_t target_key(const std::string& name, const monitor_definition& x) {
  if (is_pushed(x))
    return digest_of_texts("pushed", x.target.empty() ? name : x.target);
  if (may_cover_others(x))
    return key_of_patterns(x.kind);
  auto id = resource_id_pattern(x);
  std::erase(id, '/'); // a path may have superfluous ones
  return digest_of_texts(name_of(x.kind), id);
}

std::vector<std::string> monitors_near(const monitor_book& book, const monitor_definition& x) {
  if (is_pushed(x))
    return {};
  std::vector<std::string> result;
  if (may_cover_others(x)) {
    for (const auto& [name, entry] : book.all())
      if (entry.what.definition->kind == x.kind)
        result.push_back(name);
    return result;
  }
  result = book.with_key(target_key({}, x));
  for (auto& name : book.with_key(key_of_patterns(x.kind)))
    result.push_back(std::move(name));
  return result;
}

monitor_definition with_resource_suffix(const monitor_book& book, const std::string& name,
                                        monitor_definition definition) {
  auto has_suffix = [](const monitor_definition& x) { return x.options.contains(resource_suffix_option); };
  auto collides_with = [&](const std::string& other_name, const std::shared_ptr<const monitor_definition>& other) {
    return other && other_name != name && !has_suffix(*other) && shares_resource_ids(definition, *other);
  };
  auto collides = [&] {
    const auto others = monitors_near(book, definition);
    return std::ranges::any_of(others,
                               [&](const auto& x) { return collides_with(x, book.all().at(x).what.definition); }) ||
           std::any_of(book.proposals().begin(), book.proposals().end(),
                       [&](const auto& x) { return collides_with(x.first, x.second.lock()); });
  };
  const auto* before = book.find(name);
  auto same_target = before != nullptr && before->kind == definition.kind && before->node == definition.node &&
                     resource_id_pattern(*before) == resource_id_pattern(definition) &&
                     (has_suffix(*before) || node_labels_of(*before) == node_labels_of(definition));
  // An earlier release stored a pattern of units as one resource, which overlapped with nothing.
  if (same_target ? has_suffix(*before) || (is_unit_pattern(definition) && collides()) : collides())
    definition.options[resource_suffix_option] = name;
  else
    definition.options.erase(resource_suffix_option);
  return definition;
}

} // namespace overwatch
