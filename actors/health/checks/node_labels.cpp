#include "actors/health/checks/node_labels.hpp"

#include "actors/health/checks/monitor_book.hpp"
#include "config/monitors/monitor_options.hpp"

#include <algorithm>

namespace overwatch {

bool has_node_labels(const monitor_definition& x) { return x.options.contains(node_labels_option); }

label_map node_labels_of(const monitor_definition& x) {
  auto option = x.options.find(node_labels_option);
  if (option == x.options.end())
    return {};
  const std::string_view text = option->second;
  label_map result;
  for (size_t begin = 0; begin <= text.size();) {
    auto label = text.substr(begin, text.find(',', begin) - begin);
    begin += label.size() + 1;
    label.remove_prefix(std::min(label.find_first_not_of(' '), label.size()));
    auto equals = label.find('=');
    if (equals == 0 || equals == std::string_view::npos ||
        !result.emplace(label.substr(0, equals), label.substr(equals + 1)).second)
      return {};
  }
  return result;
}

failure check_node_labels(const monitor_definition& x) {
  if (!has_node_labels(x))
    return {};
  auto refuse = [](std::string why) { return failure{ec::invalid, "/node_labels", std::move(why)}; };
  if (node_labels_of(x).empty())
    return refuse('"' + x.options.at(node_labels_option) +
                  "\" is not a list of labels with distinct keys, such as role=web,zone=a");
  if (!x.node.empty())
    return refuse("cannot be combined with node \"" + x.node + "\": remove one of the two");
  if (is_pushed(x) || x.kind == monitor_kind::task_queue)
    return refuse("this " + std::string{name_of(x.kind)} + " monitor does not check a node: remove the labels");
  return {};
}

bool matches_labels(const label_map& wanted, const label_map& of_node) {
  return !wanted.empty() && std::ranges::includes(of_node, wanted);
}

} // namespace overwatch
