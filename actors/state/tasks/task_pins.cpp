#include "actors/state/tasks/task_pins.hpp"

#include "messages/worker_identity.hpp"

namespace overwatch {

namespace {

std::string pin_counts_prefix(partition_id partition) { return keys::prefix(partition, 'V'); }

} // namespace

task_pins::task_pins(partition_context& context, task_table& tasks) : context_{context}, tasks_{tasks} {
  const auto first = pin_counts_prefix(context.partition);
  for (auto i = context.base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
    counts_[std::string{i->key().substr(first.size())}] = keys::read_u64(i->value());
}

void task_pins::request(task_entry& x) {
  if (context_.format >= versions_format && !x.spec->further.get(pin_is_due))
    tasks_.edit_spec(x).further.set(pin_is_due, true);
}

void task_pins::end_attempt(task_entry& x) {
  if (context_.format < versions_format || !x.spec->further.get(pin_is_due))
    return;
  tasks_.edit_spec(x).further.take(pin_is_due);
  if (const auto version = identity_of(x.state.worker).version; !version.empty())
    pin(x, version);
}

void task_pins::pin(task_entry& x, const std::string& version) {
  take(x);
  tasks_.edit_spec(x).further.set(pinned_version, version);
  count(version, 1);
}

std::optional<std::string> task_pins::take(task_entry& x) {
  auto version = context_.format >= versions_format ? x.spec->further.get(pinned_version) : std::nullopt;
  if (version) {
    tasks_.edit_spec(x).further.take(pinned_version);
    count(*version, -1);
  }
  return version;
}

void task_pins::remember(task_entry& child) {
  if (const auto version =
        context_.format >= type_rules_format ? child.spec->further.get(pinned_version) : std::nullopt)
    tasks_.edit_spec(child).further.set(completed_on_version, *version);
}

void task_pins::restore(task_entry& child, const task_spec& parent) {
  if (const auto version = child.spec->further.get(completed_on_version);
      version && version == parent.further.get(pinned_version))
    pin(child, *version);
}

void task_pins::adopt(task_entry& x) {
  const auto version = context_.format >= versions_format ? x.spec->further.get(pinned_version) : std::nullopt;
  if (!version)
    return;
  count(*version, 1);
  if (!x.spec->further.get(rollback_of))
    take(x);
}

void task_pins::count(const std::string& version, int step) {
  const auto count = counts_[version] += static_cast<uint64_t>(static_cast<int64_t>(step));
  auto key = pin_counts_prefix(context_.partition) + version;
  if (count == 0) {
    counts_.erase(version);
    context_.unwritten.erase(key_space::state, std::move(key));
    return;
  }
  std::string value;
  keys::append_u64(value, count);
  context_.unwritten.put(key_space::state, std::move(key), std::move(value));
}

} // namespace overwatch
