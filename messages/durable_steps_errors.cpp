#include "messages/durable_steps_errors.hpp"

#include "messages/front_bytes.hpp"
#include "messages/task.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <stdexcept>
#include <typeinfo>

namespace overwatch {

namespace {

constexpr size_t step_error_type_bytes = 1'024;

struct standard_step_error {
  const char* (*name)();
  bool (*matches)(const std::exception&);
  std::exception_ptr (*make)(const std::string&, const step_failed::details&);
};

template <class Error>
constexpr standard_step_error standard_step_error_of() {
  return {[] { return typeid(Error).name(); },
          [](const std::exception& x) { return dynamic_cast<const Error*>(&x) != nullptr; },
          [](const std::string& message, [[maybe_unused]] const step_failed::details& details) {
            if constexpr (std::is_same_v<Error, step_failed>)
              return std::make_exception_ptr(step_failed{message, details});
            else if constexpr (std::is_same_v<Error, attempt_failed>)
              return std::make_exception_ptr(attempt_failed{message, details.retryable});
            else
              return std::make_exception_ptr(Error{message});
          }};
}

// Derived classes come before their bases.
constexpr std::array standard_step_errors{
  standard_step_error_of<step_failed>(),           standard_step_error_of<attempt_failed>(),
  standard_step_error_of<std::invalid_argument>(), standard_step_error_of<std::domain_error>(),
  standard_step_error_of<std::length_error>(),     standard_step_error_of<std::out_of_range>(),
  standard_step_error_of<std::logic_error>(),      standard_step_error_of<std::range_error>(),
  standard_step_error_of<std::overflow_error>(),   standard_step_error_of<std::underflow_error>(),
  standard_step_error_of<std::runtime_error>()};

} // namespace

step_failure_note step_failure_note::of(const std::exception_ptr& error) {
  step_failure_note note{"unknown", typeid(std::runtime_error).name()};
  try {
    std::rethrow_exception(error);
  } catch (const std::exception& known) {
    note.type = front_bytes(typeid(known).name(), step_error_type_bytes);
    const auto* nearest = std::ranges::find_if(standard_step_errors, [&](const auto& x) { return x.matches(known); });
    if (nearest != standard_step_errors.end())
      note.standard_type = nearest->name();
    if (const auto* step = dynamic_cast<const step_failed*>(&known))
      note.details = {step->retryable(), step->code()};
    else if (const auto* attempt = dynamic_cast<const attempt_failed*>(&known))
      note.details.retryable = attempt->retryable();
  } catch (...) {
    return note;
  }
  return note;
}

// A JSON string of words: `typeid` names have no spaces or quotes.
std::string step_failure_note::to_json() const {
  std::ostringstream out;
  out.imbue(std::locale::classic());
  out << '"' << type << ' ' << standard_type << ' ' << details.retryable << ' ' << details.code << ' ' << tries << '"';
  return out.str();
}

step_failure_note step_failure_note::parse(const std::string& json) {
  step_failure_note note;
  std::istringstream in{json};
  in.imbue(std::locale::classic());
  if (in.get() == '"' &&
      in >> note.type >> note.standard_type >> note.details.retryable >> note.details.code >> note.tries)
    return note;
  return {typeid(attempt_failed).name(), typeid(attempt_failed).name()};
}

std::exception_ptr step_failure_note::recreate(const std::string& message) const {
  for (const auto& x : standard_step_errors)
    if (standard_type == x.name())
      return x.make(message, details);
  return std::make_exception_ptr(attempt_failed{message, details.retryable});
}

std::string text_of_step_error(const std::exception_ptr& error) {
  try {
    std::rethrow_exception(error);
  } catch (const std::exception& known) {
    const std::string text = known.what();
    return text.empty() ? "an exception without a message" : std::string{front_bytes(text, task_limits::message_bytes)};
  } catch (...) {
    return "an exception that is not a std::exception";
  }
}

} // namespace overwatch
