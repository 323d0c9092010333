#include "runtime/vehicles/adapters/elm_search.hpp"

#include "runtime/vehicles/protocol/uds_messages.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdio>
#include <optional>
#include <utility>

namespace overwatch::vehicles::elm {

namespace {

using milliseconds = std::chrono::milliseconds;

constexpr int most_greetings = 4;
constexpr milliseconds quiet_search{12'000}; // some clones do not say that they look for the protocol
constexpr double least_socket_volts = 6;
constexpr double charging_volts = 13.2; // of a battery whose engine runs; twice as much in trucks
constexpr double most_car_volts = 18;

const bytes usual_greeting{0x01, 0x00};

bool is_charging(double volts) { return volts > (volts > most_car_volts ? 2 : 1) * charging_volts; }

std::string volts_text(double x) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1f V", x);
  return text.data();
}

bool is_data_line(const std::string& line) {
  constexpr size_t least_digits = 8;
  size_t digits = 0;
  for (unsigned char c : line)
    if (std::isxdigit(c) != 0)
      ++digits;
    else if (c != ' ' && c != ':')
      return false;
  return digits >= least_digits;
}

// The first line that has bytes of a message; null: there is none.
const std::string* find_data(const reply& x) {
  auto found = std::find_if(x.lines.begin(), x.lines.end(), is_data_line);
  return found == x.lines.end() ? nullptr : &*found;
}

// Whether each answer has as many bytes as one to `greeting` has: that tells in which form an adapter shows messages.
bool are_whole_greetings(const answer& x, const bytes& greeting) {
  auto size = greeting == usual_greeting ? 6u : 4u;
  return !x.damaged && !x.units.empty() && std::all_of(x.units.begin(), x.units.end(), [&](const unit_answer& unit) {
    return unit.message[0] == refusal || unit.message.size() == size;
  });
}

class search {
public:
  search(adapter& by, found_vehicle& out) : by_{by}, out_{out} {}

  /// Asks on one protocol who is there. Nobody: no units.
  answers greet(char number, const bytes& greeting);

  /// Whether the adapter hung or disconnected at every request so far.
  bool always_hung() const { return hung_ && !replied_; }

  answers silent_adapter() const;

private:
  answers reopen();
  answers select(char number, bool& selected);
  void learn_protocol(char number, const reply& heard);
  bool learn_form(const reply& heard, const bytes& greeting);

  adapter& by_;
  found_vehicle& out_;
  bool hung_ = false;
  bool replied_ = false;
  bool retried_ = false; ///< a request after a hang; once for all protocols, because each hang takes seconds
};

answers search::silent_adapter() const {
  return {connection::no_adapter,
          "the adapter at " + by_.place() + " stopped responding: unplug it from the OBD2 port and plug it in again",
          {}};
}

answers search::reopen() {
  auto opened = by_.open();
  return opened.state == connection::no_adapter ? silent_adapter() : opened;
}

// Leaves the adapter responsive, also when the command makes it hang or disconnect.
answers search::select(char number, bool& selected) {
  for (int i = 0; i < 2; ++i) {
    selected = by_.select(number);
    if (selected || by_.responds())
      break;
    if (auto opened = reopen(); opened.state != connection::connected)
      return opened;
  }
  return {};
}

answers search::greet(char number, const bytes& greeting) {
  auto selected = false;
  // An adapter that refuses to be told to search may still do so by default.
  if (auto x = select(number, selected); x.state != connection::connected || (!selected && number != search_all))
    return x;
  out_ = {};
  out_.greeting = greeting;
  answers result;
  for (int i = 0; i < most_greetings; ++i) {
    auto said = by_.say(hex_text(greeting), number == search_all ? quiet_search : adapter::usual_patience);
    if (said.end == reply::ending::stopped)
      return {connection::stopped, "the operation was stopped", {}};
    if (said.end != reply::ending::prompt && said.lines.empty()) {
      hung_ = true;
      if (auto opened = reopen(); opened.state != connection::connected)
        return opened;
      if (number == search_all || std::exchange(retried_, true) || !by_.select(number))
        return {};
      continue;
    }
    replied_ = true;
    if (said.lines.empty()) // not even that there is no data: it may still search
      continue;
    const auto* data = find_data(said);
    if (data && out_.protocol.empty())
      learn_protocol(number, said);
    out_.echoes = said.echoed;
    auto heard = read_answer(said.lines, out_.shown, greeting);
    auto whole = are_whole_greetings(heard, greeting);
    if (!whole && i > 0 && learn_form(said, greeting)) {
      heard = read_answer(said.lines, out_.shown, greeting);
      whole = true;
    }
    if (heard.units.size() >= result.units.size())
      result.units = heard.units;
    // While it looked for the protocol it may have missed some that answered.
    if (whole ? !heard.searched : !data && !heard.damaged && heard.said <= notice::unreachable)
      break;
    if (!whole)
      by_.calm();
  }
  for (const auto& x : result.units)
    if (std::find(out_.units.begin(), out_.units.end(), x.unit) == out_.units.end())
      out_.units.push_back(x.unit);
  return result;
}

void search::learn_protocol(char number, const reply& heard) {
  const auto* found = find_protocol(number);
  for (int i = 0; !found && i < 2; ++i) {
    auto said = by_.say("ATDPN"); // `A6`: found by searching
    if (!said.lines.empty() && said.lines.front().size() <= 2)
      found = find_protocol(said.lines.front().back());
  }
  if (!found)
    for (const auto& line : by_.say("ATDP").lines)
      found = found ? found : find_protocol(std::string_view{line});
  if (found) {
    out_.number = found->number;
    out_.protocol = found->name;
    out_.shown.speaks = found->speaks;
    return;
  }
  // The adapter does not tell; what the answer looks like does, but for the speed.
  auto is_long = find_data(heard)->compare(0, 2, "18") == 0;
  out_.number = number;
  out_.protocol = is_long ? "ISO 15765-4 (CAN 29)" : "ISO 15765-4 (CAN 11)";
  out_.shown.speaks = is_long ? form::bus::can_long : form::bus::can_short;
}

// Clones may show messages otherwise than they are told: without headers, without checksums or with wrong ones, and as
// another bus has them.
bool search::learn_form(const reply& heard, const bytes& greeting) {
  using bus = form::bus;
  using checksum = form::checksum;
  std::vector<form> forms;
  for (auto speaks : {out_.shown.speaks, bus::can_short, bus::can_long, bus::iso, bus::kwp, bus::j1850})
    for (auto ends : {checksum::right, checksum::wrong, checksum::absent})
      forms.push_back({speaks, ends, true});
  forms.insert(forms.begin() + 3, {out_.shown.speaks, checksum::absent, false});
  auto found = std::find_if(forms.begin(), forms.end(), [&](const form& x) {
    return are_whole_greetings(read_answer(heard.lines, x, greeting), greeting);
  });
  if (found != forms.end())
    out_.shown = *found;
  return found != forms.end();
}

answers explain_silence(adapter& by, const protocol* chosen) {
  auto volts = by.volts();
  const auto where = chosen ? " on the selected protocol, " + std::string{chosen->name} : " on any protocol";
  const std::string or_search = chosen ? ", or remove `protocol` from the adapter's address to try all protocols" : "";
  if (!volts)
    return {connection::no_answer, "no ECU responds" + where + ": turn the ignition on" + or_search, {}};
  auto measured = volts_text(*volts);
  if (*volts < least_socket_volts)
    return {connection::no_power,
            "the adapter works, but the OBD2 port has no power (" + measured +
              "): check that the adapter is fully plugged in, and check the port's fuse",
            {}};
  if (!is_charging(*volts))
    return {connection::ignition_off,
            "the vehicle has power (" + measured + "), but no ECU responds: turn the ignition on" + or_search,
            {}};
  return {connection::no_answer,
          "the engine appears to be running (" + measured + "), but no ECU responds" + where +
            (chosen ? ": select another one" + or_search
                    : ": the vehicle may not support OBD2, or the adapter does not support its protocol"),
          {}};
}

using search_step = std::pair<char, const bytes*>; // protocol number and first request

std::vector<search_step> search_steps(const protocol* chosen, const protocol* remembered) {
  std::vector<search_step> result;
  auto add = [&](char number, const bytes& greeting) {
    if (std::find(result.begin(), result.end(), search_step{number, &greeting}) == result.end())
      result.emplace_back(number, &greeting);
  };
  if (const auto* first = chosen ? chosen : remembered) {
    result.emplace_back(first->number, &usual_greeting);
    if (form{first->speaks}.can())
      result.emplace_back(first->number, &uds_greeting);
  }
  if (chosen)
    return result;
  // The automatic search only sends the usual greeting, and J1979-2 is always on CAN with 500 kbit/s.
  // CAN comes first because it is the most common; the K-line comes last because each attempt takes seconds.
  for (const auto number : std::string_view{"0678921534"}) {
    add(number, usual_greeting);
    if (number == '6' || number == '7')
      add(number, uds_greeting);
  }
  return result;
}

} // namespace

answers find_vehicle(adapter& by, char chosen, const std::string& remembered, found_vehicle& out) {
  const auto* only = find_protocol(chosen);
  search way{by, out};
  std::optional<search_step> rejected; // a gateway may reject requests while the engine answers on another protocol
  for (const auto& step : search_steps(only, find_protocol(std::string_view{remembered}))) {
    auto found = way.greet(step.first, *step.second);
    if (found.state != connection::connected ||
        std::any_of(found.units.begin(), found.units.end(), [](const auto& x) { return x.message[0] != refusal; }))
      return found;
    if (!found.units.empty() && !rejected)
      rejected = step;
  }
  if (rejected)
    if (auto found = way.greet(rejected->first, *rejected->second);
        found.state != connection::connected || !found.units.empty())
      return found;
  return way.always_hung() ? way.silent_adapter() : explain_silence(by, only);
}

} // namespace overwatch::vehicles::elm
