#include "http/compat/socketio/session.hpp"

#include "http/json/base64.hpp"
#include "http/json/json_text.hpp"
#include "http/transport/request_body.hpp"
#include "http/compat/socketio/engine_answers.hpp"

#include <algorithm>
#include <utility>

namespace overwatch::http::socketio {

namespace {

constexpr size_t bytes_in_a_row = 256 * 1024; // sent to one client; the rest follows when it has taken them

// A client counts from when it got our last word, so ours is up by then.
constexpr milliseconds early_end{5};

// A machine that stood still owes its clients the time for an answer.
constexpr milliseconds late_ping{100};

outgoing_ptr packet_of(std::string_view text) { return std::make_shared<const outgoing>(text); }

} // namespace

// -- what is sent ----------------------------------------------------------------

void session::send(const outgoing_ptr& x) {
  if (at_ != stage::open || overflowed_)
    return;
  put(x);
  if (outbox_bytes_ > owner_.options().max_outbox) {
    overflowed_ = true; // it ends when no one goes through a list of clients
    outbox_.clear();
  }
  if (!std::exchange(flushes_soon_, true))
    owner_.flush_soon(shared_from_this());
}

void session::put(outgoing_ptr x) {
  outbox_bytes_ += x->size();
  outbox_.push_back(std::move(x));
}

template <class Append>
std::string session::take_outbox(Append append) {
  std::string out;
  while (!outbox_.empty() && (out.empty() || out.size() + outbox_.front()->size() <= bytes_in_a_row)) {
    append(out, *outbox_.front());
    outbox_bytes_ -= outbox_.front()->size();
    outbox_.pop_front();
  }
  return out;
}

void session::flush() {
  flushes_soon_ = false;
  if (at_ == stage::closed)
    return;
  if (overflowed_) {
    close();
  } else if (socket_) {
    if (socket_is_busy_)
      return;
    if (outbox_.empty()) {
      if (at_ == stage::ending)
        close();
      return;
    }
    socket_is_busy_ = true;
    socket_->write(take_outbox([](std::string& out, const outgoing& x) { out += x.frames(); }),
                   [weak = weak_from_this()] {
                     if (auto self = weak.lock()) {
                       self->socket_is_busy_ = false;
                       self->flush();
                     }
                   });
  } else if (poll_ && !outbox_.empty()) {
    answer_poll(take_outbox([](std::string& out, const outgoing& x) { x.append_to(out); }));
    if (at_ == stage::ending && outbox_.empty())
      close();
  }
}

void session::answer_poll(std::string_view payload) {
  if (auto client = std::exchange(poll_, nullptr))
    client->answer(text_answer(std::string{payload}));
}

// -- how it ends -----------------------------------------------------------------

void session::end() {
  if (at_ != stage::open)
    return;
  auto self = shared_from_this();
  if (!socket_)
    put(packet_of("1"));
  at_ = stage::ending;
  owner_.thread().post(
    [weak = weak_from_this()] {
      if (auto late = weak.lock())
        late->close();
    },
    max_goodbye);
  tell_closed();
  if (!std::exchange(flushes_soon_, true))
    owner_.flush_soon(self);
}

void session::close(std::string_view last_words) {
  if (at_ == stage::closed)
    return;
  auto self = shared_from_this();
  at_ = stage::closed;
  outbox_.clear();
  answer_poll(last_words);
  if (auto socket = std::exchange(socket_, nullptr))
    socket->close(websocket_end::normal);
  drop_probe();
  owner_.forget(*this);
  tell_closed();
}

void session::tell_closed() {
  if (!std::exchange(told_, true))
    owner_.spoken().closed(shared_from_this());
}

// The client says goodbye. Its last poll may still be on its way.
void session::leave() {
  if (poll_ || socket_) {
    close("6");
    return;
  }
  end();
  outbox_.clear();
  put(packet_of("6"));
}

// -- polls -----------------------------------------------------------------------

std::string session::handshake(std::string_view upgrades) const {
  const auto& options = owner_.options();
  std::string out = "0";
  object_writer json{out};
  json.text("sid", id_).raw("upgrades", upgrades);
  json.integer("pingInterval", options.ping_interval.count()).integer("pingTimeout", options.ping_timeout.count());
  json.integer("maxPayload", options.max_payload).close();
  return out;
}

void session::open(const client_ptr& client) {
  begin_heartbeat();
  client->answer(text_answer(handshake(R"(["websocket"])")));
  owner_.spoken().opened(shared_from_this());
}

void session::poll(const client_ptr& client) {
  if (socket_) {
    client->answer(refuse(fault::bad_request));
    return;
  }
  if (poll_) {
    client->answer(refuse(fault::bad_request));
    close();
    return;
  }
  poll_ = client;
  client->tell_end([self = shared_from_this(), raw = client.get()] {
    if (self->poll_.get() != raw)
      return;
    self->poll_ = nullptr;
    self->close();
  });
  if (!outbox_.empty())
    flush();
  else if (probed_)
    answer_poll("6"); // the client waits for the end of its polls
}

void session::push(const client_ptr& client, std::string_view payload) {
  if (socket_) {
    client->answer(refuse(fault::bad_request));
    return;
  }
  auto self = shared_from_this();
  bool more = true;
  while (more && at_ == stage::open) {
    auto end = payload.find(packet_separator);
    auto packet = payload.substr(0, end);
    more = end != std::string_view::npos;
    if (more)
      payload.remove_prefix(end + 1);
    bool is_binary = !packet.empty() && packet.front() == 'b';
    auto bytes = is_binary ? from_base64(packet.substr(1)) : std::nullopt;
    if (bytes) {
      owner_.spoken().received(self, false, *bytes);
    } else if (is_binary || !take_packet(packet)) {
      client->answer(refuse(fault::bad_request));
      close();
      return;
    }
  }
  client->answer(text_answer("ok"));
}

// False: it is none.
bool session::take_packet(std::string_view x) {
  if (x.empty())
    return false;
  switch (x.front()) {
  case '1':
    leave();
    return true;
  case '3':
    take_pong();
    return true;
  case '4':
    owner_.spoken().received(shared_from_this(), true, x.substr(1));
    return true;
  case '6':
    return true;
  default:
    return false;
  }
}

// -- WebSockets ------------------------------------------------------------------

std::shared_ptr<websocket_client> session::speak(const client_ptr& client, std::string_view key, int number) {
  auto self = shared_from_this();
  auto limits = owner_.websocket_limits();
  if (!is_authenticated())
    limits.max_message = std::min(limits.max_message, small_body_bytes);
  return websocket_client::accept(
    client, key, std::move(limits),
    {[self, number](bool is_text, const std::string& data) { self->hear(number, is_text, data); },
     [self, number] { self->lose(number); }});
}

void session::accept() {
  accepted_ = true;
  for (const auto& socket : {socket_, probe_})
    if (socket)
      socket->set_max_message(owner_.options().max_payload);
}

void session::open_websocket(const client_ptr& client, std::string_view key) {
  socket_number_ = ++sockets_;
  auto socket = speak(client, key, socket_number_);
  if (at_ == stage::closed)
    return;
  socket_ = std::move(socket);
  begin_heartbeat();
  put(packet_of(handshake("[]")));
  flush();
  if (at_ == stage::open)
    owner_.spoken().opened(shared_from_this());
}

void session::upgrade(const client_ptr& client, std::string_view key) {
  if (at_ != stage::open || socket_ || probe_) {
    websocket_client::accept(client, key, owner_.websocket_limits(), {})->close(websocket_end::normal);
    return;
  }
  auto number = probe_number_ = ++sockets_;
  auto probe = speak(client, key, number);
  if (probe_number_ != number)
    return;
  probe_ = std::move(probe);
  owner_.thread().post(
    [weak = weak_from_this(), number] {
      if (auto self = weak.lock(); self && self->probe_number_ == number)
        self->drop_probe();
    },
    owner_.options().upgrade_timeout);
}

void session::drop_probe() {
  probed_ = false;
  probe_number_ = 0;
  if (auto probe = std::exchange(probe_, nullptr))
    probe->close(websocket_end::normal);
}

void session::hear(int socket, bool is_text, const std::string& data) {
  if (at_ != stage::open)
    return;
  if (socket == probe_number_)
    hear_probe(is_text ? std::string_view{data} : std::string_view{});
  else if (socket != socket_number_)
    return;
  else if (!is_text)
    owner_.spoken().received(shared_from_this(), false, data);
  else if (!take_packet(data))
    close();
}

void session::hear_probe(std::string_view data) {
  if (data == "2probe" && !probed_) {
    std::string frame;
    append_frame(frame, websocket_kind::text, "3probe");
    probed_ = true;
    probe_->write(std::move(frame), {});
    if (outbox_.empty())
      answer_poll("6");
  } else if (data == "5" && probed_) {
    take_over();
  } else {
    drop_probe();
  }
}

void session::take_over() {
  socket_ = std::exchange(probe_, nullptr);
  socket_number_ = std::exchange(probe_number_, 0);
  probed_ = false;
  answer_poll("6");
  flush();
}

void session::lose(int socket) {
  if (socket == socket_number_)
    close();
  else if (socket == probe_number_)
    drop_probe();
}

// -- heartbeats ------------------------------------------------------------------

void session::begin_heartbeat() {
  due_ = owner_.thread().now() + owner_.options().ping_interval;
  set_alarm();
}

void session::take_pong() {
  if (!std::exchange(pinged_, false))
    return;
  due_ = owner_.thread().now() + owner_.options().ping_interval;
  set_alarm();
}

void session::set_alarm() {
  alarm_ = due_;
  auto left = std::chrono::ceil<milliseconds>(due_ - owner_.thread().now());
  owner_.thread().post(
    [weak = weak_from_this(), due = due_] {
      if (auto self = weak.lock(); self && self->alarm_ == due)
        self->look_at_clock();
    },
    std::max(left, milliseconds{1}));
}

void session::look_at_clock() {
  if (at_ != stage::open)
    return;
  auto now = owner_.thread().now();
  if (!pinged_ && now >= due_) {
    pinged_ = true;
    due_ = (now - due_ < late_ping ? due_ : now) + owner_.options().ping_timeout;
    send(packet_of("2"));
  }
  if (pinged_ && now + early_end >= due_)
    close();
  else if (alarm_ != due_ || now >= alarm_)
    set_alarm();
}

} // namespace overwatch::http::socketio
