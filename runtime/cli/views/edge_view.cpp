#include "runtime/cli/views/edge_view.hpp"

#include "runtime/cli/render/field_text.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/table.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>
#include <ostream>
#include <utility>
#include <vector>

namespace overwatch::cli {

namespace {

constexpr size_t max_listed_edges = 20;

enum class edge_concern : uint8_t { overdue, offline, dropped, none };

edge_concern concern_about(const boost::json::value& edge) {
  const auto status = text_of(edge, "status");
  if (status != "online")
    return status == "overdue" ? edge_concern::overdue : edge_concern::offline;
  return count_of(edge, "dropped") > 0 ? edge_concern::dropped : edge_concern::none;
}

table::cell edge_status_cell(const boost::json::value& edge) {
  const auto status = text_of(edge, "status");
  return {status, status == "online" ? colour::green : status == "overdue" ? colour::red : colour::yellow};
}

std::string dropped_entries_text(const boost::json::value& edge) {
  const auto count = count_of(edge, "dropped");
  return count == 0 ? std::string{} : format_count(count);
}

void print_edge_counts(const console& console, const boost::json::array& edges) {
  console.out << "edge nodes: ";
  const auto statuses = texts_of(edges, "status");
  const char* separator = "";
  for (const auto* status : {"online", "offline", "overdue"}) {
    const auto count = static_cast<uint64_t>(std::count(statuses.begin(), statuses.end(), status));
    console.out << separator << format_count(count) << ' ' << status;
    separator = ", ";
  }
  console.out << '\n';
}

// The table omits healthy nodes of a large fleet, so this is where an upgrade's progress shows.
void print_edge_versions(const console& console, const boost::json::array& edges) {
  std::map<std::string, uint64_t> counts;
  for (const auto& version : texts_of(edges, "version"))
    if (!version.empty())
      ++counts[version];
  const char* separator = "edge versions: ";
  for (const auto& [version, count] : counts)
    console.out << std::exchange(separator, ", ") << printable(version) << " on " << format_count(count);
  if (!counts.empty())
    console.out << '\n';
}

} // namespace

void print_join_tokens(const console& console, const boost::json::array& tokens) {
  table rows{{{"ID", false, true}, {"JOINED", false, true}, {"EXPIRES", false, true}, {"NODE"}, {"LABELS"}}};
  for (const auto& x : tokens)
    rows.add({text_of(x, "id"), text_of(x, "used") + (is_true(x, "fleet") ? " (fleet)" : " of " + text_of(x, "uses")),
              short_time(text_of(x, "expires_at")), text_of(x, "node"), joined_field(x, "labels")});
  if (rows.empty())
    console.out << "no join tokens; `overwatch cluster join-token` creates one\n";
  else
    rows.print(console);
}

void print_edges(const console& console, const boost::json::array& edges, bool all) {
  print_edge_counts(console, edges);
  print_edge_versions(console, edges);
  all = all || edges.size() <= max_listed_edges;
  std::vector<const boost::json::value*> shown;
  for (const auto& edge : edges)
    if (all || concern_about(edge) != edge_concern::none)
      shown.push_back(&edge);
  if (!all) {
    std::ranges::stable_sort(shown, [](const auto* a, const auto* b) { return concern_about(*a) < concern_about(*b); });
    shown.resize(std::min(shown.size(), max_listed_edges));
  }
  table rows{{{"EDGE NODE", false, true},
              {"STATE", false, true},
              {"SINCE", false, true, 1},
              {"SERVER", false, true, 3},
              {"VERSION", false, true},
              {"RUNNING", true, true, 2},
              {"DROPPED", true, true},
              {"LABELS"}}};
  for (const auto* edge : shown)
    rows.add({text_of(*edge, "name"), edge_status_cell(*edge), short_time(text_of(*edge, "since")),
              text_of(*edge, "server"), text_of(*edge, "version"), text_of(*edge, "running"),
              dropped_entries_text(*edge), joined_field(*edge, "labels")});
  if (!rows.empty())
    rows.print(console);
  if (shown.size() < edges.size())
    console.out << "`overwatch cluster status --all` lists all " << format_count(edges.size()) << '\n';
}

void print_edge(const console& console, const boost::json::value& edge) {
  const auto status = edge_status_cell(edge);
  fact_list facts;
  facts.add("edge node", text_of(edge, "name"));
  facts.add("status", status.text + " since " + short_time(text_of(edge, "since")), status.shade);
  facts.add("server", text_of(edge, "server"));
  facts.add("version", text_of(edge, "version"));
  facts.add("labels", joined_field(edge, "labels"));
  facts.add("offline allowance", format_duration(number_of(edge, "offline").value_or(0)));
  facts.add("accepts", is_true(edge, "any_work") ? "any task" : "tasks placed on it by name or label");
  facts.add("running", text_of(edge, "running"));
  facts.add("dropped entries", dropped_entries_text(edge), colour::yellow);
  facts.add("clone last seen", short_time(text_of(edge, "cloned_at")), colour::red);
  facts.add("disk", is_true(edge, "disk_full") ? "full" : "", colour::red);
  facts.add("clock offset", text_of(edge, "clock_offset_ms") + " ms");
  facts.add("joined", short_time(text_of(edge, "joined_at")));
  facts.print(console);
}

} // namespace overwatch::cli
