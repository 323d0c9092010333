#pragma once

#include "actors/health/checks/watcher.hpp"
#include "tests/support/virtual_actors.hpp"

#include <caf/event_based_actor.hpp>
#include <gtest/gtest.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace overwatch {

using namespace std::chrono_literals;

inline constexpr auto friday = timestamp{1'800'000'000s}; // 08:00 UTC

/// What monitors look at, by target.
struct played_things {
  struct thing {
    std::vector<probe_finding> findings;
    bool hangs = false;
    bool throws = false;
    size_t looks = 0;
    std::function<void()> while_looking;
  };
  std::map<std::string, thing> by_target;
  std::function<uint64_t()> missed_checks; ///< as the watcher offers it to probes
};

class played_probe : public probe {
public:
  explicit played_probe(played_things::thing& thing) : thing_{thing} {}

  std::vector<probe_finding> look(milliseconds) override {
    ++thing_.looks;
    if (thing_.while_looking)
      thing_.while_looking();
    if (thing_.throws)
      throw std::runtime_error{"no such thing"};
    return thing_.findings;
  }
  bool hangs() const { return thing_.hangs; }

private:
  played_things::thing& thing_;
};

/// A thread that looks. What hangs is kept until it is told to go on.
struct played_thread_state {
  std::optional<look_order> held;
};

inline caf::behavior played_thread(caf::stateful_actor<played_thread_state>* self, size_t number, look_keeper owner) {
  auto real = self->spawn<caf::linked>(looker, number, owner);
  return {
    [=](const look_order& x) {
      const auto* filter = dynamic_cast<const lateness_filter*>(x.what.get());
      if (dynamic_cast<const played_probe&>(filter != nullptr ? filter->inner() : *x.what).hangs())
        self->state.held = x;
      else
        self->send(real, x);
    },
    [=](caf::flush_atom) {
      if (auto x = std::exchange(self->state.held, {}))
        self->send(real, *x);
    },
  };
}

/// The health manager, as far as a node hears of it.
struct played_manager_state {
  std::vector<monitor_record> monitors;
  std::vector<monitor_record> changes; ///< the next reply has only these
  uint64_t version = 1;
  bool away = false;
  bool knows_nothing = false; ///< of the node
  std::vector<std::pair<timestamp, watch_report>> reports;

  void order(std::vector<monitor_record> x) {
    monitors = std::move(x);
    ++version;
  }
};

inline caf::behavior played_manager(caf::event_based_actor*, played_manager_state* state,
                                    std::function<timestamp()> clock) {
  return {
    [=](const watch_report& x) -> caf::result<watch_orders> {
      if (state->away)
        return make_error(ec::unavailable, "no leader");
      state->reports.emplace_back(clock(), x);
      watch_orders answer;
      answer.version = state->version;
      answer.changed = x.orders != state->version;
      if (answer.changed)
        answer.monitors = state->monitors;
      if (!state->changes.empty())
        answer = {++state->version, false, false, std::exchange(state->changes, {})};
      answer.report_all = std::exchange(state->knows_nothing, false);
      return answer;
    },
  };
}

class memory_series : public series_store {
public:
  caf::error add(const std::vector<series_sample>& x) override {
    ++batches;
    samples.insert(samples.end(), x.begin(), x.end());
    return fault ? make_error(ec::no_space, "the disk is full") : caf::error{};
  }
  caf::expected<series_reply> read(const series_request& x) override {
    if (fault)
      return make_error(ec::no_space, "the disk is full");
    series_reply reply;
    for (const auto& sample : samples)
      if (sample.resource_id == x.resource_id && sample.metric == x.metric)
        reply.points.push_back({sample.time, 1, sample.value, sample.value, sample.value, 0, 0, 0});
    return reply;
  }
  caf::error prune(timestamp now) override {
    pruned.push_back(now);
    return {};
  }
  std::vector<series_part> read_parts(const series_request& x) override {
    return {{1, series_part::original, *read(x)}};
  }
  series_step maintain(timestamp, series_role role) override {
    roles.push_back(role);
    if (role == series_role::offline || unsent == 0)
      return {};
    return {{{{"metric", unsent, "head", {}}}, {}}, true};
  }
  void acknowledge(const series_command&) override { --unsent; }

  std::vector<series_role> roles; ///< of each `maintain`
  uint64_t unsent = 0;            ///< steps that have changes
  std::vector<series_sample> samples;
  std::vector<timestamp> pruned;
  size_t batches = 0;
  bool fault = false;
};

/// Actors on virtual time, with things to look at.
class watching : public test::virtual_actors {
protected:
  watching() : virtual_actors{friday, 100ms} {
    probe_registry kinds;
    for (auto kind : {monitor_kind::filesystem, monitor_kind::system, monitor_kind::node})
      kinds[kind] = {
        [this](const monitor_definition& x, const probe_services& services) -> caf::expected<std::unique_ptr<probe>> {
          things.missed_checks = services.missed_checks;
          if (x.target == "wrong")
            return make_error(ec::invalid, "there is no such target", "/target");
          return std::unique_ptr<probe>{std::make_unique<played_probe>(things.by_target[x.target])};
        },
        {{"used_percent", {comparison::above, 80, 95, std::nullopt, 0ms}, {}}}};
    probes = std::make_shared<const probe_registry>(std::move(kinds));
  }

  ~watching() override { end_actors(); }

  void start() {
    watcher_options options;
    options.node = "here";
    options.probes = probes;
    options.looking = looking;
    options.clock = [this] { return time(); };
    options.make_looker = [this](size_t number, const look_keeper& owner) {
      threads.push_back(keep(system_.spawn(played_thread, number, owner)));
      return caf::actor_cast<looker_actor>(threads.back());
    };
    auto above = keep(system_.spawn(played_manager, &manager, options.clock));
    auto history = keep(system_.spawn(series_keeper, std::shared_ptr<series_store>{series}, series_keeper_options{}));
    handle = keep(system_.spawn(watcher, options, caf::actor_cast<gateway_actor>(above), history));
    settle();
  }

  /// The answer comes later: see `receive_reply`.
  template <class Request>
  auto send(const Request& request) {
    auto response = self_->request(caf::actor_cast<caf::actor>(handle), caf::infinite, caf::make_message(request));
    settle();
    return response;
  }

  template <class Reply, class Request>
  Reply ask(const Request& request, failure* fault = nullptr) {
    return receive_reply<Reply>(send(request), fault);
  }

  static monitor_record filesystem(const std::string& target) {
    monitor_record x;
    x.name = "fs " + target;
    x.definition.kind = monitor_kind::filesystem;
    x.definition.target = target;
    return x;
  }

  static probe_finding used(const std::string& id, double percent) {
    return {id, {{"used_percent", percent, "%", {}}}, {}, false};
  }

  void set(const std::string& target, double percent) { things.by_target[target].findings = {used(target, percent)}; }

  /// What the manager knows of a resource, by the reports that it took.
  std::optional<resource_state> known(const std::string& id) const {
    std::optional<resource_state> result;
    for (const auto& [when, report] : manager.reports) {
      for (const auto& [type, gone] : report.gone)
        if (gone == id)
          result.reset();
      for (const auto& x : report.resources)
        if (x.resource_id == id)
          result = x;
    }
    return result;
  }

  size_t reports_of_everything() const {
    return static_cast<size_t>(
      std::count_if(manager.reports.begin(), manager.reports.end(), [](const auto& x) { return x.second.all; }));
  }

  look_plan_options looking;
  played_things things;
  played_manager_state manager;
  std::shared_ptr<memory_series> series = std::make_shared<memory_series>();
  std::shared_ptr<const probe_registry> probes;
  std::vector<caf::actor> threads;
  watcher_state::interface handle;
};

} // namespace overwatch
