#include "runtime/platform/system/secret_mask.hpp"

#include <algorithm>

namespace overwatch {

void secret_mask::add(std::string_view value) {
  while (!value.empty()) {
    const auto line = value.substr(0, value.find_first_of("\r\n"));
    if (line.size() >= min_secret_bytes)
      secrets_.emplace_back(line);
    value.remove_prefix(std::min(line.size() + 1, value.size()));
  }
}

std::string_view secret_mask::feed(std::string_view bytes) {
  if (secrets_.empty())
    return bytes;
  pending_.append(bytes);
  return release(undecided_from());
}

std::string_view secret_mask::finish() { return release(pending_.size()); }

std::string secret_mask::hide(std::string_view text) const {
  if (std::ranges::none_of(secrets_, [&](const std::string& secret) { return text.contains(secret); }))
    return std::string{text};
  secret_mask whole;
  whole.secrets_ = secrets_;
  whole.pending_ = text;
  return std::string{whole.finish()};
}

bool secret_mask::finds_quoted_secret(std::string_view text) const {
  return std::ranges::any_of(secrets_,
                             [&](const std::string& secret) { return secret.contains('"') && text.contains(secret); });
}

// The first position from which `pending_` is the beginning of a secret, but not all of it.
size_t secret_mask::undecided_from() const {
  const std::string_view text = pending_;
  auto result = text.size();
  for (const std::string_view secret : secrets_)
    for (auto at = text.size() - std::min(text.size(), secret.size() - 1); at < result; ++at)
      if (text.substr(at) == secret.substr(0, text.size() - at))
        result = at;
  return result;
}

// Secrets may overlap, so all matches are found before any is replaced.
std::string_view secret_mask::release(size_t count) {
  std::vector<size_t> match_end(count, 0); // by the position where the match begins
  for (const auto& secret : secrets_)
    for (auto at = pending_.find(secret); at < count; at = pending_.find(secret, at + 1))
      match_end[at] = std::max(match_end[at], at + secret.size());
  released_.clear();
  for (size_t at = 0; at < count; ++at) {
    masked_bytes_ = std::max(masked_bytes_, match_end[at]);
    const bool masked = at < masked_bytes_;
    if (!masked)
      released_ += pending_[at];
    else if (!in_secret_)
      released_ += "***";
    in_secret_ = masked;
  }
  masked_bytes_ -= std::min(masked_bytes_, count);
  pending_.erase(0, count);
  return released_;
}

} // namespace overwatch
