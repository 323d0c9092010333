#include "actors/health/checks/edge_book.hpp"

#include "actors/health/checks/edge_rules.hpp"
#include "actors/health/checks/text_digest.hpp"
#include "config/text/glob.hpp"
#include "config/monitors/monitor_options.hpp"
#include "messages/codec.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr auto longest_replay_pause = std::chrono::minutes{10};

bool runs_on_edge(const edge_record& node, const monitor_book::entry& x) {
  const auto& definition = *x.what.definition;
  if (!definition.node.empty())
    return definition.node == node.node && !is_pushed(definition);
  if (definition.kind == monitor_kind::node)
    return false;
  return x.labels.empty() ? is_on_every_node(definition.kind) : matches_labels(x.labels, node.terms.labels);
}

/// The payload of a repair that the cluster starts may hold secrets. The node only needs to know that there is one, to
/// confirm a failure in the same way.
monitor_record edge_order(const std::string& name, const monitor_definition& x, const std::string& node) {
  monitor_record result;
  result.name = name;
  result.definition = x;
  result.definition.options.erase(public_group_option); // only servers use it, and older nodes would refuse it
  auto& repair = result.definition.repair;
  repair.task_json.clear();
  if (repair.task.spec && !repairs_on_edge(x, node)) {
    auto elsewhere = std::make_shared<task_spec>();
    elsewhere->placement.node = "/";
    repair.task = {std::move(elsewhere), nullptr};
  }
  return result;
}

} // namespace

void edge_book::set(edge_record x) {
  auto [i, is_new] = nodes_.try_emplace(x.node);
  auto& known = i->second;
  if (is_new) {
    known.progress.joined_at = known.progress.changed_at = x.joined_at;
    known.replays_until = started_ + edge_request_patience; // the previous leader may have got only a part
  }
  if (!x.online)
    known.current_at.reset();
  known.record = std::move(x);
}

edge_book::node* edge_book::find(const std::string& name) {
  auto i = nodes_.find(name);
  return i == nodes_.end() ? nullptr : &i->second;
}

const edge_book::node* edge_book::find(const std::string& name) const {
  auto i = nodes_.find(name);
  return i == nodes_.end() ? nullptr : &i->second;
}

// -- orders --------------------------------------------------------------------

bool edge_book::is_assigned(const node& x, const std::string& monitor) const {
  auto i = monitors_.all().find(monitor);
  return i != monitors_.all().end() && runs_on_edge(x.record, i->second);
}

watch_orders edge_book::orders_for(const node& x, uint64_t known) const {
  const auto& name = x.record.node;
  std::vector<const std::string*> given;
  std::vector<const std::string*> repaired;
  std::string digests;
  uint64_t kinds = 0;
  for (const auto* names : {&monitors_.on_many_nodes(), &monitors_.on_node(name)})
    for (const auto& monitor : *names) {
      const auto& entry = monitors_.all().at(monitor);
      if (!runs_on_edge(x.record, entry))
        continue;
      kinds |= edge_kind_bit(entry.what.definition->kind); // a paused one may have samples in the outbox
      if (entry.what.definition->paused)
        continue;
      given.push_back(&monitor);
      encoder{digests}(entry.digest);
      if (repairs_on_edge(*entry.what.definition, name))
        repaired.push_back(&monitor);
    }
  auto silences = silences_for(x, repaired);
  watch_orders result;
  result.version = (digest_of_texts(digests, encode(silences)) >> edge_kind_bits | 1) << edge_kind_bits | kinds;
  result.changed = result.version != known;
  if (!result.changed)
    return result;
  for (const auto* monitor : given)
    result.monitors.push_back(edge_order(*monitor, *monitors_.find(*monitor), name));
  if (!silences.definition.options.empty())
    result.monitors.push_back(std::move(silences));
  return result;
}

// Only those that can stop one of its repairs, and without their names and texts.
monitor_record edge_book::silences_for(const node& x, const std::vector<const std::string*>& repaired) const {
  monitor_record result;
  result.name = edge_silences_monitor;
  auto& options = result.definition.options;
  auto add = [&](const silence& what) {
    auto is_covered = [&](const std::string* monitor) { return fits_filter(what.monitor, *monitor); };
    if (!fits_filter(what.node, x.record.node) || std::ranges::none_of(repaired, is_covered))
      return;
    auto bare = what;
    bare.reason.clear();
    bare.by.clear();
    options.emplace(std::to_string(options.size()), encode(bare));
  };
  if (!repaired.empty()) {
    silences_.for_each(add);
    std::ranges::for_each(x.acknowledged, add);
  }
  return result;
}

// -- presence ------------------------------------------------------------------

void edge_book::note_report(node& x, bool is_late, timestamp now) {
  x.current_at = is_late ? std::nullopt : std::optional{now};
  x.replays_until = is_late ? now + longest_replay_pause : timestamp{};
}

bool edge_book::is_current(const std::string& name, timestamp now) const {
  const auto* x = find(name);
  return x != nullptr && x->record.online && x->current_at && now - *x->current_at < edge_request_patience;
}

bool edge_book::is_replaying(const std::string& name, timestamp now) const {
  const auto* x = find(name);
  return x != nullptr && x->record.online && now < x->replays_until;
}

// A server that dies records no disconnect, so a node that is listed as online is also overdue once it is silent.
std::optional<timestamp> edge_book::overdue_since(const node& x, timestamp now) const {
  const auto& record = x.record;
  auto since = std::max(record.since, x.heard.value_or(record.online ? started_ : record.since));
  auto due = since + record.terms.offline;
  if (record.online)
    due += edge_request_patience;
  else if (due < started_) // the cluster may have been down, and the node needs time to find it
    due = started_ + edge_request_patience;
  return now >= due ? std::optional{since} : std::nullopt;
}

void edge_book::move_times(std::chrono::microseconds by) {
  started_ += by;
  for (auto& [name, x] : nodes_) {
    for (auto* time : {&x.record.since, &x.progress.changed_at, &x.replays_until})
      *time += by;
    x.evaluated_at = {};
    for (auto* time : {&x.heard, &x.current_at, &x.progress.dropped_at})
      if (*time)
        **time += by;
  }
}

} // namespace overwatch
