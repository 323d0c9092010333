#pragma once

#include "tests/bench/machine.hpp"

#include <cmath>
#include <cstdio>
#include <iosfwd>
#include <map>
#include <optional>
#include <string>

namespace overwatch::bench {

/// With `digits` digits after the point; for 0, with thousands separators: `12,345`.
inline std::string format_number(double value, int digits) {
  if (digits > 0) {
    char text[64];
    snprintf(text, sizeof(text), "%.*f", digits, value);
    return text;
  }
  auto text = std::to_string(std::llround(value));
  for (int i = static_cast<int>(text.size()) - 3; i > 0; i -= 3)
    text.insert(static_cast<size_t>(i), ",");
  return text;
}

/// The measured values by their keys in the JSON object. Which there are, what they mean and what they are
/// compared with is one table in report.cpp.
class report {
public:
  /// Throws std::logic_error for a key that the table does not have.
  void set(const std::string& key, double value);
  std::optional<double> get(const std::string& key) const;

  void set_version(std::string version) { version_ = std::move(version); }

  /// For people: the machine, and the results with their share of its limits.
  void print_table(std::ostream& out, const machine& on) const;

  /// One JSON object on one line.
  void print_json(std::ostream& out, const machine& on) const;

private:
  std::map<std::string, double> values_;
  std::string version_;
};

} // namespace overwatch::bench
