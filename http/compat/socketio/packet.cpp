#include "http/compat/socketio/packet.hpp"

#include "config/text/bounded_json.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace overwatch::http::socketio {

namespace {

// What the functions of client libraries are called with.
constexpr std::array<std::string_view, 6> reserved_events{"connect",       "connect_error", "disconnect",
                                                          "disconnecting", "newListener",   "removeListener"};

bool is_binary(packet_kind x) { return x == packet_kind::binary_event || x == packet_kind::binary_acknowledgement; }

// Takes a number from the front of `text`, if it begins with one.
std::optional<uint64_t> take_number(std::string_view& text) {
  uint64_t number = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{})
    return std::nullopt;
  text.remove_prefix(static_cast<size_t>(end - text.data()));
  return number;
}

bool is_well_formed(const packet& x) {
  switch (x.kind) {
  case packet_kind::connect:
    return x.data.is_object() || x.data.is_null();
  case packet_kind::disconnect:
    return x.data.is_null();
  case packet_kind::event:
  case packet_kind::binary_event:
    return x.data.is_array() && !event_name(x.data.get_array()).empty() && finds_attachments(x.data, x.attachments);
  case packet_kind::acknowledgement:
  case packet_kind::binary_acknowledgement:
    return x.data.is_array() && x.id;
  case packet_kind::connect_error:
    return false; // only servers say it
  }
  return false;
}

} // namespace

std::optional<packet> parse_packet(std::string_view text) {
  packet out;
  if (text.empty() || text.front() < '0' || text.front() > '6')
    return std::nullopt;
  out.kind = static_cast<packet_kind>(text.front() - '0');
  text.remove_prefix(1);
  if (is_binary(out.kind)) {
    auto count = take_number(text);
    if (!count || *count > max_attachments || text.empty() || text.front() != '-')
      return std::nullopt;
    out.attachments = *count;
    text.remove_prefix(1);
  }
  if (!text.empty() && text.front() == '/') {
    auto end = std::min(text.find(','), text.size());
    out.name_space = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  out.id = take_number(text);
  if (!text.empty() && parse_bounded_json(text, {}, out.data))
    return std::nullopt;
  if (!is_well_formed(out))
    return std::nullopt;
  return out;
}

bool finds_attachments(const boost::json::value& data, size_t attachments) {
  if (attachments == 0)
    return true; // an object that looks like a place is one of the client's own
  if (const auto* array = data.if_array())
    return std::all_of(array->begin(), array->end(), [&](const auto& x) { return finds_attachments(x, attachments); });
  const auto* object = data.if_object();
  if (object == nullptr)
    return true;
  if (const auto* mark = object->if_contains("_placeholder"); mark != nullptr && mark->is_bool() && mark->get_bool()) {
    const auto* number = object->if_contains("num");
    auto position = number == nullptr ? std::nullopt : integer_of(*number);
    return position && *position >= 0 && static_cast<uint64_t>(*position) < attachments;
  }
  return std::all_of(object->begin(), object->end(),
                     [&](const auto& x) { return finds_attachments(x.value(), attachments); });
}

std::string event_name(const boost::json::array& data) {
  if (data.empty())
    return {};
  auto text = if_text(data.front());
  if (!text)
    return number_of(data.front()) ? json_of(data.front()) : std::string{};
  if (std::find(reserved_events.begin(), reserved_events.end(), *text) != reserved_events.end())
    return {};
  return std::string{*text};
}

std::string packet_text(packet_kind kind, std::string_view name_space, std::string_view data, size_t attachments,
                        std::optional<uint64_t> id) {
  constexpr int binary_twin = 3; // `binary_event` follows `event` by so many
  auto number = static_cast<int>(kind) + (attachments > 0 ? binary_twin : 0);
  std::string out{'4', static_cast<char>('0' + number)};
  if (attachments > 0)
    out.append(std::to_string(attachments)).append("-");
  if (name_space != "/")
    out.append(name_space).append(",");
  if (id)
    out += std::to_string(*id);
  return out.append(data);
}

} // namespace overwatch::http::socketio
