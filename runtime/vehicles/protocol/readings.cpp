#include "runtime/vehicles/protocol/readings.hpp"

#include "runtime/vehicles/protocol/message.hpp"
#include "runtime/vehicles/tables/parameters.hpp"

#include <boost/json/array.hpp>

#include <algorithm>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t current_data = 0x41;
constexpr uint8_t freeze_frame = 0x42;

/// The bytes behind a parameter's id.
struct payload {
  const uint8_t* data = nullptr;
  size_t size = 0;

  bool has_bit(int8_t bit) const { return (data[0] >> bit & 1) != 0; }
};

uint32_t raw_of(const field& x, const payload& from) {
  uint32_t result = 0;
  for (size_t i = 0; i < x.size; ++i)
    result = result << 8 | from.data[x.first + i];
  if (x.bits == 0)
    return result;
  return result >> x.low & ((1U << x.bits) - 1);
}

double value_of(const field& x, uint32_t raw) {
  int64_t number = raw;
  if (x.is_signed && (raw >> (8 * x.size - 1) & 1) != 0)
    number -= int64_t{1} << (8 * x.size);
  return static_cast<double>((number + x.how.shift) * x.how.multiply) / x.how.divide;
}

boost::json::value text_of_choice(const field& x, uint32_t raw) {
  for (const auto& name : x.names)
    if (name.value == raw)
      return boost::json::string{name.text};
  return nullptr;
}

boost::json::value names_of_flags(const field& x, uint32_t raw) {
  boost::json::array result;
  for (const auto& name : x.names)
    if ((raw & name.value) != 0)
      result.emplace_back(name.text);
  return result;
}

std::vector<uint8_t> ids_of_mask(uint8_t base, uint32_t mask) {
  std::vector<uint8_t> result;
  for (uint32_t i = 1; i <= 32; ++i)
    if ((mask >> (32 - i) & 1) != 0 && base + i <= UINT8_MAX)
      result.push_back(static_cast<uint8_t>(base + i));
  return result;
}

boost::json::value names_of_parameters(uint8_t base, uint32_t mask) {
  boost::json::array result;
  for (const auto id : ids_of_mask(base, mask)) {
    const auto* known = fields_of(id);
    result.emplace_back(known != nullptr ? known->fields.front().name : hex_text({id}));
  }
  return result;
}

boost::json::value names_of_monitors(uint8_t id, const payload& from, bool ready) {
  boost::json::array result;
  const auto report = readiness_of({current_data, id, from.data[0], from.data[1], from.data[2], from.data[3]});
  for (const auto& monitor : report->monitors)
    if (monitor.ready == ready)
      result.emplace_back(monitor.monitor);
  return result;
}

// Null: nothing was measured.
boost::json::value read_field(uint8_t id, const field& x, const payload& from) {
  if (x.first + x.size > from.size)
    return nullptr;
  if ((x.present_bit >= 0 && !from.has_bit(x.present_bit)) || (x.void_bit >= 0 && from.has_bit(x.void_bit)))
    return nullptr;
  const auto raw = raw_of(x, from);
  if (raw > x.highest)
    return nullptr;
  switch (x.kind) {
  case field_kind::number:
    return value_of(x, raw);
  case field_kind::choice:
    return text_of_choice(x, raw);
  case field_kind::flags:
    return names_of_flags(x, raw);
  case field_kind::code:
    return raw == 0 ? boost::json::value{} : boost::json::value(code_of(static_cast<uint16_t>(raw)));
  case field_kind::supported:
    return names_of_parameters(id, raw);
  case field_kind::ready:
    return names_of_monitors(id, from, true);
  case field_kind::not_ready:
    return names_of_monitors(id, from, false);
  }
  return nullptr;
}

/// Finds the one way to cut an answer into those of the parameters that were asked for.
class answer_cutter {
public:
  answer_cutter(const bytes& message, const std::vector<uint8_t>& asked) : message_{message}, open_{asked} { cut(1); }

  std::vector<bytes> result() const { return ways_ == 1 ? found_ : std::vector<bytes>{}; }

private:
  void cut(size_t at) {
    if (at == message_.size()) {
      if (!parts_.empty() && ++ways_ == 1)
        found_ = parts_;
      return;
    }
    const auto asked = std::find(open_.begin(), open_.end(), message_[at]);
    const auto* known = fields_of(message_[at]);
    if (ways_ > 1 || asked == open_.end() || known == nullptr)
      return;
    const auto place = asked - open_.begin();
    const auto id = *asked;
    open_.erase(asked);
    const size_t shortest = known->needed() + size_t{known->unused};
    const size_t longest = shortest + (known->fields.back().optional ? 1 : 0);
    for (auto size = shortest; size <= longest && at + size < message_.size(); ++size) {
      parts_.push_back({message_[0], id});
      const auto from = message_.begin() + static_cast<std::ptrdiff_t>(at) + 1;
      parts_.back().insert(parts_.back().end(), from, from + static_cast<std::ptrdiff_t>(size));
      cut(at + 1 + size);
      parts_.pop_back();
    }
    open_.insert(open_.begin() + place, id);
  }

  const bytes& message_;
  std::vector<uint8_t> open_;
  std::vector<bytes> parts_;
  std::vector<bytes> found_;
  int ways_ = 0;
};

std::vector<parameter> list_of_parameters() {
  std::vector<parameter> result;
  for (const auto& x : parameter_table())
    result.push_back({x.id, x.fields.front().name, x.fields.front().how.unit, x.description});
  return result;
}

// `0C` or `010C`; nothing: it is no id.
std::optional<uint32_t> id_of_text(std::string_view text) {
  if (text.size() == 4 && text.substr(0, 2) == "01")
    text.remove_prefix(2);
  return text.size() == 2 ? read_hex_number(text) : std::nullopt;
}

} // namespace

std::vector<reading> readings_of(const bytes& message) {
  // A freeze frame's number stands behind the id.
  const size_t head = !message.empty() && message[0] == freeze_frame ? 3 : 2;
  if (message.size() <= head || (message[0] != current_data && message[0] != freeze_frame))
    return {};
  const payload from{message.data() + head, message.size() - head};
  const auto* known = fields_of(message[1]);
  if (known == nullptr || from.size < known->needed())
    return {};
  std::vector<reading> result;
  for (const auto& x : known->fields) {
    // Padding is no second bank.
    if (x.optional && from.size != size_t{x.first} + x.size)
      continue;
    if (auto value = read_field(known->id, x, from); !value.is_null())
      result.push_back({x.name, std::move(value), x.how.unit});
  }
  return result;
}

std::vector<bytes> separate_answers(const bytes& message, const std::vector<uint8_t>& asked) {
  if (message.size() < 3 || message[0] != current_data)
    return {};
  return answer_cutter{message, asked}.result();
}

const std::vector<parameter>& parameters() {
  static const auto result = list_of_parameters();
  return result;
}

bool is_parameter_id(std::string_view name) { return id_of_text(name).has_value(); }

const parameter* find_parameter(std::string_view name) {
  const auto id = id_of_text(name);
  const auto& table = parameter_table();
  const auto found = std::find_if(table.begin(), table.end(), [&](const auto& x) {
    return x.id == id ||
           std::any_of(x.fields.begin(), x.fields.end(), [&](const auto& reading) { return reading.name == name; });
  });
  return found == table.end() ? nullptr : &parameters()[static_cast<size_t>(found - table.begin())];
}

bool is_known_value(std::string_view name) { return name == battery_voltage || find_parameter(name) != nullptr; }

std::vector<uint8_t> supported_parameters(const bytes& message) {
  const size_t head = !message.empty() && message[0] == freeze_frame ? 3 : 2;
  if (message.size() < head + 4 || (message[0] != current_data && message[0] != freeze_frame) || message[1] % 32 != 0)
    return {};
  uint32_t mask = 0;
  for (size_t i = 0; i < 4; ++i)
    mask = mask << 8 | message[head + i];
  return ids_of_mask(message[1], mask);
}

} // namespace overwatch::vehicles
