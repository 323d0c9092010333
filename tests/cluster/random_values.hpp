#pragma once

#include "messages/actors.hpp"
#include "messages/task_fields.hpp"

#include <limits>
#include <random>
#include <set>
#include <type_traits>

namespace overwatch {

/// An inspector that gives each field of a message an extreme value with some probability. It makes other empty fields
/// plausible, so that a request passes enough checks for its extreme values to matter.
class random_values {
public:
  using result_type = bool;
  static constexpr bool reads_state = false;
  static constexpr bool writes_state = true;

  /// Valid as a name, as a task type and as JSON.
  static constexpr const char* plausible_text = "1";

  explicit random_values(uint64_t seed) : random_{seed} {}

  std::vector<task_id> ids; ///< that exist
  fencing_token fence;      ///< of a running attempt

  template <class Request>
  void fill(Request& x) {
    extreme_percent_ = pick({2U, 8U, 30U});
    visit(x);
  }

  template <class... Ts>
  bool operator()(Ts&... xs) {
    (visit(xs), ...);
    return true;
  }

  bool chance(unsigned percent) { return random_() % 100 < percent; }

private:
  template <class T>
  T pick(std::initializer_list<T> xs) {
    return xs.begin()[random_() % xs.size()];
  }

  bool is_extreme() { return chance(extreme_percent_); }
  bool fills_empty(unsigned percent) { return !in_spec_ && chance(percent); }

  void visit(bool& x) { x = x != chance(20); }
  void visit(caf::strong_actor_ptr&) {}
  void visit(fencing_token& x) { x = is_extreme() ? fencing_token{~0ULL, ~0U} : fence; }

  void visit(double& x) {
    if (is_extreme())
      x = pick({-1.0, 0.5, 101.0, 1e-300, std::numeric_limits<double>::max(), std::numeric_limits<double>::lowest()});
  }

  // None of these is a network address or an absolute path.
  void visit(std::string& x) {
    if (is_extreme())
      x = pick<std::string>({"",
                             "{",
                             "{\"x\": nan}",
                             "[1]",
                             "\xFF\xFE",
                             {"a\0b", 3},
                             "<b>\"\n",
                             "a/b",
                             std::string(257, 'x'),
                             std::string(70'000, 'x'),
                             std::string(500, '[')});
    else if (x.empty() && fills_empty(80))
      x = plausible_text;
  }

  void visit(task_id& x) {
    if (is_extreme())
      x = pick<task_id>({{}, {~0ULL, ~0ULL}, {random_(), random_()}});
    else if (fills_empty(80))
      x = ids[random_() % ids.size()];
  }

  void visit(timestamp& x) {
    if (is_extreme())
      x = pick({timestamp::min(), timestamp::max(), earliest_time, latest_time, timestamp{}});
    else if (fills_empty(50))
      x = now() + std::chrono::hours{pick({-1, 1})};
  }

  template <class Rep, class Period>
  void visit(std::chrono::duration<Rep, Period>& x) {
    using duration = std::chrono::duration<Rep, Period>;
    if (is_extreme())
      x = pick({duration::min(), duration::max(), duration::max() / 1'000, duration{-1}, duration{0}, duration{1}});
  }

  void visit(task_spec& x) {
    in_spec_ = true;
    inspect(*this, x);
    in_spec_ = false;
    if (!is_extreme())
      return;
    const auto& fields = task_fields();
    for (int i = 0; i < 4; ++i)
      if (const auto number = fields[random_() % fields.size()].number; number != 0)
        x.further.set(further_field<std::pair<uint64_t, uint64_t>>{number},
                      {pick<uint64_t>({1, 200, ~0ULL}), random_()});
  }

  void visit(submission& x) {
    task_spec spec;
    spec.name = spec.task_type = plausible_text;
    std::string payload = R"({"n": 1})";
    (*this)(spec, payload);
    x = {is_extreme() ? nullptr : std::make_shared<const task_spec>(std::move(spec)),
         is_extreme() ? nullptr : std::make_shared<const std::string>(std::move(payload))};
  }

  template <class T>
  void visit(std::optional<T>& x) {
    if (!x && (is_extreme() || fills_empty(50)))
      x.emplace();
    if (x)
      visit(*x);
  }

  template <class T>
  void visit(std::vector<T>& xs) {
    xs.resize(is_extreme() ? pick<size_t>({0, 2, 3}) : xs.size() + (xs.empty() && fills_empty(70) ? 1 : 0));
    for (auto& x : xs)
      visit(x);
  }

  void visit(std::set<std::string>& xs) {
    if (std::string x; is_extreme()) {
      visit(x);
      xs.insert(x);
    }
  }

  template <class K, class V>
  void visit(std::map<K, V>& xs) {
    if (std::pair<K, V> x; is_extreme()) {
      visit(x);
      xs.insert(x);
    }
  }

  template <class A, class B>
  void visit(std::pair<A, B>& x) {
    (*this)(x.first, x.second);
  }

  template <class T>
  void visit(T& x) {
    if constexpr (std::is_enum_v<T>) {
      if (chance(in_spec_ ? extreme_percent_ : 40))
        x = static_cast<T>(chance(50) ? random_() % 4 : pick<uint64_t>({4, 5, 8, 30, 255}));
    } else if constexpr (std::is_integral_v<T>) {
      if (is_extreme())
        x = pick<T>({0, 1, std::numeric_limits<T>::min(), std::numeric_limits<T>::max()});
    } else {
      inspect(*this, x);
    }
  }

  std::mt19937_64 random_;
  unsigned extreme_percent_ = 0;
  bool in_spec_ = false; // where defaults are plausible already
};

} // namespace overwatch
