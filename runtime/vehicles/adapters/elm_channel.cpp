#include "runtime/vehicles/adapters/elm_channel.hpp"

#include "config/text/strings.hpp"
#include "runtime/vehicles/adapters/elm_route.hpp"
#include "runtime/vehicles/adapters/elm_search.hpp"
#include "runtime/vehicles/adapters/recording.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdio>
#include <utility>

namespace overwatch::vehicles::elm {

namespace {

using milliseconds = std::chrono::milliseconds;

constexpr int most_tries = 4;
constexpr int most_losses = 2; // of the line, while one question is asked
constexpr int most_waits = 10; // for a unit that says "wait"
constexpr milliseconds long_wait{1000};
constexpr double least_vehicle_volts = 6;

answers not_connected(connection state, std::string problem) { return {state, std::move(problem), {}}; }

answers stopped_answer() { return not_connected(connection::stopped, "the operation was stopped"); }

// Whether an answer is a single message on every bus: then the adapter may be told how many to wait for.
bool has_short_answer(const bytes& question) {
  constexpr uint8_t last_short_parameter = 0x64;
  return question.size() == 2 && question[0] == 0x01 && question[1] <= last_short_parameter;
}

// "Ask again, I am busy": 7F xx 21.
bool is_busy(const bytes& message) { return message.size() >= 3 && message[0] == refusal && message[2] == 0x21; }

// Takes out "wait" of units that said more after it.
void take_pending(std::vector<unit_answer>& units) {
  const auto all = units;
  auto has_more = [&](const unit_answer& x) {
    return std::any_of(all.begin(), all.end(),
                       [&](const unit_answer& y) { return y.unit == x.unit && !is_pending(y.message); });
  };
  units.erase(std::remove_if(units.begin(), units.end(),
                             [&](const unit_answer& x) { return is_pending(x.message) && has_more(x); }),
              units.end());
}

class elm_channel : public channel {
public:
  elm_channel(line_opener open, std::string place, stop_check stop, char chosen)
    : adapter_{std::move(open), std::move(place), stop}, stop_{std::move(stop)}, chosen_{chosen} {}

  answers connect(const std::string& protocol) override;
  bool connect_with(const question& greeting, const std::string& protocol) override;
  answers ask(const question& x) override;
  std::optional<double> volts() override;
  std::string adapter() const override { return adapter_.name(); }
  std::string protocol() const override { return connected_ ? vehicle_.protocol : std::string{}; }
  std::string raw(const std::string& line) override;

private:
  /// What the adapter or the vehicle can do besides, or has for a habit. Learned when it is first needed.
  struct habits {
    enum class ability : uint8_t { untried, works, lacks };

    ability counts = ability::untried; ///< `010C1`: it waits for so many answers
    ability aims = ability::untried;   ///< one unit is asked, not all
    bool odd_lengths = false;          ///< the vehicle's messages are so: nothing is lost
  };

  /// What came of one attempt.
  struct attempt {
    answer heard;
    reply::ending end = reply::ending::prompt;
    bool counted = false;
    bool aimed = false;
  };

  answers read(const question& x);
  answers tell_once(const question& x);
  answers ask_each(const question& x);

  attempt try_once(const question& x, bool plainly);
  attempt try_custom(const question& x);
  question greeting(std::optional<uint32_t> unit) const { return {vehicle_.greeting, unit, {}, 0, greeted_}; }
  void learn_habits(const attempt& heard, const attempt& unheard);
  bool aim(std::optional<uint32_t> unit);
  bool restore();
  bool greets();
  bool is_there(std::optional<uint32_t> unit);
  answers lost_vehicle() const;

  elm::adapter adapter_;
  stop_check stop_;
  char chosen_;
  bool connected_ = false;
  found_vehicle vehicle_;
  ecu_header greeted_; ///< the only ECU that responds to the greeting; empty: it goes to all
  route route_;
  habits habits_;
  std::optional<uint32_t> aimed_; ///< at whom the adapter's questions go; none: all units
  bool needs_set_up_ = false;     ///< the adapter has started anew, or was told things by `raw`
};

answers elm_channel::connect(const std::string& protocol) {
  connected_ = needs_set_up_ = false;
  aimed_.reset();
  habits_ = {};
  route_ = {};
  greeted_ = {};
  auto out = adapter_.open();
  if (out.state == connection::connected)
    out = find_vehicle(adapter_, chosen_, protocol, vehicle_);
  connected_ = out.state == connection::connected;
  if (connected_ && !vehicle_.shown.can())
    adapter_.set("ATAL"); // messages of more than 7 bytes, which some units send there
  return out;
}

bool elm_channel::connect_with(const question& greeting, const std::string& protocol) {
  constexpr char most_common = '6';
  const auto* remembered = find_protocol(protocol);
  auto number = remembered != nullptr && is_can(remembered->number) ? remembered->number : most_common;
  number = chosen_ == search_all ? number : chosen_;
  if (!is_can(number) || (greeting.header && !greeting.header.is_can()))
    return false;
  const auto& used = *find_protocol(number);
  vehicle_ = {number, std::string{used.name}, {}, greeting.message, {}, false};
  vehicle_.shown.speaks = used.speaks;
  greeted_ = greeting.header;
  if (!restore())
    return false;
  vehicle_.echoes = adapter_.say("ATI").echoed;
  for (int i = 0; i < 2 && !connected_; ++i) // the first frame may only wake the bus
    connected_ = greets();
  return connected_;
}

answers elm_channel::ask(const question& x) {
  if (!connected_)
    return not_connected(connection::lost, "not connected to the vehicle");
  if (x.header && !route::protocol_for(x.header, vehicle_.number))
    return {};
  return only_reads(x.message) ? read(x) : tell_once(x);
}

// As often as it takes until an answer is whole.
answers elm_channel::read(const question& x) {
  adapter_.wait_for(x.limit);
  auto losses = 0;
  auto said_nothing = false;
  auto garbled = false;
  auto waits = 0;
  std::optional<attempt> unheard; // in a way that the adapter may not know
  for (int i = 0; i < most_tries; ++i) {
    if (needs_set_up_ && !restore())
      return lost_vehicle();
    auto now = try_once(x, unheard.has_value());
    auto& heard = now.heard;
    if (now.end == reply::ending::stopped)
      return stopped_answer();
    if (now.end == reply::ending::gone || (now.end == reply::ending::silence && heard.units.empty())) {
      const auto is_open = restore();
      if (is_open && ++losses <= most_losses)
        continue;
      // Some clones hang whenever they are asked this, and answer all else.
      if (is_open && now.end == reply::ending::silence && greets())
        return {};
      return not_connected(connection::lost, "the connection to the adapter at " + adapter_.place() + " was lost");
    }
    auto whole = !heard.damaged && heard.said <= notice::no_data &&
                 (!heard.odd_length || habits_.odd_lengths || i > 0); // once more, whether it is always so
    if (whole && !heard.units.empty()) {
      habits_.odd_lengths = habits_.odd_lengths || heard.odd_length;
      learn_habits(now, unheard.value_or(attempt{}));
      auto waits_for_more = std::any_of(heard.units.begin(), heard.units.end(), [](const unit_answer& unit) {
        return is_pending(unit.message) || is_busy(unit.message);
      });
      if (!waits_for_more || ++waits > most_waits)
        return {connection::connected, {}, std::move(heard.units)};
      adapter_.wait_for(long_wait);
      adapter_.calm();
      --i;
      continue;
    }
    if (heard.said == notice::full && !x.unit && !x.header && vehicle_.shown.can() && vehicle_.units.size() > 1)
      return ask_each(x);
    using ability = habits::ability;
    if (!heard.damaged &&
        ((now.counted && habits_.counts == ability::untried) || (now.aimed && habits_.aims == ability::untried))) {
      unheard = now;
      continue;
    }
    if (whole && !heard.foreign) {
      if (said_nothing)
        return {};
      if (!is_there(x.unit))
        return lost_vehicle();
      said_nothing = true; // once more: a digit of the question may have been lost
      continue;
    }
    if (i > 0 && heard.said == notice::unknown) // the adapter cannot ask this
      return {};
    if (i > 0 && heard.said == notice::unreachable && !is_there({}))
      return lost_vehicle();
    garbled = heard.damaged || heard.said == notice::full;
    adapter_.calm();
    needs_set_up_ = needs_set_up_ || i == 1; // it may have started anew, and the line that says so was lost
  }
  return {connection::connected, {}, {}, garbled};
}

// What changes something in the vehicle is never said again, whatever came of it.
answers elm_channel::tell_once(const question& x) {
  if (auto there = read(greeting({})); there.state != connection::connected)
    return there;
  adapter_.wait_for(std::max(x.limit, long_wait));
  auto now = try_once(x, true);
  needs_set_up_ = needs_set_up_ || now.heard.said == notice::restarted;
  if (now.heard.units.empty() && now.end != reply::ending::prompt)
    return not_connected(now.end == reply::ending::stopped ? connection::stopped : connection::lost,
                         "the adapter at " + adapter_.place() +
                           " did not respond: it is unknown whether the vehicle executed the request");
  return {connection::connected, {}, std::move(now.heard.units)};
}

// One unit after the other, for an adapter that cannot keep up with all at once.
answers elm_channel::ask_each(const question& x) {
  answers out;
  for (auto unit : vehicle_.units) {
    auto one = read({x.message, unit, x.limit, 1});
    if (one.state != connection::connected)
      return one;
    out.units.insert(out.units.end(), one.units.begin(), one.units.end());
    out.unreadable = out.unreadable || one.unreadable;
  }
  return out;
}

// `plainly`: in a way that every adapter knows.
elm_channel::attempt elm_channel::try_once(const question& x, bool plainly) {
  using ability = habits::ability;
  const auto& shown = vehicle_.shown;
  if (x.header)
    return try_custom(x);
  attempt out;
  if (!route_.set(adapter_, {}, vehicle_.number)) {
    out.heard.damaged = needs_set_up_ = true;
    return out;
  }
  out.aimed = x.unit && shown.can() && shown.headers && !plainly && habits_.aims != ability::lacks && aim(x.unit);
  if (!out.aimed && !aim(std::nullopt)) {
    out.heard.damaged = needs_set_up_ = true;
    return out;
  }
  auto command = hex_text(x.message);
  auto expected = out.aimed ? 1 : x.expected;
  out.counted =
    expected > 0 && expected < 10 && has_short_answer(x.message) && !plainly && habits_.counts != ability::lacks;
  if (out.counted)
    command += static_cast<char>('0' + expected);
  auto said = adapter_.say(command, adapter::usual_patience + x.limit);
  out.end = said.end;
  out.heard = read_answer(said.lines, shown, x.message);
  if (said.echoed && !vehicle_.echoes)
    out.heard.said = std::max(out.heard.said, notice::restarted);
  auto& units = out.heard.units;
  take_pending(units);
  if (x.unit && shown.headers)
    units.erase(std::remove_if(units.begin(), units.end(), [&](const auto& unit) { return unit.unit != *x.unit; }),
                units.end());
  return out;
}

elm_channel::attempt elm_channel::try_custom(const question& x) {
  attempt out;
  aimed_.reset(); // the route restores the header for all ECUs
  if (!route_.set(adapter_, x.header, vehicle_.number)) {
    out.heard.said = notice::unknown;
    needs_set_up_ = !adapter_.responds();
    return out;
  }
  auto shown = vehicle_.shown;
  shown.speaks = find_protocol(*route::protocol_for(x.header, vehicle_.number))->speaks;
  shown.responder = x.header.expected_response();
  const auto said = adapter_.say(hex_text(x.message));
  out.end = said.end;
  out.heard = read_answer(said.lines, shown, x.message);
  if (said.echoed && !vehicle_.echoes) { // it has forgotten the header, so other ECUs responded
    out.heard.said = notice::restarted;
    needs_set_up_ = true;
  }
  take_pending(out.heard.units);
  return out;
}

// Of an answer, and of the attempt before it that got none to the same question.
void elm_channel::learn_habits(const attempt& heard, const attempt& unheard) {
  using ability = habits::ability;
  if (heard.counted || unheard.counted)
    habits_.counts = heard.counted ? ability::works : ability::lacks;
  if (heard.aimed || unheard.aimed)
    habits_.aims = heard.aimed ? ability::works : ability::lacks;
}

bool elm_channel::aim(std::optional<uint32_t> unit) {
  if (aimed_ == unit)
    return true;
  constexpr uint32_t answers_behind = 8; // 7E0 is answered by 7E8
  auto is_long = vehicle_.shown.speaks == form::bus::can_long;
  std::array<char, 16> header{};
  if (!unit)
    std::snprintf(header.data(), header.size(), is_long ? "ATSHDB33F1" : "ATSH7DF");
  else if (is_long)
    std::snprintf(header.data(), header.size(), "ATSHDA%02XF1", *unit & 0xFFu);
  else
    std::snprintf(header.data(), header.size(), "ATSH%03X", (*unit - answers_behind) & 0x7FFu);
  if (!adapter_.set(header.data()))
    return false;
  aimed_ = unit;
  return true;
}

// Starts the adapter anew and sets it up as it was, on a new line when the old one is dead.
bool elm_channel::restore() {
  aimed_.reset();
  route_ = {};
  needs_set_up_ = false;
  if (adapter_.open().state != connection::connected)
    return false;
  adapter_.select(vehicle_.number);
  if (!vehicle_.shown.can())
    adapter_.set("ATAL");
  return true;
}

bool elm_channel::greets() { return !try_once(greeting({}), false).heard.units.empty(); }

// Whether anybody still answers what was answered before: `unit`, or another one.
bool elm_channel::is_there(std::optional<uint32_t> unit) {
  auto answers_now = [this](std::optional<uint32_t> whom) {
    auto now = try_once(greeting(whom), false);
    // A line that has ended says nothing of the vehicle: the next question opens it anew.
    return !now.heard.units.empty() || now.heard.damaged || now.end != reply::ending::prompt;
  };
  return answers_now(unit) || answers_now(std::nullopt);
}

answers elm_channel::lost_vehicle() const {
  if (stop_ && stop_())
    return stopped_answer();
  return not_connected(connection::lost,
                       "the vehicle stopped responding: the ignition was turned off, or the adapter is loose");
}

std::optional<double> elm_channel::volts() {
  if (!adapter_.is_open() && adapter_.open().state != connection::connected)
    return std::nullopt;
  auto out = adapter_.volts();
  // Some clones have no part that measures, and say 0: a vehicle that answers has more.
  return connected_ && out && *out < least_vehicle_volts ? std::nullopt : out;
}

std::string elm_channel::raw(const std::string& line) {
  auto is_control = [](unsigned char c) { return c < ' ' || c > '~'; };
  if (line.find_first_not_of(' ') == std::string::npos || std::any_of(line.begin(), line.end(), is_control))
    return {};
  if (!adapter_.is_open() && adapter_.open().state != connection::connected)
    return {};
  route_.set(adapter_, {}, vehicle_.number);
  std::string command;
  for (unsigned char c : line)
    if (c != ' ')
      command += static_cast<char>(std::toupper(c));
  constexpr std::array<std::string_view, 6> only_ask{"ATI", "ATRV", "ATDP", "ATDPN", "AT@1", "ATIGN"};
  needs_set_up_ = needs_set_up_ || (std::isxdigit(static_cast<unsigned char>(command[1])) == 0 &&
                                    std::find(only_ask.begin(), only_ask.end(), command) == only_ask.end());
  return strings::join(adapter_.say(line).lines, "\n");
}

} // namespace

std::unique_ptr<channel> make_elm_channel(line_opener open, std::string place, stop_check stop, char chosen) {
  return std::make_unique<elm_channel>(std::move(open), std::move(place), std::move(stop), chosen);
}

} // namespace overwatch::vehicles::elm
