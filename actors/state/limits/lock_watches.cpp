#include "actors/state/limits/lock_watches.hpp"

#include "actors/state/values/constraint_class.hpp"

#include <algorithm>

namespace overwatch {

lock_watches::lock_watches(partition_context& context) : context_{context} {
  const auto prefix = keys::limits(context.partition, keys::limit_table::blocking_classes);
  for (auto i = context.base.scan(key_space::state, prefix, keys::after_prefix(prefix)); i->valid(); i->next()) {
    blocking_class x;
    invariant(decode(i->value(), x), "a stored class of tasks is readable");
    classes_[x.id] = x;
  }
  const auto key = keys::limits(context.partition, keys::limit_table::walks);
  walks_ = read_stored<walks>(context.base, key, "the locks to wake are readable").value_or(walks{});
}

std::string lock_watches::key_of(keys::limit_table table, uint64_t id) const {
  auto key = keys::limits(context_.partition, table);
  keys::append_u64(key, id);
  return key;
}

std::string lock_watches::key_of(const std::string& reason, uint64_t group, uint64_t id) const {
  auto key = key_of(keys::limit_table::watches, id);
  keys::append_u64(key, group);
  return key + reason;
}

// -- classes -------------------------------------------------------------------

void lock_watches::store(const blocking_class& x) {
  auto key = key_of(keys::limit_table::blocking_classes, x.id);
  if (x.groups > 0)
    context_.unwritten.put(key_space::state, std::move(key), encode(x));
  else
    context_.unwritten.erase(key_space::state, std::move(key));
}

uint64_t lock_watches::add(const std::string& reason, uint64_t group, const task_spec& front) {
  const auto id = std::max<uint64_t>(stable_hash{}.add(front.task_type).add(constraint_class_of(front)).value(), 1);
  auto& own = classes_[id];
  if (own.groups++ == 0) {
    own = {
      id, front.task_type, front.subsystem, front.placement, front.required_gates, front.resources.memory_mb, false, 1};
    own.pinned_version = front.further.get(pinned_version).value_or("");
    changes_.push_back(own);
  }
  store(own);
  watched_.insert(key_of(reason, group, id));
  return id;
}

void lock_watches::remove(const std::string& reason, uint64_t group, uint64_t id) {
  const auto own = classes_.find(id);
  invariant(own != classes_.end(), "a watched group has a class");
  watched_.erase(key_of(reason, group, id));
  --own->second.groups;
  store(own->second);
  if (own->second.groups == 0)
    changes_.push_back(std::move(classes_.extract(own).mapped()));
}

bool lock_watches::steps_aside(uint64_t id) const {
  const auto own = classes_.find(id);
  return own != classes_.end() && own->second.steps_aside;
}

// A class that returns wakes nothing: the start of a younger task is refused.
void lock_watches::set_aside(const step_aside_command& x) {
  const auto own = classes_.find(x.blocking_class);
  if (own == classes_.end() || std::exchange(own->second.steps_aside, x.steps_aside) == x.steps_aside)
    return;
  store(own->second);
  changes_.push_back(own->second);
  if (x.steps_aside)
    wake(x.blocking_class);
}

std::vector<blocking_class> lock_watches::classes() const {
  std::vector<blocking_class> result;
  result.reserve(classes_.size());
  for (const auto& [id, x] : classes_)
    result.push_back(x);
  return result;
}

// -- waking --------------------------------------------------------------------

void lock_watches::wake(uint64_t id) { begin_walk(key_of(keys::limit_table::watches, id)); }

void lock_watches::wake_all() {
  if (!classes_.empty())
    begin_walk(keys::limits(context_.partition, keys::limit_table::watches));
}

void lock_watches::begin_walk(const std::string& prefix) {
  walks_.next_keys[prefix] = prefix;
  walks_have_changed_ = true;
}

std::vector<std::string> lock_watches::take_woken() {
  std::vector<std::string> reasons;
  auto& all = walks_.next_keys;
  walks_have_changed_ = walks_have_changed_ || !all.empty();
  for (size_t steps = 0; steps < woken_per_entry && !all.empty(); ++steps) {
    auto& [prefix, next] = *all.begin();
    if (const auto key = watched_.first_in(next, keys::after_prefix(prefix))) {
      reasons.push_back(key->substr(key_of({}, 0, 0).size()));
      next = *key + '\0';
    } else {
      all.erase(all.begin());
    }
  }
  return reasons;
}

void lock_watches::end_entry(applied_entry& out) {
  out.blocking_classes = std::exchange(changes_, {});
  if (!std::exchange(walks_have_changed_, false))
    return;
  auto key = keys::limits(context_.partition, keys::limit_table::walks);
  if (has_woken())
    context_.unwritten.put(key_space::state, std::move(key), encode(walks_));
  else
    context_.unwritten.erase(key_space::state, std::move(key));
}

} // namespace overwatch
