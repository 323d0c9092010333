#include "actors/state/values/wait_reason.hpp"

#include "messages/steps.hpp"
#include "messages/unstarted_attempt.hpp"

#include <array>

namespace overwatch {

namespace {

// By `wait_cause`. A name follows the colon.
constexpr std::array<std::string_view, 14> wait_cause_words{
  "",        "gate:",  "concurrency:", "exclusive:", "rate:",    "snapshot:", "node:",
  "tenant:", "sleep:", "signal:",      "parents",    "children", "held",      ""};
static_assert(wait_cause_words.size() == static_cast<size_t>(wait_cause::unknown) + 1);

} // namespace

wait_reason wait_reason::from_text(std::string_view x) {
  const auto colon = x.find(':');
  const auto word = colon == std::string_view::npos ? x : x.substr(0, colon + 1);
  if (const auto cause = parse_name<wait_cause>(wait_cause_words, word))
    return {*cause, std::string{x.substr(word.size())}};
  return {wait_cause::unknown, std::string{x}};
}

std::string wait_reason::text() const { return std::string{wait_cause_words.at(static_cast<size_t>(cause))} + name; }

hand_back hand_back_of(bool requeue, std::string_view message) {
  if (!requeue)
    return hand_back::none;
  if (message == unstarted_message)
    return hand_back::unstarted;
  return message.starts_with(suspension_message) ? hand_back::suspension : hand_back::release;
}

} // namespace overwatch
