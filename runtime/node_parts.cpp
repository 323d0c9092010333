#include "runtime/node_parts.hpp"

#include "config/log/log.hpp"
#include "config/log/log_journal.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "messages/inline_actors.hpp"
#include "runtime/builtin.hpp"
#include "runtime/cluster/caf_network.hpp"
#include "runtime/monitoring/monitors/probes.hpp"
#include "runtime/platform/system/capacity.hpp"
#include "runtime/platform/system/keeper.hpp"
#include "runtime/platform/system/process.hpp"
#include "runtime/snapshots/snapshot_store.hpp"
#include "runtime/tasks/backup/data_backup.hpp"
#include "runtime/tasks/maintenance/maintenance.hpp"
#include "runtime/tasks/security/security_scan.hpp"

#include <caf/scoped_actor.hpp>

#include <malloc.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <mutex>
#include <thread>
#include <tuple>

namespace overwatch {

namespace {

// Exit status of a node that does not start, or whose components keep failing: the init system starts it again.
constexpr int failed_status = 1;

// How long a node may take to store everything when its tasks have ended.
constexpr auto stop_limit = std::chrono::seconds{120};

// How long the threads of a node may take to end after everything is stored.
constexpr auto farewell = std::chrono::seconds{5};

// Hundreds of threads serve connections; an arena for each pair of them would hold memory that nobody uses.
constexpr int malloc_arenas = 4;

// Of several threads, one without work looks for some at the others: every 50 us, so many times, and every 10 ms then.
// CAF's own 500 times are most of what a node costs that only talks to its peers now and then.
constexpr size_t moderate_polls = 40;

// A thread that is alone has nobody to take work from, and is woken by what comes. To look for it all the same was most
// of what an idle node cost, and a third of what a lone submit cost.
constexpr auto sleep_alone = std::chrono::minutes{1};

// What is bad of the machine unless a monitor says otherwise.
void set_limits(std::vector<metric_rule>& rules, const settings& config) {
  for (auto& rule : rules) {
    if (rule.metric == "cpu_percent")
      std::tie(rule.limits.warning, rule.limits.critical) =
        std::tuple{config.monitors.cpu_warning, config.monitors.cpu_critical};
    else if (rule.metric == "memory_percent")
      std::tie(rule.limits.warning, rule.limits.critical) =
        std::tuple{config.monitors.memory_warning, config.monitors.memory_critical};
  }
}

std::string own_temporary_directory(const settings& config) {
  std::error_code ignored;
  return std::filesystem::absolute(config.node.data_dir + "/node.tmp", ignored).string();
}

// Each connection is an open file, and 1024 is what most machines begin with. Tasks get a limit of their own.
void allow_open_files(const settings& config) {
  constexpr rlim_t others = 16'384; // clients that have not asked yet, the store, tasks
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0)
    return;
  files.rlim_cur =
    std::max(files.rlim_cur, std::min(files.rlim_max, 2 * rlim_t{config.http.max_long_requests} + others));
  ::setrlimit(RLIMIT_NOFILE, &files);
}

} // namespace

// -- the process ---------------------------------------------------------------

uint32_t affordable_long_requests(const settings& config) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0)
    return config.http.max_long_requests;
  return static_cast<uint32_t>(std::min<rlim_t>(config.http.max_long_requests, files.rlim_cur - files.rlim_cur / 4));
}

void prepare_process(const settings& config) {
  if (std::getenv("TMPDIR") == nullptr && ::access("/tmp", W_OK) != 0) // as in a read-only container
    ::setenv("TMPDIR", own_temporary_directory(config).c_str(), 1);
  start_keeper();
  ::mallopt(M_ARENA_MAX, malloc_arenas);
  (void)std::signal(SIGPIPE, SIG_IGN);
  allow_open_files(config);
}

void reset_temporary_directory(const settings& config) {
  const auto own = own_temporary_directory(config);
  if (const auto* used = std::getenv("TMPDIR"); used == nullptr || used != own)
    return;
  std::error_code ignored;
  std::filesystem::remove_all(own, ignored);
  ::mkdir(own.c_str(), 0700); // after a failure, each command reports the cause
}

void start_node_log(const load_result& loaded) {
  start_logging(loaded.values);
  for (const auto& warning : loaded.warnings)
    log_line(severity::warning, "config", warning.to_string());
}

int fail_start(const failure& fault) {
  std::cerr << journal_mark(severity::error) << "overwatch: " << fault.message << '\n';
  report_failed_start(fault.message);
  stop_logging();
  return failed_status;
}

void give_up(const std::string& reason) {
  log_line(severity::error, "root", "giving up: " + reason);
  stop_logging();
  std::_Exit(failed_status);
}

void leave_for_sure(int status) {
  std::thread{[status] {
    std::mutex mutex;
    std::condition_variable never;
    std::unique_lock lock{mutex};
    never.wait_for(lock, farewell, [] { return false; });
    std::_Exit(status);
  }}.detach();
}

void stop_root(caf::actor_system& system, const root_actor& root, const settings& config, supervised_node& init,
               const std::function<void()>& before_leaving) {
  using clock = std::chrono::steady_clock;
  const auto end = clock::now() + config.node.drain_timeout;
  init.stopping(config.node.drain_timeout + stop_limit);
  if (before_leaving)
    before_leaving();
  const auto limit = std::max(std::chrono::ceil<milliseconds>(end - clock::now()), milliseconds{0});
  const caf::scoped_actor self{system};
  self->request(root, limit + stop_limit, drain_request{limit})
    .receive(
      [](const drain_reply& reply) {
        log_line(severity::info, "node", "stopped", {{"finished", reply.finished}, {"requeued", reply.requeued}});
      },
      [&](const caf::error& error) {
        log_line(severity::error, "node", "graceful shutdown failed; acknowledged data is safe",
                 {{"reason", system.render(error)}});
      });
}

bool has_no_old_programs(const std::string& directory) { return own_programs(directory) && process::running() == 0; }

system_config::system_config(const settings& config) {
  load_inline_scheduler(*this, config.scheduler.policy == "sharing");
  // A message that wakes no other thread is cheaper than one that does: half the cores run actors, the others
  // serve connections, the journal and handlers. CAF's own default is four threads at least.
  auto threads = config.scheduler.max_threads > 0 ? config.scheduler.max_threads
                                                  : static_cast<uint32_t>(learn_capacity(0, 0).cpus / 2);
  set("scheduler.max-threads", static_cast<size_t>(std::max(1U, threads)));
  set("work-stealing.moderate-poll-attempts", threads > 1 ? moderate_polls : size_t{0});
  if (threads <= 1)
    set("work-stealing.relaxed-sleep-duration", caf::timespan{sleep_alone});
  load_caf_network(*this, config);
  obd2::add_bus_messages(*this);
}

// -- the executor --------------------------------------------------------------

std::shared_ptr<file_snapshots> make_snapshots(const settings& config) {
  snapshot_store_options x;
  x.directory =
    config.snapshots.directory.empty() ? config.node.data_dir + "/node.snapshots" : config.snapshots.directory;
  x.roots = config.snapshots.roots;
  x.limits.max_bytes = static_cast<uint64_t>(config.snapshots.max_mb) << 20;
  x.limits.max_entries = config.snapshots.max_files;
  x.min_free_bytes = uint64_t{config.storage.min_free_mb} << 20;
  return std::make_shared<snapshot_store>(std::move(x));
}

handler_registry make_handlers(const settings& config, const node_parts& parts) {
  handler_registry x;
  add_builtin_handlers(x, config, parts.receivers);
  security::add_security_scan(x, config, [access = parts.access] { return access->mode() == access_mode::closed; });
  auto* db = parts.db.waits_for_space() ? nullptr : &parts.db;
  add_backup_handler(x, config, db);
  add_maintenance_handler(x, config, {db, parts.files});
  return x;
}

std::shared_ptr<const probe_registry> make_node_probes(const settings& config, const node_parts& parts) {
  auto probes =
    make_probes({config.commands,
                 node_name(config),
                 {config.vehicles, parts.adapters, config.cluster.nodes.empty() && config.edge.join_file.empty()},
                 parts.checks->mounts,
                 parts.checks->certificates});
  set_limits(probes.at(monitor_kind::system).limits, config);
  return std::make_shared<const probe_registry>(std::move(probes));
}

} // namespace overwatch
