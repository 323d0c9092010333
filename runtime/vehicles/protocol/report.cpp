#include "runtime/vehicles/protocol/report.hpp"

#include "config/text/strings.hpp"
#include "runtime/vehicles/protocol/custom_values.hpp"
#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/protocol/readings.hpp"
#include "runtime/vehicles/protocol/uds_channel.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <map>
#include <numeric>
#include <string>
#include <utility>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t values_frozen = 0x02;
constexpr uint8_t vehicle_information = 0x09;
constexpr uint8_t status = 0x01;            ///< since codes were cleared
constexpr uint8_t status_this_drive = 0x41; ///< since the engine was started
constexpr uint8_t frozen_code = 0x02;
constexpr uint8_t most_frames = 8;

std::string time_text(std::chrono::system_clock::time_point x) {
  const auto seconds = std::chrono::system_clock::to_time_t(x);
  const auto fraction = std::chrono::duration_cast<std::chrono::microseconds>(x.time_since_epoch()).count() % 1000000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char day[32];
  char text[48];
  day[std::strftime(day, sizeof(day), "%Y-%m-%dT%H:%M:%S", &parts)] = '\0';
  std::snprintf(text, sizeof(text), "%s.%06dZ", day, static_cast<int>(fraction));
  return text;
}

std::string meaning_of(const std::string& code) {
  if (auto known = description_of(code); !known.empty())
    return known;
  // P1, P30 to P33, and the second digits 1 and 2 of the other letters are the makers' own.
  const auto is_makers = code.size() == 5 && (code[0] == 'P' ? code[1] == '1' || (code[1] == '3' && code[2] < '4')
                                                             : code[1] == '1' || code[1] == '2');
  return is_makers ? "manufacturer-specific code: see the vehicle's service manual"
                   : "generic code; no description is available";
}

/// Some adapters do not tell which unit it was.
void add_unit(boost::json::object& out, uint32_t unit) {
  if (unit != 0)
    out["unit"] = unit_text(unit);
}

/// What is found out piece by piece, and belongs to one control unit.
class unit_table {
public:
  boost::json::object& operator[](uint32_t unit) {
    auto& result = units_[unit];
    add_unit(result, unit);
    return result;
  }

  boost::json::array take() {
    boost::json::array result;
    for (auto& x : units_)
      if (!x.second.empty())
        result.emplace_back(std::move(x.second));
    return result;
  }

private:
  std::map<uint32_t, boost::json::object> units_;
};

/// Puts the readings of one message into `values`, those that are there already into `others` if it is given.
void add_readings(const bytes& message, boost::json::object& values, boost::json::object& units,
                  boost::json::object* others) {
  for (auto& x : readings_of(message)) {
    if (!x.unit.empty())
      units[x.name] = x.unit;
    if (!values.contains(x.name))
      values[x.name] = std::move(x.value);
    else if (others != nullptr)
      (*others)[x.name] = std::move(x.value);
  }
}

/// {"misfire": true, ...}: what several units watch is ready when it is in all of them.
void add_readiness(const readiness_report& x, boost::json::object& out) {
  for (const auto& monitor : x.monitors) {
    auto* known = out.if_contains(monitor.monitor);
    out[monitor.monitor] = monitor.ready && (known == nullptr || known->get_bool());
  }
}

/// Which parameters service 09 has; empty: nobody says so, and each has to be tried.
std::vector<uint8_t> announced_information(conversation& with) {
  std::vector<uint8_t> result;
  for (const auto& x : with.ask({vehicle_information, 0})) {
    if (is_answer(x, vehicle_information) && x.message.size() >= 6 && x.message[1] == 0) {
      // Older buses count their messages first.
      bytes mask{values_now + 0x40, 0};
      mask.insert(mask.end(), x.message.end() - 4, x.message.end());
      const auto some = supported_parameters(mask);
      result.insert(result.end(), some.begin(), some.end());
    }
  }
  return result;
}

/// `42 0C 00 ...`
bool is_frozen(const unit_answer& x, uint8_t parameter, uint8_t frame) {
  return is_answer(x, values_frozen) && x.message.size() > 3 && x.message[1] == parameter && x.message[2] == frame;
}

class report_reader {
public:
  explicit report_reader(conversation& with) : with_{with} {}

  boost::json::object read() {
    out_["connection_status"] = name_of(connection::connected);
    out_["timestamp"] = time_text(std::chrono::system_clock::now());
    with_.forget_parameters();
    const auto is_there = with_.connect();
    add_text("adapter", with_.adapter().adapter());
    if (with_.volts())
      out_[battery_voltage] = *with_.volts();
    if (is_there) {
      add_text("protocol", with_.adapter().protocol());
      with_.tell(15, "reading trouble codes");
      read_status();
      read_codes_and_frames();
      with_.tell(40, "reading vehicle information");
      read_identity();
      read_values();
      with_.end_if_all_rejected();
      note_missing_data();
      finish();
    }
    if (with_.state() != connection::connected) {
      out_["connection_status"] = name_of(with_.state());
      out_["problem"] = with_.problem();
    }
    with_.tell(100, is_there ? "report complete" : "no vehicle found");
    return std::move(out_);
  }

private:
  void add_text(const char* key, const std::string& text) {
    if (!text.empty())
      out_[key] = text;
  }

  void read_status() {
    for (const auto parameter : {status, status_this_drive}) {
      if (parameter != status && !with_.is_announced(parameter))
        continue;
      boost::json::object ready;
      for (const auto& x : with_.read_parameters({parameter})) {
        if (const auto report = readiness_of(x.message)) {
          add_readiness(*report, ready);
          if (parameter == status) {
            has_status_ = true;
            has_lamp_ = has_lamp_ || report->lamp;
            codes_ += report->codes;
          }
        }
      }
      if (!ready.empty())
        out_[parameter == status ? "readiness" : "readiness_this_drive"] = std::move(ready);
    }
    if (has_status_)
      out_["malfunction_lamp"] = has_lamp_;
  }

  void read_codes_and_frames() {
    read_all_codes(with_, out_);
    // Older units without codes keep silent; the count then says that there are none.
    if (!out_.contains("diagnostic_codes") && has_status_ && codes_ == 0 && with_.state() == connection::connected)
      out_["diagnostic_codes"] = boost::json::array{};
    check_count();
    read_frames();
  }

  /// A lost code is the worst that a report can have: the units also say how many they have.
  void check_count() {
    const auto* stored = out_.if_contains("diagnostic_codes");
    if (stored == nullptr || stored->get_array().size() >= codes_)
      return;
    if (auto again = read_codes(with_, code_kind::stored); again && again->size() > stored->get_array().size())
      out_["diagnostic_codes"] = std::move(*again);
    const auto count = out_["diagnostic_codes"].get_array().size();
    if (count < codes_) {
      notes_.emplace_back("the ECUs count " + std::to_string(codes_) + " stored trouble codes but returned " +
                          std::to_string(count));
    }
  }

  /// Values at the moment that a code was stored. Frame 0 is that of the first code; few vehicles keep more.
  void read_frames() {
    boost::json::array frames;
    bool is_known = false;
    for (uint8_t frame = 0; frame < most_frames; ++frame) {
      std::map<uint32_t, boost::json::object> found;
      for (const auto& x : with_.ask({values_frozen, frozen_code, frame})) {
        if (is_frozen(x, frozen_code, frame) && x.message.size() >= 5) {
          is_known = true;
          if (const auto code = static_cast<uint16_t>(x.message[3] << 8 | x.message[4]); code != 0)
            found[x.unit] = {{"frame", frame}, {"code", code_of(code)}, {"live_data", boost::json::object{}}};
        }
      }
      if (found.empty())
        break;
      read_frame(frame, found);
      bool is_new = false; // some units have one frame, whatever number they are asked for
      for (auto& x : found) {
        add_unit(x.second, x.first);
        const auto is_same = std::any_of(frames.begin(), frames.end(), [&](const boost::json::value& known) {
          auto other = x.second;
          other["frame"] = known.at("frame");
          return known == other;
        });
        if (!is_same) {
          is_new = true;
          frames.emplace_back(std::move(x.second));
        }
      }
      if (!is_new)
        break;
    }
    if (is_known)
      out_["freeze_frames"] = std::move(frames);
  }

  /// The values of all units' frames with this number.
  void read_frame(uint8_t frame, std::map<uint32_t, boost::json::object>& found) {
    std::vector<uint8_t> parameters;
    bool more = true;
    for (unsigned mask = 0; more && mask < 0x100; mask += 0x20) {
      more = false;
      for (const auto& x : with_.ask({values_frozen, static_cast<uint8_t>(mask), frame})) {
        if (!is_frozen(x, static_cast<uint8_t>(mask), frame) || x.message.size() < 7)
          continue;
        bytes now{values_now + 0x40, x.message[1]};
        now.insert(now.end(), x.message.begin() + 3, x.message.begin() + 7);
        for (const auto id : supported_parameters(now)) {
          more = more || id == mask + 0x20;
          if (id % 0x20 != 0 && id != frozen_code &&
              std::find(parameters.begin(), parameters.end(), id) == parameters.end())
            parameters.push_back(id);
        }
      }
    }
    for (const auto id : parameters) {
      for (const auto& x : with_.ask({values_frozen, id, frame})) {
        const auto known = found.find(x.unit);
        if (known != found.end() && is_frozen(x, id, frame))
          add_readings(x.message, known->second["live_data"].get_object(), units_, nullptr);
      }
    }
  }

  void read_identity() {
    constexpr uint8_t vin = 0x02;
    constexpr uint8_t calibration_ids = 0x04;
    constexpr uint8_t calibration_numbers = 0x06;
    constexpr uint8_t name = 0x0A;
    const auto announced = announced_information(with_);
    for (const auto parameter : {vin, calibration_ids, calibration_numbers, name}) {
      if (!announced.empty() && std::find(announced.begin(), announced.end(), parameter) == announced.end())
        continue;
      for (const auto& x : with_.ask({vehicle_information, parameter})) {
        if (!is_answer(x, vehicle_information) || x.message.size() < 4 || x.message[1] != parameter)
          continue;
        if (parameter == vin) {
          take_vin(x.unit, text_of_information(x.message));
        } else if (parameter == name) {
          if (const auto text = text_of_information(x.message); !text.empty())
            control_units_[x.unit]["name"] = text;
        } else if (const auto texts = texts_of_information(x.message); !texts.empty()) {
          control_units_[x.unit][parameter == calibration_ids ? "calibration_ids" : "calibration_numbers"] =
            boost::json::array(texts.begin(), texts.end());
        }
      }
    }
  }

  void take_vin(uint32_t unit, const std::string& text) {
    if (text.empty())
      return;
    const auto who = "ECU " + unit_text(unit);
    if (!is_vin(text)) {
      notes_.emplace_back(who + " reports `" + text + "`, which is not a valid VIN");
    } else if (!out_.contains("vin")) {
      out_["vin"] = text;
      with_.memory().vin = text;
    } else if (text != with_.memory().vin) {
      notes_.emplace_back(who + " reports a different VIN, " + text + ": it may come from another vehicle");
    }
  }

  void read_values() {
    std::vector<uint8_t> parameters;
    for (const auto& unit : with_.memory().parameters) {
      control_units_[unit.first];
      for (const auto id : unit.second)
        if (id != status && id != status_this_drive && id != frozen_code)
          parameters.push_back(id);
    }
    std::sort(parameters.begin(), parameters.end());
    parameters.erase(std::unique(parameters.begin(), parameters.end()), parameters.end());
    boost::json::object values;
    constexpr size_t some = 18; // old vehicles need seconds for these
    for (size_t at = 0; at < parameters.size(); at += some) {
      with_.tell(55 + 44.0 * static_cast<double>(at) / static_cast<double>(parameters.size()), "reading live data");
      const auto begin = parameters.begin() + static_cast<std::ptrdiff_t>(at);
      const auto end = begin + static_cast<std::ptrdiff_t>(std::min(some, parameters.size() - at));
      for (const auto& x : with_.read_parameters({begin, end}))
        take_value(x, values);
    }
    read_custom(values);
    if (!values.empty())
      out_["live_data"] = std::move(values);
  }

  void read_custom(boost::json::object& values) {
    const auto& defined = with_.pids();
    if (with_.is_custom_only())
      notes_.emplace_back("no ECU responds to standard OBD2 requests: only user-defined PIDs were read");
    auto problems = defined.errors;
    std::vector<size_t> all(defined.pids.size());
    std::iota(all.begin(), all.end(), size_t{0});
    std::map<std::string, std::vector<std::string>> missing; // names by cause
    for (const auto& x : read_custom_values(with_, all)) {
      if (!x.number) {
        missing[x.problem].push_back(x.pid->name);
        continue;
      }
      values[x.pid->name] = *x.number;
      if (!x.pid->unit.empty())
        units_[x.pid->name] = x.pid->unit;
    }
    for (const auto& [cause, names] : missing)
      problems.push_back("no value for " + names.front() +
                         (names.size() > 1 ? " and " + std::to_string(names.size() - 1) + " more: " : ": ") + cause);
    problems.insert(problems.end(), defined.warnings.begin(), defined.warnings.end());
    constexpr size_t max_notes = 20;
    for (size_t i = 0; i < std::min(problems.size(), max_notes); ++i)
      notes_.emplace_back(problems[i]);
    if (problems.size() > max_notes)
      notes_.emplace_back(std::to_string(problems.size() - max_notes) + " more notes on user-defined PIDs are omitted");
  }

  void take_value(const unit_answer& x, boost::json::object& values) {
    boost::json::object others;
    add_readings(x.message, values, units_, &others);
    for (auto& other : others) {
      auto& own = control_units_[x.unit]["live_data"];
      (own.is_object() ? own.get_object() : own.emplace_object())[other.key()] = std::move(other.value());
    }
    if (x.message[1] == engine_speed && x.message.size() >= 4)
      stands_still_ = stands_still_.value_or(true) && x.message[2] == 0 && x.message[3] == 0;
  }

  void note_missing_data() {
    const auto rejection = with_.rejection_of(static_cast<uint8_t>(code_kind::stored));
    if (!rejection.empty() && !out_.contains("diagnostic_codes"))
      notes_.emplace_back("the stored trouble codes could not be read: " + rejection);
    const auto requests = strings::join(with_.unreadable(), ", ", hex_text);
    if (!requests.empty())
      notes_.emplace_back("the report is incomplete: the adapter's replies to these requests were garbled: " +
                          requests);
  }

  void finish() {
    if (with_.adapter().protocol().find(uds_suffix) != std::string::npos)
      notes_.emplace_back(
        "the vehicle uses J1979-2 (OBDonUDS), which is only partly supported: readiness monitors are not read");
    constexpr double charging = 13.2; ///< volts; a battery alone has less
    if (stands_still_.value_or(false) && with_.volts().value_or(0) >= charging)
      notes_.emplace_back(
        "the engine is off but the battery is charging: this is a hybrid in READY mode, or a charger is connected");
    if (!units_.empty())
      out_["units"] = std::move(units_);
    if (auto all = control_units_.take(); !all.empty())
      out_["control_units"] = std::move(all);
    if (!notes_.empty())
      out_["notes"] = std::move(notes_);
  }

  conversation& with_;
  boost::json::object out_;
  boost::json::object units_; ///< of readings
  boost::json::array notes_;
  unit_table control_units_;
  bool has_status_ = false;
  bool has_lamp_ = false;
  unsigned codes_ = 0; ///< as the units count them
  std::optional<bool> stands_still_;
};

} // namespace

std::optional<boost::json::array> read_codes(conversation& with, code_kind kind) {
  const auto service = static_cast<uint8_t>(kind);
  std::optional<boost::json::array> result;
  for (const auto& x : with.ask({service})) {
    if (!is_answer(x, service))
      continue;
    auto& all = result ? *result : result.emplace();
    for (const auto& code : codes_of(x.message, with.is_can())) {
      boost::json::object entry{{"code", code}, {"description", meaning_of(code)}};
      add_unit(entry, x.unit);
      if (std::find(all.begin(), all.end(), entry) == all.end())
        all.emplace_back(std::move(entry));
    }
  }
  return result;
}

void read_all_codes(conversation& with, boost::json::object& out) {
  for (const auto& [key, kind] : {std::pair{"diagnostic_codes", code_kind::stored},
                                  {"pending_codes", code_kind::pending},
                                  {"permanent_codes", code_kind::permanent}})
    if (auto codes = read_codes(with, kind))
      out[key] = std::move(*codes);
}

boost::json::object read_report(conversation& with) { return report_reader{with}.read(); }

} // namespace overwatch::vehicles
