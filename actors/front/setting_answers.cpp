#include "actors/front/setting_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/seams/notification.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "actors/state/documents/awaited_class_setting.hpp"
#include "actors/state/documents/cancel_setting.hpp"
#include "actors/state/documents/declared_types.hpp"
#include "actors/state/documents/stall_setting.hpp"
#include "actors/state/values/format.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/documents/gate_setting.hpp"
#include "actors/state/documents/log_level_setting.hpp"
#include "actors/state/values/paused_types.hpp"
#include "actors/state/documents/rename_setting.hpp"
#include "actors/state/documents/restore_setting.hpp"
#include "actors/state/values/tenant_setting.hpp"
#include "actors/state/values/worker_exclusions.hpp"
#include "config/log/log.hpp"
#include "messages/guarded_name.hpp"
#include "messages/restore_pause.hpp"

#include <algorithm>

namespace overwatch {

namespace {

/// Each type that is known takes some memory on every node, for good.
constexpr size_t max_task_types = 10'000;

} // namespace

caf::result<dispatch_reply> setting_answers::dispatch(const dispatch_request& x) {
  auto promise = gateway_.self->make_response_promise<dispatch_reply>();
  gateway_.ask(
    gateway_.links.scheduler, scheduler_status_request{},
    [this, promise, x](const scheduler_status& before) mutable {
      auto changed = before.dispatching != x.run;
      std::vector<command> commands{setting_command{"dispatch", x.run ? "" : "stopped"}};
      if (before.settings.contains(restore_pause_setting))
        commands.emplace_back(setting_command{restore_pause_setting, ""});
      if (const auto cancels = !x.run && x.cancel_running;
          cancels || (changed && before.settings.count(cancel_running_setting) > 0))
        commands.emplace_back(setting_command{cancel_running_setting, cancels ? "1" : ""});
      gateway_.propose(
        std::move(commands),
        [this, promise, x, changed](const propose_reply&) mutable {
          if (x.cancel_running)
            gateway_.self->send(gateway_.links.scheduler, caf::close_atom::value);
          gateway_.when_mirrored([promise, changed]() mutable { promise.deliver(dispatch_reply{changed}); }, promise);
        },
        promise);
    },
    promise);
  return promise;
}

failure setting_answers::check(const std::string& key, const std::string& value) const {
  struct rule {
    std::string_view key;
    uint64_t low;
    uint64_t high;
  };
  if (key == log_level_setting) {
    if (value.empty() || parse_severity(value))
      return {};
    return {ec::invalid, '/' + key, "\"" + value.substr(0, 64) + "\" is not one of trace, debug, info, warning, error"};
  }
  static constexpr rule rules[] = {{"max_concurrent_tasks", 1, 1'000'000},
                                   {"generation_interval", 0, 31'536'000},
                                   {"retention", 0, 3'153'600'000},
                                   {"slots.", 1, 1'000'000},
                                   {task_types_setting, 1, 1},
                                   {paused_types_setting, 1, 1}};
  for (const auto& rule : rules) {
    auto is_prefix = rule.key.back() == '.';
    if (is_prefix ? key.compare(0, rule.key.size(), rule.key) != 0 : key != rule.key)
      continue;
    auto type = key.substr(std::min(key.size(), rule.key.size()));
    if (rule.key == "slots." && gateway_.types.count(type) == 0)
      return {ec::not_found, '/' + key, "there is no task type " + type};
    if (rule.key == paused_types_setting && !value.empty() && gateway_.types.count(type) == 0)
      return {ec::not_found, '/' + key, "there is no task type " + type.substr(0, 64)};
    if (rule.key == paused_types_setting && type == notification_type)
      return {ec::invalid, '/' + key, "notifications cannot be paused; add a silence instead"};
    if (rule.key == task_types_setting && !is_task_type(type))
      return {ec::invalid, '/' + key,
              "\"" + type.substr(0, 64) +
                "\" is not a valid task type: use 1 to 64 characters of a-z, 0-9, '_', '.', '-'"};
    if (rule.key == task_types_setting && !value.empty() && gateway_.types.count(type) == 0 &&
        gateway_.types.size() >= max_task_types)
      return {ec::too_large, '/' + key,
              std::to_string(max_task_types) +
                " task types are declared, which is the limit: clear task_types.<task type> for unused ones"};
    auto digits = !value.empty() && value.size() <= 10 && value.find_first_not_of("0123456789") == std::string::npos;
    auto number = digits ? std::stoull(value) : 0;
    if (value.empty() || (digits && number >= rule.low && number <= rule.high))
      return {}; // an empty one clears the setting
    return {ec::invalid, '/' + key,
            "\"" + value.substr(0, 64) + "\" is not an integer from " + std::to_string(rule.low) + " to " +
              std::to_string(rule.high)};
  }
  return {ec::invalid, '/' + key,
          "is not a live setting; use one of: max_concurrent_tasks, generation_interval, retention, log.level, "
          "slots.<task type>, task_types.<task type>, paused_types.<task type>"};
}

caf::result<settings_reply> setting_answers::settings(const settings_request& x) {
  auto promise = gateway_.self->make_response_promise<settings_reply>();
  auto names_unknown_type = [this](const auto& one) { return check(one.first, one.second).code == ec::not_found; };
  if (std::any_of(x.set.begin(), x.set.end(), names_unknown_type)) // it may have been declared under another leader
    gateway_.with_declared_types([this, x, promise] { change(x, promise); }, promise);
  else
    change(x, promise);
  return promise;
}

settings_reply setting_answers::in_force(const scheduler_status& status) const {
  settings_reply reply{gateway_.options.settings};
  for (const auto& [key, value] : status.settings)
    if (key != "dispatch" && key != cancel_running_setting && key != format_setting && key != access_setting &&
        !gate_of_setting(key) && !removed_edge(key) && !tenant_of_setting(key) && !is_rename_setting(key) &&
        !restoring_node(key) && !awaited_class(key) && !is_exclusion_setting(key) &&
        !key.starts_with(stall_setting_prefix))
      reply.values[key] = value;
  return reply;
}

// Waits until earlier changes are applied. One that is proposed meanwhile is a conflict, because the status may lack
// it.
void setting_answers::change_if(const std::string& fingerprint, const settings_request& x,
                                caf::typed_response_promise<settings_reply> promise) {
  auto compare = [this, fingerprint, x, promise, before = proposed_](const scheduler_status& now) mutable {
    if (proposed_ == before && fingerprint_of(in_force(now)) == fingerprint)
      change(x, promise);
    else
      promise.deliver(make_error(ec::conflict, "the settings changed while the request was in progress",
                                 std::string{precondition_field}));
  };
  gateway_.propose(
    {remove_command{}}, // a barrier: no task has the nil id
    [this, compare, promise](const propose_reply&) {
      gateway_.ask(gateway_.links.scheduler, scheduler_status_request{}, compare, promise);
    },
    promise);
}

void setting_answers::change(const settings_request& x, caf::typed_response_promise<settings_reply> promise) {
  if (auto guard = x.set.find(std::string{guard_separator}); guard != x.set.end()) {
    auto rest = x;
    rest.set.erase(guard->first);
    change_if(guard->second, rest, promise);
    return;
  }
  std::vector<command> commands;
  for (const auto& [key, value] : x.set) {
    if (auto fault = check(key, value)) {
      promise.deliver(make_error(fault));
      return;
    }
    commands.emplace_back(setting_command{key, value});
  }
  scheduler_status_request wanted;
  for (const auto& [key, value] : x.is_brief ? x.set : decltype(x.set){}) {
    wanted.only_settings.push_back(key);
    if (const auto type = declared_type(key))
      wanted.only_settings.push_back(std::string{paused_types_setting} + *type);
  }
  auto answer = [this, promise, is_whole = wanted.only_settings.empty()](const scheduler_status& now) mutable {
    if (is_whole)
      gateway_.learn_types(now.settings);
    else
      gateway_.types.merge(declared_types(now.settings));
    promise.deliver(in_force(now));
  };
  if (std::any_of(x.set.begin(), x.set.end(), [](const auto& one) { return is_live_configuration(one.first); }))
    ++proposed_;
  if (auto interval = x.set.find("generation_interval"); interval != x.set.end()) {
    auto configured = gateway_.options.settings.find(interval->first);
    auto cleared = interval->second.empty() && configured != gateway_.options.settings.end();
    const auto& text = cleared ? configured->second : interval->second;
    gateway_.self->send(gateway_.links.generator, caf::update_atom::value,
                        static_cast<uint32_t>(text.empty() ? 0 : std::stoul(text)));
  }
  if (commands.empty())
    gateway_.look_up(gateway_.links.scheduler, scheduler_status_request{}, answer, promise);
  else
    gateway_.propose(
      std::move(commands),
      [this, promise, answer, wanted](const propose_reply&) mutable {
        gateway_.when_mirrored([this, promise, answer,
                                wanted]() mutable { gateway_.ask(gateway_.links.scheduler, wanted, answer, promise); },
                               promise);
      },
      promise);
}

} // namespace overwatch
