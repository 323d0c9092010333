#include "runtime/vehicles/adapters/can_channel.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "runtime/vehicles/adapters/can_bus.hpp"
#include "runtime/vehicles/adapters/can_link.hpp"
#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/protocol/uds_messages.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <map>
#include <utility>

namespace overwatch::vehicles {

namespace {

using std::chrono::milliseconds;
using can_clock = std::chrono::steady_clock;

// Units begin to answer within 50 ms; gateways take their time.
constexpr milliseconds usual_can_wait{200};
constexpr milliseconds first_wait{300};
constexpr milliseconds between_parts{1000};
constexpr milliseconds after_wait_message{5000};
constexpr milliseconds longest_answer{60000};
constexpr milliseconds between_stop_checks{50};
// Nobody said anything for so long: perhaps nobody is there any more.
constexpr milliseconds silence{1000};
constexpr size_t most_for_all = 7;
constexpr int most_late_messages = 100;
constexpr int rounds = 2; // the first message may only wake the bus

const bytes parameters_question{0x01, 0x00};

// What is heard after a question, until everybody has answered.
class can_answers {
public:
  can_answers(can_bus& bus, const question& x, milliseconds limit)
    : bus_{bus}, question_{x}, until_{can_clock::now() + limit}, limit_{limit} {}

  bool complete() const {
    const auto wanted = question_.unit ? 1 : question_.expected;
    return wanted > 0 && heard_.size() >= wanted && busy_.empty();
  }

  can_clock::time_point until() const {
    auto result = until_;
    for (const auto& [unit, time] : busy_)
      result = std::max(result, time);
    return result;
  }

  void take(can_event x) {
    if ((question_.unit && x.unit != *question_.unit) || heard_.count(x.unit) > 0)
      return;
    const auto now = can_clock::now();
    if (x.what == can_event::kind::underway) {
      busy_[x.unit] = now + between_parts;
    } else if (x.what == can_event::kind::missed) {
      // Once more, for this unit alone, when it has given up the first try; but nothing is changed twice.
      busy_.erase(x.unit);
      if (only_reads(question_.message) && again_.emplace(x.unit, now + between_parts).second)
        busy_[x.unit] = now + between_parts + limit_;
    } else if (is_answer_to(question_.message, x.message)) {
      busy_.erase(x.unit);
      if (is_pending(x.message))
        busy_[x.unit] = now + after_wait_message;
      else
        heard_[x.unit] = std::move(x.message);
    }
  }

  int ask_again() {
    for (auto& [unit, time] : again_)
      if (time <= can_clock::now()) {
        time = can_clock::time_point::max();
        if (auto error = bus_.ask(unit, question_.message))
          return error;
      }
    return 0;
  }

  answers all() {
    answers result;
    for (auto& [unit, message] : heard_)
      result.units.push_back({unit, std::move(message)});
    return result;
  }

private:
  can_bus& bus_;
  const question& question_;
  can_clock::time_point until_;
  milliseconds limit_;
  std::map<uint32_t, can_clock::time_point> busy_;  // what is going to answer, and until when that is believed
  std::map<uint32_t, can_clock::time_point> again_; // when a unit is asked a second time
  std::map<uint32_t, bytes> heard_;
};

// The bytes of `01 0C` or `010C`, and a digit that is left over; nothing when there is something else in it.
std::optional<std::pair<bytes, uint32_t>> bytes_of_line(std::string line) {
  line.erase(std::remove(line.begin(), line.end(), ' '), line.end());
  std::optional<uint32_t> expected = 0;
  if (line.size() % 2 != 0) {
    expected = read_hex_number(line.substr(line.size() - 1));
    line.pop_back();
  }
  auto message = read_hex(line);
  if (!message || message->empty() || !expected)
    return std::nullopt;
  return std::pair{std::move(*message), *expected};
}

std::string line_of(const unit_answer& x) {
  auto result = strings::hex(x.unit, 3);
  for (const auto byte : x.message)
    result += ' ' + strings::hex(byte, 2);
  return result;
}

class can_channel final : public channel {
public:
  can_channel(std::string interface, stop_check stop) : interface_{std::move(interface)}, stop_{std::move(stop)} {}

  answers connect(const std::string& protocol) override;
  bool connect_with(const question& greeting, const std::string& protocol) override;
  answers ask(const question& x) override;
  std::optional<double> volts() override { return std::nullopt; }
  std::string adapter() const override { return interface_; }
  std::string protocol() const override { return protocol_; }
  std::string raw(const std::string& line) override;

private:
  answers exchange(const question& x, milliseconds usual);
  int send(const question& x);
  void name_protocol(can_width width);
  answers nobody() const;
  answers broken(int error);

  std::string interface_;
  stop_check stop_;
  can_bus bus_;
  std::string protocol_; // empty: not connected
  int error_ = 0;        // the last one of the interface
  can_clock::time_point last_heard_;
  std::vector<question> greetings_; // some ECU responds to one of them while the vehicle is there
};

answers can_channel::connect(const std::string& protocol) {
  protocol_.clear();
  if (auto error = bus_.open(interface_))
    return {connection::no_adapter, can_problem(error, interface_), {}};
  std::array<can_width, 2> widths{can_width::bits_11, can_width::bits_29};
  if (protocol.find("CAN 29") != std::string::npos)
    std::swap(widths[0], widths[1]);
  for (int round = 0; round < rounds; ++round)
    for (const auto& message : {parameters_question, uds_greeting})
      for (const auto width : widths) {
        if (auto error = bus_.listen(width))
          return {connection::no_adapter, can_problem(error, interface_), {}};
        auto found = exchange({message, {}, {}, 0}, first_wait);
        if (found.state == connection::lost && error_ != ENOBUFS)
          return {connection::no_adapter, found.problem, {}};
        if (found.state == connection::stopped)
          return found;
        if (found.units.empty())
          continue;
        name_protocol(width);
        greetings_ = {{parameters_question, {}, {}, 1}, {uds_greeting, {}, {}, 1}};
        return found;
      }
  return nobody();
}

bool can_channel::connect_with(const question& greeting, const std::string& protocol) {
  const auto width = protocol.find("CAN 29") != std::string::npos ? can_width::bits_29 : can_width::bits_11;
  if (bus_.listen(width) != 0 || exchange(greeting, first_wait).units.empty())
    return false;
  name_protocol(width);
  greetings_ = {greeting};
  return true;
}

void can_channel::name_protocol(can_width width) {
  const auto rate = look_at_can(bus_.index()).bit_rate;
  protocol_ = width == can_width::bits_11 ? "ISO 15765-4 (CAN 11" : "ISO 15765-4 (CAN 29";
  protocol_ += rate > 0 ? "/" + std::to_string(rate / 1000) + ")" : ")";
}

answers can_channel::ask(const question& x) {
  if (protocol_.empty())
    return {connection::lost, "not connected to a vehicle on `" + interface_ + "` yet", {}};
  auto result = exchange(x, usual_can_wait);
  if (result.state != connection::connected || !result.units.empty() || can_clock::now() - last_heard_ < silence)
    return result;
  for (const auto& greeting : greetings_) {
    auto check = exchange(greeting, usual_can_wait);
    if (check.state != connection::connected)
      return check;
    if (!check.units.empty())
      return result;
  }
  protocol_.clear();
  return {connection::lost, "the ECUs on `" + interface_ + "` stopped responding: check that the ignition is on", {}};
}

answers can_channel::exchange(const question& x, milliseconds usual) {
  if (x.message.empty())
    return {};
  if (x.header && !x.unit) {
    // The frames of a long response are invisible outside the standard addresses, so the limit covers all of them.
    const auto unit = x.header.expected_response();
    return unit == 0 ? answers{} : exchange({x.message, unit, between_parts, 1, x.header}, usual);
  }
  // What came too late for the last question.
  std::vector<can_event> heard;
  for (int i = 0; i < most_late_messages; ++i) {
    heard.clear();
    if (auto error = bus_.receive(milliseconds{0}, heard))
      return broken(error);
    if (heard.empty())
      break;
  }
  can_answers result{bus_, x, x.limit.count() > 0 ? x.limit : usual};
  const auto last = can_clock::now() + longest_answer;
  if (auto error = send(x))
    return broken(error);
  while (!result.complete()) {
    if (stop_ && stop_())
      return {connection::stopped, "the operation was stopped", {}};
    const auto left = std::min(result.until(), last) - can_clock::now();
    if (left <= can_clock::duration::zero())
      break;
    heard.clear();
    if (auto error = bus_.receive(std::min(std::chrono::ceil<milliseconds>(left), between_stop_checks), heard))
      return broken(error);
    for (auto& event : heard)
      result.take(std::move(event));
    if (auto error = result.ask_again())
      return broken(error);
  }
  auto all = result.all();
  if (!all.units.empty())
    last_heard_ = can_clock::now();
  return all;
}

int can_channel::send(const question& x) {
  if (x.unit)
    return bus_.ask(*x.unit, x.message, x.header.request);
  if (x.message.size() <= most_for_all)
    return bus_.ask_all(x.message);
  for (const auto unit : bus_.units())
    if (auto error = bus_.ask(unit, x.message))
      return error;
  return 0;
}

answers can_channel::broken(int error) {
  error_ = error;
  return {connection::lost, can_problem(error, interface_), {}};
}

answers can_channel::nobody() const {
  const auto link = look_at_can(bus_.index());
  const auto rate =
    link.bit_rate > 0 ? " (currently " + std::to_string(link.bit_rate) + "; most cars use 500000, some 250000)" : "";
  if (link.state == can_link::health::off)
    return {connection::no_answer,
            "`" + interface_ + "` is in the bus-off state after too many errors: check the bit rate" + rate +
              ", then restart the interface",
            {}};
  if (link.state == can_link::health::unheard)
    return {connection::no_answer,
            "no ECU on `" + interface_ +
              "` acknowledges frames: turn the ignition on, and check the connector and the bit rate" + rate,
            {}};
  return {connection::no_answer,
          "no ECU responds on `" + interface_ + "`: turn the ignition on, and check the connector and the bit rate" +
            rate,
          {}};
}

std::string can_channel::raw(const std::string& line) {
  const auto message = bytes_of_line(line);
  if (!message)
    return "?"; // as an ELM327 says it: a CAN interface has no commands of its own
  const auto result = ask({message->first, {}, {}, message->second});
  if (result.state != connection::connected)
    return result.problem;
  const auto lines = strings::join(result.units, "\n", line_of);
  return lines.empty() ? "NO DATA" : lines;
}

} // namespace

std::unique_ptr<channel> make_can_channel(std::string interface, stop_check stop) {
  return std::make_unique<can_channel>(std::move(interface), std::move(stop));
}

} // namespace overwatch::vehicles
