#include "actors/health/checks/slot_scaler.hpp"

#include "config/log/log.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr const char* machine_monitor = "system";

/// What the monitor of the machine says of this node; `no_data` when it says nothing.
health_status status_of_machine(const metrics_reply& x, const std::string& node) {
  for (const auto& family : x.families) {
    if (family.name != "overwatch_resource_status")
      continue;
    for (const auto& sample : family.samples) {
      const auto& labels = sample.labels;
      if (labels.at("monitor") == machine_monitor && labels.at("node") == node)
        return parse_name<health_status>(health_status_names, labels.at("status")).value_or(health_status::no_data);
    }
  }
  return health_status::no_data;
}

} // namespace

uint32_t next_slots(const slot_range& range, const pool_status& now, health_status machine) {
  if (now.slots < range.least || now.slots > range.most)
    return now.slots;
  auto quarter = std::max(now.slots / 4, 1U);
  switch (machine) {
  case health_status::healthy:
    return now.busy < now.slots ? now.slots : std::min(now.slots + quarter, range.most);
  case health_status::degraded:
    return std::max(now.slots - quarter, range.least);
  case health_status::unhealthy:
  case health_status::critical:
    return std::max(now.slots / 2, range.least);
  case health_status::no_data:
    break;
  }
  return now.slots;
}

void slot_scaler_state::set_up(pointer self, slot_scaler_options options, watcher_actor watcher) {
  self_ = self;
  options_ = std::move(options);
  watcher_ = std::move(watcher);
  self_->delayed_send(self_, options_.interval, caf::tick_atom::value);
}

void slot_scaler_state::look() {
  self_->delayed_send(self_, options_.interval, caf::tick_atom::value);
  self_->request(watcher_, options_.request_timeout, metrics_request{})
    .then(
      [this](const metrics_reply& x) {
        auto machine = status_of_machine(x, options_.node);
        for (const auto& pool : options_.pools)
          scale(pool, machine);
      },
      [](const caf::error&) {}); // it is looked again
}

void slot_scaler_state::scale(const scaled_pool& x, health_status machine) {
  self_->request(x.pool, options_.request_timeout, pools_request{})
    .then(
      [this, x, machine](const pool_status& now) {
        auto next = next_slots(x.range, now, machine);
        if (next == now.slots)
          return;
        log_line(severity::info, "slot_scaler", "pool resized",
                 {{"task_type", now.task_type}, {"slots", next}, {"before", now.slots}, {"machine", name_of(machine)}});
        self_->send(x.pool, caf::update_atom::value, next);
      },
      [](const caf::error&) {});
}

slot_scaler_state::interface::behavior_type slot_scaler(slot_scaler_state::pointer self, slot_scaler_options options,
                                                        watcher_actor watcher) {
  self->state.set_up(self, std::move(options), std::move(watcher));
  return {[=](caf::tick_atom) { self->state.look(); }};
}

slot_scaler_state::interface spawn_slot_scaler(caf::actor_system& system, slot_scaler_options options,
                                               watcher_actor watcher) {
  return system.spawn(slot_scaler, std::move(options), std::move(watcher));
}

} // namespace overwatch
