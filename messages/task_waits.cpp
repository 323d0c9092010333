#include "messages/task_waits.hpp"

#include <utility>

namespace overwatch {

namespace {

constexpr further_field<std::vector<std::string>> selected_waits{241}; // only in filters
constexpr std::string_view signal_wait_prefix = "signal:";

} // namespace

std::vector<std::string> signals_awaited_by(const task_spec& spec, const task_state& state) {
  if (!state.waits_for.starts_with(signal_wait_prefix))
    return {};
  return spec.further.get(several_signals).value_or(std::vector{state.waits_for.substr(signal_wait_prefix.size())});
}

bool is_selectable_wait(std::string_view x) {
  const auto cause = x.substr(0, x.find(':'));
  return x == "approval" || ((cause == "gate" || cause == "signal") && x.size() != cause.size() + 1);
}

void select_waits(task_filter& x, const std::vector<std::string>& waits) {
  further_fields fields;
  fields.set(selected_waits, waits);
  fields.put_into(x.context);
}

std::vector<std::string> take_selected_waits(task_filter& x) {
  auto rest = x.context;
  further_fields fields;
  fields.take_from(rest);
  auto result = fields.take(selected_waits).value_or(std::vector<std::string>{});
  if (!result.empty()) {
    fields.put_into(rest);
    x.context = std::move(rest);
  }
  return result;
}

} // namespace overwatch
