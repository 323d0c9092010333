#include "runtime/vehicles/protocol/session.hpp"

#include "runtime/vehicles/protocol/custom_values.hpp"
#include "runtime/vehicles/protocol/readings.hpp"
#include "runtime/vehicles/protocol/report.hpp"
#include "runtime/vehicles/protocol/session_conversation.hpp"

#include <algorithm>
#include <utility>

#include <poll.h>

namespace overwatch::vehicles {

namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

/// What most want to see, as far as the vehicle has it.
constexpr uint8_t usual_parameters[] = {0x0C, 0x0D, 0x04, 0x05, 0x11, 0x0F, 0x0A, 0x2F};

/// A value that some vehicles report only in a newer parameter, which has one reading for each sensor. The value is
/// then the highest of these readings.
struct second_source {
  std::string_view name;
  uint8_t usual = 0;
  uint8_t parameter = 0;
};
constexpr second_source second_sources[] = {{"coolant_temp", 0x05, 0x67}, {"intake_temp", 0x0F, 0x68}};

/// The supply voltage of a control unit. It stands in for the battery's if the adapter cannot measure that.
constexpr uint8_t module_voltage = 0x42;

/// Null unless the vehicle lacks the parameter `usual` and has its second source.
const second_source* second_source_of(uint8_t usual, const conversation& with) {
  for (const auto& x : second_sources)
    if (x.usual == usual && !with.is_announced(usual) && with.is_announced(x.parameter))
      return &x;
  return nullptr;
}

/// A reading that somebody wants.
struct wanted {
  std::string name; ///< empty: all of the parameter
  uint8_t parameter = 0;
};

/// Names as they are asked for: of one reading, or ids, which mean all that the parameter has.
struct wish {
  std::vector<wanted> readings;
  std::vector<uint8_t> parameters; ///< each once
  std::vector<second_source> substitutes;
  std::vector<size_t> custom; ///< positions among the user-defined PIDs
  bool volts = false;
  std::string problem;

  void add(std::string name, uint8_t parameter) {
    readings.push_back({std::move(name), parameter});
    ask_for(parameter);
  }

  void add(const second_source& x) {
    substitutes.push_back(x);
    ask_for(x.parameter);
  }

  void ask_for(uint8_t parameter) {
    if (std::find(parameters.begin(), parameters.end(), parameter) == parameters.end())
      parameters.push_back(parameter);
  }

  /// Whether no unit says that it has anything of it.
  bool is_lacking(const conversation& with) const {
    return std::none_of(parameters.begin(), parameters.end(), [&](uint8_t x) { return with.is_announced(x); });
  }

  bool has(const reading& x, uint8_t parameter) const {
    return std::any_of(readings.begin(), readings.end(), [&](const wanted& one) {
      return one.parameter == parameter && (one.name.empty() || one.name == x.name);
    });
  }
};

wish wish_of(const std::vector<std::string>& names, const conversation& with) {
  wish result;
  const auto& pids = with.pids().pids;
  if (names.empty()) {
    for (size_t i = 0; i < std::min(pids.size(), max_default_pids); ++i)
      result.custom.push_back(i);
    result.volts = true;
    for (const auto id : usual_parameters)
      if (with.is_announced(id))
        result.add({}, id);
      else if (const auto* second = second_source_of(id, with))
        result.add(*second);
  }
  for (const auto& name : names) {
    if (name == battery_voltage) {
      result.volts = true;
    } else if (const auto* known = find_parameter(name)) {
      if (const auto* second = second_source_of(known->id, with); second != nullptr && second->name == name)
        result.add(*second);
      else
        result.add(is_parameter_id(name) ? std::string{} : name, known->id);
    } else if (const auto pid = std::find_if(pids.begin(), pids.end(), [&](const auto& x) { return x.name == name; });
               pid != pids.end()) {
      result.custom.push_back(static_cast<size_t>(pid - pids.begin()));
    } else if (is_custom_value(name)) {
      result.problem =
        "unknown value `" + name + "`: " +
        (with.pids().errors.empty() ? "`overwatch vehicles values --pids FILE` lists the values of a PID file"
                                    : with.pids().errors.front());
    } else {
      result.problem =
        "unknown value `" + name + "`: `live_data` in a report lists the values that this vehicle supports";
    }
  }
  return result;
}

boost::json::object voltage_of(double volts) { return {{"value", volts}, {"unit", "V"}}; }

void keep_highest(boost::json::object& values, std::string_view name, const reading& x) {
  if (!x.value.is_double())
    return;
  if (auto& entry = values[name]; entry.is_null() || entry.at("value").as_double() < x.value.get_double())
    entry = boost::json::object{{"value", x.value}, {"unit", x.unit}};
}

boost::json::object read_once(conversation& with, const wish& what) {
  boost::json::object result;
  for (const auto& x : with.read_parameters(what.parameters)) {
    const auto parameter = x.message[1];
    for (auto& one : readings_of(x.message)) {
      for (const auto& second : what.substitutes)
        if (second.parameter == parameter)
          keep_highest(result, second.name, one);
      if (result.contains(one.name) || !what.has(one, parameter))
        continue;
      boost::json::object entry{{"value", std::move(one.value)}};
      if (!one.unit.empty())
        entry["unit"] = one.unit;
      if (!with.is_announced(parameter))
        entry["announced"] = false;
      result[one.name] = std::move(entry);
    }
  }
  if (what.volts && with.state() == connection::connected) {
    if (const auto volts = with.adapter().volts())
      result[battery_voltage] = voltage_of(*volts);
    else if (with.is_announced(module_voltage))
      for (const auto& x : with.read_parameters({module_voltage}))
        for (const auto& one : readings_of(x.message))
          keep_highest(result, battery_voltage, one);
  }
  for (const auto& x : read_custom_values(with, what.custom)) {
    if (!x.number)
      continue;
    boost::json::object entry{{"value", *x.number}};
    if (!x.pid->unit.empty())
      entry["unit"] = x.pid->unit;
    result[x.pid->name] = std::move(entry);
  }
  with.end_if_all_rejected();
  return result;
}

/// Looks ten times a second whether somebody stops it.
void wait_until(steady_clock::time_point end, const stop_check& is_stopped) {
  constexpr milliseconds look{100};
  for (auto now = steady_clock::now(); now < end && !is_stopped(); now = steady_clock::now()) {
    const auto rest = std::chrono::ceil<milliseconds>(end - now);
    ::poll(nullptr, 0, static_cast<int>(std::min(look, rest).count()));
  }
}

session_outcome outcome_of(const conversation& with, boost::json::object result = {}) {
  return {with.state(), with.problem(), std::move(result)};
}

} // namespace

session::session(std::unique_ptr<channel> to, vehicle_memory& memory, session_options options)
  : with_{std::make_unique<conversation>(std::move(to), memory, std::move(options))} {}

session::session(session&&) noexcept = default;
session::~session() = default;

void session::set_pids(pid_set pids) { with_->set_pids(std::move(pids)); }

boost::json::object session::diagnose() { return read_report(*with_); }

session_outcome session::read(const std::vector<std::string>& names) {
  if (!with_->connect()) {
    auto result = outcome_of(*with_);
    const auto is_wanted = names.empty() || std::find(names.begin(), names.end(), battery_voltage) != names.end();
    if (is_wanted && with_->volts())
      result.result[battery_voltage] = voltage_of(*with_->volts());
    return result;
  }
  const auto what = wish_of(names, *with_);
  if (!what.problem.empty())
    return {connection::connected, what.problem, {}};
  auto values = read_once(*with_, what);
  return outcome_of(*with_, std::move(values));
}

session_outcome session::watch(const std::vector<std::string>& names, const pace& x,
                               const std::function<void(const boost::json::object&)>& take) {
  if (!with_->connect())
    return outcome_of(*with_);
  const auto what = wish_of(names, *with_);
  if (!what.problem.empty())
    return {connection::connected, what.problem, {}};
  const auto& stop = with_->options().stop;
  const auto is_stopped = [&] { return stop && stop(); };
  const auto begin = steady_clock::now();
  int64_t count = 0;
  for (auto next = begin; !is_stopped() && (!x.lasting || next - begin <= *x.lasting) && with_->has_power_still();) {
    const auto values = read_once(*with_, what);
    if (with_->state() != connection::connected)
      break;
    if (count == 0 && values.empty() && what.is_lacking(*with_))
      return {connection::connected,
              "the vehicle supports none of the requested values: `live_data` in a report lists those that it supports",
              {}};
    take(values);
    ++count;
    // A slow vehicle leaves times out, it does not run behind them.
    const auto now = steady_clock::now();
    next = x.every.count() <= 0 ? now : next + x.every * ((now - next) / x.every + 1);
    if (x.lasting && next - begin > *x.lasting)
      break;
    wait_until(next, is_stopped);
  }
  auto result = outcome_of(*with_, {{"readings", count}});
  if (result.state == connection::stopped && is_stopped()) {
    result.state = connection::connected;
    result.problem.clear();
  }
  return result;
}

} // namespace overwatch::vehicles
