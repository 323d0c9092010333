#include "http/compat/socketio/hub.hpp"

#include "config/text/digits.hpp"
#include "config/text/json.hpp"
#include "config/text/json_member.hpp"
#include "http/json/json_text.hpp"
#include "http/compat/socketio/random_id.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::http::socketio {

namespace {

outgoing_ptr packet_of(packet_kind kind, std::string_view name_space, std::string_view data) {
  return std::make_shared<const outgoing>(packet_text(kind, name_space, data));
}

// `offset`: where a client was when this was the last it got; empty: the event has its own arguments alone.
outgoing_ptr event_of(std::string_view name_space, std::string_view event, const content& x, std::string_view offset) {
  std::string data = "[";
  append_quoted(data, event);
  if (!x.arguments.empty())
    data.append(",").append(x.arguments);
  if (!offset.empty()) {
    data += ',';
    append_quoted(data, offset);
  }
  data += ']';
  return std::make_shared<const outgoing>(packet_text(packet_kind::event, name_space, data, x.attachments.size()),
                                          x.attachments);
}

} // namespace

hub::hub(std::shared_ptr<application> served, engine_options options, std::shared_ptr<connection_thread> thread)
  : options_{std::move(options)}, thread_{std::move(thread)}, history_id_{random_id().substr(0, 8)},
    served_{std::move(served)}, history_{options_.recovery, options_.max_history},
    lost_{options_.recovery, options_.max_sessions}, incomplete_{options_.max_incomplete} {}

void hub::stop() {
  if (auto served = std::exchange(served_, nullptr))
    served->stop();
}

// -- what is sent ----------------------------------------------------------------

void hub::emit(std::string_view name_space, std::string_view room, std::string_view event, const content& x) {
  if (thread_->is_current()) {
    emit_here(std::string{name_space}, std::string{room}, event, x);
    return;
  }
  thread_->post([weak = weak_from_this(), name_space = std::string{name_space}, room = std::string{room},
                 event = std::string{event}, x] {
    if (auto self = weak.lock())
      self->emit_here(name_space, room, event, x);
  });
}

size_t hub::count(std::string_view name_space, std::string_view room) const { return rooms_.count(name_space, room); }

void hub::post(std::function<void()> then, milliseconds delay) {
  thread_->post(
    [weak = weak_from_this(), then = std::move(then)] {
      if (auto self = weak.lock(); self && self->served_)
        then();
    },
    delay);
}

void hub::send(const namespace_socket& x, std::string_view event, const content& arguments) {
  emit_here(x.name_space(), x.id(), event, arguments); // each is in a room of its own
}

void hub::emit_here(const std::string& name_space, const std::string& room, std::string_view event, const content& x) {
  const auto* members = rooms_.find(name_space, room);
  auto now = thread_->now();
  if (members == nullptr && !(remembers() && lost_.any(now)))
    return;
  outgoing_ptr plain;
  outgoing_ptr numbered;
  if (remembers()) {
    numbered = event_of(name_space, event, x, history_id_ + '-' + std::to_string(history_.next()));
    history_.add({name_space, room, numbered, now});
  }
  if (members == nullptr)
    return;
  for (const auto* one : *members) {
    bool takes_number = !one->self().private_id.empty();
    if (!takes_number && !plain)
      plain = event_of(name_space, event, x, {});
    one->connection()->send(takes_number ? numbered : plain);
  }
}

// -- connections -----------------------------------------------------------------

void hub::opened(const session_ptr& x) {
  clients_.emplace(x.get(), client{});
  thread_->post(
    [weak_self = weak_from_this(), weak = std::weak_ptr<session>{x}] {
      auto self = weak_self.lock();
      auto late = weak.lock();
      if (!self || !late)
        return;
      if (self->clients_.count(late.get()) > 0 && !late->was_accepted())
        late->close();
    },
    options_.connect_timeout);
}

void hub::received(const session_ptr& x, bool is_text, std::string_view data) {
  auto found = clients_.find(x.get());
  if (found == clients_.end() || !served_)
    return;
  if (is_text ? !take_text(x, found->second, data) : !take_attachment(x, found->second, data))
    x->close();
}

void hub::closed(const session_ptr& x) {
  auto found = clients_.find(x.get());
  if (found == clients_.end())
    return;
  forget_incomplete(found->second);
  auto sockets = std::move(found->second.sockets);
  clients_.erase(found);
  for (const auto& [name_space, socket] : sockets) {
    lost_.add(*socket, thread_->now());
    remove(socket);
  }
}

// The functions of the application may end the connection, so nothing is looked at behind them.
void hub::remove(const namespace_socket_ptr& x) {
  for (const auto& room : x->self().rooms)
    rooms_.leave(x->name_space(), room, x.get());
  present_.erase(x->self().private_id);
  x->cut_off();
  if (served_)
    served_->disconnected(x);
}

void hub::disconnect(namespace_socket& x, bool close_connection) {
  auto connection = x.connection();
  auto found = clients_.find(connection.get());
  if (found == clients_.end())
    return;
  std::vector<namespace_socket_ptr> leaving;
  for (const auto& [name_space, socket] : found->second.sockets)
    if (close_connection || socket.get() == &x)
      leaving.push_back(socket);
  for (const auto& socket : leaving) {
    found->second.sockets.erase(socket->name_space());
    connection->send(packet_of(packet_kind::disconnect, socket->name_space(), {}));
  }
  for (const auto& socket : leaving)
    remove(socket);
  if (close_connection)
    connection->end();
}

// -- packets: false ends the connection ------------------------------------------

bool hub::take_text(const session_ptr& x, client& from, std::string_view text) {
  auto what = from.incomplete ? std::nullopt : parse_packet(text);
  if (!what)
    return false;
  if (what->attachments == 0)
    return take(x, from, *what, {});
  from.incomplete = std::move(what);
  return from.sockets.count(from.incomplete->name_space) > 0; // or `take` would refuse it after its attachments
}

bool hub::take_attachment(const session_ptr& x, client& from, std::string_view data) {
  if (!from.incomplete || !incomplete_.resize(from.attachment_bytes, from.attachment_bytes + data.size()))
    return false;
  from.attachments.emplace_back(data);
  if (from.attachments.size() < from.incomplete->attachments)
    return true;
  auto what = std::move(*from.incomplete);
  auto attachments = std::move(from.attachments);
  forget_incomplete(from);
  return take(x, from, what, attachments);
}

void hub::forget_incomplete(client& x) {
  incomplete_.resize(x.attachment_bytes, 0);
  x.incomplete.reset();
  x.attachments.clear();
}

bool hub::take(const session_ptr& x, client& from, const packet& what, const std::vector<std::string>& attachments) {
  auto found = from.sockets.find(what.name_space);
  bool is_in = found != from.sockets.end();
  if (is_in == (what.kind == packet_kind::connect))
    return false;
  if (!is_in) {
    connect(x, what);
    return true;
  }
  auto socket = found->second;
  if (what.kind == packet_kind::disconnect) {
    from.sockets.erase(found);
    remove(socket);
  } else if (what.kind == packet_kind::event || what.kind == packet_kind::binary_event) {
    receive(socket, what, attachments);
  }
  return true; // nobody here asks for an acknowledgement, so one means nothing
}

void hub::receive(const namespace_socket_ptr& x, const packet& what, const std::vector<std::string>& attachments) {
  const auto& data = what.data.get_array();
  boost::json::array arguments(data.begin() + 1, data.end());
  std::function<void(const content&)> acknowledge;
  if (what.id)
    acknowledge = [weak = std::weak_ptr<session>{x->connection()}, name_space = what.name_space,
                   id = what.id](const content& answer) {
      if (auto connection = weak.lock())
        connection->send(
          std::make_shared<const outgoing>(packet_text(packet_kind::acknowledgement, name_space,
                                                       '[' + answer.arguments + ']', answer.attachments.size(), id),
                                           answer.attachments));
    };
  served_->received(x, event_name(data), arguments, attachments, acknowledge);
}

// -- namespaces ------------------------------------------------------------------

void hub::connect(const session_ptr& x, const packet& what) {
  auto who = x->first_words().who;
  if (auto why = refusal(what, who); !why.empty()) {
    std::string data;
    object_writer{data}.text("message", why).close();
    x->send(packet_of(packet_kind::connect_error, what.name_space, data));
    return;
  }
  auto identity = recover(what, who);
  auto missed = identity ? missed_by(*identity, text_in(what.data, "offset")) : std::nullopt;
  if (!missed)
    identity = new_identity(what.name_space, remembers() && !x->first_words().is_python);
  auto client = clients_.find(x.get());
  if (client == clients_.end())
    return; // it ended meanwhile
  auto socket =
    std::make_shared<namespace_socket>(static_cast<socket_owner&>(*this), x, std::move(who), std::move(*identity));
  x->accept();
  client->second.sockets.emplace(what.name_space, socket);
  welcome(socket, what, std::move(missed).value_or(packets{}));
}

namespace_socket::identity hub::new_identity(const std::string& name_space, bool comes_back) const {
  namespace_socket::identity out;
  out.id = random_id();
  out.name_space = name_space;
  out.rooms = {"", out.id};
  out.first_event = history_.next();
  if (comes_back)
    out.private_id = random_id();
  return out;
}

std::string hub::refusal(const packet& what, caller& who) const {
  if (options_.find_caller) {
    auto secret = text_in(what.data, "token");
    if (auto why = options_.find_caller(who, secret.empty() ? text_in(what.data, "apiKey") : secret); !why.empty())
      return why;
  }
  return served_->admit(what.name_space, what.data, who);
}

// A client often notices before this node does that its connection is gone.
std::optional<namespace_socket::identity> hub::recover(const packet& what, const caller& who) {
  auto private_id = text_in(what.data, "pid");
  if (private_id.empty())
    return std::nullopt;
  if (auto present = present_.find(private_id); present != present_.end())
    if (auto socket = present->second.lock())
      socket->connection()->close();
  auto out = lost_.take(private_id, what.name_space, who, thread_->now());
  if (out)
    out->recovered = true;
  return out;
}

// Nothing: it is not all there any more, or so much that the client would be disconnected for it, and come back for it
// again. Half of what may wait for it is left to what happens next.
std::optional<hub::packets> hub::missed_by(const namespace_socket::identity& x, std::string_view offset) const {
  auto from = std::max(event_behind(offset), x.first_event);
  if (!history_.reaches(from))
    return std::nullopt;
  packets out;
  size_t bytes = 0;
  history_.replay(from, [&](const history::entry& missed) {
    if (missed.name_space != x.name_space || x.rooms.count(missed.room) == 0)
      return;
    out.push_back(missed.packet);
    bytes += missed.packet->size();
  });
  return bytes <= options_.max_outbox / 2 ? std::optional{std::move(out)} : std::nullopt;
}

// A client keeps the last offset that it saw, whoever sent it, and whoever it was then. 0: it is not from here.
uint64_t hub::event_behind(std::string_view offset) const {
  auto size = history_id_.size();
  if (offset.size() <= size || offset.substr(0, size) != history_id_ || offset[size] != '-')
    return 0;
  const auto number = strings::parse_number<uint64_t>(offset.substr(size + 1));
  return number ? *number + 1 : 0;
}

void hub::welcome(const namespace_socket_ptr& x, const packet& what, const packets& missed) {
  const auto& self = x->self();
  std::string data;
  object_writer json{data};
  json.text("sid", self.id);
  if (!self.private_id.empty()) {
    json.text("pid", self.private_id);
    present_[self.private_id] = x;
  }
  json.close();
  x->connection()->send(packet_of(packet_kind::connect, self.name_space, data));
  for (const auto& one : missed)
    x->connection()->send(one);
  for (const auto& room : self.rooms)
    rooms_.enter(self.name_space, room, x.get());
  served_->connected(x, what.data);
}

} // namespace overwatch::http::socketio
