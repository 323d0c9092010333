#include "runtime/monitoring/monitors/gates_without_value.hpp"

#include "runtime/monitoring/monitors/metrics.hpp"

#include <iterator>

namespace overwatch::monitors {

namespace {

constexpr std::chrono::minutes recovered_gate_stays{10};

probe_finding finding_of_gate(const std::string& name, const caf::expected<gate_readings_reply>& reply) {
  probe_finding result;
  result.resource_id = "gate:" + name;
  if (!reply) {
    result.unchanged = true;
    return result;
  }
  const auto found = reply->gates.find(name);
  if (found == reply->gates.end() || found->second.value)
    result.values.push_back(measured(monitor_kind::task_queue, "gate_without_value", 0));
  else if (found->second.age < gate_value_grace) // a new leader counts from 0
    result.unchanged = true;
  else
    result.values.push_back(measured(monitor_kind::task_queue, "gate_without_value", 1,
                                     found->second.metric + " has no value, so the gate keeps its state; compare the "
                                                            "name with the resources in `overwatch monitors show`"));
  return result;
}

} // namespace

std::vector<probe_finding> gates_without_value::find(const caf::expected<gate_readings_reply>& reply, timestamp now) {
  if (reply)
    for (const auto& [name, x] : reply->gates)
      if (!x.value && x.age >= gate_value_grace)
        last_bad_[name] = now;
  std::vector<probe_finding> result;
  for (auto i = last_bad_.begin(); i != last_bad_.end();) {
    result.push_back(finding_of_gate(i->first, reply));
    i = std::chrono::abs(now - i->second) > recovered_gate_stays ? last_bad_.erase(i) : std::next(i);
  }
  return result;
}

} // namespace overwatch::monitors
