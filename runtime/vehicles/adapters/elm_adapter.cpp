#include "runtime/vehicles/adapters/elm_adapter.hpp"

#include <algorithm>
#include <cmath>

namespace overwatch::vehicles::elm {

namespace {

using milliseconds = std::chrono::milliseconds;

constexpr milliseconds for_a_restart{3000};
constexpr milliseconds for_a_setting{2000};
constexpr milliseconds usual_wait{200}; // of the adapter, for an answer
constexpr int most_restarts = 3;
constexpr int most_measurements = 3;

bool has_line(const reply& x, std::string_view text) {
  return std::any_of(x.lines.begin(), x.lines.end(),
                     [&](const std::string& line) { return line.find(text) != std::string::npos; });
}

// `12.4V`, as an adapter writes it.
std::optional<double> read_volts(std::string text) {
  if (!text.empty() && (text.back() == 'V' || text.back() == 'v'))
    text.pop_back();
  auto point = text.find('.');
  if (point == std::string::npos || point == 0 || point + 1 == text.size() || text.size() > 5 ||
      text.find_first_not_of("0123456789.") != std::string::npos || text.find('.', point + 1) != std::string::npos)
    return std::nullopt;
  return std::stod(text);
}

// With one digit behind the point, and of a battery that is in a vehicle: a digit that got lost or came twice gives no
// such text.
bool is_usual(const std::string& text, double volts) {
  auto point = text.find('.');
  auto is_short = text.size() == point + 2 || (text.size() == point + 3 && text.back() == 'V');
  return is_short && ((volts > 9 && volts < 16) || (volts > 20 && volts < 32));
}

} // namespace

adapter::adapter(line_opener open, std::string place, stop_check stop)
  : open_{std::move(open)}, place_{std::move(place)}, stop_{std::move(stop)} {}

answers adapter::open() {
  if (talk_) {
    auto out = restart();
    if (out.state == connection::connected || out.state == connection::stopped)
      return out;
    talk_.reset();
  }
  for (;;) {
    std::string problem;
    auto line = open_(problem);
    if (!line)
      return {stop_ && stop_() ? connection::stopped : connection::no_adapter, problem, {}};
    talk_ = std::make_unique<dialogue>(std::move(line), stop_);
    hangs_ = false;
    auto avoided = avoided_.size();
    auto out = restart();
    if (out.state == connection::connected)
      return out;
    talk_.reset();
    if (avoided == avoided_.size() || out.state == connection::stopped)
      return out;
  }
}

answers adapter::restart() {
  reply heard;
  for (int i = 0; i < most_restarts; ++i) {
    heard = talk_->say("ATZ", for_a_restart);
    if (heard.end == reply::ending::gone || heard.end == reply::ending::stopped)
      break;
    if (heard.end == reply::ending::silence && i > 0)
      break;
    // It was at something that another program had begun, and took only the end of the command.
    if (heard.end == reply::ending::prompt && !heard.lines.empty() && !has_line(heard, "STOPPED") &&
        !has_line(heard, "?"))
      break;
    talk_->calm();
  }
  if (heard.end == reply::ending::stopped)
    return {connection::stopped, "the operation was stopped", {}};
  if (heard.end == reply::ending::gone)
    return {connection::no_adapter, "the adapter at " + place_ + " closed the connection", {}};
  learn_name(heard);
  if (heard.end == reply::ending::prompt && set_up())
    return {};
  return {stop_ && stop_() ? connection::stopped : connection::no_adapter, problem_of(heard), {}};
}

// Of what is no adapter, or does not seem to be one.
std::string adapter::problem_of(const reply& heard) const {
  if (place_.find("/dev/") != std::string::npos)
    return "the device at " + place_ + " does not respond like an ELM327 adapter" +
           "; try another baud rate, such as serial:/dev/ttyUSB0?baud=115200";
  if (heard.end == reply::ending::silence && heard.lines.empty())
    return "the adapter at " + place_ +
           " accepts the connection but does not respond: check that no other program or phone " +
           "is connected to it, then unplug it from the OBD2 port and plug it in again";
  return "the device at " + place_ + " does not respond like an ELM327 adapter: check the address, then " +
         "unplug the adapter from the OBD2 port and plug it in again";
}

void adapter::learn_name(const reply& banner) {
  name_.clear();
  auto take = [this](const reply& x) {
    for (const auto& line : x.lines)
      if (auto at = line.find("ELM"); at != std::string::npos)
        name_ = line.substr(at);
  };
  take(banner);
  if (name_.empty() && banner.end == reply::ending::prompt) {
    auto said = say("ATI", for_a_setting);
    take(said);
    if (name_.empty() && !said.lines.empty() && !has_line(said, "?"))
      name_ = said.lines.front();
  }
}

bool adapter::set_up() {
  waits_long_ = false;
  // Some clones repeat commands for ever; what says that it is an ELM327 is one all the same.
  if (!set("ATE0") && !hangs_ && name_.find("ELM") == std::string::npos)
    return false;
  set("ATM0"); // else some remember each protocol that is tried, in a memory that wears out
  set("ATS0");
  set("ATH1");
  return !hangs_;
}

reply adapter::say(const std::string& command, milliseconds patience) {
  return talk_ ? talk_->say(command, patience) : reply{reply::ending::gone, {}, false};
}

bool adapter::set(const std::string& command) {
  // It hangs at ATSH7E1 where it does at ATSH7E0; but without a protocol there is no way to the vehicle.
  const auto is_selection = command.compare(0, 4, "ATSP") == 0 || command.compare(0, 4, "ATTP") == 0;
  auto kind = is_selection ? command : command.substr(0, command.find_first_of("0123456789", 4));
  if (hangs_ || avoided_.count(kind) > 0)
    return false;
  reply heard;
  for (int i = 0; i < 2; ++i) {
    heard = say(command, for_a_setting);
    if (has_line(heard, "OK"))
      return true;
    if (heard.end == reply::ending::gone || heard.end == reply::ending::stopped)
      return false;
    calm(); // what it said may have been the answer to another command
  }
  if (heard.end == reply::ending::silence && heard.lines.empty()) {
    hangs_ = true;
    avoided_.insert(kind);
  }
  return false;
}

bool adapter::select(char protocol) {
  return set(std::string{"ATSP"} + protocol) || set(std::string{"ATTP"} + protocol); // some clones know only one
}

bool adapter::responds() { return !hangs_ && say("ATI", for_a_setting).end == reply::ending::prompt; }

void adapter::calm() {
  if (talk_)
    talk_->calm();
}

void adapter::wait_for(milliseconds limit) {
  auto is_long = limit > usual_wait;
  if (is_long == waits_long_)
    return;
  // Times of 4 ms. By itself it waits only as long as the vehicle took until now.
  set(is_long ? "ATAT0" : "ATAT1");
  set(is_long ? "ATSTFF" : "ATST32");
  waits_long_ = is_long;
}

std::optional<double> adapter::volts() {
  std::optional<double> last;
  for (int i = 0; i < most_measurements; ++i) {
    auto heard = say("ATRV", for_a_setting);
    if (heard.end == reply::ending::gone || heard.end == reply::ending::stopped)
      return std::nullopt;
    auto now = heard.lines.size() == 1 ? read_volts(heard.lines.front()) : std::nullopt;
    if (now && (is_usual(heard.lines.front(), *now) || (last && std::abs(*last - *now) < 1)))
      return now;
    last = now;
    calm();
  }
  return std::nullopt;
}

} // namespace overwatch::vehicles::elm
