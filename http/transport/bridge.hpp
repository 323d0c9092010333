#pragma once

#include "messages/actors.hpp"
#include "messages/error_code.hpp"

#include <caf/actor.hpp>
#include <caf/expected.hpp>
#include <caf/fwd.hpp>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <typeindex>

namespace overwatch::http {

/// `ec::timed_out`.
caf::error no_answer_within(milliseconds timeout);

/// Where a blocked thread gets its answer, or a function that is called with it. Shared with whoever answers, so an
/// answer that comes after the thread gave up finds a slot that nobody reads.
template <class Reply>
class reply_slot {
public:
  using receiver = std::function<void(caf::expected<Reply>)>;

  reply_slot() = default;
  explicit reply_slot(receiver then) : then_{std::move(then)} {}

  /// The first answer counts.
  void set(caf::expected<Reply> reply) {
    if (then_) {
      then_(std::move(reply));
      return;
    }
    {
      std::lock_guard lock{mutex_};
      if (!reply_)
        reply_ = std::move(reply);
    }
    arrived_.notify_one();
  }

  /// Blocks; `ec::timed_out` when `timeout` passes first.
  caf::expected<Reply> wait(milliseconds timeout) {
    std::unique_lock lock{mutex_};
    if (!arrived_.wait_for(lock, timeout, [this] { return reply_.has_value(); }))
      return no_answer_within(timeout);
    return std::move(*reply_);
  }

private:
  const receiver then_;
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::optional<caf::expected<Reply>> reply_;
};

/// The answering side of a slot. When it is dropped without an answer (its actor is gone), the thread gets
/// `ec::unavailable` at once instead of waiting for its timeout, or `ec::timed_out` when it may have been done.
template <class Reply>
class reply_promise {
public:
  explicit reply_promise(std::shared_ptr<reply_slot<Reply>> slot) : slot_{std::move(slot)} {}
  reply_promise(reply_promise&&) noexcept = default;
  reply_promise& operator=(reply_promise&&) noexcept = default;
  ~reply_promise() {
    if (slot_ != nullptr)
      slot_->set(asked_ ? make_error(ec::timed_out, "the node stopped before it responded; the outcome is unknown: "
                                                    "check the state, or repeat the request with the same id")
                        : make_error(ec::unavailable, "the node is shutting down; nothing was changed: try again"));
  }

  /// From now on it may be done.
  void asked() { asked_ = true; }

  void set(caf::expected<Reply> reply) {
    slot_->set(std::move(reply));
    slot_.reset();
  }

private:
  std::shared_ptr<reply_slot<Reply>> slot_;
  bool asked_ = false;
};

/// A request and the promise of its reply, without their types: those are known where the gateway is asked.
struct question {
  std::type_index request_type;
  std::shared_ptr<void> request; ///< moved from when it is sent
  std::shared_ptr<void> promise; ///< a `reply_promise`
};

struct bridge_queue; // what threads hand over to the actor

/// The way from any thread to the gateway, for what goes on when nobody waits. A copy leads to the same gateway and may
/// outlive its bridge: then requests get `ec::unavailable`, and reminders never come. What is called back runs on a
/// thread that it must not block.
class gateway_line {
public:
  gateway_line(std::shared_ptr<bridge_queue> queue, caf::actor carrier);

  /// Any request of the gateway's; `then` is called once.
  template <class Reply, class Request>
  void ask_for(Request request, std::function<void(caf::expected<Reply>)> then) const {
    put(std::move(request), std::make_shared<reply_slot<Reply>>(std::move(then)));
  }

  /// Calls `then` after `delay`.
  void remind(milliseconds delay, std::function<void()> then) const;

private:
  friend class bridge;

  template <class Reply, class Request>
  void put(Request request, const std::shared_ptr<reply_slot<Reply>>& slot) const {
    static_assert(caf::detail::tl_contains<gateway_actor::signatures,
                                           typename caf::replies_to<Request>::template with<Reply>>::value,
                  "the gateway does not answer this request, or not so");
    put({typeid(Request), std::make_shared<Request>(std::move(request)), std::make_shared<reply_promise<Reply>>(slot)});
  }
  void put(question x) const;

  std::shared_ptr<bridge_queue> queue_;
  caf::actor carrier_;
};

/// The way from blocking HTTP threads to the gateway, through one actor. Submits are gathered: those that
/// arrive while others are under way travel together in one `submit_request`. Thread-safe.
class bridge {
public:
  /// Requests with gathered submits that may be under way at once.
  static constexpr size_t max_submits_in_flight = 8;

  /// A gathered request that is not answered after this time no longer holds up others.
  static constexpr std::chrono::seconds flight_timeout{60};

  /// Gathers at most `max_gathered` submits in one request: a gateway refuses more than it has room for.
  bridge(caf::actor_system& system, gateway_actor gateway, size_t max_gathered = max_submit_tasks);
  ~bridge(); ///< stops

  /// Submits one task. Blocks until it is durable or `timeout` passes.
  caf::expected<submit_receipt> submit(submission task, milliseconds timeout);

  /// The same without a thread that waits: `then` is called once, by some thread, and must not block it. It is sent
  /// with the next `send_gathered`, so that all that a thread has at hand travels together.
  void submit_for(submission task, reply_slot<submit_receipt>::receiver then);
  void send_gathered();

  /// Any request of the gateway's. Blocks likewise.
  template <class Reply, class Request>
  caf::expected<Reply> ask(Request request, milliseconds timeout) {
    auto slot = std::make_shared<reply_slot<Reply>>();
    line_.put(std::move(request), slot);
    return slot->wait(timeout);
  }

  /// The same without a thread that waits: `then` is called once, by some thread, and must not block it.
  template <class Reply, class Request>
  void ask_for(Request request, std::function<void(caf::expected<Reply>)> then) {
    line_.ask_for(std::move(request), std::move(then));
  }

  /// The actor that sends all requests to the gateway.
  caf::actor_id sender() const { return line_.carrier_.id(); }

  /// For what goes on after the answer.
  const gateway_line& line() const { return line_; }

  /// All that come, and those that wait here, get `ec::unavailable`; those that are under way `ec::timed_out`.
  void stop();

private:
  const gateway_line line_;
};

} // namespace overwatch::http
