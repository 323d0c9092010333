#pragma once

#include <caf/error.hpp>
#include <caf/local_actor.hpp>
#include <caf/result.hpp>
#include <caf/typed_response_promise.hpp>

#include <coroutine>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

/// Lets a request's handler wait for other actors with `co_await`, without blocking its own.
///
/// A coroutine starts at once, and resumes only inside its actor, which handles other messages meanwhile. So it takes
/// its arguments by value, is no lambda with captures, and keeps no reference into the actor's containers across a
/// `co_await`. clang-tidy checks the first two rules.
namespace overwatch {

/// The part of an `answer` that does not depend on its type.
class answer_state {
public:
  virtual ~answer_state() = default;
  virtual void fail(caf::error why) = 0;

  caf::local_actor* self = nullptr; ///< set while the answer is pending
};

/// Owns a suspended coroutine, and destroys it unless it has been resumed.
class suspended_frame {
public:
  explicit suspended_frame(std::coroutine_handle<> frame) : frame_{frame.address()} {}

  void resume() {
    std::coroutine_handle<>::from_address(frame_.get()).resume(); // an exception leaves the frame to this object
    std::ignore = frame_.release();
  }

private:
  struct destroyer {
    void operator()(void* frame) const { std::coroutine_handle<>::from_address(frame).destroy(); }
  };
  std::unique_ptr<void, destroyer> frame_;
};

/// A value or an error, which may still be on its way. It is the result of a request, and that of a coroutine.
///
/// `co_await` yields the value. An error ends the waiting coroutine with that error, unless it awaits `or_error()`.
///
/// Invariant: only the source of a pending answer owns what waits for it. So an actor that exits destroys its suspended
/// coroutines along with its pending requests. Not thread-safe: an answer stays in one actor.
template <class T>
class [[nodiscard]] answer {
public:
  using result = std::expected<T, caf::error>;

private:
  struct state final : answer_state {
    void fail(caf::error why) override { end(std::unexpected{std::move(why)}); }

    void end(result x) {
      if (then)
        std::exchange(then, nullptr)(x);
      else
        early = std::move(x);
    }

    void on_end(std::move_only_function<void(result&)> f) {
      if (early)
        f(*early);
      else
        then = std::move(f);
    }

    std::optional<result> early;
    std::move_only_function<void(result&)> then;
  };

  template <bool YieldsError>
  struct awaiter {
    bool await_ready() {
      if (from->early && (YieldsError || *from->early))
        got = std::move(from->early);
      return got.has_value();
    }

    template <class Promise>
    void await_suspend(std::coroutine_handle<Promise> frame) {
      suspend(frame, *frame.promise().own);
    }

    void suspend(std::coroutine_handle<> frame, answer_state& waiting) {
      waiting.self = from->self;
      std::exchange(from, nullptr)->on_end([this, &waiting, owner = suspended_frame{frame}](result& x) mutable {
        if (YieldsError || x) {
          got = std::move(x);
          owner.resume();
        } else {
          waiting.fail(std::move(x.error()));
        }
      });
    }

    auto await_resume() {
      if constexpr (YieldsError)
        return std::move(*got);
      else
        return std::move(**got);
    }

    std::shared_ptr<state> from;
    std::optional<result> got{};
  };

public:
  struct promise_type {
    answer get_return_object() { return answer{own}; }
    std::suspend_never initial_suspend() noexcept { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_value(T x) { own->end(std::move(x)); }
    void return_value(caf::error why) { own->fail(std::move(why)); }
    void unhandled_exception() { throw; }

    std::shared_ptr<state> own = std::make_shared<state>();
  };

  /// Ends a pending answer from a callback. Call it at most once, inside the actor.
  class source {
  public:
    explicit source(caf::local_actor* self) { state_->self = self; }

    answer pending() const { return answer{state_}; }
    void operator()(T& x) const { state_->end(std::move(x)); }
    void fail(caf::error why) const { state_->fail(std::move(why)); }

  private:
    std::shared_ptr<state> state_ = std::make_shared<state>();
  };

  answer(T x) { state_->end(std::move(x)); }
  answer(caf::error why) { state_->fail(std::move(why)); }
  answer(answer&&) noexcept = default;
  answer& operator=(answer&&) noexcept = default;

  awaiter<false> operator co_await() && { return {std::move(state_)}; }
  awaiter<true> or_error() && { return {std::move(state_)}; }

  /// For the frequent requests, which need no coroutine: calls `done` with a `T&`, or `failed` with a `caf::error&`.
  template <class Done, class Failed>
  void then(Done done, Failed failed) && {
    state_->on_end([done = std::move(done), failed = std::move(failed)](result& x) mutable {
      if (x)
        done(*x);
      else
        failed(x.error());
    });
  }

  /// The same, but an error goes to `promise`.
  template <class Done, class Reply>
  void then(Done done, caf::typed_response_promise<Reply> promise) && {
    std::move(*this).then(std::move(done), [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  }

  /// The response to the request that the actor is handling.
  operator caf::result<T>() && {
    if (auto& x = state_->early)
      return *x ? caf::result<T>{std::move(**x)} : caf::result<T>{std::move(x->error())};
    auto promise = state_->self->template make_response_promise<T>();
    std::move(*this).then([promise](T& x) mutable { promise.deliver(std::move(x)); }, promise);
    return promise;
  }

private:
  explicit answer(std::shared_ptr<state> x) : state_{std::move(x)} {}

  std::shared_ptr<state> state_ = std::make_shared<state>();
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
