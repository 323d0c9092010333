#include "runtime/vehicles/adapters/recording.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "runtime/vehicles/adapters/elm_protocols.hpp"
#include "runtime/vehicles/protocol/message.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace overwatch::vehicles {

namespace {

constexpr size_t longest_recording = 8u * 1024 * 1024;
constexpr size_t longest_recorded_message = 4095; // of ISO-TP
constexpr size_t most_scenes = 1000;
constexpr std::chrono::milliseconds longest_recorded_time{24 * 3600 * 1000};

bool is_recorded_hex(std::string_view x) {
  return !x.empty() &&
         std::all_of(x.begin(), x.end(), [](char c) { return std::isxdigit(static_cast<unsigned char>(c)) != 0; });
}

// `20 ms`, `1.5 s`, `5 min`.
std::optional<std::chrono::milliseconds> recorded_time(std::string_view x) {
  constexpr std::array<std::pair<std::string_view, double>, 3> units{{{"ms", 1}, {"min", 60'000}, {"s", 1000}}};
  for (const auto& [name, factor] : units) {
    if (x.size() <= name.size() || x.substr(x.size() - name.size()) != name)
      continue;
    const auto number = strings::parse_number<double>(strings::trim(x.substr(0, x.size() - name.size())));
    if (!number || !(*number >= 0) || *number * factor > static_cast<double>(longest_recorded_time.count()))
      return std::nullopt;
    return std::chrono::milliseconds{static_cast<int64_t>(*number * factor)};
  }
  return std::nullopt;
}

struct recording_fault {
  std::string text;
};

[[noreturn]] void refuse(std::string text) { throw recording_fault{std::move(text)}; }

std::string quoted(std::string_view x) { return "'" + std::string{x.substr(0, 60)} + "'"; }

std::chrono::milliseconds needed_time(std::string_view x) {
  const auto result = recorded_time(x);
  if (!result)
    refuse(quoted(x) + " is not a duration of at most one day, such as `20 ms`, `1.5 s` or `5 min`");
  return *result;
}

bool needed_choice(std::string_view x, std::string_view yes, std::string_view no) {
  if (x != yes && x != no)
    refuse(quoted(x) + " is neither `" + std::string{yes} + "` nor `" + std::string{no} + "`");
  return x == yes;
}

// `{32..7B 5 min}` or `{0BB8~0C80 4 s}`, without the braces.
played_number changing_number(std::string_view x) {
  played_number result;
  const auto blank = x.find(' ');
  const auto range = x.substr(0, blank);
  const auto middle = std::min(range.find(".."), range.find('~'));
  if (blank == std::string_view::npos || middle == std::string_view::npos)
    refuse("'{" + std::string{x} + "}' is not a changing value such as `{32..7B 5 min}` or `{0BB8~0C80 4 s}`");
  result.swings = range[middle] == '~';
  const auto from = range.substr(0, middle);
  const auto to = range.substr(middle + (result.swings ? 1 : 2));
  const auto first = read_hex_number(from);
  const auto second = read_hex_number(to);
  if (!first || !second || from.size() != to.size() || from.size() % 2 != 0)
    refuse("'" + std::string{range} + "': both ends must be hexadecimal with the same number of digits, 2 to 8");
  result.width = static_cast<unsigned>(from.size() / 2);
  result.from = *first;
  result.to = *second;
  result.time = needed_time(strings::trim(x.substr(blank)));
  if (result.time.count() == 0)
    refuse("'{" + std::string{x} + "}' has a duration of zero: write a constant value instead");
  return result;
}

std::vector<played_number> recorded_message(std::string_view x) {
  std::vector<played_number> result;
  size_t size = 0;
  for (size_t i = 0; i < x.size();) {
    if (x[i] == ' ' || x[i] == '\t') {
      ++i;
      continue;
    }
    if (x[i] == '{') {
      const auto end = x.find('}', i);
      if (end == std::string_view::npos)
        refuse("`{` has no closing `}`");
      result.push_back(changing_number(strings::trim(x.substr(i + 1, end - i - 1))));
      i = end + 1;
    } else {
      const auto value = read_hex_number(x.substr(i, 2));
      if (!value || i + 1 >= x.size())
        refuse(quoted(x.substr(i)) + " is not a byte of two hexadecimal digits");
      result.push_back({1, *value, *value, {}, false});
      i += 2;
    }
    size += result.back().width;
  }
  if (size == 0 || size > longest_recorded_message)
    refuse("a message must have 1 to " + std::to_string(longest_recorded_message) + " bytes");
  return result;
}

constexpr std::array<std::pair<std::string_view, played_step::what>, 8> plain_steps{
  {{"drops a digit", played_step::what::drops},
   {"drops a byte", played_step::what::drops},
   {"doubles a digit", played_step::what::doubles},
   {"doubles a byte", played_step::what::doubles},
   {"echoes", played_step::what::echoes},
   {"hangs", played_step::what::hangs},
   {"resets", played_step::what::resets},
   {"closes", played_step::what::closes}}};

played_step recorded_step(std::string_view x) {
  played_step result;
  for (const auto& [name, kind] : plain_steps)
    if (x == name) {
      result.kind = kind;
      return result;
    }
  const auto word = x.substr(0, x.find(' '));
  const auto rest = strings::trim(x.substr(word.size()));
  if (word == "late" || word == "after") {
    result.kind = word == "late" ? played_step::what::late : played_step::what::after;
    result.time = needed_time(rest);
    return result;
  }
  if (word == "says") {
    result.kind = played_step::what::says;
    result.text = rest;
    return result;
  }
  const auto colon = x.find(':');
  const auto unit = colon == std::string_view::npos ? std::nullopt : read_hex_number(strings::trim(x.substr(0, colon)));
  if (!unit)
    refuse(quoted(x) + " is neither a message (`7E8: 41 0C 1A F8`) nor one of `says TEXT`, `after TIME`, `late TIME`, "
                       "`drops a digit`, `doubles a digit`, `echoes`, `hangs`, `resets`, `closes`");
  result.unit = *unit;
  result.message = recorded_message(x.substr(colon + 1));
  return result;
}

class recording_reader {
public:
  recording_reader() { result_.scenes.emplace_back(); }

  void take(std::string_view line) {
    line = line.substr(0, line.find('#'));
    const bool indented = !line.empty() && (line.front() == ' ' || line.front() == '\t');
    line = strings::trim(line);
    if (line.empty())
      return;
    if (indented)
      take_step(line);
    else if (line.front() == '[')
      take_scene(line);
    else if (const auto arrow = line.find("->"); arrow != std::string_view::npos)
      take_question(line.substr(0, arrow), strings::trim(line.substr(arrow + 2)));
    else if (const auto colon = line.find(':'); colon != std::string_view::npos)
      take_setting(strings::trim(line.substr(0, colon)), strings::trim(line.substr(colon + 1)));
    else
      refuse(quoted(line) + " is neither a setting (`volts: 14.1`), a request (`010C -> 7E8: 41 0C 1A F8`) nor a "
                            "scene (`[after 30 s]`)");
  }

  recording end() { return std::move(result_); }

private:
  void take_step(std::string_view line) {
    if (turns_ == nullptr)
      refuse("an indented line must follow a request");
    if (line == "then" || line.substr(0, 5) == "then ") {
      turns_->emplace_back();
      line = strings::trim(line.substr(4));
      if (line.empty())
        return;
    }
    turns_->back().push_back(recorded_step(line));
  }

  void begin_scene(played_scene next) {
    if (result_.scenes.size() == most_scenes)
      refuse("there are more than " + std::to_string(most_scenes) + " scenes");
    result_.scenes.push_back(std::move(next));
    turns_ = nullptr;
  }

  void take_scene(std::string_view line) {
    constexpr std::string_view beginning = "[after ";
    if (line.back() != ']' || line.substr(0, beginning.size()) != beginning)
      refuse(quoted(line) + " is not a scene such as `[after 30 s]` or `[after 04]`");
    const auto moment = strings::trim(line.substr(beginning.size(), line.size() - beginning.size() - 1));
    played_scene next;
    if (const auto time = recorded_time(moment))
      next.time = *time;
    else
      next.request = normal_line(moment);
    if (!next.request.empty() && !is_recorded_hex(next.request))
      refuse(quoted(moment) + " is neither a duration (`30 s`) nor an OBD2 request (`04`)");
    begin_scene(std::move(next));
  }

  // A second answer to one question counts from here on, as in a scene of its own.
  void take_question(std::string_view question, std::string_view first) {
    const auto name = normal_line(question);
    const auto start = name.substr(0, 2);
    if (start != "AT" && start != "ST" && (!is_recorded_hex(name) || name.size() % 2 != 0))
      refuse(quoted(question) + " is neither an OBD2 request of whole bytes (`010C`) nor an adapter command (`ATRV`)");
    if (result_.scenes.back().answers.count(name) > 0) {
      const auto& now = result_.scenes.back();
      begin_scene({now.request, now.time, {}, {}, {}});
    }
    turns_ = &result_.scenes.back().answers[name];
    turns_->emplace_back();
    if (!first.empty())
      turns_->back().push_back(recorded_step(first));
  }

  void take_setting(std::string_view name, std::string_view value) {
    turns_ = nullptr;
    auto& scene = result_.scenes.back();
    if (name == "volts") {
      const auto volts = strings::parse_number<double>(value);
      if (!volts || !(*volts >= 0 && *volts < 100))
        refuse(quoted(value) + " is not a voltage such as 14.1");
      scene.volts = *volts;
    } else if (name == "ignition") {
      scene.ignition = needed_choice(value, "on", "off");
    } else if (result_.scenes.size() > 1) {
      refuse("`" + std::string{name} +
             "` must come before the first scene: a scene can only set responses, `volts` and `ignition`");
    } else {
      take_first_setting(name, value);
    }
  }

  void take_first_setting(std::string_view name, std::string_view value) {
    if (name == "vehicle")
      result_.vehicle += (result_.vehicle.empty() ? "" : "\n") + std::string{value};
    else if (name == "adapter")
      result_.adapter = value;
    else if (name == "protocol")
      take_protocol(value);
    else if (name == "pace")
      result_.pace = needed_time(value);
    else if (name == "search")
      result_.search = needed_time(value);
    else if (name == "padding")
      take_padding(value);
    else if (name == "shows-padding")
      result_.shows_padding = needed_choice(value, "yes", "no");
    else if (name == "impatient")
      result_.impatient = needed_choice(value, "yes", "no");
    else if (name == "single")
      result_.single = needed_choice(value, "yes", "no");
    else if (name == "lacks")
      take_lacks(value);
    else if (name.substr(0, 6) == "every ")
      take_every(strings::trim(name.substr(6)), value);
    else
      refuse(quoted(name) +
             " is not a setting; the settings are vehicle, adapter, protocol, volts, ignition, pace, search, "
             "padding, shows-padding, impatient, single, lacks and `every N answers`");
  }

  void take_protocol(std::string_view value) {
    const auto number = value.size() == 1 && value[0] >= '1' && value[0] <= '9' ? std::optional<char>{value[0]}
                                                                                : number_of_protocol(value);
    if (!number)
      refuse(quoted(value) + " is not a protocol: use 1 to 9, or a name such as ISO 15765-4 (CAN 11/500)");
    result_.protocol = *number;
  }

  void take_padding(std::string_view value) {
    const auto byte = value.size() == 2 ? read_hex_number(value) : std::nullopt;
    if (!byte)
      refuse(quoted(value) + " is not a byte such as 00 or AA");
    result_.padding = static_cast<uint8_t>(*byte);
  }

  void take_lacks(std::string_view value) {
    while (!value.empty()) {
      const auto word = value.substr(0, value.find(' '));
      result_.lacks.push_back(normal_line(word));
      value = strings::trim(value.substr(word.size()));
    }
  }

  void take_every(std::string_view count, std::string_view fault) {
    const auto space = count.find(' ');
    const auto number = strings::parse_number<double>(count.substr(0, space));
    if (!number || !(*number >= 1 && *number <= 1'000'000) || space == std::string_view::npos ||
        strings::trim(count.substr(space)) != "answers")
      refuse("'every " + std::string{count} + "' must have the form `every 7 answers`");
    result_.every = static_cast<unsigned>(*number);
    result_.fault = recorded_step(fault);
    if (result_.fault.kind == played_step::what::message)
      refuse("`every N answers` takes a fault, not a message");
  }

  recording result_;
  std::vector<played_answer>* turns_ = nullptr; // of the question that further lines belong to
};

} // namespace

recording read_recording(std::string_view text, std::string& problem) {
  problem.clear();
  if (text.size() > longest_recording) {
    problem = "a recording must not exceed 8 MiB";
    return {};
  }
  recording_reader reader;
  size_t number = 0;
  try {
    while (!text.empty()) {
      ++number;
      const auto end = std::min(text.find_first_of("\r\n"), text.size());
      reader.take(text.substr(0, end));
      text.remove_prefix(end + (text.substr(end, 2) == "\r\n" ? 2 : end < text.size() ? 1 : 0));
    }
  } catch (const recording_fault& fault) {
    problem = "line " + std::to_string(number) + ": " + fault.text;
    return {};
  }
  return reader.end();
}

std::string_view name_of_protocol(char number) {
  const auto* known = elm::find_protocol(number);
  return known == nullptr ? std::string_view{} : known->name;
}

std::optional<char> number_of_protocol(std::string_view name) {
  if (const auto comma = name.find(','); name.substr(0, 4) == "AUTO" && comma != std::string_view::npos)
    name = strings::trim(name.substr(comma + 1));
  const auto* known = elm::find_protocol(name);
  return known == nullptr || known->name != name ? std::nullopt : std::optional{known->number};
}

std::string normal_line(std::string_view line) {
  std::string result;
  for (const auto c : line)
    if (static_cast<unsigned char>(c) > ' ')
      result += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return result;
}

} // namespace overwatch::vehicles
