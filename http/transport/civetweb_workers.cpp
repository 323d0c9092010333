#include "http/transport/civetweb_workers.hpp"

#include "http/civetweb/civetweb_unit.h"
#include "http/transport/request_head.hpp"
#include "messages/error_code.hpp"

#include <civetweb.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <system_error>
#include <utility>

namespace overwatch::http {

namespace {

civetweb_workers& workers_of(const mg_context* raw) { return *static_cast<civetweb_workers*>(mg_get_user_data(raw)); }
civetweb_workers& workers_of(const mg_connection* raw) { return workers_of(mg_get_context(raw)); }

} // namespace

caf::error civetweb_workers::start(uint32_t max_threads) {
  static const auto initialized = mg_init_library(0);
  static_cast<void>(initialized);
  mg_callbacks callbacks{};
  callbacks.init_context = civetweb_defer_workers;
  callbacks.init_thread = [](const mg_context* raw, int kind) -> void* {
    if (kind == 0)
      civetweb_wake_by(raw, workers_of(raw).wake_fd_);
    return nullptr;
  };
  callbacks.init_connection = [](const mg_connection* raw, void**) {
    auto& x = current() = workers_of(raw).take();
    civetweb_set_request(raw, x.head.data(), static_cast<int>(x.head.size()));
    return 0;
  };
  callbacks.begin_request = [](mg_connection* raw) {
    mg_disable_keep_alive(raw); // or CivetWeb would wait for the body
    workers_of(raw).run(current());
    return 1;
  };
  // CivetWeb skips `begin_request` for `OPTIONS *`.
  callbacks.connection_close = [](const mg_connection* raw) { workers_of(raw).run(current()); };
  callbacks.http_error = [](mg_connection*, int, const char*) { return 0; };
  callbacks.log_message = [](const mg_connection* raw, const char* text) {
    if (const auto& log = workers_of(raw).log_)
      log(log_level::debug, std::string{"civetweb: "} + text);
    return 1;
  };
  const auto thread_count = std::to_string(max_threads);
  const auto head_bytes = std::to_string(2 * max_head_bytes); // normalizing line ends can lengthen a head
  // It insists on a port, and gives it up at once: see `civetweb_wake_by`.
  std::array<const char*, 7> options{"listening_ports",  "127.0.0.1:0",      "num_threads", thread_count.c_str(),
                                     "max_request_size", head_bytes.c_str(), nullptr};
  std::array<char, 256> text{};
  mg_init_data init{&callbacks, this, options.data()};
  mg_error_data error{}; // its other members differ between CivetWeb 1.15 and 1.16
  error.text = text.data();
  error.text_buffer_size = text.size();
  wake_fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  context_ = mg_start2(&init, &error);
  if (context_ == nullptr) {
    ::close(wake_fd_);
    return make_error(ec::internal, std::string{"cannot serve HTTP: "} + text.data());
  }
  if (const auto failed = civetweb_start_worker(context_, 0); failed != 0)
    return make_error(ec::internal, "cannot start a thread for HTTP: " + std::generic_category().message(failed));
  threads_ = 1;
  max_threads_ = max_threads;
  return {};
}

void civetweb_workers::serve(std::string head, std::function<void()> handler) {
  {
    std::lock_guard lock{mutex_};
    queue_.push_back({std::move(head), std::move(handler)});
    // If the system refuses another thread, the request waits for one of those that run.
    if (++unfinished_ > threads_ && threads_ < max_threads_ && civetweb_start_worker(context_, threads_) == 0)
      ++threads_;
  }
  civetweb_wake_worker(context_);
}

void civetweb_workers::stop() {
  if (context_ == nullptr)
    return;
  ::eventfd_write(wake_fd_, 1);
  mg_stop(std::exchange(context_, nullptr));
  queue_.clear();
}

civetweb_workers::queued_request& civetweb_workers::current() {
  static thread_local queued_request request;
  return request;
}

civetweb_workers::queued_request civetweb_workers::take() {
  std::lock_guard lock{mutex_};
  auto out = std::move(queue_.front());
  queue_.pop_front();
  return out;
}

// An exception that reached CivetWeb would abort the process.
void civetweb_workers::run(queued_request& x) noexcept {
  const auto handler = std::exchange(x.handler, nullptr);
  if (!handler)
    return;
  try {
    handler();
  } catch (const std::exception& e) {
    if (log_)
      log_(log_level::error, std::string{"http: a request failed: "} + e.what());
  }
  --unfinished_;
}

} // namespace overwatch::http
