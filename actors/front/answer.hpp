#pragma once

#include <caf/error.hpp>
#include <caf/local_actor.hpp>
#include <caf/result.hpp>
#include <caf/typed_response_promise.hpp>

#include <coroutine>
#include <expected>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

/// Lets a request's handler wait for other actors with `co_await`, without blocking its own.
///
/// A coroutine starts at once, and resumes only inside its actor, which handles other messages meanwhile. So it takes
/// its arguments by value, is no lambda with captures, and keeps no reference into the actor's containers across a
/// `co_await`. clang-tidy checks the first two rules.
namespace overwatch {

/// What an `answer` and its source share. It does not know the value's type, so that it is compiled only once.
class answer_state {
public:
  /// Gets the value, or null and the error. It may move from both.
  using waiter = std::move_only_function<void(void* value, caf::error& why)>;

  static std::shared_ptr<answer_state> make(caf::local_actor* self = nullptr);

  /// Moves from `x`.
  template <class T>
  void succeed(T& x) {
    if (then_)
      notify(&x);
    else
      early_ = {new T(std::move(x)), [](void* y) { delete static_cast<T*>(y); }};
  }

  void fail(caf::error why);
  void on_end(waiter f);

  /// Makes the end of this pending answer the response to the request that its actor is handling.
  void respond_later(caf::message (*to_message)(void* value));

  bool has_ended() const { return early_ || has_failed_; }
  void* early_value() const { return early_.get(); } ///< of an answer that ended before anybody waited for it
  caf::error& early_error() { return why_; }

  caf::local_actor* self = nullptr; ///< set while the answer is pending

private:
  void notify(void* value);

  std::unique_ptr<void, void (*)(void*)> early_{nullptr, nullptr};
  caf::error why_;
  bool has_failed_ = false;
  waiter then_;
};

/// The part of `co_await` that does not depend on the value's type.
class answer_awaiter {
public:
  answer_awaiter(std::shared_ptr<answer_state> from, bool yields_error)
    : from_{std::move(from)}, yields_error_{yields_error} {}

  bool await_ready();

  template <class Promise>
  void await_suspend(std::coroutine_handle<Promise> frame) {
    suspend(frame, *frame.promise().own);
  }

protected:
  void* value_ = nullptr; ///< valid until the coroutine has taken it
  caf::error why_;

private:
  void suspend(std::coroutine_handle<> frame, answer_state& waiting);

  std::shared_ptr<answer_state> from_; // null while the coroutine is suspended
  bool yields_error_;
};

/// A value or an error, which may still be on its way. It is the result of a request, and that of a coroutine.
///
/// `co_await` yields the value. An error ends the waiting coroutine with that error, unless it awaits `or_error()`.
///
/// Invariant: only the source of a pending answer owns what waits for it. So an actor that exits destroys its suspended
/// coroutines along with its pending requests. Not thread-safe: an answer stays in one actor.
template <class T>
class [[nodiscard]] answer {
  struct value_awaiter : answer_awaiter {
    using answer_awaiter::answer_awaiter;
    T await_resume() { return std::move(*static_cast<T*>(value_)); }
  };

  struct result_awaiter : answer_awaiter {
    using answer_awaiter::answer_awaiter;
    std::expected<T, caf::error> await_resume() {
      if (value_ == nullptr)
        return std::unexpected{std::move(why_)};
      return std::move(*static_cast<T*>(value_));
    }
  };

public:
  struct promise_type {
    answer get_return_object() { return answer{own}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_value(T x) { own->succeed(x); }
    void return_value(caf::error why) { own->fail(std::move(why)); }
    void unhandled_exception() { throw; }

    std::shared_ptr<answer_state> own = answer_state::make();
  };

  /// Ends a pending answer from a callback. Call it at most once, inside the actor.
  class source {
  public:
    explicit source(caf::local_actor* self) : state_{answer_state::make(self)} {}

    answer pending() const { return answer{state_}; }
    void operator()(T& x) const { state_->succeed(x); }
    void fail(caf::error why) const { state_->fail(std::move(why)); }

  private:
    std::shared_ptr<answer_state> state_;
  };

  answer(T x) { state_->succeed(x); }
  answer(caf::error why) { state_->fail(std::move(why)); }
  answer(answer&&) noexcept = default;
  answer& operator=(answer&&) noexcept = default;

  value_awaiter operator co_await() && { return {std::move(state_), false}; }
  result_awaiter or_error() && { return {std::move(state_), true}; }

  /// For the frequent requests, which need no coroutine: calls `done` with a `T&`, or `failed` with a `caf::error&`.
  template <class Done, class Failed>
  void then(Done done, Failed failed) && {
    state_->on_end([done = std::move(done), failed = std::move(failed)](void* x, caf::error& why) mutable {
      if (x != nullptr)
        done(*static_cast<T*>(x));
      else
        failed(why);
    });
  }

  /// The same, but an error goes to `promise`.
  template <class Done, class Reply>
  void then(Done done, caf::typed_response_promise<Reply> promise) && {
    std::move(*this).then(std::move(done), [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  }

  /// The response to the request that the actor is handling.
  operator caf::result<T>() && {
    if (auto* x = state_->early_value())
      return std::move(*static_cast<T*>(x));
    if (state_->has_ended())
      return std::move(state_->early_error());
    state_->respond_later([](void* x) { return caf::make_message(std::move(*static_cast<T*>(x))); });
    return caf::delegated<T>{};
  }

private:
  explicit answer(std::shared_ptr<answer_state> x) : state_{std::move(x)} {}

  std::shared_ptr<answer_state> state_ = answer_state::make();
};

/// The value of an answer that only tells when something has happened.
struct done {};

/// All values in their order, or the first error in that order.
template <class T>
answer<std::vector<T>> all_values(std::vector<answer<T>> answers) {
  std::vector<T> values;
  for (auto& x : answers)
    values.push_back(co_await std::move(x));
  co_return values;
}

} // namespace overwatch
