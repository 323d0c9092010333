#include "http/transport/loop_calls.hpp"

#include <utility>

namespace overwatch::http {

void loop_calls::post(std::function<void()> then, milliseconds delay) {
  if (delay <= milliseconds{0}) {
    letters_->put(std::move(then));
    return;
  }
  letters_->put([weak = weak_from_this(), at = now() + delay, then = std::move(then)] {
    if (auto self = weak.lock())
      self->later_.emplace(at, then);
  });
}

std::function<void()> loop_calls::take_due() {
  if (next() > now())
    return nullptr;
  return std::move(later_.extract(later_.begin()).mapped());
}

} // namespace overwatch::http
