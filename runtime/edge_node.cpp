#include "runtime/edge_node.hpp"

#include "actors/edge/outbox.hpp"
#include "config/log/log.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/text/text_file.hpp"
#include "runtime/edge/port.hpp"
#include "runtime/edge_setup.hpp"
#include "runtime/node_parts.hpp"
#include "runtime/node_signals.hpp"
#include "runtime/platform/init_system/supervised_node.hpp"
#include "runtime/random_seed.hpp"
#include "runtime/reboot_schedules.hpp"

#include <caf/scoped_actor.hpp>

#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <mutex>

namespace overwatch {

namespace {

constexpr size_t max_join_file_bytes = 64 << 10;
// It is a queue, and mostly empty. Its format is the only one that releases up to 0.5.0 open, and they read all of it
// correctly. Raise that only if they would not: a remote machine that falls back to its previous image has no backup.
constexpr rocks_store_options edge_store{1, 2, true, edge_store_format};

std::string edge_directory(const settings& config) { return config.node.data_dir + "/node.edge"; }

milliseconds machine_uptime() {
  timespec time{};
  ::clock_gettime(CLOCK_BOOTTIME, &time);
  return std::chrono::duration_cast<milliseconds>(std::chrono::seconds{time.tv_sec} +
                                                  std::chrono::nanoseconds{time.tv_nsec});
}

std::string boot_of_machine() {
  auto id = read_text_file("/proc/sys/kernel/random/boot_id", max_join_file_bytes).text;
  return id.empty() ? std::to_string(random_seed()) : id.substr(0, id.find('-'));
}

// A node that has joined needs its file no more.
caf::expected<std::optional<join_token>> read_join_file(const settings& config) {
  const auto& path = config.edge.join_file;
  std::error_code failed;
  if (path.empty() ||
      (!std::filesystem::exists(path, failed) && std::filesystem::exists(edge_directory(config), failed)))
    return std::optional<join_token>{};
  auto file = read_text_file(path, max_join_file_bytes);
  auto token = file.error.empty() ? parse_join_token(file.text) : make_error(ec::invalid, file.error);
  if (!token)
    return make_error(ec::invalid, "the join file " + quoted_secret_path(path) + ' ' + describe(token.error()).message);
  return std::optional{std::move(*token)};
}

edge_agent_options make_agent_options(const settings& config, store& db) {
  edge_agent_options x;
  x.db = &db;
  x.outbox_limit = uint64_t{config.edge.outbox_mb} << 20;
  x.version = OVERWATCH_VERSION;
  x.max_lost = config.tasks.max_lost;
  x.boot = boot_of_machine();
  x.uptime = machine_uptime;
  x.on_refusal = [directory = edge_directory(config)](const std::string& reason) {
    std::error_code failed; // it holds nothing yet, and would make the next start an edge node too
    std::filesystem::remove_all(directory, failed);
    std::_Exit(fail_start({ec::invalid, {}, "cannot join the cluster: " + reason}));
  };
  return x;
}

// It is ready without a server, because it works offline.
node_looks look_at_edge_node(caf::actor_system& system, const root_actor& root) {
  auto answers = [&system, root](milliseconds limit) {
    auto alive = false;
    const caf::scoped_actor self{system};
    self->request(root, limit, caf::get_atom::value).receive([&](bool x) { alive = x; }, [](const caf::error&) {});
    return alive;
  };
  return {[] { return node_looks::readiness{true, "running as an edge node"}; }, answers};
}

} // namespace

bool is_edge_node(const settings& config) {
  std::error_code failed;
  return !config.edge.join_file.empty() || std::filesystem::exists(edge_directory(config), failed);
}

int run_edge_node(const load_result& loaded, const handler_registry& own) {
  auto config = loaded.values;
  prepare_process(config);
  const node_signals signals;
  start_node_log(loaded);
  supervised_node init{supervision::from_environment()};
  auto token = read_join_file(config);
  if (!token)
    return fail_start(describe(token.error()));
  const auto directory = edge_directory(config);
  auto db = open_rocks_store(directory, edge_store);
  if (!db)
    return fail_start(describe(db.error()));
  reset_temporary_directory(config);
  auto agent = make_agent_options(config, **db);
  auto identity =
    open_edge_identity(edge_outbox{**db, 0}.values(), *token, node_name(config), make_edge_crypto().random());
  if (!identity)
    return fail_start({ec::invalid,
                       {},
                       "cannot start the edge node in " + directory + ": " + describe(identity.error()).message +
                         ". To start afresh, delete that directory"});
  agent.identity = std::move(*identity);
  agent.has_booted = record_new_boot(config);
  (*db)->raise_format();             // if the disk is full, the first write does it
  config.edge.join_file = directory; // the actor system loads its network module only with one
  config.http.port = config.caf.port = 0;
  config.scheduler.max_threads = std::max(config.scheduler.max_threads, 1U);
  auto system = std::make_unique<system_config>(config);
  caf::actor_system actors{*system};
  const node_parts parts{**db, std::make_shared<obd2::buses>(actors), make_snapshots(config),
                         std::make_shared<access_view>(), std::make_shared<check_memory>(config)};
  const auto port = agent.port = start_edge_port(actors);
  log_line(severity::info, "node", "running as an edge node",
           {{"node", agent.identity.node}, {"data_dir", directory}, {"pid", ::getpid()}});
  std::mutex reloading; // the signal and tasks may ask for it at once
  std::optional<configuration> configured;
  auto reload = [&] {
    const std::lock_guard lock{reloading};
    if (configured->can_reread())
      return signals.can_reread() ? configured->reread() : configured->reread_unoffered();
    cli::reload_note refusal;
    refusal.problems.emplace_back("the program that embeds it has no configuration file to read again");
    return refusal;
  };
  edge_setup setup{config, directory, own, parts, agent, reload};
  root_actor root;
  {
    const std::lock_guard lock{reloading};
    configured.emplace(loaded, [&](const reread_settings& x) { caf::anon_send(root, setup.reconfigure(x)); });
    root = start_root(actors, setup.make());
    if (signals.can_reread() && configured->can_reread())
      configured->offer();
  }
  init.watch(look_at_edge_node(actors, root));
  int received = 0;
  while (signals.wait(received) != node_signals::wish::end) {
    init.reloading();
    init.reloaded(describe(reload()));
  }
  log_line(severity::info, "node", "stopping: waiting for running tasks; unfinished ones are requeued",
           {{"signal", received}});
  {
    const std::lock_guard lock{reloading};
    config = configured->current();
  }
  stop_root(actors, root, config, init);
  init.let_go();
  parts.adapters->close();
  caf::anon_send_exit(port, caf::exit_reason::user_shutdown);
  leave_for_sure(0);
  actors.await_all_actors_done();
  stop_logging();
  return 0;
}

} // namespace overwatch
