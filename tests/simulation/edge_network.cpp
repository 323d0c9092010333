#include "tests/simulation/edge_network.hpp"

#include <caf/actor_registry.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <utility>

namespace overwatch::simulation {

namespace {

constexpr size_t node_side = 0;
constexpr size_t server_side = 1;
constexpr milliseconds longest_edge_silence{22'000};

std::string without_stop_controls(const std::string& frame) {
  auto orders = *read_message<edge_orders>(frame, max_orders_bytes);
  if (orders.charter) {
    auto charter = std::make_shared<edge_charter>(*orders.charter);
    charter->held = false;
    orders.charter = std::move(charter);
  }
  return seal(encode(orders));
}

} // namespace

// Actors are known by their ids, because no handle may outlive its host.
caf::actor edge_network::spawn_port(host& where) {
  auto port = where.system().spawn([this, &where](caf::event_based_actor* self) -> caf::behavior {
    auto sender = [self, &where] {
      where.keep(self->current_sender());
      return self->current_sender()->id();
    };
    return {
      [this, &where, sender](const edge_listen&) { listeners_[where.id()] = sender(); },
      [this, &where, sender](const edge_dial& x) {
        if (where.is_alive())
          dial(where, sender(), x);
      },
      [this, &where](const edge_frame& x) { write(where.id(), x); },
      [this, &where, sender, self](const edge_ready& x) {
        if (auto [through, side] = find(where.id(), x.connection); through != nullptr) {
          through->ends.at(side).receiver = sender();
          through->ends.at(side).ready = true;
        } else {
          self->send(caf::actor_cast<caf::actor>(self->current_sender()), edge_hangup{x.connection, "closed"});
        }
      },
      [this, &where](const edge_hangup& x) {
        if (auto [through, side] = find(where.id(), x.connection); through != nullptr)
          through->ends.at(side).open = false;
      },
    };
  });
  where.keep(caf::actor_cast<caf::strong_actor_ptr>(port));
  return port;
}

std::pair<edge_network::connection*, size_t> edge_network::find(host_id life, uint64_t number) {
  for (auto& x : connections_)
    for (auto side : {node_side, server_side})
      if (const auto& own = x.ends.at(side); own.open && own.life == life && own.number == number)
        return {world_.net.living(life) != nullptr ? &x : nullptr, side};
  return {};
}

caf::actor edge_network::receiver_of(const end& x) const {
  auto* where = world_.net.living(x.life);
  return where != nullptr ? caf::actor_cast<caf::actor>(where->system().registry().get(x.receiver)) : caf::actor{};
}

void edge_network::dial(host& from, caf::actor_id sender, const edge_dial& x) {
  auto& added = connections_.emplace_back();
  added.node = from.node();
  added.ends[node_side] = {from.id(), x.connection, sender, world_.time.now()};
  const auto* server = world_.net.living(x.address.substr(0, x.address.find(':')));
  if (server != nullptr && listeners_.contains(server->id()) && !offline.contains(added.node))
    added.ends[server_side] = {server->id(), ++accepted_, listeners_[server->id()], world_.time.now(), true, true};
  else
    added.ends[server_side].open = false;
}

void edge_network::write(host_id life, const edge_frame& x) {
  auto [through, side] = find(life, x.connection);
  if (through == nullptr)
    return;
  world_.net.add_to_digest(std::hash<std::string>{}(x.bytes));
  if (side == node_side)
    write_to_server(*through, x.bytes);
  else
    write_to_node(*through, x.bytes);
}

void edge_network::write_to_server(connection& through, std::string bytes) {
  auto& to = through.ends[server_side];
  if (++to.frames > 1) {
    auto report = *read_message<edge_report>(bytes, max_report_bytes);
    if (tamper)
      tamper(through.node, report);
    bytes = seal(encode(report));
    edge_orders receipt;
    receipt.acknowledged = true;
    if (world_.fault == mutation::acknowledge_receipt && !report.entries.empty())
      through.ends[node_side].input.push_back(seal(encode(receipt)));
  }
  to.input.push_back(std::move(bytes));
}

void edge_network::write_to_node(connection& through, std::string bytes) {
  auto& to = through.ends[node_side];
  const auto is_welcome = ++to.frames == 1;
  const auto acknowledges = !is_welcome && read_message<edge_orders>(bytes, max_orders_bytes)->acknowledged;
  if (!is_welcome && world_.fault == mutation::drop_stop_controls)
    bytes = without_stop_controls(bytes);
  if (is_welcome)
    through.admitted = !read_message<edge_welcome>(bytes, max_hello_bytes)->refusal;
  if ((is_welcome || acknowledges) && lose_one_in > 0 && world_.random.one_in(lose_one_in)) {
    lost_acknowledgements += acknowledges ? 1 : 0;
    sever(through, cut::half_open);
  } else if (!acknowledges || world_.fault != mutation::acknowledge_receipt) {
    to.input.push_back(std::move(bytes));
  }
}

void edge_network::step() {
  for (auto& x : connections_)
    for (auto side : {node_side, server_side})
      if (x.ends.at(side).open)
        step(x, side);
  connections_.remove_if([](const connection& x) { return !x.ends[node_side].open && !x.ends[server_side].open; });
}

void edge_network::step(connection& through, size_t side) {
  auto& own = through.ends.at(side);
  auto& peer = through.ends.at(1 - side);
  const auto receiver = receiver_of(own);
  if (!receiver) { // a machine without power closes nothing
    own.open = false;
    peer.deaf = peer.deaf || (world_.net.living(own.life) == nullptr && world_.random.one_in(2));
  } else if (own.deaf) {
    if (world_.time.now() - own.heard_at > longest_edge_silence)
      hang_up(own);
  } else if (own.input.empty() && !peer.open) {
    hang_up(own);
  } else {
    own.heard_at = world_.time.now();
    if (own.input.empty() || !own.ready || world_.random.one_in(2))
      return;
    own.ready = false;
    caf::anon_send(receiver, edge_frame{own.number, std::move(own.input.front())});
    own.input.pop_front();
    if (side == node_side && flapping.contains(through.node))
      sever(through, cut::reset);
  }
}

void edge_network::hang_up(end& x) {
  if (auto receiver = receiver_of(x); std::exchange(x.open, false) && receiver)
    caf::anon_send(receiver, edge_hangup{x.number, "the connection was lost"});
}

void edge_network::sever(connection& x, cut how) {
  auto& [node, server] = x.ends;
  node.deaf = true;
  server.deaf = server.deaf || how != cut::one_way;
  if (how == cut::reset || how == cut::half_open)
    hang_up(node);
  if (how == cut::reset)
    hang_up(server);
}

void edge_network::sever(const std::string& node, cut how) {
  for (auto& x : connections_)
    if (x.node == node)
      sever(x, how);
}

// What was held back arrives now, also at sessions that their nodes have left.
void edge_network::heal() {
  offline.clear();
  flapping.clear();
  for (auto& x : connections_)
    for (auto& one : x.ends)
      one.deaf = false;
}

bool edge_network::has_session(const std::string& node) const {
  return std::ranges::any_of(
    connections_, [&](const connection& x) { return x.node == node && x.admitted && x.ends[server_side].open; });
}

} // namespace overwatch::simulation
