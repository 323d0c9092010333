#include "runtime/cli/commands/definitions/concurrent_client.hpp"

#include "runtime/cli/client/access_key.hpp"

#include <algorithm>
#include <cstdlib>
#include <exception>
#include <ostream>
#include <system_error>
#include <thread>

namespace overwatch::cli {

namespace {

constexpr std::chrono::seconds longest_throttling{120}; // the lowest rate limit admits one request per minute
constexpr size_t max_request_threads = 64;
constexpr size_t min_calls_per_thread = 8; // a new HTTPS connection costs several requests

std::chrono::seconds retry_after_of(const rest_reply& reply) {
  const auto header = reply.headers.find("retry-after");
  const auto seconds = header == reply.headers.end() ? 0 : std::strtol(header->second.c_str(), nullptr, 10);
  return std::chrono::seconds{std::clamp(seconds, 1L, 60L)};
}

} // namespace

concurrent_client::concurrent_client(const command_context& context)
  : context_{context}, key_{find_access_key(context.options.key_file)}, last_accepted_{
                                                                          std::chrono::steady_clock::now()} {}

rest_client concurrent_client::take_connection() const {
  const std::lock_guard lock{mutex_};
  if (idle_.empty()) {
    const std::chrono::duration<double> timeout{context_.options.timeout_seconds};
    return {context_.nodes, std::chrono::round<milliseconds>(timeout), key_, context_.options.ca_file};
  }
  auto result = std::move(idle_.back());
  idle_.pop_back();
  return result;
}

rest_reply concurrent_client::send(const std::string& method, const std::string& path, const std::string& body) const {
  constexpr long too_many_requests = 429;
  auto connection = take_connection();
  auto reply = connection.send(method, path, body);
  while (reply.status == too_many_requests) {
    if (std::chrono::steady_clock::now() - last_accepted_.load() > longest_throttling)
      return reply;
    std::call_once(throttling_reported_, [this] {
      context_.console.err << "note: the node limits the rate of requests (HTTP 429), so this takes longer\n";
    });
    std::this_thread::sleep_for(retry_after_of(reply));
    reply = connection.send(method, path, body);
  }
  last_accepted_ = std::chrono::steady_clock::now();
  const std::lock_guard lock{mutex_};
  idle_.push_back(std::move(connection));
  return reply;
}

rest_reply concurrent_client::request(const std::string& method, const std::string& path,
                                      const std::string& body) const {
  auto reply = send(method, path, body);
  if (!reply.good())
    throw failure_of(reply);
  return reply;
}

void for_each_concurrently(size_t count, const std::function<void(size_t)>& work) {
  std::vector<std::exception_ptr> failures(count);
  std::atomic<size_t> next = 0;
  const auto take_calls = [&] {
    for (auto i = next++; i < count; i = next++) {
      try {
        work(i);
      } catch (...) {
        failures[i] = std::current_exception();
        next = count;
      }
    }
  };
  std::vector<std::jthread> threads;
  try {
    while (threads.size() + 1 < std::min(count / min_calls_per_thread, max_request_threads))
      threads.emplace_back(take_calls);
  } catch (const std::system_error&) { // NOLINT(bugprone-empty-catch): at a limit of threads, fewer do the work
  }
  take_calls();
  threads.clear();
  for (const auto& failure : failures)
    if (failure)
      std::rethrow_exception(failure);
}

} // namespace overwatch::cli
