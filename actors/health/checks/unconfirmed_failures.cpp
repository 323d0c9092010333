#include "actors/health/checks/unconfirmed_failures.hpp"

#include "messages/codec.hpp"

#include <algorithm>
#include <iterator>

namespace overwatch {

namespace {

constexpr auto longest_watcher_restart = std::chrono::minutes{1};

struct saved_counts {
  std::string monitor;
  std::string definition;
  unconfirmed_failures::time_point expires_at;
  std::map<std::string, judged_resource> resources;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, saved_counts& x) {
  return f(x.monitor, x.definition, x.expires_at, x.resources);
}

struct saved_failures {
  look_time at;
  std::vector<saved_counts> monitors;
};
template <class Inspector>
Inspector::result_type inspect(Inspector& f, saved_failures& x) {
  return f(x.at.now, x.at.steady, x.monitors);
}

bool have_same_counts(const counting_resources& a, const counting_resources& b) {
  return std::ranges::equal(
    a, b, [](const auto& x, const auto& y) { return x.first == y.first && x.second->counts_like(*y.second); });
}

} // namespace

void unconfirmed_failures::put(const monitor_record& monitor, counting_resources resources, time_point now) {
  const auto& definition = monitor.definition;
  const std::lock_guard lock{mutex_};
  const auto before = monitors_.find(monitor.name);
  if (before == monitors_.end() ? !resources.empty() : !have_same_counts(before->second.resources, resources))
    ++revision_;
  if (resources.empty())
    monitors_.erase(monitor.name);
  else
    monitors_[monitor.name] = {encode(definition), std::move(resources),
                               now + definition.interval + definition.timeout + longest_watcher_restart};
}

counting_resources unconfirmed_failures::find(const monitor_record& monitor, time_point now) const {
  const std::lock_guard lock{mutex_};
  const auto found = monitors_.find(monitor.name);
  if (found == monitors_.end() || found->second.expires_at < now ||
      found->second.definition != encode(monitor.definition))
    return {};
  return found->second.resources;
}

void unconfirmed_failures::prune(time_point now) {
  const std::lock_guard lock{mutex_};
  for (auto i = monitors_.begin(); i != monitors_.end();)
    i = i->second.expires_at < now ? monitors_.erase(i) : std::next(i);
}

uint64_t unconfirmed_failures::revision() const {
  const std::lock_guard lock{mutex_};
  return revision_;
}

std::string unconfirmed_failures::save(const look_time& at) const {
  std::unique_lock lock{mutex_};
  const auto all = monitors_;
  lock.unlock();
  saved_failures result{at, {}};
  for (const auto& [name, x] : all) {
    if (x.expires_at < at.steady)
      continue;
    auto& saved = result.monitors.emplace_back(saved_counts{name, x.definition, x.expires_at, {}});
    for (const auto& [id, resource] : x.resources)
      saved.resources.emplace(id, *resource);
  }
  return result.monitors.empty() ? std::string{} : encode(result);
}

bool unconfirmed_failures::restore(std::string_view saved, const look_time& at) {
  saved_failures all;
  if (!decode(saved, all))
    return false;
  const auto age = std::max(at.now - all.at.now, std::chrono::microseconds{0});
  if (age > longest_node_restart)
    return true;
  const auto shift = std::chrono::duration_cast<std::chrono::microseconds>(at.steady - all.at.steady) - age;
  const std::lock_guard lock{mutex_};
  for (auto& x : all.monitors) {
    auto& own = monitors_[x.monitor] = {std::move(x.definition), {}, x.expires_at + shift + age};
    for (auto& [id, resource] : x.resources) {
      auto restored = std::make_shared<checked_resource>();
      static_cast<judged_resource&>(*restored) = std::move(resource);
      restored->move_times(shift);
      own.resources.emplace(id, std::move(restored));
    }
  }
  return true;
}

} // namespace overwatch
