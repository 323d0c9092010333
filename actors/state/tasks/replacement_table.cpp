#include "actors/state/tasks/replacement_table.hpp"

namespace overwatch {

namespace {

task_id first_of_chain(const task_spec& x) { return x.further.get(first_replaced).value_or(x.id); }

} // namespace

replacement_table::replacement_table(partition_context& context)
  : chains_{context, keys::prefix(context.partition, 'U') + 'c'}, awaited_{context,
                                                                           keys::prefix(context.partition, 'U') + 'a'} {
}

task_id replacement_table::next_of(const task_spec& replaced) const {
  const auto chain = chains_.peek(row_name(first_of_chain(replaced)));
  return chain && chain->newest != replaced.id ? chain->newest : replaced.further.get(replaced_by).value_or(task_id{});
}

void replacement_table::extend(const task_spec& replaced, task_spec& next) {
  const auto first = first_of_chain(replaced);
  next.further.set(first_replaced, first);
  chains_.edit(row_name(first)).newest = next.id;
}

void replacement_table::defer(const task_id& replaced, const task_spec& newest) {
  if (awaited_.find(row_name(replaced)) != nullptr)
    return;
  auto& chain = chains_.edit(row_name(first_of_chain(newest)));
  chain.newest = newest.id;
  awaited_.put(row_name(replaced), std::exchange(chain.last_awaited, replaced));
}

std::vector<task_id> replacement_table::take_deferred(const task_spec& ended) {
  std::vector<task_id> result;
  const auto name = row_name(first_of_chain(ended));
  if (const auto* chain = chains_.find(name); chain == nullptr || chain->newest != ended.id)
    return result;
  for (auto id = std::exchange(chains_.edit(name).last_awaited, {}); !id.is_nil();) {
    const auto row = row_name(result.emplace_back(id));
    id = awaited_.peek(row).value_or(task_id{});
    awaited_.erase(row);
  }
  return result;
}

void replacement_table::forget(const task_spec& x) {
  const auto name = row_name(first_of_chain(x));
  if (const auto* chain = chains_.find(name); chain != nullptr && chain->newest == x.id)
    chains_.erase(name);
}

} // namespace overwatch
