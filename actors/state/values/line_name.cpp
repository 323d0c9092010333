#include "actors/state/values/line_name.hpp"

#include "actors/seams/invariant.hpp"
#include "actors/state/values/constraint_class.hpp"
#include "actors/state/values/keys.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr std::string_view line_name_prefix = "line:";
constexpr size_t line_digest_bytes = 20;

uint64_t flags_of(const line_identity& x) { return (x.has_lanes ? 1U : 0U) + (x.keeps_order ? 2U : 0U); }

} // namespace

std::string line_name_of(line_identity x) {
  static const auto has_sodium = sodium_init() >= 0;
  invariant(has_sodium, "libsodium can be initialized");
  std::ranges::sort(x.limits, [](const auto& a, const auto& b) { return a.reason < b.reason; });
  std::string text(1, static_cast<char>(flags_of(x)));
  for (const auto& [reason, group] : x.limits) {
    keys::append_u64(text, group);
    keys::append_u64(text, reason.size());
    text += reason;
  }
  std::array<unsigned char, line_digest_bytes> digest{};
  crypto_generichash(digest.data(), digest.size(), reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                     nullptr, 0);
  std::string name{line_name_prefix};
  name += '#'; // an older name has a digit here
  return name.append(digest.begin(), digest.end());
}

std::string older_line_name_of(const line_identity& x) {
  auto sum = flags_of(x);
  for (const auto& [reason, group] : x.limits)
    sum += stable_hash{group}.add(reason).add(reason).value();
  return std::string{line_name_prefix} + std::to_string(sum);
}

bool is_line_name(std::string_view reason) { return reason.starts_with(line_name_prefix); }

} // namespace overwatch
