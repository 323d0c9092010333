#include "runtime/snapshots/manifest.hpp"

#include "messages/codec.hpp"
#include "messages/fnv1a.hpp"
#include "runtime/snapshots/trouble.hpp"

#include <string_view>

namespace overwatch::snapshots {

namespace {

constexpr std::string_view magic = "overwatch snapshot\n";
constexpr size_t checksum_bytes = 8;

/// FNV-1a with 64 bits, little-endian: finds damage, not malice.
std::string checksum(std::string_view bytes) {
  const auto hash = fnv1a{}.add(bytes).value();
  std::string result;
  for (size_t i = 0; i < checksum_bytes; ++i)
    result.push_back(static_cast<char>(hash >> 8 * i));
  return result;
}

[[noreturn]] void damaged(const std::string& path, const std::string& why) {
  throw trouble{ec::internal, "the snapshot '" + path + "' cannot be used: " + why, false};
}

/// A scope or a link that points nowhere would lead a restore astray.
bool is_consistent(const manifest& x) {
  for (uint32_t i = 0; i < x.entries.size(); ++i) {
    const auto& entry = x.entries[i];
    if ((entry.parent != no_entry && entry.parent >= i) || (entry.link_of != no_entry && entry.link_of >= i))
      return false;
    if (entry.name.empty() || entry.name == "." || entry.name == ".." || entry.name.find('/') != std::string::npos)
      return false;
  }
  for (const auto& scope : x.scopes)
    if (scope.top >= x.entries.size() || x.entries[scope.top].parent != no_entry)
      return false;
  return true;
}

} // namespace

std::string manifest::path_of(uint32_t entry) const {
  std::string below;
  while (entries[entry].parent != no_entry) {
    below = '/' + entries[entry].name + below;
    entry = entries[entry].parent;
  }
  for (const auto& scope : scopes)
    if (scope.top == entry)
      return scope.path + below;
  return entries[entry].name + below;
}

std::string content_name(uint32_t entry) { return "content-" + std::to_string(entry); }

std::string encode_manifest(const manifest& x) {
  auto body = overwatch::encode(x);
  return std::string{magic} + checksum(body) + body;
}

manifest decode_manifest(std::string_view all, const std::string& path) {
  if (all.substr(0, magic.size()) != magic || all.size() < magic.size() + checksum_bytes)
    damaged(path, "its manifest is damaged (invalid header)");
  auto body = all.substr(magic.size() + checksum_bytes);
  if (checksum(body) != all.substr(magic.size(), checksum_bytes))
    damaged(path, "its manifest is damaged (checksum mismatch)");
  manifest x;
  auto read = overwatch::decode(body, x);
  if (x.version > manifest_version)
    damaged(path, "it was written by a newer version of Overwatch (format " + std::to_string(x.version) +
                    "; this version supports " + std::to_string(manifest_version) + ")");
  if (!read || !is_consistent(x))
    damaged(path, "its manifest is damaged (inconsistent entries)");
  return x;
}

} // namespace overwatch::snapshots
