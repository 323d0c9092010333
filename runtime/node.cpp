#include "runtime/node.hpp"

#include "actors/cluster/identity.hpp"
#include "actors/state/documents/live_settings.hpp"
#include "actors/state/documents/log_level_setting.hpp"
#include "config/settings/checks.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/settings/http_addresses.hpp"
#include "config/log/log.hpp"
#include "config/log/long_work.hpp"
#include "config/settings/options.hpp"
#include "config/settings/pool_subsystems.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"
#include "http/compat/heady/live.hpp"
#include "http/server.hpp"
#include "http/auth/sessions.hpp"
#include "http/json/task_document.hpp"
#include "http/transport/listener.hpp"
#include "messages/vehicle.hpp"
#include "runtime/configuration.hpp"
#include "runtime/definition_checks.hpp"
#include "runtime/edge/port.hpp"
#include "runtime/edge_node.hpp"
#include "runtime/exchangeable_handlers.hpp"
#include "runtime/local_accounts.hpp"
#include "runtime/machine_reports.hpp"
#include "runtime/node_condition.hpp"
#include "runtime/fenced_store.hpp"
#include "runtime/node_parts.hpp"
#include "runtime/node_signals.hpp"
#include "runtime/node_store.hpp"
#include "runtime/restart_files.hpp"
#include "runtime/unused_mark.hpp"
#include "runtime/worker_wait.hpp"
#include "runtime/cluster/caf_connector.hpp"
#include "runtime/cluster/caf_network.hpp"
#include "runtime/tasks/executor/internal_workers.hpp"
#include "runtime/tasks/executor/silent_workers.hpp"
#include "runtime/gateway_services.hpp"
#include "runtime/machine_sampler.hpp"
#include "runtime/tasks/mcp/tool_servers.hpp"
#include "runtime/monitoring/monitors/probes.hpp"
#include "runtime/monitoring/notify/receivers.hpp"
#include "runtime/monitoring/notify/reload_retry.hpp"
#include "runtime/tasks/obd2/diagnostic.hpp"
#include "runtime/random_seed.hpp"
#include "runtime/reboot_schedules.hpp"
#include "runtime/replication/make_raft_log.hpp"
#include "runtime/role_settings.hpp"
#include "runtime/rules/default_rules.hpp"
#include "runtime/rules/lua_rules.hpp"
#include "runtime/monitoring/series/open_series.hpp"
#include "runtime/storage/rocks_store.hpp"
#include "runtime/store_contents.hpp"
#include "runtime/store_damage.hpp"
#include "runtime/store_upkeep.hpp"
#include "runtime/platform/system/host_sampler.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <algorithm>
#include <atomic>
#include <unistd.h>

namespace overwatch {

namespace {

// Live settings as the configuration has them.
std::map<std::string, std::string> make_gateway_settings(const settings& config) {
  std::map<std::string, std::string> x{
    {max_concurrent_setting.key(), max_concurrent_setting.encode(config.tasks.max_concurrent_tasks)},
    {generation_setting.key(), generation_setting.encode(config.tasks.generation_interval)},
    {retention_setting.key(), retention_setting.encode(config.tasks.retention)},
    {std::string{log_level_setting}, config.log.level}};
  for (const auto& [task_type, slots] : config.tasks.slots)
    x[slots_setting.key(task_type)] = slots_setting.encode(slots);
  return x;
}

std::set<std::string> known_types(const settings& config, const handler_registry& handlers) {
  std::set<std::string> types{"system_health", "performance_check", "data_backup", "maintenance",
                              "security_scan", "obd2_diagnostic",   "user_task",   "custom"};
  types.insert(config.tasks.task_types.begin(), config.tasks.task_types.end());
  for (const auto& [name, server] : config.mcp)
    for (const auto& [tool, task_type] : server.tools)
      types.insert(task_type);
  for (const auto& [task_type, entry] : handlers.entries())
    types.insert(task_type);
  return types;
}

write_load in_flight_limit(const settings& config) {
  return {config.tasks.max_in_flight_tasks, static_cast<size_t>(config.tasks.max_in_flight_mb) << 20};
}

gateway_options make_gateway_options(const settings& config, const handler_registry& handlers) {
  gateway_options x;
  x.status.node = node_name(config);
  x.status.instance = to_string(task_id_generator{random_seed()}.next(now(), 0));
  x.status.version = OVERWATCH_VERSION;
  x.status.started_at = now();
  x.status.data_dir = config.node.data_dir;
  x.task_types = known_types(config, handlers);
  for (const auto& [task_type, entry] : handlers.entries())
    x.handled_types.insert(task_type);
  x.max_concurrent_tasks = config.tasks.max_concurrent_tasks;
  x.max_tasks_in_flight = config.tasks.max_in_flight_tasks;
  x.max_bytes_in_flight = in_flight_limit(config).bytes;
  x.output_limit = uint64_t{config.tasks.output_limit_mb} << 20;
  // Before HTTP's own: the gateway knows why something takes long (a full disk), the edge does not.
  x.request_timeout = milliseconds{config.http.request_timeout} * 9 / 10;
  x.declaration_patience = milliseconds{500};
  x.parse_task = task_of_json;
  x.seed = random_seed();
  x.settings = make_gateway_settings(config);
  for (const auto& [task_type, subsystems] : pool_subsystems(config))
    if (handlers.entries().count(task_type) > 0)
      x.subsystems.insert(subsystems.begin(), subsystems.end());
    else
      log_line(severity::warning, "config",
               "tasks.subsystems: no handler on this node serves the task type " + task_type +
                 ". Attached workers declare their own subsystems");
  x.snapshot_roots = config.snapshots.roots;
  return x;
}

std::shared_ptr<rule_judge> make_judge(const settings& config) {
  sandbox_limits limits;
  limits.instructions = config.rules.max_instructions;
  limits.memory_bytes = static_cast<size_t>(config.rules.max_memory_mb) << 20;
  return make_lua_judge(limits);
}

// What a reload may change.
void configure_roles(node_setup& x, settings config, const handler_registry& handlers,
                     const std::shared_ptr<node_services>& services, const node_parts& parts) {
  x.gateway.settings = make_gateway_settings(config);
  x.gateway.max_concurrent_tasks = config.tasks.max_concurrent_tasks;
  begin_without_internal_workers(config);
  configure_executor(x, config, handlers, services, make_node_probes(config, parts));
  configure_server(x, config);
  x.singletons->generator.judge = make_judge(config);
  for (const auto& entry : config.vehicles) // their tasks must run here
    x.capacity.labels[label_of_vehicle(entry.first)] = vehicle_label_value;
}

new_setup make_new_setup(const node_setup& x, const reread_settings& reread) {
  auto concerns = [&](std::initializer_list<std::string_view> sections) {
    return std::find_first_of(reread.changed.begin(), reread.changed.end(), sections.begin(), sections.end(),
                              is_in_section) != reread.changed.end();
  };
  return {std::make_shared<const node_setup>(x), concerns({"commands", "monitors"}),
          concerns({"commands", "receivers", "notify"}),
          concerns({"receivers", "notify", "rules", "tasks.generation-interval"})};
}

// What stays the same until the process ends.
node_setup make_fixed_setup(const settings& config, const handler_registry& own, const node_parts& parts) {
  node_setup x;
  x.node = node_name(config);
  x.db = &parts.db;
  x.files = parts.files;
  x.access = parts.access;
  x.receivers = parts.receivers;
  x.make_log = make_raft_log;
  x.is_alone = [directory = config.node.data_dir] { return has_no_old_programs(directory); };
  x.give_up = give_up;
  auto& singletons = x.singletons.emplace();
  singletons.gates.sample = singletons.generator.sample = make_host_sampler(config.node.data_dir);
  singletons.generator.native_rules = own.rules();
  singletons.generator.default_rules = default_rules();
  singletons.generator.parse_task = task_of_json;
  x.watcher.emplace().unconfirmed = parts.checks->failures;
  if (config.caf.port > 0) {
    x.address = own_address(config);
    x.watcher->sample = singletons.gates.sample;
  }
  return x;
}

// The key that clients of Heady's had before; its secret is in a variable, or in a file. None: there is no such key.
std::optional<access_key> heady_key(const settings& config) {
  // `check_settings` has reported a file that cannot be read.
  const auto& path = config.heady.api_key_file;
  const auto secret = path.empty() ? config.heady.api_key : read_secret_file(path).text;
  if (secret.empty())
    return std::nullopt;
  access_key x;
  x.name = "heady";
  x.hash = http::hash_of_secret(secret);
  x.role = access_role::operator_;
  return x;
}

heady_options make_heady_options(const settings& config) {
  heady_options x;
  x.look = make_machine_sampler(config.node.data_dir);
  x.interval = config.heady.metrics_interval;
  x.history = config.heady.metrics_history;
  x.writes_need_key = !config.heady.api_key.empty() || !config.heady.api_key_file.empty();
  x.log_entries = config.heady.task_log;
  x.requests_per_minute = config.heady.rate_limit;
  x.health_per_minute = config.heady.health_rate_limit;
  x.executions_per_minute = config.heady.execute_rate_limit;
  return x;
}

std::shared_ptr<const shown_configuration> make_shown_configuration(const settings& config, const node_parts& parts,
                                                                    const std::set<std::string>& task_types) {
  auto x = std::make_shared<shown_configuration>();
  for (const auto& name : restart_only_options())
    x->restart_settings[name] = option_text(*find_option(name), config);
  for (const auto& [name, command] : config.commands)
    x->commands[name] = command.description;
  x->receivers = receiver_kinds(config);
  x->status_title = config.monitors.status_title;
  x->validator = make_definition_validator({node_name(config), task_types, config.snapshots.roots,
                                            make_node_probes(config, parts), [config] { return make_judge(config); }});
  return x;
}

std::string describe_migration() {
  const auto work = list_long_work(long_work::effect::blocks_requests);
  return work.empty() ? std::string{}
                      : "the node is " + strings::join(work, ", and ") +
                          ". It serves requests when that is done; no action is needed";
}

http_options make_http_options(const settings& config, const probe_registry& probes,
                               const std::shared_ptr<access_view>& access) {
  http_options x;
  x.address = config.http.address;
  x.port = config.http.port;
  if (!config.http.listen.empty())
    x.listen = http_addresses(config);
  x.certificate = config.http.certificate;
  x.key = config.http.key;
  x.threads = config.http.threads;
  x.max_long_requests = affordable_long_requests(config);
  x.max_body_bytes = static_cast<size_t>(config.http.max_body_mb) << 20;
  x.max_in_flight = in_flight_limit(config);
  x.request_timeout = config.http.request_timeout;
  x.version = OVERWATCH_VERSION;
  x.accepts_edge_nodes = config.edge.port > 0;
  x.migration = describe_migration;
  x.indexing = [] { return list_long_work(long_work::effect::in_background); };
  for (const auto& [kind, probe] : probes)
    x.monitor_limits[kind] = probe.limits;
  x.monitor_metrics = fixed_metrics();
  x.find_key = [access, own = heady_key(config)](std::string_view hash) {
    if (own && own->hash == hash)
      return own;
    return access->is_current(access_view::clock::now()) ? access->find(hash, now()) : std::nullopt;
  };
  x.mode = [access] { return access->mode(); };
  x.knows_access = [access] { return access->is_current(access_view::clock::now()); };
  x.wait_for_access = [access](auto limit, const auto& condition) { return access->wait_for(limit, condition); };
  x.door = make_door_options(config);
  x.heady = make_heady_options(config);
  x.live = http::heady::make_live;
  x.executor = {config.executor.workers, config.executor.timeout_minutes, config.executor.max_steps,
                config.tasks.max_lost};
  x.vehicles = config.vehicles;
  x.log = [](log_level level, const std::string& message) {
    auto severity = level == log_level::error     ? severity::error
                    : level == log_level::warning ? severity::warning
                    : level == log_level::info    ? severity::info
                                                  : severity::debug;
    log_line(severity, "http", message);
  };
  return x;
}

// Programs may use the API of the node that runs them, as named commands do.
std::map<std::string, mcp_server_settings> make_mcp_servers(const settings& config, uint16_t port) {
  auto servers = config.mcp;
  auto own = config;
  own.http.port = port;
  for (auto& [name, x] : servers)
    if (x.url.empty())
      x.environment.emplace("OVERWATCH_API", local_api_url(own));
  return servers;
}

/// The actors and ports of a server, from its opened store to its exit.
///
/// Invariant: nothing is written and no other node is greeted before `listen` has succeeded. So a node that cannot
/// serve leaves its data as they are, also for the previous release.
class server_node {
public:
  server_node(const load_result& loaded, const handler_registry& own, caf::actor_system& actors,
              const node_parts& parts, unused_mark& unused, node_setup options)
    : config_{loaded.values}, actors_{actors}, parts_{parts}, unused_{unused}, options_{std::move(options)},
      configured_{loaded, [this](const reread_settings& x) { reload(x); }} {
    add_handlers(own);
    start_router();
  }

  /// Call them in this order. `start` and `serve` need the success of what precedes them, and `stop` does not.
  failure listen();
  failure start();
  void serve(const node_signals& signals, supervised_node& init, bool daemon);
  void stop(supervised_node& init);

  /// Ends what keeps the actor system waiting.
  void close() {
    tools_.reset();
    server_.reset();
  }

private:
  void add_handlers(const handler_registry& own);
  void start_router();
  failure listen_for_edge_nodes();
  void reload(const reread_settings& x);

  const settings& config_; // as at the start
  caf::actor_system& actors_;
  const node_parts& parts_;
  unused_mark& unused_;
  node_setup options_;
  exchangeable_handlers exchangeable_;
  handler_registry handlers_;
  gateway_actor front_;
  std::shared_ptr<node_services> services_;
  std::atomic<std::shared_ptr<const shown_configuration>> shown_;
  const std::shared_ptr<local_accounts> accounts_ =
    std::make_shared<local_accounts>(config_, local_accounts::identity{::geteuid(), ::getegid()});
  root_actor top_;
  std::unique_ptr<http_server> server_;
  caf::actor edge_port_;
  std::unique_ptr<mcp::tool_servers> tools_;
  configuration configured_;
};

void server_node::add_handlers(const handler_registry& own) {
  exchangeable_.add_to(handlers_, make_handlers(config_, parts_));
  keep_machine_reports(handlers_, options_.node);
  if (!config_.vehicles.empty()) // else workers may serve the type, or other nodes
    obd2::add_diagnostic_handler(handlers_, {options_.node, config_.vehicles, parts_.adapters});
  for (const auto& [task_type, entry] : own.entries())
    handlers_.add(task_type, entry.run, entry.options);
}

void server_node::start_router() {
  if (config_.caf.port > 0) {
    connector_options dialling;
    dialling.tls = has_certificate(config_);
    options_.connector = actors_.spawn(caf_connector, dialling);
    options_.announce = [&actors = actors_](const membership_actor& membership) { announce(actors, membership); };
  }
  options_.gateway = make_gateway_options(config_, handlers_);
  router_options routing;
  routing.node = options_.node;
  routing.request_timeout = milliseconds{config_.http.request_timeout} * 19 / 20; // between HTTP's and the gateway's
  routing.max_in_flight = in_flight_limit(config_);
  routing.seed = random_seed();
  if (unused_.is_set())
    routing.on_change = [&unused = unused_, own = actors_.node()](const auto& sender) {
      unused.note_change(sender, own);
    };
  options_.start_router(actors_, routing);
  front_ = options_.front();
  services_ = make_gateway_services(actors_, front_, config_.http.request_timeout);
  options_.watcher->services = make_probe_services(actors_, front_, config_.http.request_timeout);
  configure_roles(options_, config_, handlers_, services_, parts_);
}

failure server_node::listen() {
  auto serving = make_http_options(config_, *options_.watcher->probes, options_.access);
  shown_ = make_shown_configuration(config_, parts_, options_.gateway.task_types);
  serving.configuration = [this] { return shown_.load(); };
  serving.store_bytes = [this] { return parts_.db.used_bytes(); };
  serving.door.accounts = accounts_;
  auto started = http_server::start(actors_, front_, std::move(serving));
  if (!started)
    return describe(started.error());
  server_ = std::move(*started);
  if (config_.caf.port > 0)
    if (auto error = look_at_caf_port(config_))
      return describe(error);
  return config_.edge.port > 0 ? listen_for_edge_nodes() : failure{};
}

failure server_node::listen_for_edge_nodes() {
  auto listener = http::listen_on(config_.edge.address, config_.edge.port);
  if (!listener)
    return {ec::conflict,
            {},
            "cannot listen for edge nodes on " + cluster_node{{}, config_.edge.address, config_.edge.port}.address() +
              ": the port may be in use, or the address is not this machine's; choose another with --edge"};
  options_.edge_host = {options_.node, edge_address(config_), make_edge_crypto(), {}, {}};
  options_.edge_host->links.port = edge_port_ = start_edge_port(actors_, std::move(listener->socket));
  options_.edge_host->links.output_limit = options_.gateway.output_limit;
  return {};
}

failure server_node::start() {
  const auto& directory = config_.node.data_dir;
  parts_.db.raise_format(); // if the disk is full, the first write does it
  if (config_.caf.port > 0)
    options_.membership->contents(); // so that the first handshake has it
  parts_.receivers->set_api_port(server_->port());
  unused_.set_http_sender(server_->sender());
  options_.events.unread->put(take_rule_events(directory, options_.identity.cluster));
  options_.outcomes->put(take_outcomes(directory, options_.identity.cluster));
  options_.series = open_series(parts_.db, {random_seed(), directory + "/node.series",
                                            [](const std::string& x) { log_line(severity::warning, "series", x); }});
  top_ = start_root(actors_, options_);
  if (config_.caf.port > 0)
    if (auto port = publish_front(front_, config_); !port)
      return describe(port.error());
  return {};
}

// Until it shall end.
void server_node::serve(const node_signals& signals, supervised_node& init, bool daemon) {
  tools_ = std::make_unique<mcp::tool_servers>(actors_, front_, make_mcp_servers(config_, server_->port()));
  auto encrypted = !config_.http.certificate.empty() && !is_loopback(config_.http.address).value_or(false);
  auto address =
    (encrypted ? "https://" : "http://") + cluster_node{{}, config_.http.address, server_->port()}.address();
  log_line(severity::info, "node", "listening",
           {{"http", address}, {"data_dir", config_.node.data_dir}, {"pid", ::getpid()}});
  start_internal_workers(actors_, front_, config_);
  run_reboot_schedules(actors_, front_, config_);
  silent_workers_options silent;
  silent.max_lost = config_.tasks.max_lost;
  watch_silent_workers(actors_, front_, silent);
  if (daemon)
    log_line(severity::info, "node", "running in the background");
  const store_upkeep upkeep{parts_.db,
                            {options_.journal.min_free_bytes, uint64_t{config_.tasks.output_budget_mb} << 20,
                             [files = parts_.files] { files->remove_leftovers(); }}};
  init.watch(look_at_node(actors_, front_, address));
  if (signals.can_reread() && configured_.can_reread())
    configured_.offer();
  int received = 0;
  while (signals.wait(received) != node_signals::wish::end) {
    if (!configured_.can_reread())
      continue;
    init.reloading();
    const auto& note = configured_.reread();
    if (note.problems.empty())
      retry_deliveries_after_reload(actors_, front_);
    init.reloaded(describe(note));
  }
  log_line(severity::info, "node", "stopping: waiting for the node's own tasks; unfinished ones are requeued",
           {{"signal", received}});
}

void server_node::reload(const reread_settings& x) {
  accounts_->confine_users_of(x.values);
  exchangeable_.exchange(make_handlers(x.values, parts_));
  shown_ = make_shown_configuration(x.values, parts_, options_.gateway.task_types);
  options_.limit_is_default = x.limit_is_default;
  configure_roles(options_, x.values, handlers_, services_, parts_);
  caf::anon_send(top_, make_new_setup(options_, x));
}

void server_node::stop(supervised_node& init) {
  if (top_) {
    stop_root(actors_, top_, configured_.current(), init, [&] {
      wait_for_workers(actors_, top_, configured_.current().node.drain_timeout);
      server_->end_keep_alive();
    });
    const auto cluster = read_identity(parts_.db).value_or(options_.identity).cluster;
    save_outcomes(config_.node.data_dir, cluster, options_.outcomes->take_all());
    save_rule_events(config_.node.data_dir, cluster, options_.events.unread->take());
  }
  // The timeouts of its past requests hold a handle for seconds.
  caf::anon_send_exit(options_.connector, caf::exit_reason::user_shutdown);
  const auto own_gateway = options_.first_gateway;
  options_ = {}; // it holds actors that end with their last handle
  services_.reset();
  init.let_go();
  parts_.adapters->close();
  if (server_)
    server_->stop();
  withdraw_membership(actors_);
  caf::anon_send_exit(edge_port_, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(front_, caf::exit_reason::user_shutdown);
  caf::anon_send_exit(own_gateway, caf::exit_reason::user_shutdown);
}

} // namespace

int run_node(const load_result& loaded, bool daemon, const handler_registry& own) {
  const auto& config = loaded.values;
  if (is_edge_node(config))
    return run_edge_node(loaded, own);
  prepare_process(config);
  const node_signals signals;
  start_node_log(loaded);
  supervised_node init{supervision::from_environment()};
  if (auto fenced = check_not_fenced(config.node.data_dir))
    return fail_start(describe(fenced));
  auto db = open_node_store(config);
  if (!db)
    return fail_start(describe(db.error()));
  reset_temporary_directory(config);
  const auto scrubber = start_scrubber(**db);
  store_contents contents{**db};
  unused_mark unused{config.node.data_dir};
  auto system = std::make_unique<system_config>(config);
  caf::actor_system actors{*system};
  const node_parts parts{**db,
                         std::make_shared<obd2::buses>(actors),
                         make_snapshots(config),
                         std::make_shared<access_view>(),
                         std::make_shared<check_memory>(config),
                         std::make_shared<receiver_view>()};
  auto identity = open_identity(**db, config.cluster.nodes.empty(), config.cluster.partitions, random_seed);
  if (auto refusal = identity ? check_name(**db, *identity, node_name(config)) : identity.error())
    return fail_start(describe(refusal));
  auto options = make_fixed_setup(config, own, parts);
  options.identity = *identity;
  options.events.unread = std::make_shared<unread_events_slot>();
  options.outcomes = std::make_shared<kept_outcomes_slot>();
  options.membership.emplace().store_problem = [&scrubber] { return describe_damage(*scrubber); };
  options.membership->contents = [&contents] { return contents.describe(); };
  options.limit_is_default = has_default_limit(loaded);

  server_node node{loaded, own, actors, parts, unused, std::move(options)};
  auto fault = node.listen();
  if (!fault)
    fault = node.start();
  if (!fault)
    node.serve(signals, init, daemon);
  node.stop(init);
  const auto status = fault ? fail_start(fault) : 0;
  leave_for_sure(status);
  node.close();
  actors.await_all_actors_done();
  stop_logging();
  return status;
}

} // namespace overwatch
