#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// The names of lines. A line has the tasks that need the same several limits; see `limit_queues`. The names are
/// stored, so they never change, and no task shows one.
namespace overwatch {

/// What the tasks of one line have in common.
struct line_identity {
  struct limit {
    std::string_view reason;
    uint64_t group = 0; ///< it covers the limit's numbers, and the task's type, priority and constraint class
  };
  std::vector<limit> limits; ///< their order has no meaning
  bool has_lanes = false;
  bool keeps_order = false;
};

/// A cryptographic digest, so different identities never get the same name. Since `line_names_format`.
std::string line_name_of(line_identity x);

/// The name before `line_names_format`. It is a sum of hashes, which ordinary sets of limits share: {account31,
/// account48} and {account39, account40}, for example.
std::string older_line_name_of(const line_identity& x);

/// True for both kinds of name, and false for the reason of a limit.
bool is_line_name(std::string_view reason);

} // namespace overwatch
