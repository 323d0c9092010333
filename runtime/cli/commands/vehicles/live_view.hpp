#pragma once

#include "messages/time.hpp"
#include "runtime/cli/render/console.hpp"
#include "runtime/cli/render/full_screen.hpp"

#include <boost/json/value.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace overwatch::cli {

/// Values of a vehicle as they come.
class live_view {
public:
  enum class form : uint8_t {
    table, ///< stays in place on a terminal, with the least and the greatest of each; the last one is left there
    lines, ///< for people who read a file
    csv,   ///< the first line has the names
    json   ///< an object per line
  };

  /// `names`: what was asked for; empty: the usual ones.
  live_view(const console& console, form how, std::string vehicle, const std::vector<std::string>& names);
  ~live_view();
  live_view(const live_view&) = delete;
  live_view& operator=(const live_view&) = delete;

  /// {"engine_rpm": {"value": 800, "unit": "rpm"}, ...}
  void take(timestamp time, const boost::json::value& reading);

private:
  struct row {
    std::string name, now, unit;
    std::optional<double> least, greatest;
  };

  void note(const boost::json::object& reading);
  std::vector<std::string> table_lines(timestamp time, size_t width) const;
  void write_line(timestamp time) const;
  void write_csv(timestamp time, const boost::json::object& reading);

  const console& console_;
  const form form_;
  const std::string vehicle_;
  std::vector<row> rows_;
  std::vector<std::string> columns_; // of CSV
  bool has_titles_ = false;
  bool is_incomplete_ = false; // a value came for which there is no column
  timestamp last_;
  std::unique_ptr<full_screen> screen_;
};

} // namespace overwatch::cli
