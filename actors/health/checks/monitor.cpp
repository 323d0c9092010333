#include "actors/health/checks/monitor.hpp"

#include "actors/health/checks/monitor_book.hpp"
#include "config/log/log.hpp"

#include <caf/event_based_actor.hpp>

#include <algorithm>
#include <unordered_set>

namespace overwatch {

namespace {

void let_nothing_last(std::vector<metric_rule>& rules) {
  for (auto& x : rules)
    x.limits.lasting = milliseconds{0};
}

/// True if `known` has a failure that `own` lacks, because another node has confirmed it. To report `own` would resolve
/// its alert without a good check.
bool is_milder(const resource_state& own, const resource_state& known) {
  auto is_missing = [&own](const metric_reading& x) {
    return x.status != health_status::healthy &&
           std::none_of(own.readings.begin(), own.readings.end(), [&x](const metric_reading& y) {
             return y.metric == x.metric && worse(y.status, x.status) == y.status;
           });
  };
  return worse(own.status, known.status) != own.status ||
         std::any_of(known.readings.begin(), known.readings.end(), is_missing);
}

} // namespace

void monitor_state::set_up(pointer self, monitor_options options, monitor_listener listener) {
  self_ = self;
  options_ = std::move(options);
  listener_ = std::move(listener);
}

void monitor_state::define(monitor_terms x) {
  auto before = std::exchange(terms_, std::move(x)).record.definition;
  auto& definition = terms_.record.definition;
  if (before.kind != definition.kind || before.node != definition.node ||
      has_node_labels(before) != has_node_labels(definition))
    resources_ = {}; // they are called otherwise now
  if (terms_.once) {
    let_nothing_last(definition.limits);
    let_nothing_last(terms_.limits_of_kind);
  }
  rules_ = std::make_shared<const limit_rules>(definition.limits, terms_.limits_of_kind, definition.time_zone);
  is_resumed_ = !terms_.counting.empty();
  const auto counting = std::exchange(terms_.counting, {});
  for (auto& known : std::exchange(terms_.record.resources, {})) {
    known.node = options_.node;
    auto id = known.resource_id.substr(known.resource_id.rfind(node_mark(), 0) == 0 ? node_mark().size() : 0);
    if (auto own = counting.find(id); own == counting.end() || is_milder(own->second->state(), known))
      resources_.open(self_, id, [&known] { return std::make_shared<const checked_resource>(std::move(known)); });
  }
  for (const auto& entry : counting)
    resources_.open(self_, entry.first, [&entry] { return entry.second; });
}

std::string monitor_state::node_mark() const {
  const auto& x = terms_.record.definition;
  return overwatch::node_mark(x, x.node.empty() ? options_.node : x.node, options_.edge);
}

monitor_state::supervisor::child& monitor_state::open(const std::string& id) {
  return resources_.open(self_, id, [&] {
    auto identity = unseen_resource(terms_.record, options_.node);
    identity.resource_id = node_mark() + id;
    return std::make_shared<const checked_resource>(std::move(identity));
  });
}

look_time monitor_state::time() const { return {options_.clock(), self_->clock().now()}; }

uint32_t monitor_state::checks() const { return terms_.once ? 1 : failures_needed(terms_.record.definition); }

void monitor_state::look(const look_permit& x) {
  const auto& definition = terms_.record.definition;
  self_->send(x.looker, look_order{terms_.what, definition.timeout, look_listener{monitor_actor{self_}},
                                   terms_.once ? milliseconds{0} : definition.interval});
}

void monitor_state::take(look_result& x) {
  if (x.what != terms_.what)
    return; // it was told to look at something else meanwhile
  if (!x.fault.empty()) {
    miss({std::move(x.fault), false});
    return;
  }
  auto at = time();
  if (x.findings.size() > max_resources_of_monitor) {
    log_line(severity::warning, "monitor", "monitor found too many resources; the excess is not checked",
             {{"monitor", terms_.record.name}, {"found", x.findings.size()}, {"limit", max_resources_of_monitor}});
    x.findings.resize(max_resources_of_monitor);
  }
  const auto needed = checks();
  const auto successes = successes_needed(terms_.record.definition);
  std::unordered_set<std::string> found;
  for (auto& finding : x.findings)
    if (found.insert(finding.resource_id).second) { // else it is named twice
      auto& resource = open(finding.resource_id);
      resources_.send(self_, resource, {std::move(finding), rules_, at, needed, false, successes});
    }
  if (!x.is_early)
    resources_.remove_if([&found](const std::string& id) { return found.count(id) == 0; });
  tell();
}

void monitor_state::miss(const look_missed& x) {
  if (resources_.children().empty())
    open(default_id(terms_.record, options_.node, options_.edge));
  resources_.send_to_all(self_, {{{}, {}, x.problem, true}, rules_, time(), checks(), x.hangs});
}

void monitor_state::take(const resource_report<checked_resource>& x) {
  if (resources_.take(self_, x))
    tell();
}

void monitor_state::resource_down(const caf::down_msg& x) {
  if (resources_.restart(self_, x))
    tell();
}

/// Does nothing until all resources have reported.
void monitor_state::tell() {
  if (!resources_.is_idle())
    return;
  monitor_news news;
  news.monitor = terms_.record.name;
  news.complete = !std::exchange(is_resumed_, false); // a new probe needs a second check for its rates
  const auto rechecks = rechecks_early(terms_.record.definition);
  const auto needed = checks();
  for (const auto& [id, x] : resources_.children()) {
    if (terms_.once || x.state->known())
      news.resources.push_back(x.state->state(terms_.once));
    else
      news.complete = false;
    news.recheck = news.recheck || (rechecks && x.state->awaits_checks(needed));
    if (!x.state->known() || x.state->awaits_checks(UINT32_MAX))
      news.counting.emplace(id, x.state);
  }
  self_->send(listener_, std::move(news));
}

monitor_actor::behavior_type monitor(monitor_state::pointer self, monitor_options options, monitor_terms terms,
                                     monitor_listener listener) {
  self->set_down_handler([=](const caf::down_msg& x) { self->state.resource_down(x); });
  self->state.set_up(self, std::move(options), std::move(listener));
  self->state.define(std::move(terms));
  return {
    [=](const resource_report<checked_resource>& x) { self->state.take(x); },
    [=](monitor_terms& x) { self->state.define(std::move(x)); },
    [=](const look_permit& x) { self->state.look(x); },
    [=](look_result& x) { self->state.take(x); },
    [=](const look_missed& x) { self->state.miss(x); },
  };
}

} // namespace overwatch
