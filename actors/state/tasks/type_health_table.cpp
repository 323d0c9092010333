#include "actors/state/tasks/type_health_table.hpp"

#include <bitset>

namespace overwatch {

namespace {

std::string type_health_prefix(partition_id partition) { return keys::prefix(partition, 'Y'); }

} // namespace

type_health_table::type_health_table(partition_context& context) : context_{context} {
  const auto first = type_health_prefix(context.partition);
  for (auto i = context.base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
    invariant(decode(i->value(), rows_[std::string{i->key().substr(first.size())}]),
              "the stored health of a task type is readable");
}

void type_health_table::add_outcome(const std::string& task_type, bool failed) {
  constexpr uint32_t all_outcomes = (1U << recent_outcomes) - 1;
  const auto known = rows_.find(task_type);
  if (context_.format < held_format || (!failed && (known == rows_.end() || known->second.outcomes == 0)))
    return;
  auto& x = rows_[task_type];
  x.outcomes = ((x.outcomes << 1U) | (failed ? 1U : 0U)) & all_outcomes;
  if (failed)
    x.failed_at = context_.steady_now();
  store(task_type);
}

void type_health_table::count_held(const std::string& task_type, int step) {
  rows_[task_type].held += static_cast<uint64_t>(static_cast<int64_t>(step));
  store(task_type);
}

void type_health_table::add_skipped_undo(const std::string& task_type, const task_id& task) {
  auto& x = rows_[task_type];
  x.undo_skipped_at = context_.steady_now();
  x.undo_skipped_in = task;
  store(task_type);
}

void type_health_table::add_unsettled(const std::string& task_type, const task_id& task) {
  auto& x = rows_[task_type];
  x.unsettled_at = context_.steady_now();
  x.unsettled_in = task;
  store(task_type);
}

void type_health_table::store(const std::string& task_type) {
  const auto& x = rows_.at(task_type);
  auto key = type_health_prefix(context_.partition) + task_type;
  if (x.outcomes != 0 || x.held != 0 || x.undo_skipped_at || x.unsettled_at) {
    context_.unwritten.put(key_space::state, std::move(key), encode(x));
    return;
  }
  context_.unwritten.erase(key_space::state, std::move(key));
  rows_.erase(task_type);
}

type_health_reply type_health_table::all() const {
  const auto on_clock = [offset = context_.clock().offset](std::optional<timestamp> x) {
    return x ? std::optional<timestamp>{*x + offset} : std::nullopt;
  };
  type_health_reply reply;
  reply.types.reserve(rows_.size());
  for (const auto& [task_type, x] : rows_) {
    reply.types.push_back({task_type, x.held, static_cast<uint32_t>(std::bitset<recent_outcomes>{x.outcomes}.count()),
                           on_clock(x.failed_at), on_clock(x.undo_skipped_at), x.undo_skipped_in});
    if (const auto time = on_clock(x.unsettled_at))
      reply.unsettled[task_type] = {x.unsettled_in, *time};
  }
  return reply;
}

} // namespace overwatch
