#include "http/api/blocking_call.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <stdexcept>

namespace overwatch::http {

namespace {

/// Takes the place of a connection, so that a thread can wait for a handler's whole response.
///
/// Invariant: all callbacks run in `wait`. Only `post` may be called by other threads.
class blocked_thread final : public waiting_client {
public:
  response wait() {
    while (!response_)
      next_callback()();
    return std::move(*response_);
  }

  void answer(response x) override { response_ = std::move(x); }

  void remind(milliseconds limit, std::function<void()> then) override {
    deadline_ = std::chrono::steady_clock::now() + limit;
    at_deadline_ = std::move(then);
  }

  void post(std::function<void()> then) override {
    const std::lock_guard<std::mutex> guard{mutex_};
    posted_.push_back(std::move(then));
    has_posted_.notify_one();
  }

  void open(response) override { refuse_stream(); }
  void write(std::string, std::function<void()>) override { refuse_stream(); }
  void end(std::string) override { refuse_stream(); }
  void upgrade(std::string, std::function<void(std::string_view)>) override { refuse_stream(); }
  size_t unsent() const override { return 0; }
  void tell_end(std::function<void()>) override {} // the thread does not watch the connection

private:
  [[noreturn]] static void refuse_stream() { throw std::logic_error{"a blocking call cannot return a stream"}; }

  std::function<void()> next_callback() {
    std::unique_lock<std::mutex> lock{mutex_};
    if (!has_posted_.wait_until(lock, deadline_, [this] { return !posted_.empty(); }))
      return std::exchange(at_deadline_, nullptr);
    auto callback = std::move(posted_.front());
    posted_.pop_front();
    return callback;
  }

  std::optional<response> response_;
  std::chrono::steady_clock::time_point deadline_;
  std::function<void()> at_deadline_;
  std::mutex mutex_;
  std::condition_variable has_posted_;
  std::deque<std::function<void()>> posted_;
};

} // namespace

response call_and_wait(service& s, const request& x, handler fast) {
  auto out = fast(s, x);
  if (!out.later)
    return out;
  const auto client = std::make_shared<blocked_thread>();
  out.later(client);
  s.gateway.send_gathered();
  return client->wait();
}

} // namespace overwatch::http
