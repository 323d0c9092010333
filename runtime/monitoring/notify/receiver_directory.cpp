#include "runtime/monitoring/notify/receiver_directory.hpp"

#include "actors/health/delivery/receiver_book.hpp"
#include "config/settings/http_addresses.hpp"

namespace overwatch {

namespace {

const receiver_document* find_managed(const receiver_view::state& all, const std::string& name) {
  const auto found = all.receivers.find(name);
  return found == all.receivers.end() ? nullptr : &found->second;
}

} // namespace

managed_delivery_options make_managed_delivery_options(const settings& config,
                                                       std::shared_ptr<const receiver_view> view) {
  cluster_ports cluster{{config.caf.port, config.edge.port}, cluster_nodes(config)};
  for (const auto& address : http_addresses(config))
    cluster.own.push_back(address.second);
  return {std::move(view), receiver_policy_of(config), std::move(cluster)};
}

receiver_directory::receiver_directory(courier_options configured, managed_delivery_options managed)
  : configured_{std::move(configured)}, managed_{std::move(managed)} {
  if (!managed_.view)
    managed_.view = std::make_shared<const receiver_view>();
}

std::map<std::string, receiver_settings> receiver_directory::in_force() const {
  auto result = configured_.options().receivers;
  const auto state = managed_.view->current();
  for (const auto& [name, x] : state->receivers)
    if (managed_.policy.enabled && x.pause == receiver_pause::none)
      result.emplace(name, read_managed_receiver(x.kind, x.options, managed_.policy).values);
  return result;
}

caf::error receiver_directory::unknown(const std::string& name) const {
  return make_error(ec::not_found, configured_.why_unknown(name) + ", or with `overwatch receivers add`");
}

// The leader makes a task right after a change, and a delivery to the former destination would count for the new one.
caf::expected<courier> receiver_directory::courier_for(const std::string& name, const task_id& destination) const {
  if (destination.is_nil() && configured_.why_unknown(name).empty())
    return configured_;
  const auto state =
    managed_.view->wait_for(destination.is_nil() ? milliseconds{0} : managed_.patience, [&](const auto& all) {
      const auto* x = find_managed(all, name);
      return x != nullptr && x->destination == destination && x->pause == receiver_pause::none;
    });
  const auto* x = find_managed(*state, name);
  if (!destination.is_nil() && (x == nullptr || x->destination != destination))
    return make_error(ec::unavailable,
                      "receiver " + name +
                        " was removed or has a new destination, or this server has not applied it yet");
  if (x == nullptr)
    return unknown(name);
  if (x->pause != receiver_pause::none)
    return make_error(ec::unavailable, "receiver " + name + " is paused");
  return managed_courier(name, x->kind, x->options);
}

caf::expected<courier> receiver_directory::courier_for(const test_receiver_request& x) const {
  if (x.kind.empty() && x.revision.is_nil() && configured_.why_unknown(x.name).empty())
    return configured_;
  auto is_current = [&x](const receiver_view::state& all) {
    const auto* stored = find_managed(all, x.name);
    return x.revision.is_nil() || (stored != nullptr && stored->revision == x.revision);
  };
  const auto state = managed_.view->wait_for(managed_.patience, is_current);
  if (!is_current(*state))
    return make_error(ec::unavailable, "this server has not applied the current definition yet; try again");
  const auto* stored = find_managed(*state, x.name);
  if (x.kind.empty())
    return stored == nullptr ? unknown(x.name) : managed_courier(x.name, stored->kind, stored->options);
  const auto before = stored == nullptr ? receiver_document{} : *stored;
  auto options = x.options;
  normalize_receiver_options(options);
  if (const auto wrong = restore_receiver_secrets(before.kind, before.options, x.kind, options))
    return make_error(receiver_failure(*wrong));
  if (const auto draft = read_managed_receiver(x.kind, options, managed_.policy); draft.error() != nullptr)
    return make_error(receiver_failure(*draft.error()));
  return managed_courier(x.name, x.kind, options);
}

// Each server enforces its own configuration, which may be stricter than that of the leader that stored the receiver.
caf::expected<courier> receiver_directory::managed_courier(const std::string& name, const std::string& kind,
                                                           const receiver_texts& options) const {
  if (!managed_.policy.enabled)
    return make_error(ec::unavailable, "managed receivers are disabled on this server by notify.managed-receivers");
  auto receiver = read_managed_receiver(kind, options, managed_.policy, read_secret_file);
  if (const auto* wrong = receiver.error())
    return make_error(ec::unavailable, "the option " + wrong->name + ' ' + wrong->message);
  auto cluster = managed_.cluster;
  cluster.own.push_back(managed_.view->api_port());
  const auto state = managed_.view->current();
  for (const auto& address : state->servers)
    if (auto server = read_node_address(address))
      cluster.servers.push_back(std::move(*server));
  auto result = configured_.options();
  result.receivers = {{name, std::move(receiver.values)}};
  result.guard = std::make_shared<transfer_guard>(std::move(cluster), std::move(receiver.ca));
  return courier{std::move(result)};
}

delivery receiver_directory::deliver(const alert_message& x, const stop_signal& stop) const {
  const auto postman = courier_for(x.receiver, x.destination);
  return postman ? postman->deliver(x, stop) : delivery::failed(describe(postman.error()).message, true);
}

} // namespace overwatch
