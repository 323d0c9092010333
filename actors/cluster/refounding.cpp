#include "actors/cluster/refounding.hpp"

#include "actors/cluster/succession.hpp"
#include "actors/log/applying_entry.hpp"
#include "actors/log/group_plan.hpp"
#include "actors/log/stored_log.hpp"
#include "actors/seams/log_codec.hpp"
#include "actors/state/values/attempt_verdict.hpp"
#include "actors/state/documents/drain_setting.hpp"
#include "actors/state/documents/edge_documents.hpp"
#include "actors/state/values/keys.hpp"
#include "actors/state/machine/partition_state.hpp"
#include "actors/state/documents/rename_setting.hpp"
#include "actors/state/documents/server_document.hpp"
#include "messages/codec.hpp"

#include <set>

namespace overwatch {

namespace {

constexpr size_t flush_tasks = 16'384; // as a replica does
constexpr size_t flush_bytes = 32ULL << 20;

caf::error no_space() { return make_error(ec::no_space, "the disk is full: free some space"); }

caf::error flush(store& db, partition_state& machine) {
  write_batch batch;
  auto number = machine.flush(batch);
  if (db.write(batch, false) != store::write_result::done)
    return no_space();
  machine.flushed(number);
  return {};
}

// Applies what the log has beyond the state.
caf::error catch_up(store& db, partition_id partition, partition_state& machine, const refounding_options& options) {
  return each_entry(db, partition, machine.applied() + 1, [&](const log_append& x) -> caf::error {
    if (x.index != machine.applied() + 1)
      return unreadable(partition, "Raft log entries are missing");
    const applying_entry mark{partition, x.index};
    if (x.kind == entry_kind::command && options.skipped.count({partition, x.index}) == 0) {
      const auto entry = std::to_string(partition) + ':' + std::to_string(x.index);
      command_batch batch;
      if (!decode_batch(x.bytes, batch))
        return unreadable(partition, ("the Raft log entry " + entry + " is unreadable, and `overwatch store recover " +
                                      "--skip-entry " + entry + "` would leave it out")
                                       .c_str());
      machine.apply(batch, x.index);
    } else {
      machine.skip(x.index);
    }
    auto due = machine.tasks().dirty_tasks() >= flush_tasks || machine.dirty_bytes() >= flush_bytes;
    return due ? flush(db, machine) : caf::error{};
  });
}

// The servers of the old cluster are forgotten, and its edge nodes stay. Only the control partition knows which names
// are those of edge nodes, so `edges` has them for all partitions.
command_batch forget_servers(const partition_state& machine, const std::set<std::string>& edges, timestamp time) {
  command_batch result;
  result.time = time;
  auto remove_all = [&](document_kind kind, std::string_view prefix) {
    for (auto [i, last] = machine.documents().with_prefix(kind, std::string{prefix}); i != last; ++i)
      result.commands.emplace_back(put_command{kind, i->first.second, {}, {}});
  };
  remove_all(document_kind::node, {});
  remove_all(document_kind::edge, server_document_prefix);
  for (const auto& [key, value] : machine.settings())
    if (const auto node = drained_node(key); node && edges.count(*node) == 0)
      result.commands.emplace_back(setting_command{key, {}});
  return result;
}

// An edge node forgets an attempt once its outcome is acknowledged, and this store may lack that outcome. So a node
// that returns without an attempt no longer proves that it never began.
void keep_edge_nodes(const partition_state& machine, timestamp time, std::set<std::string>& names,
                     std::vector<command>& out) {
  for (auto [i, last] = machine.documents().with_prefix(document_kind::edge, std::string{edge_node_prefix}); i != last;
       ++i)
    if (edge_node_document x; decode(*i->second.value, x)) {
      names.insert(x.record.node);
      x.remembers_since = time;
      out.emplace_back(put_command{document_kind::edge, i->first.second, encode(x), {}});
    }
}

// Left running, they would wait for their nodes. A backup has no file snapshots, so a server's task that needs one
// fails instead of running again on half-changed files. The state must be flushed.
void interrupt_running(const store& db, partition_id partition, partition_state& machine, timestamp time,
                       std::vector<command>& out) {
  std::set<std::string> types;
  for (const auto& count : machine.stats().counts)
    types.insert(count.task_type);
  for (const auto& type : types) {
    auto prefix = keys::index_prefix(partition, type, task_status::running);
    for (auto i = db.scan(key_space::state, prefix, keys::after_prefix(prefix)); i->valid(); i->next()) {
      auto task = machine.find(keys::id_of(i->key()));
      if (!task || is_driven(task->state))
        continue;
      attempt_facts facts;
      facts.message = "the task was running on node " + task->state.node + " in the cluster that this one replaces";
      facts.excused = true;
      facts.on_edge = offline_allowance_of(task->state.worker).has_value();
      facts.rollback_failed = !facts.on_edge && !task->spec.snapshot.files.empty();
      auto verdict = decide_attempt(task->spec, task->state, facts, time, 0, 0);
      finish_command finish;
      finish.requeue = verdict.next == attempt_verdict::action::requeue;
      if (facts.on_edge && !finish.requeue)
        continue; // its node may still deliver the outcome; otherwise the scheduler finds it lost
      finish.id = task->spec.id;
      finish.fence = task->state.fence;
      finish.kind = verdict.error.kind;
      if (facts.rollback_failed) {
        finish.rollback = rollback_status::failed;
        finish.rollback_message = "its files were not restored before the cluster was replaced";
      }
      finish.message = std::move(verdict.error.message);
      out.emplace_back(std::move(finish));
    }
  }
}

// As if the next entry of the log had said that this node is its only member.
caf::error refound_partition(store& db, partition_id partition, const node_identity& before, member_id self,
                             const refounding_options& options, std::set<std::string>& edges) {
  auto log = read_log(db, partition);
  if (!log)
    return log.error();
  partition_state machine{db, partition, before.partitions};
  if (log->last == 0 && machine.applied() == 0)
    return before.founder ? caf::error{} // it has not begun, and will begin with this member
                          : make_error(ec::not_found, "the node had not finished joining its cluster when the backup "
                                                      "was made: use a later backup, or one from another node");
  if (auto error = catch_up(db, partition, machine, options))
    return error;
  if (machine.applied() < log->last)
    return unreadable(partition, "its state is older than its Raft log");
  if (auto error = flush(db, machine))
    return error;
  auto next = machine.applied() + 1;
  std::vector<command> of_edges;
  keep_edge_nodes(machine, options.time, edges, of_edges);
  auto changes = forget_servers(machine, edges, options.time);
  changes.commands.insert(changes.commands.end(), of_edges.begin(), of_edges.end());
  if (log->members.size() > 1 && machine.settings().count(std::string{only_server_setting}) > 0)
    changes.commands.emplace_back(setting_command{std::string{only_server_setting}, {}}); // it has grown since
  interrupt_running(db, partition, machine, options.time, changes.commands);
  if (options.forget_more)
    for (auto& x : options.forget_more(machine.documents(), options.time))
      changes.commands.push_back(std::move(x));
  if (changes.commands.empty())
    machine.skip(next);
  else
    machine.apply(changes, next);
  if (auto error = flush(db, machine))
    return error;
  if (db.checkpoint() != store::write_result::done) // before the log that could rebuild the state is erased
    return no_space();
  auto term = log->term + 1;
  write_batch batch;
  batch.erase_range(key_space::log, keys::log_entry(partition, 0), keys::end_of_log(partition));
  batch.put(key_space::log, keys::hard_state(partition), encode_hard_state({term, 0}));
  batch.put(key_space::log, keys::log_snapshot(partition), encode_snapshot({next, term, {next, {{self, {}, true}}}}));
  return db.write(batch, true) == store::write_result::done ? caf::error{} : no_space();
}

caf::error is_of_member(const node_identity& identity, const std::vector<log_member>& members) {
  std::string own = "a node";
  std::string others;
  for (const auto& x : members)
    if (x.id == identity.member)
      own = "node " + node_of(x);
    else
      others += (others.empty() ? "" : ", ") + node_of(x);
  if (others.empty())
    return {};
  return make_error(ec::conflict,
                    "nothing was restored: the backup is from " + own + ", which was in a cluster with " + others +
                      ". Restoring one member could undo writes that the cluster has acknowledged since. If that "
                      "cluster still exists, start the node with an empty data directory instead, and it receives the "
                      "data from its peers. To create a new cluster from the backup, add --new-cluster");
}

} // namespace

caf::expected<node_identity> refound(store& db, const refounding_options& options) {
  auto stored = db.get(key_space::log, keys::node_identity());
  node_identity before{0, 0, 1, true}; // of a store from before clusters
  if (stored) {
    auto known = decode_identity(*stored);
    if (!known)
      return make_error(ec::invalid, "cannot read the node identity in the store; a newer version may have written it");
    before = *known;
  }
  if (!options.of_member) {
    auto control = read_log(db, control_partition);
    if (!control)
      return control.error();
    if (auto refusal = is_of_member(before, control->members))
      return refusal;
  }
  node_identity next{identity_number(options.random()), identity_number(options.random()), before.partitions, true};
  next.restored = !options.replaces; // the members of a replaced cluster are fenced instead
  if (options.replaces)
    next.cluster = successor_of(before.cluster, next.cluster);
  std::set<std::string> edges; // from the control partition, which is the first
  for (uint32_t i = 0; i < next.partitions; ++i)
    if (auto error = refound_partition(db, static_cast<partition_id>(i), before, next.member, options, edges))
      return error;
  write_batch batch;
  batch.put(key_space::log, keys::node_identity(), encode_identity(next));
  if (db.write(batch, true) != store::write_result::done || db.checkpoint() != store::write_result::done)
    return no_space();
  return next;
}

} // namespace overwatch
