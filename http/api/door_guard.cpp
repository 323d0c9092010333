#include "http/api/door_guard.hpp"

#include <utility>

namespace overwatch::http {

namespace {

// Forwards to the real client while the caller has access. After the response has ended it forwards nothing, because
// the connection may be serving its next request.
class guarded_client final : public waiting_client, public std::enable_shared_from_this<guarded_client> {
public:
  guarded_client(service& s, caller who, intent purpose, response::interruption interrupt, client_ptr client)
    : service_{s}, who_{std::move(who)}, purpose_{purpose}, interrupt_{std::move(interrupt)}, client_{
                                                                                                std::move(client)} {}

  void schedule_check() {
    service_.thread->post(
      [weak = weak_from_this()] {
        if (auto self = weak.lock(); self && self->may_deliver())
          self->schedule_check();
      },
      access_check_interval);
  }

  void answer(response x) override {
    if (!may_deliver())
      return;
    ended_ = true;
    client_->answer(std::move(x));
  }

  void open(response head) override {
    if (ended_)
      return;
    stream_type_ = head.content_type;
    client_->open(std::move(head));
  }

  void write(std::string text, std::function<void()> taken) override {
    if (may_deliver())
      client_->write(std::move(text), std::move(taken));
  }

  void end(std::string last) override {
    if (!may_deliver())
      return;
    ended_ = true;
    client_->end(std::move(last));
  }

  void upgrade(std::string headers, std::function<void(std::string_view)> received) override {
    if (!may_deliver())
      return;
    stream_type_.emplace();
    client_->upgrade(std::move(headers), std::move(received));
  }

  size_t unsent() const override { return client_->unsent(); }

  void tell_end(std::function<void()> then) override {
    if (!ended_)
      client_->tell_end(std::move(then));
  }

  void remind(milliseconds limit, std::function<void()> then) override {
    if (!ended_)
      client_->remind(limit, std::move(then));
  }

  void post(std::function<void()> then) override {
    client_->post([weak = weak_from_this(), then = std::move(then)] {
      if (auto self = weak.lock(); self && !self->ended_)
        then();
    });
  }

private:
  // Ends the response when the caller has lost access.
  bool may_deliver() {
    if (ended_)
      return false;
    auto refusal = service_.entrance.recheck(who_, purpose_);
    if (!refusal)
      return true;
    ended_ = true;
    const auto self = shared_from_this(); // ending the response releases this object
    if (interrupt_)
      interrupt_(*client_, *refusal);
    else if (!stream_type_)
      client_->answer(error_response(*refusal));
    else
      client_->end(*stream_type_ == "text/event-stream" ? error_event(*refusal) : std::string{});
    return false;
  }

  service& service_;
  const caller who_;
  const intent purpose_;
  const response::interruption interrupt_;
  const client_ptr client_;
  std::optional<std::string> stream_type_; // Content-Type, once the headers are written
  bool ended_ = false;
};

} // namespace

response run_route(service& s, const route& target, const request& x) {
  if (target.role == needs::nothing || !is_revocable(x.who))
    return target.handle(s, x);
  const auto purpose = intent_of(target.method);
  if (auto refusal = s.entrance.recheck(x.who, purpose))
    return error_response(*refusal);
  auto out = target.handle(s, x);
  if (!out.later)
    return out;
  // The connection keeps this function until the response ends, and the function keeps the guard.
  out.later = [&s, who = x.who, purpose, later = std::move(out.later), interrupt = std::exchange(out.interrupt, {}),
               guard = std::make_shared<std::shared_ptr<guarded_client>>()](const client_ptr& client) {
    *guard = std::make_shared<guarded_client>(s, who, purpose, interrupt, client);
    (*guard)->schedule_check();
    later(*guard);
  };
  return out;
}

std::string error_event(const problem& x) {
  std::string out = "event: error\ndata: ";
  append_problem(out, x);
  return out + "\n\n";
}

} // namespace overwatch::http
