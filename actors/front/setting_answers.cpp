#include "actors/front/setting_answers.hpp"

#include "actors/state/documents/live_settings.hpp"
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
#include "config/text/nearest_name.hpp"
#include "messages/guarded_name.hpp"
#include "messages/restore_pause.hpp"

#include <algorithm>

namespace overwatch {

namespace {

/// Each type that is known takes some memory on every node, for good.
constexpr size_t max_task_types = 10'000;

} // namespace

answer<dispatch_reply> setting_answers::dispatch(dispatch_request x) {
  const auto before = co_await gateway_.ask(gateway_.links.scheduler, scheduler_status_request{});
  const auto changed = before.dispatching != x.run;
  std::vector<command> commands{setting_command{dispatch_setting, x.run ? "" : dispatch_stopped}};
  if (before.settings.contains(restore_pause_setting))
    commands.emplace_back(setting_command{restore_pause_setting, ""});
  if (const auto cancels = !x.run && x.cancel_running;
      cancels || (changed && before.settings.contains(cancel_running_setting)))
    commands.emplace_back(setting_command{cancel_running_setting, cancels ? "1" : ""});
  co_await gateway_.propose(std::move(commands));
  if (x.cancel_running)
    gateway_.self->send(gateway_.links.scheduler, caf::close_atom::value);
  co_await gateway_.when_mirrored();
  co_return dispatch_reply{changed};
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
  static constexpr rule rules[] = {{max_concurrent_setting.name, 1, 1'000'000},
                                   {generation_setting.name, 0, 31'536'000},
                                   {retention_setting.name, 0, 3'153'600'000},
                                   {slots_setting.name, 1, 1'000'000},
                                   {task_types_setting, 1, 1},
                                   {paused_types_setting, 1, 1}};
  for (const auto& rule : rules) {
    auto is_prefix = rule.key.back() == '.';
    if (is_prefix ? key.compare(0, rule.key.size(), rule.key) != 0 : key != rule.key)
      continue;
    auto type = key.substr(std::min(key.size(), rule.key.size()));
    if (rule.key == slots_setting.name && gateway_.types.count(type) == 0)
      return {ec::not_found, '/' + key,
              "there is no task type " + type + strings::nearest_name_hint(type, gateway_.types)};
    if (rule.key == paused_types_setting && !value.empty() && gateway_.types.count(type) == 0)
      return {ec::not_found, '/' + key,
              "there is no task type " + type.substr(0, 64) + strings::nearest_name_hint(type, gateway_.types)};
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

settings_reply setting_answers::in_force(const scheduler_status& status) const {
  settings_reply reply{gateway_.options.settings};
  for (const auto& [key, value] : status.settings)
    if (key != dispatch_setting && key != cancel_running_setting && key != format_setting && key != access_setting &&
        !gate_of_setting(key) && !removed_edge(key) && !tenant_of_setting(key) && !is_rename_setting(key) &&
        !restoring_node(key) && !awaited_class(key) && !is_exclusion_setting(key) &&
        !key.starts_with(stalled_since.name))
      reply.values[key] = value;
  return reply;
}

// Waits until earlier changes are applied. One that is proposed meanwhile is a conflict, because the status may lack
// it.
answer<done> setting_answers::check_unchanged(std::string fingerprint) {
  const auto before = proposed_;
  co_await gateway_.propose({remove_command{}}); // a barrier: no task has the nil id
  const auto now = co_await gateway_.ask(gateway_.links.scheduler, scheduler_status_request{});
  if (proposed_ != before || fingerprint_of(in_force(now)) != fingerprint)
    co_return make_error(ec::conflict, "the settings changed while the request was in progress",
                         std::string{precondition_field});
  co_return done{};
}

answer<settings_reply> setting_answers::settings(settings_request x) {
  const auto names_unknown_type = [this](const auto& one) {
    return check(one.first, one.second).code == ec::not_found;
  };
  if (std::ranges::any_of(x.set, names_unknown_type)) // it may have been declared under another leader
    co_await gateway_.read_declared_types();
  if (const auto guard = x.set.extract(std::string{guard_separator}))
    co_await check_unchanged(guard.mapped());
  std::vector<command> commands;
  scheduler_status_request wanted;
  for (const auto& [key, value] : x.set) {
    if (auto fault = check(key, value))
      co_return make_error(fault);
    commands.emplace_back(setting_command{key, value});
    if (x.is_brief)
      wanted.only_settings.push_back(key);
    if (const auto type = declared_type(key); type && x.is_brief)
      wanted.only_settings.push_back(std::string{paused_types_setting} + *type);
  }
  if (std::ranges::any_of(x.set, [](const auto& one) { return is_live_configuration(one.first); }))
    ++proposed_;
  if (x.set.contains(generation_setting.key())) {
    const auto configured = generation_setting.in(gateway_.options.settings).value_or({});
    gateway_.self->send(gateway_.links.generator, caf::update_atom::value,
                        static_cast<uint32_t>(generation_setting.in(x.set).value_or(configured).count()));
  }
  if (commands.empty()) {
    co_await gateway_.when_current();
  } else {
    co_await gateway_.propose(std::move(commands));
    co_await gateway_.when_mirrored();
  }
  const auto now = co_await gateway_.ask(gateway_.links.scheduler, wanted);
  if (wanted.only_settings.empty())
    gateway_.learn_types(now.settings);
  else
    gateway_.types.merge(declared_types(now.settings));
  co_return in_force(now);
}

} // namespace overwatch
