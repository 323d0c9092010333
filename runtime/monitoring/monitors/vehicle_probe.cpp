#include "config/text/json_member.hpp"
#include "config/text/strings.hpp"
#include "messages/error_code.hpp"
#include "runtime/monitoring/monitors/kinds.hpp"
#include "runtime/monitoring/monitors/metrics.hpp"
#include "runtime/monitoring/monitors/options.hpp"
#include "runtime/tasks/obd2/bus_call.hpp"
#include "runtime/tasks/obd2/bus_operations.hpp"
#include "runtime/vehicles/protocol/readings.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

namespace overwatch::monitors {

namespace {

namespace json = boost::json;
using obd2::named_number;
using obd2::stored_codes;
using std::chrono::steady_clock;
using vehicles::connection;

constexpr double usual_floor = 12.0;                    // volts
constexpr auto longest_busy = std::chrono::minutes{30}; // that a task may have the adapter

/// One vehicle, from look to look. A conversation may take longer than a look: then the next one takes what it brings.
class watched_vehicle {
public:
  watched_vehicle(std::string name, const vehicle_settings& x, const monitor_definition& monitor)
    : name_{std::move(name)}, values_{list_option(monitor, "values")},
      codes_every_{duration_option(monitor, "codes-every")}, may_be_away_{flag_option(monitor, "may-be-away")} {
    terms_.adapter = x.adapter;
    terms_.pid_files = x.pid_files;
    terms_.least_volts = x.least_volts > 0 ? x.least_volts : usual_floor;
    // Connecting takes longer than reading: the adapter is kept from one look to the next.
    if (monitor.interval <= std::chrono::minutes{1})
      terms_.stay_connected = monitor.interval + monitor.timeout;
  }

  void begin(obd2::buses& adapters) {
    if (call_)
      return;
    begun_ = steady_clock::now();
    call_.emplace(adapters, obd2::bus_request{terms_, reading(), obd2::no_deadline, {}});
  }

  void end(steady_clock::time_point until, std::vector<probe_finding>& out) {
    auto left = std::chrono::duration_cast<milliseconds>(until - steady_clock::now());
    auto how = call_->wait_for(std::max(left, milliseconds{0}));
    auto waits = false; // for a task that has the adapter
    if (how) {
      call_.reset();
      take(*how);
    } else if (steady_clock::now() - begun_ > longest_busy) {
      newest_ = unreachable("the adapter has been busy for " + std::to_string(longest_busy.count()) + " minutes");
    } else if (!newest_) {
      return; // the first conversation goes on
    } else {
      waits = true;
    }
    if (newest_) {
      out.push_back(*newest_);
      out.back().unchanged = waits;
    }
    for (const auto& [code, meaning] : codes_) {
      probe_finding x;
      x.resource_id = name_ + '/' + code;
      x.problem = meaning.empty() ? "manufacturer-specific code: see the vehicle's service manual" : meaning;
      x.unchanged = waits;
      out.push_back(std::move(x));
    }
  }

private:
  /// Values, and codes when they may be others than before.
  obd2::check_operation reading() const {
    auto is_due = !codes_read_ || (codes_every_.count() > 0 && steady_clock::now() - *codes_read_ >= codes_every_);
    return {values_, is_due, count_};
  }

  probe_finding unreachable(std::string why) const {
    probe_finding x;
    x.resource_id = name_;
    x.problem = std::move(why);
    x.unreachable = true;
    return x;
  }

  void take(const vehicles::session_outcome& how) {
    if (how.state == connection::no_adapter || how.state == connection::lost) {
      newest_ = may_be_away_ ? std::nullopt : std::optional{unreachable(how.problem)};
      return;
    }
    probe_finding x;
    x.resource_id = name_;
    for (const auto& [name, entry] : how.result)
      if (auto number = named_number(how.result, {name.data(), name.size()})) {
        auto value = measured(monitor_kind::vehicle, {name.data(), name.size()}, number);
        value.unit = text_in(entry.get_object(), "unit");
        x.values.push_back(std::move(value));
      }
    // A resource has a limited number of metrics, and the standard ones have the default thresholds.
    std::stable_partition(x.values.begin(), x.values.end(),
                          [](const auto& value) { return !vehicles::is_custom_value(value.metric); });
    // A vehicle that is parked is well. What it said of its codes still holds: nothing clears them meanwhile.
    if (how.state == connection::connected || how.state == connection::no_power || how.state == connection::no_answer)
      x.problem = how.problem;
    newest_ = std::move(x);
    if (how.state != connection::connected)
      return;
    count_ = named_number(how.result, stored_codes);
    if (const auto* codes = how.result.if_contains("diagnostic_codes"); codes != nullptr && codes->is_array()) {
      codes_read_ = steady_clock::now();
      codes_.clear();
      for (const auto& code : codes->get_array())
        if (const auto* one = code.if_object())
          codes_[text_in(*one, "code")] = text_in(*one, "description");
    }
  }

  const std::string name_;
  const std::vector<std::string> values_;
  const milliseconds codes_every_;
  const bool may_be_away_;
  obd2::call_terms terms_;
  std::optional<obd2::bus_call> call_;
  steady_clock::time_point begun_;
  std::optional<probe_finding> newest_;
  std::map<std::string, std::string> codes_; // with their meanings
  std::optional<double> count_;              // as the vehicle counted them
  std::optional<steady_clock::time_point> codes_read_;
};

/// The vehicles of a node, or one of them. Each stored code is a resource of its own, so each raises an alert.
class vehicle_probe : public probe {
public:
  vehicle_probe(const monitor_definition& x, const vehicle_access& access) : adapters_{access.adapters} {
    for (const auto& [name, settings] : access.vehicles)
      if (x.target.empty() || x.target == name)
        vehicles_.push_back(std::make_unique<watched_vehicle>(name, settings, x));
  }

  std::vector<probe_finding> look(milliseconds limit) override {
    auto until = steady_clock::now() + limit * 9 / 10;
    std::vector<probe_finding> result;
    for (auto& x : vehicles_)
      x->begin(*adapters_);
    for (auto& x : vehicles_)
      x->end(until, result);
    return result;
  }

private:
  const std::shared_ptr<obd2::buses> adapters_;
  std::vector<std::unique_ptr<watched_vehicle>> vehicles_;
};

} // namespace

made_probe make_vehicle_probe(const monitor_definition& x, const vehicle_access& access) {
  for (const auto& name : list_option(x, "values"))
    if (!vehicles::is_known_value(name) && !vehicles::is_custom_value(name)) // the files may be on another node
      return wrong_option(x, "values",
                          "a comma-separated list of names from `overwatch vehicles values`: " + name + " is unknown");
  if (access.are_all && access.vehicles.count(x.target) == 0 && !(x.target.empty() && !access.vehicles.empty())) {
    const auto names = strings::join_keys(access.vehicles, ", ");
    return wrong_target(x, names.empty()
                             ? "a configured vehicle, but there are none; add one, as in vehicles { van { adapter "
                               "= \"tcp:192.168.0.10:35000\" } }"
                             : "a configured vehicle: " + names + ", or empty for all of them");
  }
  return std::unique_ptr<probe>{std::make_unique<vehicle_probe>(x, access)};
}

} // namespace overwatch::monitors
