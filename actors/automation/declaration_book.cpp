#include "actors/automation/declaration_book.hpp"

#include "actors/state/values/setting_suffix.hpp"
#include "messages/constraint_scope.hpp"
#include "messages/flow_control.hpp"
#include "messages/snapshot_scope.hpp"
#include "messages/worker.hpp"

#include <algorithm>
#include <ranges>

namespace overwatch {

namespace {

// Whether the worker's key may submit the task of the schedule. `stored` may be null.
bool may_decide(const worker_declarations& x, const schedule_record* stored) {
  if (stored == nullptr)
    return true;
  const auto& task = *stored->definition.task.spec;
  const auto is_limited = x.worker_role || !x.limits.task_types.empty() || !x.limits.subsystem.empty();
  return permits_task(x.limits, task) && !std::ranges::contains(x.refused_types, task.task_type) &&
         !(is_limited && has_snapshot_scope(task));
}

bool are_too_many(const type_constraints& x) {
  return std::max(x.gates.size(), x.exclusive.size()) > merged_constraints_factor * task_limits::list_entries ||
         std::max(x.concurrency.size(), x.rates.size()) > merged_constraints_factor * max_limits_of_a_kind;
}

} // namespace

// -- what the log has ----------------------------------------------------------

void declaration_book::set_document(const std::string& digest, const std::string* value) {
  entry x;
  if (value == nullptr || !decode(*value, static_cast<declaration_document&>(x))) {
    documents_.erase(digest);
    return;
  }
  x.bytes = value->size();
  if (x.declared.schedules)
    for (const auto& [name, definition] : *x.declared.schedules)
      x.contents[name] = content_of(definition);
  last_number_ = std::max(last_number_, x.number);
  documents_.insert_or_assign(digest, std::move(x));
}

void declaration_book::set_setting(const std::string& key, const std::string& value) {
  if (is_exclusion_setting(key))
    exclusions_.set(key, value);
  const auto task_type = setting_suffix(key, type_constraints_setting);
  if (!task_type)
    return;
  const auto [known, is_new] = types_.try_emplace(*task_type);
  known->second.stored = value;
  if (type_constraints x; is_new && decode(value, x))
    known->second.claims.push_back({std::move(x)});
}

bool declaration_book::knows_app(const std::string& app) const {
  return std::ranges::any_of(documents_, [&](const auto& x) { return x.second.declared.app == app; });
}

size_t declaration_book::bytes() const {
  size_t sum = 0;
  for (const auto& [digest, x] : documents_)
    sum += x.bytes;
  return sum;
}

uint64_t declaration_book::first_seen(const std::string& schedule, const std::string& content) const {
  for (const auto& [digest, x] : documents_)
    if (const auto same = x.contents.find(schedule); same != x.contents.end() && same->second == content)
      return x.first_seen.at(schedule);
  return 0;
}

declaration_document declaration_book::make_document(worker_declarations x) {
  declaration_document result{++last_number_, std::move(x)};
  if (result.declared.schedules)
    for (const auto& [name, definition] : *result.declared.schedules) {
      const auto earlier = first_seen(name, content_of(definition));
      result.first_seen[name] = earlier != 0 ? earlier : result.number;
    }
  return result;
}

failure declaration_book::check_constraints(const worker_declarations& x) const {
  for (auto [task_type, all] : x.types) {
    if (const auto known = types_.find(task_type); known != types_.end())
      for (const auto& other : known->second.claims)
        all.merge(other.constraints);
    if (are_too_many(all))
      return {ec::conflict, "/declarations/types/" + task_type,
              "the workers of this type declare too many different gates or limits: give all of them the same options"};
  }
  return {};
}

// -- who is attached -----------------------------------------------------------

void declaration_book::set_workers(const std::vector<worker_identity>& all) {
  attached_.clear();
  counting_.clear();
  for (const auto& x : all) {
    attached_.insert(x.declarations);
    if (has(x.declarations) && !exclusions_.is_drained(x.name) && !exclusions_.is_retired(x.version))
      counting_.insert(x.declarations);
  }
}

std::vector<const declaration_book::entry*> declaration_book::entries_of(const std::set<std::string>& digests,
                                                                         const std::string& app) const {
  std::vector<const entry*> result;
  for (const auto& digest : digests)
    if (const auto x = documents_.find(digest);
        x != documents_.end() && x->second.declared.app == app && x->second.declared.schedules)
      result.push_back(&x->second);
  return result;
}

bool declaration_book::keeps_own_schedules(const std::string& app) const {
  return attached_.contains(mark_of_app_without_declarations(app));
}

// -- constraints ---------------------------------------------------------------

// A type without a counting worker takes the constraints of its other workers, which may get its tasks at any time.
std::vector<command> declaration_book::constraint_changes(time_point now) {
  std::set<std::string_view> counted;
  for (const auto& digest : counting_)
    if (const auto x = documents_.find(digest); x != documents_.end())
      counted.insert_range(std::views::keys(x->second.declared.types));
  const auto is_counted = [&](const std::string& scope) {
    return counted.contains(scope) || counted.contains(type_of_scope(scope));
  };
  for (auto& [scope, x] : types_)
    for (auto& one : x.claims) {
      one.missed += now - one.missed_since.value_or(now);
      one.missed_since = is_counted(scope) ? std::optional{now} : std::nullopt;
    }
  for (const auto& [digest, x] : documents_) {
    if (!attached_.contains(digest))
      continue;
    for (const auto& [scope, declared] : x.declared.types) {
      if (declared.empty() || (!counting_.contains(digest) && is_counted(scope)))
        continue;
      auto& claims = types_[scope].claims;
      const auto same =
        std::ranges::find(claims, encode(declared), [](const claim& y) { return encode(y.constraints); });
      (same != claims.end() ? *same : claims.emplace_back()) = {declared};
    }
  }
  std::vector<command> result;
  for (auto& [scope, x] : types_) {
    std::erase_if(x.claims, [](const claim& one) { return one.missed >= constraint_patience; });
    type_constraints all;
    for (const auto& one : x.claims)
      all.merge(one.constraints);
    if (auto value = all.empty() ? std::string{} : encode(all); value != x.stored)
      result.emplace_back(setting_command{std::string{type_constraints_setting} + scope, std::move(value)});
  }
  std::erase_if(types_, [](const auto& x) { return x.second.claims.empty() && x.second.stored.empty(); });
  return result;
}

// -- schedules -----------------------------------------------------------------

std::set<std::string> declaration_book::deciding_apps() const {
  std::set<std::string> result;
  for (const auto& [digest, x] : documents_)
    if (counting_.contains(digest) && x.declared.schedules && !keeps_own_schedules(x.declared.app))
      result.insert(x.declared.app);
  return result;
}

std::optional<schedule_order> declaration_book::order_for(const std::string& name, const schedule_record* stored,
                                                          const std::vector<const entry*>& deciders,
                                                          bool knows_all_workers, timestamp now) const {
  if (stored != nullptr && !belongs_to_app(*stored))
    return std::nullopt;
  const entry* newest = nullptr;
  auto has_decider = false;
  for (const auto* x : deciders) {
    if (!may_decide(x->declared, stored))
      continue;
    has_decider = true;
    if (x->contents.contains(name) && (newest == nullptr || newest->first_seen.at(name) < x->first_seen.at(name)))
      newest = x;
  }
  const auto undeclared = stored != nullptr ? undeclared_time_of(stored->definition) : std::nullopt;
  if (newest != nullptr) {
    if (stored != nullptr && !undeclared) {
      const auto content = content_of(stored->definition);
      if (content == newest->contents.at(name) ||
          (!knows_all_workers && first_seen(name, content) > newest->first_seen.at(name)))
        return std::nullopt;
    }
    return schedule_order{name, newest->declared.schedules->at(name)};
  }
  if (stored == nullptr || !has_decider || !knows_all_workers)
    return std::nullopt;
  if (!undeclared)
    return schedule_order{name, as_undeclared(*stored, now)};
  return now - *undeclared >= undeclared_schedule_retention ? std::optional{schedule_order{name, {}}} : std::nullopt;
}

std::vector<schedule_order> declaration_book::schedule_changes(const std::string& app,
                                                               const std::vector<const schedule_record*>& stored,
                                                               bool knows_all_workers, timestamp now) const {
  const auto deciders = entries_of(counting_, app);
  std::map<std::string, const schedule_record*> all;
  for (const auto* x : stored)
    all[x->name] = x;
  for (const auto* x : deciders)
    for (const auto& [name, content] : x->contents)
      all.try_emplace(name);
  std::vector<schedule_order> result;
  for (const auto& [name, record] : all)
    if (auto order = order_for(name, record, deciders, knows_all_workers, now))
      result.push_back(std::move(*order));
  return result;
}

bool declaration_book::is_declared(const std::string& name, const schedule_record* stored) const {
  const auto app = app_in_name(name);
  if (keeps_own_schedules(app) || (stored != nullptr && !belongs_to_app(*stored)))
    return false;
  return std::ranges::any_of(entries_of(attached_, app), [&](const entry* x) {
    return x->contents.contains(name) && may_decide(x->declared, stored);
  });
}

// -- retention -----------------------------------------------------------------

std::vector<command> declaration_book::evictions() const {
  std::map<uint64_t, std::pair<std::string, size_t>> unused; // by number
  for (const auto& [digest, x] : documents_)
    if (!attached_.contains(digest))
      unused.try_emplace(x.number, digest, x.bytes);
  std::vector<command> result;
  auto left = bytes();
  for (const auto& [digest, size] : std::views::values(unused)) {
    if (unused.size() - result.size() <= max_unused_declarations && left <= max_declaration_bytes / 2)
      break;
    result.emplace_back(put_command{document_kind::declarations, digest, {}, {}});
    left -= size;
  }
  return result;
}

} // namespace overwatch
