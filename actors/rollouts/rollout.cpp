#include "actors/rollouts/rollout.hpp"

#include "messages/codec.hpp"
#include "messages/front_bytes.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace overwatch {

namespace {

constexpr const char* node_listing_hint = "; `overwatch cluster status --all` lists the nodes";

failure check_rollout_task(const task_spec& x) {
  if (!x.placement.empty())
    return {ec::invalid, "/task/placement", "a rollout places its tasks itself; select nodes with labels or nodes"};
  if (!x.unique_key.empty() || !x.cache.key.empty())
    return {ec::invalid, x.unique_key.empty() ? "/task/cache" : "/task/unique_key",
            "the task would run on one node only; omit this field"};
  if (!x.depends_on.empty())
    return {ec::invalid, "/task/depends_on", "the tasks of a rollout cannot depend on others; omit this field"};
  if (x.tags.size() >= task_limits::list_entries)
    return {ec::invalid, "/task/tags", "at most 63 are allowed, because the rollout adds one"};
  return {};
}

bool is_selected(const rollout_definition& x, const std::string& name, const fleet_node& node) {
  return (x.nodes.empty() || x.nodes.contains(name)) && (node.labels_unknown || has_labels(node, x));
}

void note_absent_nodes(rollout_header& x, const fleet_view& fleet) {
  x.absent.clear();
  for (const auto& name : x.nodes)
    if (const auto node = fleet.find(name); node != fleet.end() && node->second.obstacle)
      x.absent.push_back(name);
}

rollout_status status_of_rollout(const rollout& x) {
  if (x.is_running())
    return rollout_status::running;
  if (std::ranges::all_of(x.parts,
                          [](const rollout_part& part) { return part.shown.status == rollout_node_status::completed; }))
    return rollout_status::completed;
  return x.header.record.cancelled_by ? rollout_status::cancelled : rollout_status::failed;
}

} // namespace

rollout::rollout(rollout_header x) : header{std::move(x)} {
  for (const auto& node : header.nodes)
    parts.emplace_back().shown.node = node;
}

void rollout::apply_resume() {
  for (auto& x : parts)
    if (x.resumes < header.record.resumes && x.shown.status != rollout_node_status::completed)
      x.shown = {x.shown.node, rollout_node_status::waiting, {}, x.held ? x.shown.task : task_id{}, {}, {}, {}};
}

put_command rollout::store() const { return {document_kind::rollout, document_name(), encode(header), {}}; }

put_command rollout::store(rollout_part& x) const {
  x.resumes = header.record.resumes;
  return {document_kind::rollout, document_name(x), encode(x), {}};
}

bool has_labels(const fleet_node& node, const rollout_definition& x) {
  return std::ranges::includes(node.labels, x.labels);
}

bool is_repetition(const rollout_definition& x, const rollout& stored) {
  const auto terms_of = [](const rollout_definition& y) {
    const auto& spec = *y.task.spec;
    return std::tie(spec.name, spec.task_type, spec.subsystem, spec.timeout, spec.retry.max_attempts, *y.task.payload,
                    y.labels, y.parallel, y.max_failures, y.wait_offline, y.wait_restart);
  };
  const auto& nodes = stored.header.nodes;
  return terms_of(x) == terms_of(stored.header.record.definition) &&
         (x.nodes.empty() || std::ranges::equal(x.nodes, nodes));
}

caf::expected<rollout> make_rollout(create_rollout_request x, const fleet_view& fleet, timestamp now) {
  const auto& definition = x.definition;
  if (auto fault = check_rollout_task(*definition.task.spec))
    return make_error(fault);
  rollout_header header;
  for (const auto& [name, node] : fleet) {
    if (!is_selected(definition, name, node))
      continue;
    if (definition.wait_restart && !node.is_edge && node.incarnation == 0)
      return make_error(ec::invalid,
                        "server " + name +
                          " has not recorded its start, so a rollout cannot wait for its restart: it must be up",
                        "/wait_restart");
    header.nodes.push_back(name);
  }
  for (const auto& name : definition.nodes)
    if (!std::ranges::binary_search(header.nodes, name))
      return make_error(ec::invalid,
                        "no node is named \"" + std::string{front_bytes(name, task_limits::label_bytes)} + '"' +
                          (definition.labels.empty() ? "" : " and has these labels") + node_listing_hint,
                        "/nodes");
  if (header.nodes.empty())
    return make_error(ec::invalid, std::string{"no node has these labels"} + node_listing_hint, "/labels");
  note_absent_nodes(header, fleet);
  header.record.id = x.id;
  header.record.definition = std::move(x.definition);
  header.record.definition.nodes.clear();
  header.record.created_by = std::move(x.by);
  header.record.created_at = now;
  return rollout{std::move(header)};
}

failure control_rollout(rollout& x, const control_rollout_request& request, const fleet_view& fleet) {
  auto& record = x.header.record;
  const auto status = status_of_rollout(x);
  const auto subject = "rollout " + to_string(record.id);
  if (request.action == rollout_action::cancel) {
    if (status != rollout_status::running && status != rollout_status::cancelled)
      return {ec::conflict, "/id", subject + " has already " + std::string{name_of(status)}};
    record.cancelled_by = record.cancelled_by.value_or(request.by);
    return {};
  }
  if (status == rollout_status::running)
    return {ec::conflict, "/id", subject + " is still running: wait for it or cancel it, then resume it"};
  if (status == rollout_status::completed)
    return {ec::conflict, "/id", subject + " has completed on every node, so there is nothing to resume"};
  ++record.resumes;
  record.finished_at.reset();
  record.cancelled_by.reset();
  note_absent_nodes(x.header, fleet);
  x.apply_resume();
  return {};
}

rollout_record summary_of(const rollout& x) {
  auto result = x.header.record;
  result.definition.task.payload = nullptr;
  result.status = status_of_rollout(x);
  result.counts.resize(rollout_node_status_names.size());
  for (const auto& part : x.parts)
    ++result.counts[static_cast<size_t>(part.shown.status)];
  return result;
}

rollout_record record_of(const rollout& x, const fleet_view& fleet) {
  auto result = summary_of(x);
  result.definition.task = x.header.record.definition.task;
  for (const auto& part : x.parts) {
    auto& shown = result.nodes.emplace_back(part.shown);
    if (const auto node = fleet.find(shown.node); node != fleet.end() && !is_terminal(shown.status))
      shown.obstacle = node->second.obstacle;
  }
  return result;
}

} // namespace overwatch
