#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <thread>

namespace overwatch::monitors {

/// Calls that may never return (a file system whose server is gone), each on a thread of its own. While one hangs, no
/// second is begun under its name, and nobody waits for it again: so a thing that hangs for an hour costs one thread.
/// Threads that hang outlive this object. One owner, one thread.
template <class Result>
class slow_calls {
public:
  using clock = std::chrono::steady_clock;

  /// Begins `call`, unless the last one under this name hangs. It must not throw.
  void begin(const std::string& name, std::function<Result()> call) {
    if (auto known = calls_.find(name); known != calls_.end() && !known->second->ended())
      return;
    auto one = std::make_shared<state>();
    calls_[name] = one;
    try {
      std::thread{[one, call = std::move(call)] { one->end(call()); }}.detach();
    } catch (const std::system_error&) {
      calls_.erase(name); // no thread is left: like a call that did not end in time
    }
  }

  /// What the call said that was begun; nothing when it had not ended by `until`.
  std::optional<Result> wait(const std::string& name, clock::time_point until) {
    auto found = calls_.find(name);
    if (found == calls_.end())
      return std::nullopt;
    auto one = found->second;
    std::unique_lock lock{one->mutex};
    if (!one->given_up)
      one->changed.wait_until(lock, until, [&] { return one->result.has_value(); });
    one->given_up = !one->result;
    if (one->given_up)
      return std::nullopt;
    auto result = std::move(one->result);
    calls_.erase(found);
    return result;
  }

  /// Since the call began that hangs.
  std::chrono::seconds hanging(const std::string& name) const {
    auto found = calls_.find(name);
    return found == calls_.end()
             ? std::chrono::seconds{0}
             : std::chrono::duration_cast<std::chrono::seconds>(clock::now() - found->second->begun);
  }

private:
  struct state {
    bool ended() {
      std::lock_guard lock{mutex};
      return result.has_value();
    }

    void end(Result x) {
      std::lock_guard lock{mutex};
      result = std::move(x);
      changed.notify_all();
    }

    const clock::time_point begun = clock::now();
    std::mutex mutex;
    std::condition_variable changed;
    std::optional<Result> result;
    bool given_up = false;
  };

  std::map<std::string, std::shared_ptr<state>> calls_;
};

} // namespace overwatch::monitors
