#include "http/transport/held_connection.hpp"

#include <array>
#include <utility>

namespace overwatch::http {

namespace {

constexpr size_t kept_capacity = 16 * 1024; // of an outbox that is empty: there are thousands
constexpr int received_in_a_row = 16;       // pieces of what one client says; then the others have their turn
constexpr std::string_view start_of_every_response = "HTTP/1.1 ";

} // namespace

void held_connection::answer(response x) {
  if (!is_open())
    return;
  // After a 503, a client behind a load balancer needs a new connection to reach another node.
  keep_ = keep_ && !x.close && x.status != 503 && owner_.keeps_connections();
  x.headers.insert(0, answer_.headers);
  last_ = true;
  add_head(text_of(x, keep_, head_only_));
  tell(x.status);
  owner_.flush(*this);
}

void held_connection::open(response head) {
  if (!is_open())
    return;
  keep_ = false;
  streams_ = true;
  head.headers.insert(0, answer_.headers);
  add_head(open_head_of(head));
  tell(head.status);
  if (!head_only_)
    return; // it goes with the first piece
  last_ = true;
  owner_.flush(*this);
}

void held_connection::write(std::string text, std::function<void()> taken) {
  if (!is_open())
    return;
  outbox_ += text;
  if (taken)
    taken_ = std::move(taken);
  owner_.flush(*this);
}

void held_connection::end(std::string last) {
  if (!is_open())
    return;
  last_ = true;
  outbox_ += last;
  owner_.flush(*this);
}

void held_connection::upgrade(std::string headers, std::function<void(std::string_view)> received) {
  if (!is_open())
    return;
  if (!drained_) {
    answer(error_response(400, "malformed", "data arrived before the protocol upgrade; wait for the 101 response"));
    return;
  }
  keep_ = false;
  streams_ = true;
  received_ = std::make_shared<const std::function<void(std::string_view)>>(std::move(received));
  add_head("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n" + answer_.headers + headers + "\r\n");
  tell(101);
  owner_.flush(*this);
}

void held_connection::tell_end(std::function<void()> then) {
  if (!is_open())
    return;
  told_end_ = std::move(then);
  if (interest == 0 || unsent() > 0) // otherwise the end causes an event anyway, and that saves two system calls
    owner_.flush(*this);
}

void held_connection::remind(milliseconds limit, std::function<void()> then) {
  if (!is_open())
    return;
  reminder_ = std::move(then);
  remind_at = reminder_ ? clock::now() + limit : never;
}

void held_connection::post(std::function<void()> then) {
  calls_->put([weak = weak_from_this(), then = std::move(then)] {
    if (auto self = weak.lock(); self && self->is_open())
      self->call(then);
  });
}

void held_connection::expect_answer(const waiting_request& x, response answer, std::function<void(int)> answered) {
  at = stage::answer;
  deadline = never;
  head_only_ = x.head_only;
  keep_ = x.keep;
  drained_ = x.drained;
  answer_ = std::move(answer);
  answered_ = std::move(answered);
}

void held_connection::ask() {
  auto later = std::exchange(answer_.later, nullptr); // an immediate response would destroy it while it runs
  call([this, &later] { later(shared_from_this()); });
  if (connection.fd() >= 0 && at == stage::answer)
    answer_.later = std::move(later);
}

void held_connection::call_reminder() {
  remind_at = never;
  call(std::exchange(reminder_, nullptr));
}

progress held_connection::send() {
  std::string_view rest{outbox_};
  rest.remove_prefix(sent_);
  auto result = connection.write(rest);
  if (auto sent = outbox_.size() - rest.size(); sent != sent_ || deadline == never) {
    sent_ = sent;
    active_at = clock::now();
    deadline = active_at + max_idle_;
    unacknowledged_ = result == progress::done ? 0 : connection.unacknowledged();
  }
  if (result == progress::done) {
    outbox_.clear();
    if (outbox_.capacity() > kept_capacity)
      outbox_.shrink_to_fit();
    sent_ = 0;
  }
  if (result == progress::done || (speaks() && !last_))
    deadline = never;
  return result;
}

void held_connection::probe() {
  if (!is_open() || !wants_probe())
    return;
  probed_ = true;
  outbox_ += start_of_every_response;
}

void held_connection::add_head(std::string text) {
  if (probed_)
    text.erase(0, start_of_every_response.size());
  outbox_ = outbox_.empty() ? std::move(text) : outbox_ + text;
}

// What the socket does not take stays in the outbox, in front of the response.
void held_connection::send_continue() {
  outbox_ += "HTTP/1.1 100 Continue\r\n\r\n";
  send();
}

bool held_connection::extend_if_reading() {
  auto before = std::exchange(unacknowledged_, connection.unacknowledged());
  if (unacknowledged_ >= before)
    return false;
  active_at = clock::now();
  deadline = active_at + max_idle_;
  return true;
}

progress held_connection::receive() {
  std::array<char, channel::record_bytes> buffer{};
  auto received = received_; // it may end this connection
  for (int i = 0; i < received_in_a_row; ++i) {
    size_t size = 0;
    if (auto result = connection.read(buffer.data(), buffer.size(), size); result != progress::done)
      return result;
    call([&] { (*received)({buffer.data(), size}); });
    if (!is_open())
      break;
  }
  return progress::done;
}

void held_connection::go_on() {
  if (auto taken = std::exchange(taken_, nullptr))
    call(taken);
}

void held_connection::close() {
  connection.close();
  request.reset();
  std::string{}.swap(outbox_); // others may hold this object for a while
  sent_ = 0;
  auto then = std::exchange(told_end_, nullptr);
  forget();
  if (then)
    call(then);
}

void held_connection::tell(int status) {
  if (auto answered = std::exchange(answered_, nullptr))
    answered(status);
}

// No exception may end the loop.
void held_connection::call(const std::function<void()>& x) {
  auto self = shared_from_this();
  try {
    x();
  } catch (const std::exception& e) {
    owner_.failed(e.what());
    owner_.end(*this);
  }
}

// What was for one answer. The functions may hold this object.
void held_connection::forget() {
  auto answer = std::exchange(answer_, {});
  auto taken = std::exchange(taken_, nullptr);
  auto reminder = std::exchange(reminder_, nullptr);
  auto received = std::exchange(received_, nullptr);
  auto then = std::exchange(told_end_, nullptr);
  answered_ = nullptr;
  remind_at = never;
  last_ = false;
  streams_ = false;
}

} // namespace overwatch::http
