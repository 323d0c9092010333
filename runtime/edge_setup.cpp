#include "runtime/edge_setup.hpp"

#include "actors/edge/outbox.hpp"
#include "actors/seams/notification.hpp"
#include "config/text/json.hpp"
#include "config/text/json_member.hpp"
#include "messages/vehicle.hpp"
#include "runtime/role_settings.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <map>
#include <utility>

namespace overwatch {

namespace {

/// What the OBD2 handler gets instead of the cluster. It keeps each configured vehicle's latest report in memory, so
/// that the next read need not search for the protocol again.
class local_vehicle_services : public node_services {
public:
  caf::expected<key_record> get_key(const std::string& key) override {
    const std::lock_guard lock{mutex_};
    if (const auto found = reports_.find(key); found != reports_.end())
      return found->second;
    return make_error(ec::not_found, "this edge node has not read the vehicle since it started");
  }

  caf::expected<key_record> put_key(const std::string& key, std::string value,
                                    std::optional<uint64_t> expected) override {
    if (expected || !key.starts_with(vehicle_report_prefix))
      return no_cluster();
    const std::lock_guard lock{mutex_};
    return reports_[key] = {key, std::move(value), 0, now()};
  }

  caf::expected<key_record> remove_key(const std::string&, std::optional<uint64_t>) override { return no_cluster(); }
  caf::expected<submit_receipt> submit(const attempt_context&, task_spec, std::string) override { return no_cluster(); }
  caf::expected<task_record> get_task(const task_id&) override { return no_cluster(); }
  caf::expected<std::vector<uint64_t>> acknowledged() override { return no_cluster(); }

private:
  static caf::error no_cluster() { return make_error(ec::invalid, "an edge node cannot access the cluster's data"); }

  std::mutex mutex_;
  std::map<std::string, key_record> reports_;
};

bool asks_for_reload(const attempt_context& attempt) {
  if (!attempt.payload().contains(reload_command_name))
    return false;
  boost::system::error_code failed;
  return text_in(boost::json::parse(attempt.payload(), failed), "command") == reload_command_name;
}

// The last line is what `overwatch run` shows for the node.
outcome outcome_of_reload(const attempt_context& attempt, const cli::reload_note& x) {
  for (const auto& warning : x.warnings)
    attempt.log(log_level::warning, warning);
  for (const auto& problem : x.problems)
    attempt.log(log_level::error, problem);
  if (!x.problems.empty())
    return outcome::failed_for_good("the node " + describe(x));
  auto list = [](const char* title, const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names)
      text += (text.empty() ? title : ", ") + name;
    return text;
  };
  attempt.log(log_level::info, (x.changed.empty() ? "no changes" : list("changed ", x.changed)) +
                                 list("; needs a restart for ", x.need_restart));
  return outcome::completed(
    json_of(boost::json::object{{"changed", boost::json::array(x.changed.begin(), x.changed.end())},
                                {"need_restart", boost::json::array(x.need_restart.begin(), x.need_restart.end())}}));
}

} // namespace

edge_setup::edge_setup(settings config, std::string directory, handler_registry own, node_parts parts,
                       edge_agent_options agent, reloader reload)
  : directory_{std::move(directory)}, own_{std::move(own)}, parts_{std::move(parts)}, agent_{std::move(agent)},
    reload_{std::move(reload)} {
  take_settings(std::move(config));
}

void edge_setup::take_settings(settings config) {
  config_ = std::move(config);
  config_.node.name = agent_.identity.node;
  config_.edge.join_file = directory_; // from here on it only says that this is an edge node
  config_.http.port = config_.caf.port = 0;
}

handler_registry edge_setup::make_configured_handlers() const {
  const auto made = make_handlers(config_, parts_);
  handler_registry result;
  for (const auto& [task_type, entry] : made.entries()) {
    auto with_reload = [run = entry.run, reload = reload_](const attempt_context& attempt) {
      return asks_for_reload(attempt) ? outcome_of_reload(attempt, reload()) : run(attempt);
    };
    result.add(task_type, task_type == "user_task" ? handler_function{with_reload} : entry.run, entry.options);
  }
  return result;
}

node_setup edge_setup::make() {
  const std::lock_guard lock{mutex_};
  if (setup_.agent) // a token may have renamed the node
    if (auto stored = open_edge_identity(edge_outbox{*agent_.db, 0}.values(), {}, agent_.identity.node, {}))
      agent_.identity = std::move(*stored);
  setup_ = {};
  setup_.node = config_.node.name = agent_.identity.node;
  setup_.files = parts_.files;
  setup_.give_up = give_up;
  setup_.is_alone = [directory = directory_] { return has_no_old_programs(directory); };
  setup_.renew = [this] { return std::make_shared<const node_setup>(make()); };
  handlers_ = {};
  exchangeable_.add_to(handlers_, make_configured_handlers());
  if (!config_.vehicles.empty())
    obd2::add_diagnostic_handler(handlers_, {setup_.node, config_.vehicles, parts_.adapters});
  for (const auto& [task_type, entry] : own_.entries())
    handlers_.add(task_type, entry.run, entry.options);
  configure();
  return setup_;
}

new_setup edge_setup::reconfigure(const reread_settings& x) {
  const std::lock_guard lock{mutex_};
  take_settings(x.values);
  exchangeable_.exchange(make_configured_handlers());
  configure();
  auto concerns_probes = [](const auto& name) {
    return is_in_section(name, "commands") || is_in_section(name, "monitors");
  };
  return {std::make_shared<const node_setup>(setup_), std::ranges::any_of(x.changed, concerns_probes)};
}

void edge_setup::configure() {
  auto probes = *make_node_probes(config_, parts_);
  probes.erase(monitor_kind::node); // they ask the cluster
  probes.erase(monitor_kind::task_queue);
  configure_executor(setup_, config_, handlers_, nullptr, std::make_shared<const probe_registry>(std::move(probes)));
  setup_.watcher->edge = true;
  setup_.watcher->unconfirmed = parts_.checks->failures;
  auto& pools = setup_.pools;
  auto notifies = [](const pool_options& one) { return one.task_type == notification_type; };
  std::erase_if(pools, notifies);
  for (auto& one : pools)
    if (one.task_type == vehicle_task_type)
      one.services = std::make_shared<local_vehicle_services>();
  const auto& capacity = setup_.capacity;
  setup_.agent = agent_;
  setup_.agent->inventory = {{}, {}, capacity.max_concurrent_tasks, capacity.cpus, capacity.memory_mb};
}

} // namespace overwatch
