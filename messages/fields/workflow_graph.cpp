#include "messages/fields/workflow_graph.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace overwatch::fields {

namespace {

constexpr size_t max_name_bytes = 64;
constexpr size_t max_shown_names = 20; // of a cycle
constexpr size_t max_faults = 1000;    // among the parents, of which there can be a million

using positions = std::unordered_map<std::string_view, size_t>;

bool is_name(std::string_view name) {
  constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";
  return !name.empty() && name.size() <= max_name_bytes && name.find_first_not_of(allowed) == std::string_view::npos;
}

std::string in_quotes(std::string_view name) { return '"' + std::string{name.substr(0, max_name_bytes)} + '"'; }

positions check_names(const std::vector<workflow_task>& tasks, std::vector<graph_fault>& faults) {
  positions out;
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& name = tasks[i].name;
    if (!is_name(name))
      faults.push_back(
        {i,
         "name",
         {},
         "expected 1 to 64 letters, digits, '_', '.' or '-' as the name of a workflow task, got " + in_quotes(name)});
    else if (auto [first, is_new] = out.emplace(name, i); !is_new)
      faults.push_back({i,
                        "name",
                        {},
                        in_quotes(name) + " is also the name of task " + std::to_string(first->second) +
                          "; names must be unique within a workflow"});
  }
  return out;
}

void check_parents(const std::vector<workflow_task>& tasks, const positions& by_name, repeated_parents repeats,
                   std::vector<graph_fault>& faults) {
  std::vector<size_t> last_child(tasks.size(), tasks.size()); // that named each task
  for (size_t i = 0; i < tasks.size(); ++i) {
    const auto& parents = tasks[i].depends_on;
    for (size_t position = 0; position < parents.size() && faults.size() < max_faults; ++position) {
      const auto& name = parents[position];
      if (auto parent = by_name.find(name); parent == by_name.end())
        faults.push_back({i, "depends_on", position, "no task of the workflow has the name " + in_quotes(name)});
      else if (std::exchange(last_child[parent->second], i) == i && repeats == repeated_parents::refuse)
        faults.push_back({i, "depends_on", position, in_quotes(name) + " is listed twice"});
    }
  }
}

// Takes away the tasks whose parents are all taken away; what is left lies on cycles or behind them.
std::vector<size_t> parents_first(const std::vector<workflow_task>& tasks, const positions& by_name) {
  std::vector<size_t> missing(tasks.size());
  std::vector<std::vector<size_t>> children(tasks.size());
  std::set<size_t> ready;
  for (size_t i = 0; i < tasks.size(); ++i) {
    missing[i] = tasks[i].depends_on.size();
    for (const auto& parent : tasks[i].depends_on)
      children[by_name.at(parent)].push_back(i);
    if (missing[i] == 0)
      ready.insert(i);
  }
  std::vector<size_t> order;
  while (!ready.empty()) {
    const auto done = order.emplace_back(ready.extract(ready.begin()).value());
    for (auto child : children[done])
      if (--missing[child] == 0)
        ready.insert(child);
  }
  return order;
}

std::string path_text(const std::vector<workflow_task>& tasks, const std::vector<size_t>& cycle) {
  std::string out;
  for (size_t i = 0; i < std::min(cycle.size(), max_shown_names); ++i)
    out += tasks[cycle[i]].name + " -> ";
  if (cycle.size() > max_shown_names)
    out += "... -> ";
  return out + tasks[cycle.front()].name;
}

void check_cycles(const std::vector<workflow_task>& tasks, const positions& by_name, checked_graph& graph) {
  std::vector<bool> left(tasks.size(), true);
  for (const auto position : graph.order)
    left[position] = false;
  auto start = static_cast<size_t>(std::find(left.begin(), left.end(), true) - left.begin());
  if (start == tasks.size())
    return;
  // Each that is left has a parent that is left: going up from one ends on a cycle.
  constexpr auto never = static_cast<size_t>(-1);
  std::vector<size_t> seen(tasks.size(), never);
  std::vector<size_t> way;
  auto at = start;
  while (seen[at] == never) {
    seen[at] = way.size();
    way.push_back(at);
    const auto& parents = tasks[at].depends_on;
    at = by_name.at(*std::find_if(parents.begin(), parents.end(), [&](const auto& x) { return left[by_name.at(x)]; }));
  }
  std::vector<size_t> cycle(way.begin() + static_cast<std::ptrdiff_t>(seen[at]), way.end());
  graph.faults.push_back({at,
                          "depends_on",
                          {},
                          "dependency cycle (each task depends on the next): " + path_text(tasks, cycle) +
                            "; remove one of these from depends_on"});
}

} // namespace

checked_graph check_graph(const std::vector<workflow_task>& tasks, repeated_parents repeats) {
  checked_graph graph;
  auto by_name = check_names(tasks, graph.faults);
  check_parents(tasks, by_name, repeats, graph.faults);
  if (graph.faults.empty()) {
    graph.order = parents_first(tasks, by_name);
    check_cycles(tasks, by_name, graph);
  }
  return graph;
}

} // namespace overwatch::fields
