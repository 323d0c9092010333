#pragma once

#include <string_view>

/// A restored store starts with dispatch and its managed receivers paused, because it may be a rehearsal's copy.
namespace overwatch {

/// Set while dispatch is paused because of a restore. The next pause or resume clears it.
inline constexpr const char* restore_pause_setting = "paused_by_restore";

/// What messages advise about that pause.
inline constexpr std::string_view restore_pause_fix =
  "if this cluster replaces the original, run `overwatch resume --restored`";

} // namespace overwatch
