#include "runtime/vehicles/adapters/player_frames.hpp"

#include "config/text/digits.hpp"
#include "runtime/vehicles/adapters/recording.hpp"

#include <algorithm>

namespace overwatch::vehicles {

namespace {

constexpr size_t can_data = 8;
constexpr size_t most_old_codes = 3;       // in one message of an older bus
constexpr size_t old_information_size = 4; // likewise, characters of service 09

std::string spaced_hex(const bytes& data, size_t from, bool spaces) {
  std::string result;
  for (auto i = from; i < data.size(); ++i) {
    if (spaces && !result.empty())
      result += ' ';
    result += strings::hex(data[i], 2);
  }
  return result;
}

// The frames of one message: eight bytes each, or as many as are needed where padding is not shown.
std::vector<bytes> frames_of(const bytes& message, const played_bus& bus, const player_settings& settings) {
  std::vector<bytes> result;
  if (message.size() < can_data) {
    bytes single{static_cast<uint8_t>(message.size())};
    single.insert(single.end(), message.begin(), message.end());
    if (bus.shows_padding || !settings.formats)
      single.resize(can_data, bus.padding);
    return {single};
  }
  bytes frame{static_cast<uint8_t>(0x10 | message.size() >> 8), static_cast<uint8_t>(message.size())};
  uint8_t number = 0;
  for (const auto one : message) {
    frame.push_back(one);
    if (frame.size() < can_data)
      continue;
    result.push_back(frame);
    if (!settings.flow_control)
      return result; // nobody told the unit to go on
    frame = {static_cast<uint8_t>(0x20 | (++number & 15))};
  }
  if (frame.size() > 1) {
    frame.resize(can_data, bus.padding);
    result.push_back(frame);
  }
  return result;
}

std::string can_address(uint32_t unit, bool long_address, bool spaces) {
  if (!long_address)
    return strings::hex(unit & 0xFFFU, 3);
  return spaced_hex({static_cast<uint8_t>(unit >> 24), static_cast<uint8_t>(unit >> 16),
                     static_cast<uint8_t>(unit >> 8), static_cast<uint8_t>(unit)},
                    0, spaces);
}

void print_can_frame(const unit_answer& of, const bytes& frame, bool long_address, const player_settings& settings,
                     std::vector<std::string>& out) {
  const std::string space = settings.spaces ? " " : "";
  if (settings.headers) {
    out.push_back(can_address(of.unit, long_address, settings.spaces) + space + spaced_hex(frame, 0, settings.spaces));
    return;
  }
  if (!settings.formats) {
    out.push_back(spaced_hex(frame, 0, settings.spaces));
    return;
  }
  const auto kind = frame[0] >> 4;
  if (kind == 0) {
    out.push_back(spaced_hex(frame, 1, settings.spaces));
    return;
  }
  if (kind == 1) { // its length in a line of its own
    const auto size = static_cast<uint32_t>(of.message.size());
    out.push_back(can_address(size, false, false));
    out.push_back("0:" + space + spaced_hex(frame, 2, settings.spaces));
    return;
  }
  out.push_back(strings::hex(frame[0] & 15U, 1) + ":" + space + spaced_hex(frame, 1, settings.spaces));
}

std::vector<std::string> print_can(const std::vector<unit_answer>& said, const played_bus& bus,
                                   const player_settings& settings) {
  const bool long_address = bus.protocol == '7' || bus.protocol == '9';
  std::vector<std::vector<bytes>> frames;
  size_t most = 0;
  for (const auto& one : said) {
    frames.push_back(frames_of(one.message, bus, settings));
    most = std::max(most, frames.back().size());
  }
  std::vector<std::string> result;
  for (size_t turn = 0; turn < most; ++turn)
    for (size_t i = 0; i < said.size(); ++i)
      if (turn < frames[i].size())
        print_can_frame(said[i], frames[i][turn], long_address, settings, result);
  return result;
}

// Older buses have no long messages: codes come three by three without a count, texts four characters by four behind a
// number.
std::vector<bytes> old_messages(const bytes& message) {
  const auto service = message[0];
  std::vector<bytes> result;
  if ((service == 0x43 || service == 0x47 || service == 0x4A) && message.size() > 1 + 2 * most_old_codes) {
    for (size_t i = 1; i < message.size(); i += 2 * most_old_codes) {
      bytes one{service};
      for (auto k = i; k < i + 2 * most_old_codes; ++k)
        one.push_back(k < message.size() ? message[k] : uint8_t{0});
      result.push_back(one);
    }
    return result;
  }
  if (service == 0x49 && message.size() > 3 + old_information_size) {
    const auto size = message.size() - 3;
    const auto missing = (old_information_size - size % old_information_size) % old_information_size;
    bytes text(missing, 0);
    text.insert(text.end(), message.begin() + 3, message.end());
    for (size_t i = 0; i < text.size(); i += old_information_size) {
      bytes one{service, message[1], static_cast<uint8_t>(i / old_information_size + 1)};
      one.insert(one.end(), text.begin() + static_cast<ptrdiff_t>(i),
                 text.begin() + static_cast<ptrdiff_t>(i + old_information_size));
      result.push_back(one);
    }
    return result;
  }
  return {message};
}

// SAE J1850: polynomial 1D, inverted.
uint8_t j1850_checksum(const bytes& data) {
  unsigned sum = 0xFF;
  for (const auto one : data) {
    sum ^= one;
    for (int i = 0; i < 8; ++i)
      sum = (sum & 0x80) != 0 ? (sum << 1 ^ 0x1D) & 0xFF : sum << 1;
  }
  return static_cast<uint8_t>(~sum);
}

uint8_t summed_checksum(const bytes& data) {
  unsigned sum = 0;
  for (const auto one : data)
    sum += one;
  return static_cast<uint8_t>(sum);
}

std::vector<std::string> print_old(const std::vector<unit_answer>& said, const played_bus& bus,
                                   const player_settings& settings) {
  std::vector<std::string> result;
  for (const auto& one : said)
    for (const auto& message : old_messages(one.message)) {
      const auto unit = static_cast<uint8_t>(one.unit);
      bytes frame;
      if (settings.headers && (bus.protocol == '4' || bus.protocol == '5'))
        frame = {static_cast<uint8_t>(0x80 | message.size()), 0xF1, unit};
      else if (settings.headers)
        frame = {static_cast<uint8_t>(bus.protocol == '1' ? 0x41 : 0x48), 0x6B, unit};
      frame.insert(frame.end(), message.begin(), message.end());
      if (settings.headers)
        frame.push_back(bus.protocol <= '2' ? j1850_checksum(frame) : summed_checksum(frame));
      result.push_back(spaced_hex(frame, 0, settings.spaces));
    }
  return result;
}

} // namespace

std::vector<std::string> printed_lines(const std::vector<unit_answer>& said, const played_bus& bus,
                                       const player_settings& settings) {
  return is_can(bus.protocol) ? print_can(said, bus, settings) : print_old(said, bus, settings);
}

} // namespace overwatch::vehicles
