#pragma once

#include "actors/state/tasks/key_versions.hpp"
#include "actors/state/log/partition_context.hpp"
#include "actors/state/log/stored_table.hpp"
#include "messages/settlement.hpp"
#include "messages/shared_keys.hpp"

#include <optional>
#include <string>

namespace overwatch {

struct cached_result {
  task_id task;
  timestamp time; ///< when the task completed
  timestamp until;
  std::string result;
  std::string scope{}; ///< the type and the subsystem of the task; empty before `type_rules_format`
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, cached_result& x) {
  auto done = f(x.task, x.time, x.until, x.result);
  return Inspector::reads_state && x.scope.empty() ? done : f(x.scope);
}

struct unique_holder {
  task_id id;
  std::optional<timestamp> until;
};

template <class Inspector>
Inspector::result_type inspect(Inspector& f, unique_holder& x) {
  return f(x.id.high, x.id.low, x.until);
}

/// The unique keys and cache keys of a partition, which deduplicate submissions. An empty key matches nothing.
class submission_keys {
public:
  explicit submission_keys(partition_context& context)
    : context_{context}, unique_{context, keys::expiring(context.partition, keys::expiring_kind::unique_key)},
      cached_{context, keys::expiring(context.partition, keys::expiring_kind::cached_result)}, versions_{context} {}

  key_versions& versions() { return versions_; }

  /// The task that holds the unique key, unless that has expired.
  std::optional<task_id> holder_of(const std::string& key) {
    const auto* holder = key.empty() ? nullptr : unique_.find(key);
    return holder && !has_expired(*holder) ? std::optional{holder->id} : std::nullopt;
  }

  /// The same for readers, which must leave nothing in memory.
  std::optional<task_id> peek_holder(const std::string& key) const {
    const auto holder = unique_.peek(key);
    return holder && !has_expired(*holder) ? std::optional{holder->id} : std::nullopt;
  }

  void claim(const task_spec& x) {
    if (!x.unique_key.empty())
      unique_.put(x.unique_key, {x.id, x.unique_for ? std::optional{saturated_end(context_.steady_now(), *x.unique_for)}
                                                    : std::nullopt});
  }

  /// Does nothing if another task holds the key.
  void release(const task_spec& x) {
    if (const auto* holder = x.unique_key.empty() ? nullptr : unique_.find(x.unique_key); holder && holder->id == x.id)
      unique_.erase(x.unique_key);
  }

  /// The task that got this signal through a submit with the unique key, unless that was too long ago.
  std::optional<task_id> receiver_of(const std::string& key, const submitted_signal& x) {
    return holder_of(signal_key(key, x));
  }
  void remember_receiver(const std::string& key, const submitted_signal& x, const task_id& receiver) {
    unique_.put(signal_key(key, x), {receiver, context_.steady_now() + submit_signal_memory});
  }

  /// Null unless a result is within both its own time to live and that of `x`, and `x` may have it. A result without a
  /// scope has that of its task, which `spec_of` returns by id, unless it was deleted.
  const cached_result* find_result(const task_spec& x, const auto& spec_of) {
    if (x.cache.key.empty())
      return nullptr;
    const auto is_scoped = context_.format >= type_rules_format;
    if (const auto* own = is_scoped ? find_young_result(scoped_key(x), x) : nullptr)
      return own;
    const auto* found = find_young_result(x.cache.key, x);
    if (found == nullptr || !is_scoped || asks_to_share_keys(x))
      return found;
    const task_spec* source = found->scope.empty() ? spec_of(found->task) : nullptr;
    return (source != nullptr ? scope_of(*source) : found->scope) == scope_of(x) ? found : nullptr;
  }

  /// The plain key has the result that other types may share. A result that would displace one of another scope, or
  /// that must not be shared, gets a key that includes its scope.
  void store_result(const task_spec& x, const std::string& result) {
    if (x.cache.key.empty())
      return;
    cached_result entry{x.id, context_.steady_now(), context_.steady_now() + x.cache.ttl, result};
    auto is_apart = false;
    if (context_.format >= type_rules_format) {
      entry.scope = scope_of(x);
      const auto* other = asks_to_share_keys(x) ? nullptr : cached_.find(x.cache.key);
      is_apart = x.further.get(limited_submitter).has_value() || (other != nullptr && other->until > entry.time &&
                                                                  !other->scope.empty() && other->scope != entry.scope);
      if (!is_apart && cached_.find(scoped_key(x)) != nullptr)
        cached_.erase(scoped_key(x));
    }
    cached_.put(is_apart ? scoped_key(x) : x.cache.key, std::move(entry));
  }

  /// Does nothing if the result is that of another task.
  void drop_result(const task_spec& x) {
    if (x.cache.key.empty())
      return;
    for (const auto& key : {x.cache.key, scoped_key(x)})
      if (const auto* found = cached_.find(key); found && found->task == x.id)
        cached_.erase(key);
  }

  /// These remove a key only if it has expired.
  void expire_holder(const std::string& key) {
    if (const auto* holder = unique_.find(key); holder && has_expired(*holder))
      unique_.erase(key);
  }
  void expire_result(const std::string& key) {
    if (const auto* found = cached_.find(key); found && found->until <= context_.steady_now())
      cached_.erase(key);
  }

private:
  // It expires like a unique key, none of which contains a NUL byte.
  static std::string signal_key(const std::string& key, const submitted_signal& x) {
    auto name = key + '\0';
    encoder{name}(x.name, x.message_id);
    return name;
  }

  static std::string scope_of(const task_spec& x) { return x.task_type + '@' + x.subsystem; }
  static std::string scoped_key(const task_spec& x) { return x.cache.key + '\0' + scope_of(x); }

  const cached_result* find_young_result(const std::string& key, const task_spec& x) {
    const auto* found = cached_.find(key);
    return found && std::min<timestamp>(found->until, found->time + x.cache.ttl) > context_.steady_now() ? found
                                                                                                         : nullptr;
  }

  bool has_expired(const unique_holder& x) const { return x.until && *x.until <= context_.steady_now(); }

  const partition_context& context_;
  stored_table<unique_holder> unique_;
  stored_table<cached_result> cached_;
  key_versions versions_;
};

} // namespace overwatch
