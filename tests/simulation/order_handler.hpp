#pragma once

#include "messages/steps.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::simulation {

/// Checks that no attempt runs a step whose write was acknowledged to an earlier one.
class step_checker {
public:
  void ran(const task_id& id, const std::string& step, uint32_t attempt) {
    auto& x = steps_[{id, step}];
    x.last_run = std::max(x.last_run, attempt);
    check(id, step);
  }

  void stored(const task_id& id, const std::string& step, uint32_t attempt) {
    auto& x = steps_[{id, step}];
    x.first_stored = std::min(x.first_stored, attempt);
    check(id, step);
  }

  std::string finding;

private:
  struct history {
    uint32_t last_run = 0;
    uint32_t first_stored = UINT32_MAX;
  };

  void check(const task_id& id, const std::string& step) {
    if (const auto& x = steps_[{id, step}]; x.last_run > x.first_stored)
      finding =
        "the stored step " + step + " of task " + to_string(id) + " ran again in attempt " + std::to_string(x.last_run);
  }

  std::map<std::pair<task_id, std::string>, history> steps_;
};

/// One attempt of a handler with durable steps: charge, sleep, await two children, wait for a signal, ship.
class order_handler {
public:
  static constexpr auto task_name = "order";
  static constexpr auto signal_name = "paid";

  enum class phase : uint8_t { reading, writing, suspended, completed };

  order_handler(step_checker& checker, const task_spec& spec, fencing_token fence, milliseconds nap)
    : checker_{&checker}, request_{spec.id, fence} {
    auto child = [&spec](const char* name, std::vector<std::string> exclusive) {
      auto task = std::make_shared<task_spec>();
      task->name = name;
      task->task_type = spec.task_type;
      task->resources.exclusive = std::move(exclusive); // needs the control partition
      step_write step{step_kind::child, name};
      step.task = {std::move(task), std::make_shared<const std::string>("{}")};
      step.await = true;
      return step;
    };
    step_write sleep{step_kind::sleep, "nap"};
    sleep.duration = nap;
    script_ = {{{step_kind::run, "charge", "1"}},
               {sleep},
               {child("pack", {}), child("label", {"printer"})},
               {{step_kind::wait, signal_name}},
               {{step_kind::run, "ship", "2"}}};
  }

  phase state() const { return phase_; }
  steps_request read() const { return {request_.id, 0, {}, request_.fence}; }
  const write_steps_request& write() const { return request_; }

  /// Takes the reply to `read` or `write`, and runs up to the next write.
  void take(const step_page& page) {
    auto waits = false;
    for (const auto& step : page.steps) {
      waits = waits || step.status == step_status::waiting;
      if (step.status == step_status::completed)
        finished_.insert(step.name);
      if (phase_ == phase::writing && step.kind == step_kind::run)
        checker_->stored(request_.id, step.name, request_.fence.attempt);
    }
    if (std::exchange(phase_, phase::writing) == phase::writing && waits) {
      phase_ = phase::suspended;
      return;
    }
    for (const auto& steps : script_) {
      if (std::ranges::all_of(steps, [this](const auto& x) { return finished_.count(x.name) > 0; }))
        continue;
      if (steps.front().kind == step_kind::run)
        checker_->ran(request_.id, steps.front().name, request_.fence.attempt);
      request_.steps = steps;
      return;
    }
    phase_ = phase::completed;
  }

private:
  step_checker* checker_;
  write_steps_request request_;
  std::vector<std::vector<step_write>> script_;
  std::set<std::string> finished_;
  phase phase_ = phase::reading;
};

} // namespace overwatch::simulation
