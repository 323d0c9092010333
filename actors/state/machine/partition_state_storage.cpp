#include "actors/seams/invariant.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/older/former_positions.hpp"
#include "actors/state/values/task_codec.hpp"
#include "actors/state/values/tenant_setting.hpp"
#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"

#include <algorithm>

/// Loads and writes the state of a partition.
namespace overwatch {

namespace {

uint64_t ended_tasks(const partition_totals& x) { return x.completed + x.failed + x.cancelled; }

} // namespace

partition_state::partition_state(const store_reader& base, partition_id partition, uint32_t partitions)
  : context_{base, partition, partitions} {
  auto first = keys::setting(context_.partition, {});
  for (auto i = base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
    settings_.emplace(i->key().substr(first.size()), i->value());
  context_.format = format_of(settings_);
  lifecycle_.constraints() = type_constraint_table{settings_};
  admission_.load_scopes();
  applied_entry unused;
  for (const auto& [key, value] : settings_)
    if (const auto tenant = tenant_of_setting(key))
      admission_.set_tenant(*tenant, true, unused);
  for (const auto& [key, row] : documents_.all())
    if (key.first == document_kind::gate)
      admission_.set_gate(key.second, row.value.get(), unused);
}

bool partition_state::fills_up() const {
  auto submitted = context_.totals.submitted - submitted_at_flush_;
  auto ended = ended_tasks(context_.totals) - ended_at_flush_;
  return submitted > 2 * ended;
}

uint64_t partition_state::flush(write_batch& batch) {
  ++flush_number_;
  submitted_at_flush_ = context_.totals.submitted;
  ended_at_flush_ = ended_tasks(context_.totals);
  tasks_.flush(batch, flush_number_);
  context_.flush(batch, flush_number_);
  admission_.flush(batch, flush_number_);
  documents_.flush(batch);
  dependencies_.flush(batch); // late: it reserves space for the rest of the batch
  workflows_.flush(batch, flush_number_);
  context_.totals.counts = tasks_.counts();
  batch.put(key_space::state, keys::meta(context_.partition), encode(context_.totals));
  context_.totals.counts.clear();
  context_.dirty_bytes = 0;
  context_.dirty = false;
  return flush_number_;
}

void partition_state::flushed(uint64_t number) {
  tasks_.flushed(number);
  context_.flushed(number);
  admission_.flushed(number);
  workflows_.flushed(number);
}

stats_reply partition_state::stats() const {
  stats_reply reply;
  reply.counts = tasks_.counts();
  reply.submitted = context_.totals.submitted;
  reply.completed = context_.totals.completed;
  reply.failed = context_.totals.failed;
  reply.cancelled = context_.totals.cancelled;
  reply.attempts = context_.totals.attempts;
  reply.retries = context_.totals.retries;
  for (size_t kind = 0; kind < context_.totals.violations.size(); ++kind)
    if (context_.totals.violations[kind])
      reply.violations.emplace(violation_names[kind], context_.totals.violations[kind]);
  reply.execution_seconds = context_.totals.execution_seconds;
  reply.applied = context_.totals.applied;
  return reply;
}

uint64_t partition_state::digest() const {
  fnv1a hash{fnv1a::truncated_basis};
  auto first = keys::prefix(context_.partition, '\0');
  auto last = keys::prefix(context_.partition, '\x7F');
  const auto former = former_position_prefixes(context_.partition);
  for (auto i = context_.base.scan(key_space::state, first, last); i->valid(); i->next()) {
    auto kind = i->key()[2];
    // A spec and a payload come with their state: whether they have keys of their own depends on when it was flushed.
    // What an older program does not write follows from the specs: the keys of tasks whose ids say no time, their
    // outlines, the failure and ready indexes, and how many are parked.
    if (kind == 's' || kind == 'P' || kind == 'k' || kind == 'O' || kind == 'B' || kind == 'E' || kind == 'F' ||
        kind == 'R' || kind == 'K' ||
        std::any_of(former.begin(), former.end(), [&](const auto& x) { return i->key().rfind(x, 0) == 0; }))
      continue;
    hash.add(i->key());
    if (kind != 't') {
      hash.add(i->value());
      continue;
    }
    task_spec spec;
    task_state state;
    invariant(read_task(context_.base, context_.partition, keys::id_of(i->key()), spec, state, nullptr),
              "a task that has a state has a spec");
    forget_former_position(spec, state);
    hash.add(encode_task(state, spec, read_payload(context_.base, context_.partition, spec.id)));
  }
  return hash.value();
}

} // namespace overwatch
