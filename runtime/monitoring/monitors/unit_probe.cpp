#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/monitoring/monitors/process_meter.hpp"
#include "runtime/monitoring/monitors/unit_verdict.hpp"
#include "runtime/platform/system/system_program.hpp"

#include <poll.h>

#include <algorithm>

namespace overwatch::monitors {

namespace {

caf::expected<std::vector<unit_state>> show_units(const std::vector<std::string>& names, milliseconds limit) {
  std::vector<std::string> argv{"systemctl", "show", "--all", "--property", unit_properties, "--"};
  argv.insert(argv.end(), names.begin(), names.end());
  const auto answer = ask_program(-1, std::move(argv), limit);
  if (!answer.problem.empty() || answer.exit_status != 0)
    return make_error(ec::unavailable, answer.problem.empty() ? "systemctl: " + answer.complaint() : answer.problem);
  return parse_units(answer.output);
}

using units_by_name = std::map<std::string, unit_state>;

/// The units of those timers that have fired, read with one call.
caf::expected<units_by_name> show_triggered_units(const std::vector<unit_state>& units, milliseconds limit) {
  units_by_name result;
  std::vector<std::string> names;
  for (const auto& x : units)
    if (!x.starts.empty() && x.triggered_at.count() > 0 && result.try_emplace(x.starts).second)
      names.push_back(x.starts);
  if (names.empty())
    return result;
  auto triggered = show_units(names, limit);
  if (!triggered)
    return std::move(triggered.error());
  if (triggered->size() != names.size())
    return make_error(ec::unavailable, "systemctl did not report all units that the timers start");
  for (size_t i = 0; i < names.size(); ++i)
    result[names[i]] = std::move((*triggered)[i]);
  return result;
}

/// Checks a systemd unit, or each one that matches a pattern. systemd's state gives the verdict.
class unit_probe : public probe {
public:
  unit_probe(const monitor_definition& x, std::shared_ptr<process_table> table)
    : target_{x.target}, is_pattern_{x.target.find_first_of("*?[") != std::string::npos},
      may_be_idle_{number_option(x, "least") == 0}, least_{x.options.contains("least")
                                                             ? static_cast<size_t>(number_option(x, "least"))
                                                             : 0},
      table_{std::move(table)}, new_meter_{x} {}

  std::vector<probe_finding> look(milliseconds limit) override {
    const auto until = std::chrono::steady_clock::now() + limit / 2;
    auto units = show_units({target_}, limit * 3 / 5);
    if (!units)
      return without_data(describe(units.error()).message);
    if (is_pattern_) // systemd also lists the missing units that others refer to
      units->erase(std::remove_if(units->begin(), units->end(),
                                  [](const auto& x) { return x.load != "loaded" && x.state == "inactive"; }),
                   units->end());
    const auto triggered = show_triggered_units(*units, limit / 4);
    if (!triggered)
      return without_data(describe(triggered.error()).message);
    const auto list = read_processes(*units, limit);
    auto before = std::exchange(known_, {});
    std::vector<probe_finding> result;
    for (const auto& unit : *units) {
      const auto& id = is_pattern_ ? unit.id : target_;
      known_.insert(before.extract(id));
      auto& memory = known_.try_emplace(id, unit_memory{new_meter_, {}}).first->second;
      auto& finding =
        result.emplace_back(finding_of(unit, *triggered, std::exchange(memory.restarts, unit.restarts), limit));
      finding.resource_id = id;
      if (finding.unreachable)
        continue;
      const auto chosen =
        is_unit_running(unit) ? processes_of_group(unit.control_group, unit.main, *list) : chosen_processes{};
      if (!memory.meter.baseline())
        memory.meter.set_baseline(before_);
      memory.meter.measure(finding, chosen, list, until);
      if (finding.problem.empty() && !finding.undecided)
        finding.problem = too_few_processes(id, chosen.all.size(), least_);
    }
    before_ = list;
    if (result.empty())
      result.push_back({target_, {}, "no unit matches " + target_});
    return result;
  }

private:
  struct unit_memory {
    process_meter meter;
    std::optional<uint64_t> restarts;
  };

  // The list is read after systemd's state, so that it has the processes of a unit that has just started.
  process_list_ptr read_processes(const std::vector<unit_state>& units, milliseconds limit) {
    auto list = table_->read();
    if (!before_ && std::ranges::any_of(units, is_unit_running)) {
      before_ = table_->read(milliseconds{0});
      ::poll(nullptr, 0, static_cast<int>(std::min(least_cpu_span, limit / 5).count()));
    }
    const auto is_newer = [&list](const unit_state& x) {
      return std::max(x.started_at, x.active_at) > list->time.time_since_epoch() ||
             (x.main != 0 && !list->processes.contains(x.main));
    };
    const auto is_outdated =
      least_ > 0 || std::ranges::any_of(units, is_newer) || (before_ && list->time - before_->time < least_cpu_span);
    return is_outdated ? table_->read(milliseconds{0}) : list;
  }

  probe_finding finding_of(const unit_state& unit, const units_by_name& triggered,
                           std::optional<uint64_t> restarts_before, milliseconds limit) const {
    const auto now =
      std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::steady_clock::now().time_since_epoch());
    auto verdict = evaluate_unit(unit, {now, restarts_before, may_be_idle_});
    // Debian's postgresql.service only groups its instances, and stays active when they fail.
    if (verdict.health == unit_health::good && unit.step == "exited" && !unit.parts.empty()) {
      const auto parts = show_units(unit.parts, limit / 4);
      if (!parts)
        return {{}, {}, describe(parts.error()).message, true};
      for (const auto& part : *parts)
        if (auto other = evaluate_unit(part, {now, {}, may_be_idle_});
            other.health != unit_health::good && verdict.health != unit_health::bad)
          verdict = std::move(other);
    }
    if (const auto started = triggered.find(unit.starts);
        verdict.health == unit_health::good && started != triggered.end())
      verdict = evaluate_timer(unit, started->second, now);
    probe_finding result{{}, {}, std::move(verdict.reason)};
    result.undecided = verdict.health == unit_health::undecided;
    return result;
  }

  // The units of the previous check must not seem to be gone.
  std::vector<probe_finding> without_data(const std::string& problem) const {
    std::vector<probe_finding> result;
    result.reserve(known_.size());
    for (const auto& entry : known_)
      result.push_back({entry.first, {}, problem, true});
    if (result.empty())
      result.push_back({target_, {}, problem, true});
    return result;
  }

  const std::string target_;
  const bool is_pattern_;
  const bool may_be_idle_;
  const size_t least_; // 0 unless the monitor sets it, because many units have no processes
  const std::shared_ptr<process_table> table_;
  const process_meter new_meter_;
  process_list_ptr before_;
  std::map<std::string, unit_memory> known_; // by resource id
};

} // namespace

std::unique_ptr<probe> make_unit_probe(const monitor_definition& x, std::shared_ptr<process_table> table) {
  return std::make_unique<unit_probe>(x, std::move(table));
}

} // namespace overwatch::monitors
