#include "runtime/offline_store.hpp"

#include "actors/cluster/refounding.hpp"
#include "actors/health/checks/expected_nodes.hpp"
#include "actors/log/group_plan.hpp"
#include "actors/log/stored_log.hpp"
#include "actors/state/log/partition_context.hpp"
#include "runtime/fenced_store.hpp"
#include "runtime/lost_commands.hpp"
#include "runtime/random_seed.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/rocks_store.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <memory>

namespace overwatch {

namespace {

// Unlike a node, it never creates a store. Files written by another user would keep the node from starting.
caf::expected<std::unique_ptr<rocks_store>> open_stopped_store(const std::string& directory) {
  struct stat found = {};
  if (::stat((directory + "/FORMAT").c_str(), &found) != 0)
    return make_error(ec::not_found, "there is no readable store in " + directory +
                                       ": name the node's data directory with --data-dir, and run this as its user");
  if (found.st_uid != ::geteuid())
    return make_error(ec::invalid, "the store in " + directory + " belongs to user " + std::to_string(found.st_uid) +
                                     ": run this command as that user");
  return open_rocks_store(directory, {});
}

// Adds what one partition knows of its members and of its newest change.
caf::error survey_partition(const store& db, partition_id partition, const node_identity& self, surviving_store& out) {
  const auto log = read_log(db, partition);
  if (!log)
    return log.error();
  const partition_context state{db, partition};
  if (log->last == 0 && state.totals.applied == 0 && !self.founder)
    return make_error(ec::invalid, "nothing was changed: this node has not received partition " +
                                     std::to_string(partition) + " yet. Use another survivor, or restore a backup");
  for (const auto& member : log->members) {
    if (member.id == self.member)
      out.node = node_of(member);
    else
      out.other_nodes.insert(node_of(member));
  }
  auto& newest = out.newest_changes.emplace_back(state.now());
  return each_entry(db, partition, state.totals.applied + 1, [&](const log_append& entry) {
    if (command_batch batch; entry.kind == entry_kind::command && decode_batch(entry.bytes, batch))
      newest = batch.time;
    return caf::error{};
  });
}

} // namespace

caf::expected<compacted_store> compact_stopped_store(const std::string& data_directory) {
  auto opened = open_stopped_store(data_directory);
  if (!opened)
    return opened.error();
  auto& db = **opened;
  compacted_store result;
  result.before_bytes = db.used_bytes();
  result.complete = db.compact([] { return false; }, [](const char*, double) {}) == rocks_store::compaction::done;
  result.after_bytes = db.used_bytes();
  result.free_bytes = db.free_bytes();
  return result;
}

caf::expected<surviving_store> recover_stopped_store(const std::string& data_directory, bool dry_run,
                                                     const entry_positions& skipped) {
  auto opened = open_stopped_store(data_directory);
  if (!opened)
    return opened.error();
  auto& db = **opened;
  const auto identity = read_identity(db);
  if (!identity || identity->cluster == 0)
    return make_error(ec::invalid, "nothing was changed: the node of " + data_directory +
                                     " has not joined a cluster. Use another survivor, or restore a backup");
  surviving_store result;
  for (uint32_t i = 0; i < identity->partitions; ++i)
    if (auto error = survey_partition(db, static_cast<partition_id>(i), *identity, result))
      return error;
  for (const auto& [partition, index] : skipped)
    if (auto error = list_lost_commands(db, partition, index, result.lost_commands))
      return error;
  if (dry_run)
    return result;
  if (auto made = refound(db, {true, now(), random_seed, forget_expected_nodes, true, skipped}); !made)
    return make_error(describe(made.error()).code,
                      describe(made.error()).message + ". Run this command again before you start the node");
  lift_fence(data_directory);
  return result;
}

} // namespace overwatch
