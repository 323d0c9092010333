#include "actors/health/delivery/notification_tasks.hpp"

#include "actors/health/alerts/alert_text.hpp"

#include <algorithm>

namespace overwatch {

namespace {

constexpr milliseconds first_pause{5'000};
constexpr milliseconds longest_pause{60'000};  // later notifications wait behind it
constexpr milliseconds attempt_limit{720'000}; // a mail server may take 11 minutes

} // namespace

void notification_tasks::load(const kept_alert& x) {
  for (const auto& to : x.memory.receivers)
    for (const auto& one : to.pending) {
      auto& last = last_[to.receiver];
      last = std::max(last, one.task);
    }
}

submission notification_tasks::make(const message_plan::message& x, alert_book& alerts, timestamp now) {
  auto spec = std::make_shared<task_spec>();
  const auto& what = x.what;
  auto key = "notification:" + cut(what.receiver, 128);
  auto& first = alerts.edit(x.words.front().first);
  spec->id = ids_(now);
  spec->name = cut("Notify " + what.receiver + ": " + what.reason, task_limits::name_bytes);
  spec->task_type = notification_type;
  spec->importance = priority::critical;
  spec->created_at = now;
  spec->deadline = now + keep_telling_for;
  spec->timeout = attempt_limit;
  spec->retry = {task_limits::max_attempts, backoff_kind::exponential, first_pause, longest_pause, 0.2};
  spec->concurrency = {key, 1};
  spec->unique_key = key + ':' + to_string(first.record.id) + ':' + std::to_string(++first.memory.messages_made);
  spec->origin = {origin_kind::alert, to_string(first.record.id)};
  if (auto before = last_.find(what.receiver); before != last_.end())
    spec->depends_on = {before->second};
  spec->on_dependency_failure = dependency_policy::run;
  last_[what.receiver] = spec->id;
  for (const auto& [id, word] : x.words)
    alerts.edit(id).edit_memory_of(what.receiver).pending.push_back({spec->id, word});
  return {spec, std::make_shared<const std::string>(write_(what))};
}

void notification_tasks::ended(const task_id& id) {
  for (auto i = last_.begin(); i != last_.end();)
    i = i->second == id ? last_.erase(i) : std::next(i);
}

} // namespace overwatch
