#pragma once

#include "messages/error_code.hpp"

#include <caf/actor_control_block.hpp>

#include <chrono>
#include <cmath>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <type_traits>
#include <vector>

namespace overwatch {

/// CAF 0.17 never finishes encoding an infinity, and it turns NaN and subnormal numbers into other numbers.
inline bool is_sendable(double x) { return x == 0 || std::isnormal(x); }

/// An inspector that finds the first number of a message that is not sendable.
class unsendable_finder {
public:
  using result_type = bool;
  static constexpr bool reads_state = true;
  static constexpr bool writes_state = false;

  std::optional<double> found() const { return found_; }

  template <class... Ts>
  bool operator()(const Ts&... xs) {
    (visit(xs), ...);
    return true;
  }

private:
  void visit(double x) {
    if (!found_ && !is_sendable(x))
      found_ = x;
  }
  void visit(const std::string&) {}
  void visit(const caf::strong_actor_ptr&) {}
  template <class Rep, class Period>
  void visit(const std::chrono::duration<Rep, Period>&) {}
  template <class Clock, class Duration>
  void visit(const std::chrono::time_point<Clock, Duration>&) {}
  template <class T>
  void visit(const std::set<T>&) {} // only of strings
  template <class K, class V>
  void visit(const std::map<K, V>& xs) {
    for (const auto& x : xs)
      visit(x.second);
  }
  template <class A, class B>
  void visit(const std::pair<A, B>& x) {
    (*this)(x.first, x.second);
  }
  template <class T>
  void visit(const std::vector<T>& xs) {
    for (const auto& x : xs)
      visit(x);
  }
  template <class T>
  void visit(const std::optional<T>& x) {
    if (x)
      visit(*x);
  }
  template <class T>
  void visit(const std::shared_ptr<const T>& x) {
    if (x)
      visit(*x);
  }
  template <class T>
  void visit(const T& x) {
    if constexpr (std::is_class_v<T>)
      inspect(*this, const_cast<T&>(x)); // an inspector that reads leaves it unchanged
  }

  std::optional<double> found_;
};

/// `ec::invalid` if the request has a number that is not sendable.
template <class Request>
failure check_sendable(const Request& x) {
  unsendable_finder finder;
  finder(x);
  const auto number = finder.found();
  if (!number)
    return {};
  return {ec::invalid,
          {},
          "the request has " +
            (std::isfinite(*number) ? "a subnormal number" : "the number " + std::to_string(*number)) +
            ", which cannot be sent: use 0, or a finite number with a magnitude of at least 2.3e-308"};
}

} // namespace overwatch
