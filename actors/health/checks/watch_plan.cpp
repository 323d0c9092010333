#include "actors/health/checks/watch_plan.hpp"

#include "actors/health/checks/text_digest.hpp"

#include <algorithm>

namespace overwatch {

watch_plan::watch_plan(std::string own, const monitor_book& monitors, timestamp started)
  : own_{std::move(own)}, monitors_{monitors}, started_{started}, last_version_{static_cast<uint64_t>(
                                                                    started.time_since_epoch().count())} {}

void watch_plan::forget(const std::string& node) {
  if (nodes_.erase(node) > 0)
    ++revision_;
}

void watch_plan::set_labels(const std::string& node, const label_map& labels) {
  if (auto i = nodes_.find(node); i != nodes_.end() && i->second.labels != labels) {
    i->second.labels = labels;
    ++revision_;
  }
}

bool watch_plan::lacks_labels() const {
  return monitors_.any_has_labels() &&
         std::any_of(nodes_.begin(), nodes_.end(), [](const auto& x) { return !x.second.labels && !x.second.away; });
}

bool watch_plan::is_deselected(const std::string& node, const std::string& monitor) const {
  const auto& wanted = monitors_.all().at(monitor).labels;
  auto i = nodes_.find(node);
  return !wanted.empty() && i != nodes_.end() && i->second.labels && !matches_labels(wanted, *i->second.labels);
}

bool watch_plan::is_settled(timestamp now) const {
  return now - started_ >= settle_after ||
         (std::all_of(nodes_.begin(), nodes_.end(), [](const auto& x) { return x.second.heard.has_value(); }) &&
          !lacks_labels());
}

watch_orders watch_plan::hear(const watch_report& x, timestamp now) {
  auto& node = nodes_[x.node];
  auto is_new = !node.heard || node.away;
  node.heard = now;
  node.away = false;
  if (is_new)
    ++revision_;
  watch_orders reply;
  reply.report_all = is_new && !x.all;
  reply.version = x.orders;
  if (x.orders != 0 && !is_settled(now))
    return reply;
  if (x.orders != 0 && node.version == x.orders)
    reply.monitors = take_changes(x.node, node);
  renew_orders(x.node, node);
  if (x.all && node.version == x.orders)
    node.complete_at = now;
  reply.version = node.version;
  reply.changed = node.version != x.orders && reply.monitors.empty();
  if (reply.changed)
    for (const auto& [name, revision] : node.orders)
      reply.monitors.push_back(monitors_.record_of(name));
  return reply;
}

// Does nothing if more than a few monitors may have changed. Otherwise the orders are current afterwards.
std::vector<monitor_record> watch_plan::take_changes(const std::string& name, node& x) {
  const auto changed = monitors_.changed_since(x.made_for.first);
  if (!changed || x.made_for.second != revision_)
    return {};
  x.made_for.first = monitors_.revision();
  std::vector<monitor_record> result;
  for (const auto& monitor : *changed)
    if (looks(name, monitor)) {
      x.orders[monitor] = monitors_.all().at(monitor).revision;
      result.push_back(monitors_.record_of(monitor));
    } else if (x.orders.erase(monitor) > 0) {
      result.emplace_back().name = monitor;
      result.back().definition.paused = true;
    }
  if (!result.empty())
    x.version = ++last_version_;
  return result;
}

void watch_plan::renew_orders(const std::string& name, node& x) {
  std::pair revisions{monitors_.revision(), revision_};
  if (x.made_for == revisions)
    return;
  x.made_for = revisions;
  std::map<std::string, uint64_t> orders;
  for (const auto& [monitor, entry] : monitors_.all())
    if (looks(name, monitor))
      orders.emplace_hint(orders.end(), monitor, entry.revision);
  if (x.version != 0 && orders == x.orders)
    return;
  x.orders = std::move(orders);
  x.version = ++last_version_;
}

bool watch_plan::looks(const std::string& node, const std::string& monitor) const {
  const auto* x = monitors_.find(monitor);
  if (!x || x->paused || is_pushed(*x))
    return false;
  if (const auto fixed = fixed_node_of(*x); !fixed.empty())
    return fixed == node;
  if (has_node_labels(*x)) {
    auto i = nodes_.find(node);
    return i != nodes_.end() && i->second.labels && !is_deselected(node, monitor);
  }
  if (is_on_every_node(x->kind))
    return true;
  return node == any_node_for(monitor);
}

bool watch_plan::has_moved(const std::string& node, const std::string& monitor) const {
  const auto* x = monitors_.find(monitor);
  return x && x->node.empty() && !has_node_labels(*x) && !looks(node, monitor);
}

std::string watch_plan::any_node_for(const std::string& monitor) const {
  std::string best = own_;
  uint64_t highest = 0;
  for (const auto& [name, x] : nodes_)
    if (auto hash = digest_of_texts(monitor, name); x.heard && !x.away && hash >= highest) {
      best = name;
      highest = hash;
    }
  return best;
}

std::chrono::microseconds watch_plan::silence_of(const std::string& node, timestamp now) const {
  auto i = nodes_.find(node);
  return i == nodes_.end() ? std::chrono::microseconds{0}
                           : now - i->second.heard.value_or(i->second.expected_since.value_or(started_));
}

void watch_plan::discount(std::chrono::microseconds pause, timestamp now) {
  for (auto& [name, x] : nodes_) {
    auto& since = x.heard ? x.heard : x.expected_since;
    if (!x.away)
      since = std::min(since.value_or(started_) + pause, now);
  }
}

std::vector<std::string> watch_plan::look(timestamp now) {
  std::vector<std::string> result;
  for (auto& [name, x] : nodes_) {
    if (!x.away && silence_of(name, now) >= away_after) {
      x.away = true;
      ++revision_;
    }
    if (x.away)
      result.push_back(name);
  }
  return result;
}

bool watch_plan::is_away(const std::string& node) const {
  auto i = nodes_.find(node);
  return i != nodes_.end() && i->second.away;
}

bool watch_plan::has_current_orders(const watch_report& x) const {
  auto i = nodes_.find(x.node);
  return i != nodes_.end() && x.orders != 0 && i->second.version == x.orders;
}

bool watch_plan::reported_all_since(const std::string& node, timestamp time) const {
  auto i = nodes_.find(node);
  return i != nodes_.end() && i->second.complete_at && *i->second.complete_at > time;
}

std::set<std::string> watch_plan::nodes() const {
  std::set<std::string> result;
  for (const auto& [name, x] : nodes_)
    result.insert(name);
  return result;
}

void watch_plan::move_times(std::chrono::microseconds by) {
  started_ += by;
  for (auto& [name, x] : nodes_)
    for (auto* time : {&x.heard, &x.expected_since, &x.complete_at})
      if (*time)
        **time += by;
}

} // namespace overwatch
