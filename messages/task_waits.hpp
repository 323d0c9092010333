#pragma once

#include "messages/requests.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Tasks that wait for something that a person or another program must do: an approval, a gate or a signal.
namespace overwatch {

/// The signals of a task's newest suspension, if it had several. Only the state machine sets it. Read it with
/// `signals_awaited_by`, because it stays after the wait has ended.
inline constexpr further_field<std::vector<std::string>> several_signals{240};

/// All signals that the task waits for now.
std::vector<std::string> signals_awaited_by(const task_spec& spec, const task_state& state);

inline constexpr size_t max_selected_waits = 20;

/// Whether `x` is `approval`, `gate`, `gate:NAME`, `signal` or `signal:NAME`.
bool is_selectable_wait(std::string_view x);

/// Restricts a filter to the pending tasks that wait for any of `waits`; see `is_selectable_wait`. Like any extension
/// field, the condition travels in `context`.
void select_waits(task_filter& x, const std::vector<std::string>& waits);

/// Removes that condition from a filter, and returns it. Empty if there is none.
std::vector<std::string> take_selected_waits(task_filter& x);

} // namespace overwatch
