#include "runtime/node_store.hpp"

#include "actors/cluster/identity.hpp"
#include "actors/log/group_plan.hpp"
#include "actors/log/stored_log.hpp"
#include "config/log/log.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "runtime/store_contents.hpp"
#include "runtime/unused_mark.hpp"

#include <filesystem>

namespace overwatch {

namespace {

// A node that has bootstrapped the configured cluster is its only member for a moment too, and the others depend on it
// by then. Its log already has the configured address. That of a restored or recovered store has no name yet.
bool has_only_run_alone(const store& db, const settings& config) {
  const auto identity = read_identity(db);
  if (!identity || !identity->founder)
    return false;
  const auto log = read_log(db, control_partition);
  return log && log->members.size() == 1 && !node_of(log->members.front()).empty() &&
         address_of(log->members.front()) != own_address(config);
}

} // namespace

caf::expected<std::unique_ptr<rocks_store>> open_node_store(const settings& config) {
  const rocks_store_options options{config.storage.cache_mb, config.storage.write_buffer_mb};
  std::error_code unknown;
  const auto is_new = !std::filesystem::exists(config.node.data_dir + "/FORMAT", unknown) && !unknown;
  auto db = open_rocks_store(config.node.data_dir, options);
  if (!db)
    return db;
  unused_mark mark{config.node.data_dir};
  if (config.cluster.nodes.size() < 2) {
    if (is_new)
      mark.set();
    return db;
  }
  // An earlier release may have run on the store meanwhile, and would have left the mark.
  if (!mark.is_set() || !has_only_run_alone(**db, config) || !describe_user_data(**db).empty()) {
    mark.clear();
    return db;
  }
  db->reset();
  const auto aside = set_store_aside(config.node.data_dir, options);
  if (!aside)
    return aside.error();
  mark.clear();
  log_line(severity::info, "node", "the store holds no user data, so it was set aside to join the configured cluster",
           {{"former_store", *aside}});
  return open_rocks_store(config.node.data_dir, options);
}

} // namespace overwatch
