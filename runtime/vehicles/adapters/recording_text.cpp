#include "runtime/vehicles/adapters/recording.hpp"

#include <array>
#include <cstdio>

namespace overwatch::vehicles {

namespace {

std::string recorded_hex(uint64_t value, unsigned digits) {
  std::string result(digits, '0');
  for (auto place = result.rbegin(); place != result.rend(); ++place, value >>= 4)
    *place = "0123456789ABCDEF"[value & 15];
  return result;
}

// `volts` of a recording are as adapters say them: one digit behind the point, more where they were written.
std::string recorded_decimal(double x) {
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.10g", x);
  return text.data();
}

std::string text_of_time(std::chrono::milliseconds x) {
  const auto count = x.count();
  if (count != 0 && count % 60'000 == 0)
    return std::to_string(count / 60'000) + " min";
  return count != 0 && count % 1000 == 0 ? std::to_string(count / 1000) + " s" : std::to_string(count) + " ms";
}

std::string text_of_number(const played_number& x) {
  if (x.time.count() == 0)
    return recorded_hex(x.from, x.width * 2);
  return "{" + recorded_hex(x.from, x.width * 2) + (x.swings ? "~" : "..") + recorded_hex(x.to, x.width * 2) + " " +
         text_of_time(x.time) + "}";
}

std::string text_of_step(const played_step& x) {
  switch (x.kind) {
  case played_step::what::message: {
    auto result = recorded_hex(x.unit, x.unit > 0xFFF ? 8 : x.unit > 0xFF ? 3 : 2) + ":";
    for (const auto& one : x.message)
      result += " " + text_of_number(one);
    return result;
  }
  case played_step::what::says:
    return "says " + x.text;
  case played_step::what::after:
    return "after " + text_of_time(x.time);
  case played_step::what::late:
    return "late " + text_of_time(x.time);
  case played_step::what::drops:
    return "drops a digit";
  case played_step::what::doubles:
    return "doubles a digit";
  case played_step::what::echoes:
    return "echoes";
  case played_step::what::hangs:
    return "hangs";
  case played_step::what::resets:
    return "resets";
  case played_step::what::closes:
    return "closes";
  }
  return {};
}

void append_answers(std::string& out, const played_scene& scene) {
  for (const auto& [question, turns] : scene.answers) {
    out += question + " ->";
    for (const auto& turn : turns) {
      const bool first = &turn == &turns.front();
      if (!first)
        out += "\n  then";
      for (const auto& step : turn)
        out += (&step == &turn.front() ? " " : "\n  ") + text_of_step(step);
    }
    out += "\n";
  }
}

void append_setting(std::string& out, const std::string& name, const std::string& value) {
  out += name + ": " + value + "\n";
}

} // namespace

std::string text_of(const recording& x) {
  const recording usual;
  std::string out;
  for (size_t begin = 0; begin < x.vehicle.size();) {
    const auto end = std::min(x.vehicle.find('\n', begin), x.vehicle.size());
    append_setting(out, "vehicle", x.vehicle.substr(begin, end - begin));
    begin = end + 1;
  }
  append_setting(out, "adapter", x.adapter);
  out += "protocol: " + std::string{x.protocol} + "  # " + std::string{name_of_protocol(x.protocol)} + "\n";
  if (x.pace != usual.pace)
    append_setting(out, "pace", text_of_time(x.pace));
  if (x.search != usual.search)
    append_setting(out, "search", text_of_time(x.search));
  if (x.padding != usual.padding)
    append_setting(out, "padding", recorded_hex(x.padding, 2));
  if (x.shows_padding)
    append_setting(out, "shows-padding", "yes");
  if (x.impatient)
    append_setting(out, "impatient", "yes");
  if (x.single)
    append_setting(out, "single", "yes");
  if (!x.lacks.empty()) {
    out += "lacks:";
    for (const auto& one : x.lacks)
      out += " " + one;
    out += "\n";
  }
  if (x.every > 0)
    append_setting(out, "every " + std::to_string(x.every) + " answers", text_of_step(x.fault));
  for (const auto& scene : x.scenes) {
    if (&scene != &x.scenes.front())
      out += "\n[after " + (scene.request.empty() ? text_of_time(scene.time) : scene.request) + "]\n";
    if (scene.volts)
      append_setting(out, "volts", recorded_decimal(*scene.volts));
    if (scene.ignition)
      append_setting(out, "ignition", *scene.ignition ? "on" : "off");
    if (&scene == &x.scenes.front())
      out += "\n";
    append_answers(out, scene);
  }
  return out;
}

} // namespace overwatch::vehicles
