#include "messages/message_ids.hpp"

#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"

#include <random>
#include <utility>

namespace overwatch {

namespace {

thread_local step_sends* innermost_sends = nullptr;

} // namespace

std::string random_message_id() {
  std::random_device source;
  std::uniform_int_distribution<uint64_t> bits;
  return to_string(task_id{bits(source), bits(source)});
}

// The key has its own half, so that no data can produce the id of another step.
std::string digest_of_send(std::string_view step_key, const signal_request& x) {
  std::string content;
  encoder{content}(x.id, x.name, x.data);
  return to_string(task_id{fnv1a{}.add(step_key).value(), fnv1a{}.add(content).value()});
}

step_sends::step_sends(std::string step_key)
  : key_{std::move(step_key)}, outer_{std::exchange(innermost_sends, this)} {}

step_sends::~step_sends() { innermost_sends = outer_; }

std::string step_sends::new_message_id(const signal_request& x) {
  if (innermost_sends == nullptr)
    return random_message_id();
  const auto digest = digest_of_send(innermost_sends->key_, x);
  return digest + '.' + std::to_string(++innermost_sends->counts_[digest]);
}

} // namespace overwatch
