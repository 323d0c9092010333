#include "runtime/vehicles/adapters/elm_frames.hpp"

#include "runtime/vehicles/protocol/information.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace overwatch::vehicles::elm {

namespace {

constexpr size_t can_frame_size = 8;
constexpr size_t first_frame_data = 6;
constexpr size_t further_frame_data = 7;

enum frame_kind : uint8_t { single = 0, first = 1, further = 2, flow_control = 3 };

frame_kind kind_of(const bytes& frame) { return static_cast<frame_kind>(frame[0] >> 4); }

size_t long_size(const bytes& first_frame) { return (first_frame[0] & 0xFu) << 8 | first_frame[1]; }

size_t frames_behind_first(size_t size) {
  return (size - first_frame_data + further_frame_data - 1) / further_frame_data;
}

bool are_numbered(const std::vector<bytes>& frames) {
  for (size_t i = 0; i < frames.size(); ++i)
    if ((frames[i][0] & 0xFu) != ((i + 1) & 0xFu))
      return false;
  return true;
}

uint8_t sum_of(const bytes& x, size_t size) {
  unsigned result = 0;
  for (size_t i = 0; i < size; ++i)
    result += x[i];
  return static_cast<uint8_t>(result);
}

// The CRC of SAE J1850: polynomial 1D, begins with all bits set, is inverted at the end.
uint8_t crc_of(const bytes& x, size_t size) {
  unsigned crc = 0xFF;
  for (size_t i = 0; i < size; ++i) {
    crc ^= x[i];
    for (int bit = 0; bit < 8; ++bit)
      crc = (crc & 0x80u) != 0 ? (crc << 1 ^ 0x1Du) & 0xFFu : crc << 1;
  }
  return static_cast<uint8_t>(~crc);
}

// Takes off the checksum of a line, and what stands behind it. False: it is wrong.
bool take_checksum(bytes& line, const form& shown) {
  if (shown.ends == form::checksum::absent)
    return true;
  auto size = line.size() - 1;
  if (shown.ends == form::checksum::right) {
    if (shown.speaks != form::bus::j1850 && sum_of(line, size) != line[size])
      return false;
    // Who receives a message may confirm it with a byte of his own behind the checksum.
    if (shown.speaks == form::bus::j1850 && crc_of(line, size) != line[size])
      --size;
    if (shown.speaks == form::bus::j1850 && crc_of(line, size) != line[size])
      return false;
  }
  line.resize(size);
  return true;
}

constexpr size_t old_header_size = 3; // priority or format, target, source

enum service : uint8_t { stored = 0x43, pending = 0x47, permanent = 0x4A, information = 0x49 };

bool has_codes(const bytes& x) { return x[0] == stored || x[0] == pending || x[0] == permanent; }

// `49`, what, number, and four bytes.
bool is_piece_of_information(const bytes& x) { return x[0] == information && x.size() == 7; }

constexpr size_t piece_size = 4;

// Whether they are all of something whose length is known.
bool is_number_of_pieces(const information_item& what, size_t n) {
  const auto of_each = std::max<size_t>(1, (what.size + piece_size - 1) / piece_size);
  return what.size == 0 || (what.several ? n % of_each == 0 : n == of_each);
}

// `pieces`, all of one information, as one message that looks as on CAN: the number of items, then all of them.
bool join_information(std::vector<bytes> pieces, bytes& out) {
  std::stable_sort(pieces.begin(), pieces.end(), [](const bytes& a, const bytes& b) { return a[2] < b[2]; });
  for (size_t i = 0; i < pieces.size(); ++i)
    if (pieces[i][2] != i + 1)
      return false;
  auto type = pieces[0][1];
  const auto what = information_item_of(type);
  if (!is_number_of_pieces(what, pieces.size()))
    return false;
  out = {information, type, static_cast<uint8_t>(what.several ? pieces.size() * piece_size / what.size : 1)};
  for (const auto& x : pieces)
    out.insert(out.end(), x.begin() + 3, x.end());
  return true;
}

// Behind those of `out`, unless they came twice.
void add_codes(const bytes& message, bytes& out) {
  auto size = message.size() - 1;
  for (size_t i = 1; size > 0 && i + size <= out.size(); i += size)
    if (std::equal(message.begin() + 1, message.end(), out.begin() + static_cast<std::ptrdiff_t>(i)))
      return;
  out.insert(out.end(), message.begin() + 1, message.end());
}

} // namespace

frame_collector::message* frame_collector::last_of(uint32_t unit) {
  auto found = std::find_if(messages_.rbegin(), messages_.rend(), [&](const auto& x) { return x.unit == unit; });
  return found == messages_.rend() ? nullptr : &*found;
}

void frame_collector::check_length(const bytes& frame, size_t needed) {
  odd_length_ = odd_length_ || (frame.size() != needed && frame.size() != can_frame_size);
}

bool frame_collector::add(uint32_t unit, const bytes& frame) {
  if (frame.empty() || frame.size() > can_frame_size)
    return false;
  auto* last = last_of(unit);
  switch (kind_of(frame)) {
  case single: {
    size_t size = frame[0];
    if (size == 0 || frame.size() <= size)
      return false;
    check_length(frame, size + 1);
    break;
  }
  case first:
    if (frame.size() != can_frame_size || long_size(frame) < can_frame_size)
      return false;
    break;
  case further: {
    if (!last || kind_of(last->first) != first)
      return false;
    if (last->further.empty() || last->further.back() != frame) // a line that came twice is one
      last->further.push_back(frame);
    return true;
  }
  case flow_control:
    return true;
  default:
    return false;
  }
  if (!last || last->first != frame || !last->further.empty())
    messages_.push_back({unit, frame, {}});
  return true;
}

bool frame_collector::put_together(const message& x, bytes& out) {
  if (kind_of(x.first) == single) {
    out.assign(x.first.begin() + 1, x.first.begin() + 1 + x.first[0]);
    return true;
  }
  auto size = long_size(x.first);
  auto needed = frames_behind_first(size);
  auto frames = x.further;
  if (frames.size() != needed)
    return false;
  // Adapters may mix them up, which can be put right while no number comes twice.
  if (!are_numbered(frames) && needed < 0x10)
    std::stable_sort(frames.begin(), frames.end(), [](const bytes& a, const bytes& b) { return a[0] < b[0]; });
  if (!are_numbered(frames))
    return false;
  out.assign(x.first.begin() + 2, x.first.end());
  for (const auto& frame : frames) {
    auto left = size - out.size();
    if (frame.size() <= std::min(left, further_frame_data))
      return false;
    out.insert(out.end(), frame.begin() + 1, frame.end());
  }
  out.resize(size);
  return true;
}

bool frame_collector::finish(std::vector<unit_answer>& out) const {
  auto whole = true;
  for (const auto& x : messages_) {
    bytes message;
    if (put_together(x, message))
      out.push_back({x.unit, std::move(message)});
    else
      whole = false;
  }
  return whole;
}

bool read_bare_lines(const std::vector<std::string>& lines, std::vector<unit_answer>& out) {
  constexpr size_t size_digits = 3;
  size_t size = 0; // of the long message that is under way; 0: none
  size_t next = 0;
  bytes message;
  auto whole = true;
  for (const auto& line : lines) {
    auto numbered = line.size() > 2 && line[1] == ':';
    if (line.size() == size_digits) {
      auto read = read_hex('0' + line);
      whole = whole && size == 0 && read;
      size = read ? static_cast<size_t>((*read)[0]) << 8 | (*read)[1] : 0;
      next = 0;
      message.clear();
      continue;
    }
    auto read = read_hex(numbered ? std::string_view{line}.substr(2) : std::string_view{line});
    if (!read || read->empty()) {
      whole = false;
      continue;
    }
    if (!numbered) {
      out.push_back({0, std::move(*read)});
      continue;
    }
    auto due = std::min(next == 0 ? first_frame_data : further_frame_data, size - message.size());
    if (size == 0 || read_hex_number(line.substr(0, 1)) != (next & 0xFu) || read->size() < due) {
      whole = false;
      size = 0;
      continue;
    }
    message.insert(message.end(), read->begin(), read->end());
    ++next;
    if (message.size() < size)
      continue;
    message.resize(size);
    out.push_back({0, std::exchange(message, {})});
    size = 0;
  }
  return whole && size == 0;
}

std::optional<unit_answer> read_old_line(std::string_view digits, const form& shown) {
  auto line = read_hex(digits);
  if (!line || line->size() < old_header_size + 2 || !take_checksum(*line, shown))
    return std::nullopt;
  auto begin = old_header_size;
  // ISO 14230 has the length in the first byte, or when that has none behind the addresses.
  auto is_kwp = shown.speaks == form::bus::kwp && ((*line)[0] & 0x80u) != 0;
  if (is_kwp && ((*line)[0] & 0x3Fu) == 0)
    ++begin;
  if (line->size() <= begin)
    return std::nullopt;
  unit_answer out{(*line)[2], {line->begin() + static_cast<std::ptrdiff_t>(begin), line->end()}};
  // J1850 repeats the question between the service and the reason of a refusal.
  if (out.message[0] == refusal && out.message.size() > 3 && shown.speaks == form::bus::j1850)
    out.message = {refusal, out.message[1], out.message.back()};
  return out;
}

bool join_pieces(std::vector<unit_answer>& units) {
  std::vector<unit_answer> out;
  std::map<std::pair<uint32_t, uint8_t>, std::vector<bytes>> informations; // by unit and what it is
  for (auto& x : units) {
    auto same = std::find_if(out.begin(), out.end(), [&](const unit_answer& y) {
      return y.unit == x.unit && y.message[0] == x.message[0] && (has_codes(x.message) || y.message == x.message);
    });
    if (is_piece_of_information(x.message)) {
      auto& pieces = informations[{x.unit, x.message[1]}];
      if (std::find(pieces.begin(), pieces.end(), x.message) == pieces.end())
        pieces.push_back(std::move(x.message));
    } else if (same == out.end()) {
      out.push_back(std::move(x));
    } else if (has_codes(x.message)) {
      add_codes(x.message, same->message);
    }
  }
  auto whole = true;
  for (auto& [what, pieces] : informations) {
    bytes message;
    if (join_information(std::move(pieces), message))
      out.push_back({what.first, std::move(message)});
    else
      whole = false;
  }
  units = std::move(out);
  return whole;
}

} // namespace overwatch::vehicles::elm
