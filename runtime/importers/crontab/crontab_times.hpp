#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

struct converted_times {
  std::string cron;               ///< a schedule's expression with the same run times
  std::string error;              ///< not empty: there is none, for this reason
  std::vector<std::string> notes; ///< where cron implementations differ, or the fields are probably a mistake
};

/// Converts the five time fields of a crontab line, none of them empty. `seed` selects the value of a random range
/// (`10~20`).
converted_times convert_crontab_times(const std::array<std::string_view, 5>& fields, size_t seed);

} // namespace overwatch::cli
