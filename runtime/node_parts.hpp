#pragma once

#include "actors/access/access_view.hpp"
#include "actors/roles/root.hpp"
#include "actors/seams/probe.hpp"
#include "config/settings/loader.hpp"
#include "runtime/check_memory.hpp"
#include "runtime/platform/init_system/supervised_node.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/tasks/obd2/diagnostic.hpp"

#include <caf/actor_system_config.hpp>

/// What a server and an edge node have in common: the process, and the parts of the executor.
namespace overwatch {

// -- the process ---------------------------------------------------------------

/// Call it first, while the process has one thread.
void prepare_process(const settings& config);

/// If /tmp is not writable, temporary files go into the data directory. Creates that place, or empties it. Call it once
/// the process holds the directory.
void reset_temporary_directory(const settings& config);

/// `http.max-long-requests`, or less if that many connections would leave workers and the store no file descriptors.
uint32_t affordable_long_requests(const settings& config);

/// Also logs the warnings of the configuration.
void start_node_log(const load_result& loaded);

/// Says why the node does not start, and returns the exit status.
int fail_start(const failure& fault);

/// Ends the process, so that the init system starts it again.
[[noreturn]] void give_up(const std::string& reason);

/// Ends the process soon, even if threads hang: its work is stored.
void leave_for_sure(int status);

/// Shuts the roles down gracefully, waits for that, and logs the result. `before_leaving` runs while the node still
/// serves as usual, and its time counts towards `node.drain-timeout`.
void stop_root(caf::actor_system& system, const root_actor& root, const settings& config, supervised_node& init,
               const std::function<void()>& before_leaving = {});

/// False while programs of earlier attempts in this data directory are alive.
bool has_no_old_programs(const std::string& directory);

struct system_config : caf::actor_system_config {
  explicit system_config(const settings& config);
};

// -- the executor --------------------------------------------------------------

/// What the parts of a node that are made from its configuration need beside it.
struct node_parts {
  rocks_store& db;
  std::shared_ptr<obd2::buses> adapters;
  std::shared_ptr<file_snapshots> files;
  std::shared_ptr<access_view> access;
  std::shared_ptr<check_memory> checks;
  std::shared_ptr<receiver_view> receivers{}; ///< null on an edge node
};

std::shared_ptr<file_snapshots> make_snapshots(const settings& config);

/// Those that are made again when the configuration is read again.
handler_registry make_handlers(const settings& config, const node_parts& parts);

std::shared_ptr<const probe_registry> make_node_probes(const settings& config, const node_parts& parts);

} // namespace overwatch
