#include "actors/front/answer.hpp"

#include <tuple>

namespace overwatch {

namespace {

// Owns a suspended coroutine, and destroys it unless it has been resumed.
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

} // namespace

std::shared_ptr<answer_state> answer_state::make(caf::local_actor* self) {
  auto result = std::make_shared<answer_state>();
  result->self = self;
  return result;
}

void answer_state::notify(void* value) { std::exchange(then_, nullptr)(value, why_); }

void answer_state::fail(caf::error why) {
  why_ = std::move(why);
  if (then_)
    notify(nullptr);
  else
    has_failed_ = true;
}

void answer_state::on_end(waiter f) {
  if (has_ended())
    f(early_.get(), why_);
  else
    then_ = std::move(f);
}

void answer_state::respond_later(caf::message (*to_message)(void* value)) {
  then_ = [promise = self->make_response_promise(), to_message](void* value, caf::error& why) mutable {
    if (value != nullptr)
      promise.deliver(to_message(value));
    else
      promise.deliver(std::move(why));
  };
}

bool answer_awaiter::await_ready() {
  value_ = from_->early_value();
  if (value_ != nullptr || !yields_error_ || !from_->has_ended())
    return value_ != nullptr;
  why_ = std::move(from_->early_error());
  return true;
}

void answer_awaiter::suspend(std::coroutine_handle<> frame, answer_state& waiting) {
  waiting.self = from_->self;
  std::exchange(from_, nullptr)
    ->on_end([this, &waiting, owner = suspended_frame{frame}](void* value, caf::error& why) mutable {
      if (value == nullptr && !yields_error_) {
        waiting.fail(std::move(why));
        return;
      }
      value_ = value;
      why_ = std::move(why);
      owner.resume();
    });
}

} // namespace overwatch
