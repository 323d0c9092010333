#include "config/vehicles/vehicle_adapter.hpp"

#include "config/text/digits.hpp"
#include "config/text/strings.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>

namespace overwatch::vehicles {

namespace {

using medium = adapter_address::medium;

constexpr std::string_view forms = "tcp:HOST:PORT, serial:/dev/ttyUSB0, bluetooth:AA:BB:CC:DD:EE:FF or can:can0";
constexpr uint16_t usual_port = 35'000;
constexpr size_t longest_address = 1024;
constexpr size_t longest_interface = 15; // of Linux
constexpr uint32_t most_baud = 4'000'000;
constexpr uint32_t most_channels = 30; // of rfcomm
constexpr uint32_t last_protocol = 9;

template <class Number>
bool read_number(std::string_view text, Number least, Number most, Number& out) {
  const auto x = strings::parse_number<Number>(text);
  if (!x || *x < least || *x > most)
    return false;
  out = *x;
  return true;
}

bool has_blanks(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char c) { return c <= ' ' || c == 0x7F; });
}

// Each reader returns what is wrong; empty: nothing.

constexpr std::string_view protocol_choices =
  "auto, 1 (J1850 PWM), 2 (J1850 VPW), 3 (ISO 9141-2), 4 (KWP2000, 5 baud init), 5 (KWP2000, fast init), "
  "6 (CAN 11 bit, 500 kbit/s), 7 (CAN 29/500), 8 (CAN 11/250) or 9 (CAN 29/250)";

std::string read_option(std::string_view option, adapter_address& out) {
  const auto name = option.substr(0, option.find('='));
  const auto value = option.substr(std::min(name.size() + 1, option.size()));
  if (name == "protocol") {
    out.protocol = 0;
    if (strings::lower(value) == "auto" || read_number<uint32_t>(value, 0, last_protocol, out.protocol))
      return {};
    return "has an unknown protocol; it must be " + std::string{protocol_choices};
  }
  if (out.by == medium::tcp)
    return "supports only the option ?protocol=1 to 9";
  const auto serial = out.by == medium::serial;
  const std::string own = serial ? "baud" : "channel";
  const auto most = serial ? most_baud : most_channels;
  if (name == own && read_number<uint32_t>(value, 1, most, serial ? out.baud : out.channel))
    return {};
  return "supports only the options ?" + own + "=1 to " + std::to_string(most) + " and ?protocol=1 to 9, joined by &";
}

// Removes `?name=value&name=value` from the end of an address.
std::string read_options(std::string_view& text, adapter_address& out) {
  const auto mark = text.find('?');
  for (auto at = mark; at != std::string_view::npos;) {
    const auto begin = at + 1;
    at = text.find('&', begin);
    if (auto fault = read_option(text.substr(begin, at - begin), out); !fault.empty())
      return fault;
  }
  text = text.substr(0, mark);
  return {};
}

std::string read_tcp(std::string_view text, adapter_address& out) {
  constexpr auto wrong = "must be tcp:HOST:PORT, such as tcp:192.168.0.10:35000 (IPv6: tcp:[::1]:35000)";
  if (auto fault = read_options(text, out); !fault.empty())
    return fault;
  std::string_view host = text;
  std::string_view port;
  if (!text.empty() && text.front() == '[') {
    auto close = text.find(']');
    if (close == std::string_view::npos)
      return wrong;
    host = text.substr(1, close - 1);
    port = text.substr(close + 1);
  } else if (auto colon = text.find(':'); colon != std::string_view::npos) {
    if (text.find(':', colon + 1) != std::string_view::npos)
      return wrong;
    host = text.substr(0, colon);
    port = text.substr(colon);
  }
  if (host.empty() || host.find_first_of("/?@[]") != std::string_view::npos)
    return wrong;
  out.place = strings::lower(host);
  out.port = usual_port;
  if (port.empty())
    return {};
  return port.front() == ':' && read_number<uint16_t>(port.substr(1), 1, UINT16_MAX, out.port) ? "" : wrong;
}

std::string read_serial(std::string_view text, adapter_address& out) {
  if (auto fault = read_options(text, out); !fault.empty())
    return fault;
  if (text.size() < 2 || text.front() != '/')
    return "must have the device's absolute path, such as serial:/dev/ttyUSB0";
  out.place = text;
  return {};
}

std::string read_bluetooth(std::string_view text, adapter_address& out) {
  if (auto fault = read_options(text, out); !fault.empty())
    return fault;
  constexpr size_t size = 17; // AA:BB:CC:DD:EE:FF
  auto right = text.size() == size;
  for (size_t i = 0; right && i < size; ++i)
    right = i % 3 == 2 ? text[i] == ':' || text[i] == '-' : std::isxdigit(static_cast<unsigned char>(text[i])) != 0;
  if (!right)
    return "must have the address of a paired adapter, such as bluetooth:00:1D:A5:68:98:8B (`bluetoothctl devices` "
           "shows it)";
  for (auto c : text)
    out.place += c == '-' ? ':' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  return {};
}

std::string read_can(std::string_view text, adapter_address& out) {
  if (text.find('?') != std::string_view::npos)
    return "takes no options: `ip link` sets the bit rate, and both 11-bit and 29-bit addresses are tried";
  if (text.empty() || text.size() > longest_interface || text.find_first_of("/:") != std::string_view::npos)
    return "must name a network interface that `ip link` lists, such as can:can0";
  out.place = text;
  return {};
}

std::string read(std::string_view text, adapter_address& out) {
  if (text.empty())
    return "is missing: " + std::string{forms};
  if (text.size() > longest_address)
    return "has more than " + std::to_string(longest_address) + " bytes";
  if (has_blanks(text))
    return "contains a space or a control character";
  auto colon = text.find(':');
  auto kind = text.front() == '/' ? std::string{"serial"} : strings::lower(text.substr(0, colon));
  auto rest = text.front() == '/'               ? text
              : colon == std::string_view::npos ? std::string_view{}
                                                : text.substr(colon + 1);
  if (kind == "tcp")
    return out.by = medium::tcp, read_tcp(rest, out);
  if (kind == "serial")
    return out.by = medium::serial, read_serial(rest, out);
  if (kind == "bluetooth")
    return out.by = medium::bluetooth, read_bluetooth(rest, out);
  if (kind == "can")
    return out.by = medium::can, read_can(rest, out);
  return "must be " + std::string{forms};
}

} // namespace

std::optional<adapter_address> parse_adapter(const std::string& address) {
  adapter_address result;
  return read(address, result).empty() ? std::optional{result} : std::nullopt;
}

std::string fault_of_adapter(const std::string& address) {
  adapter_address unused;
  auto fault = read(address, unused);
  return fault.empty()
           ? fault
           : "the adapter's address " + (address.empty() ? "" : '"' + address.substr(0, 128) + "\" ") + fault;
}

std::string normal_adapter(const std::string& address) {
  auto x = parse_adapter(address);
  if (!x)
    return address;
  switch (x->by) {
  case medium::tcp: {
    auto host = x->place == "localhost" ? std::string{"127.0.0.1"} : x->place;
    return "tcp:" + (host.find(':') == std::string::npos ? host : '[' + host + ']') + ':' + std::to_string(x->port);
  }
  case medium::serial:
    return "serial:" + x->place;
  case medium::bluetooth:
    return "bluetooth:" + x->place;
  case medium::can:
    return "can:" + x->place;
  }
  return address;
}

} // namespace overwatch::vehicles
