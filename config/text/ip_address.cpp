#include "config/text/ip_address.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <string>

namespace overwatch {

namespace {

constexpr ip_address mapped_v4{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF};
constexpr unsigned mapped_bits = 96;

bool is_v4(const ip_address& x) { return std::equal(x.begin(), x.begin() + 12, mapped_v4.begin()); }

} // namespace

std::optional<ip_address> parse_ip(std::string_view text) {
  std::string copy{text.substr(0, text.find('%'))}; // the interface of a link-local one does not matter here
  auto v4 = mapped_v4;
  if (inet_pton(AF_INET, copy.c_str(), v4.data() + 12) == 1)
    return v4;
  ip_address v6{};
  if (inet_pton(AF_INET6, copy.c_str(), v6.data()) == 1)
    return v6;
  return std::nullopt;
}

bool is_loopback(const ip_address& x) {
  ip_address one{};
  one.back() = 1;
  return x == one || (is_v4(x) && x[12] == 127);
}

bool ip_range::contains(const ip_address& x) const {
  for (unsigned i = 0; i < bits; i += 8) {
    auto mask = bits - i >= 8 ? 0xFFu : 0xFFu << (8 - (bits - i));
    if (((x[i / 8] ^ first[i / 8]) & mask & 0xFFu) != 0)
      return false;
  }
  return true;
}

std::optional<ip_range> parse_ip_range(std::string_view text) {
  auto slash = text.find('/');
  auto address = parse_ip(text.substr(0, slash));
  if (!address)
    return std::nullopt;
  ip_range out{*address};
  if (slash == std::string_view::npos)
    return out;
  auto length = text.substr(slash + 1);
  auto offset = is_v4(*address) && text.find(':') == std::string_view::npos ? mapped_bits : 0;
  auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), out.bits);
  if (error != std::errc{} || end != length.data() + length.size() || out.bits > 128 - offset)
    return std::nullopt;
  out.bits += offset;
  return out;
}

bool is_link_local_or_metadata(const ip_address& x) {
  // The last three are those of Alibaba Cloud, AWS and Google Cloud.
  constexpr std::array ranges{"169.254.0.0/16",  "64:ff9b::a9fe:0/112", "fe80::/10",
                              "100.100.100.200", "fd00:ec2::254",       "fd20:ce::254"};
  return std::any_of(ranges.begin(), ranges.end(),
                     [&x](const char* text) { return parse_ip_range(text)->contains(x); });
}

} // namespace overwatch
