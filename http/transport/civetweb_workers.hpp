#pragma once

#include "messages/task.hpp"

#include <caf/error.hpp>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>

struct mg_context;

namespace overwatch::http {

/// CivetWeb's worker threads, which run every request handler that may block. They never touch a socket:
/// `connection_loop` receives the request and sends the response, so a slow client cannot occupy a thread.
class civetweb_workers {
public:
  using log_function = std::function<void(log_level, std::string)>;

  /// `log` may be empty.
  explicit civetweb_workers(log_function log) : log_{std::move(log)} {}
  civetweb_workers(const civetweb_workers&) = delete;
  civetweb_workers& operator=(const civetweb_workers&) = delete;
  ~civetweb_workers() { stop(); }

  /// Starts one thread, or fails with `ec::internal`. Others start when all are busy, up to `max_threads`, and stay.
  caf::error start(uint32_t max_threads);

  /// Queues a request for the next free thread, which calls `handler`. `head` is the text of a `parsed_head`. Each
  /// connection has at most one request here, which bounds the queue. Thread-safe between `start` and `stop`.
  void serve(std::string head, std::function<void()> handler);

  /// Waits for the running handlers and drops the queued ones.
  void stop();

private:
  struct queued_request {
    std::string head;
    std::function<void()> handler;
  };

  static queued_request& current(); // of the calling thread
  queued_request take();
  void run(queued_request& x) noexcept;

  const log_function log_;
  mg_context* context_ = nullptr;
  int wake_fd_ = -1; // CivetWeb closes it
  std::mutex mutex_;
  std::deque<queued_request> queue_;
  uint32_t max_threads_ = 0;
  uint32_t threads_ = 0;
  std::atomic<size_t> unfinished_{0}; // requests that are queued or running
};

} // namespace overwatch::http
