#include "runtime/tasks/backup/manifest.hpp"

#include "messages/codec.hpp"
#include "runtime/tasks/backup/failure.hpp"

#include <chrono>
#include <format>

namespace overwatch::backup {

namespace {

constexpr std::string_view manifest_mark = "OWBACK1\n";
constexpr size_t random_part_bytes = 2;
constexpr size_t id_characters = 25;

std::string purpose_of(const std::string& id) { return "manifest " + id; }

/// The form on disk: ids as one text.
struct stored_manifest {
  manifest plain;
  std::string tree;
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& f, stored_manifest& x) {
  auto& m = x.plain;
  return f(m.version, m.id, m.host, m.sources, m.excludes, m.started, m.finished, m.counts, x.tree, m.parts, m.failures,
           m.schedule);
}

[[noreturn]] void damaged(const std::string& id, const std::string& why) {
  throw repository_damaged{"the manifest of backup " + id + " is damaged: " + why};
}

} // namespace

std::string to_bytes(const manifest& x, const vault& secret) {
  stored_manifest stored{x, {}};
  for (const auto& id : x.tree)
    stored.tree.append(reinterpret_cast<const char*>(id.bytes.data()), id.bytes.size());
  std::string result{manifest_mark};
  result += secret.seal(overwatch::encode(stored), purpose_of(x.id));
  auto hash = hash_of(result);
  result.append(reinterpret_cast<const char*>(hash.data()), hash.size());
  return result;
}

manifest manifest_from(std::string_view bytes, const std::string& id, const vault& secret) {
  if (bytes.size() < manifest_mark.size() + sizeof(digest) || bytes.substr(0, manifest_mark.size()) != manifest_mark)
    damaged(id, "invalid header");
  auto hash = hash_of(bytes.substr(0, bytes.size() - sizeof(digest)));
  if (std::memcmp(hash.data(), bytes.data() + bytes.size() - sizeof(digest), sizeof(digest)) != 0)
    damaged(id, "hash mismatch");
  auto body = bytes.substr(manifest_mark.size(), bytes.size() - manifest_mark.size() - sizeof(digest));
  auto opened = secret.open(body, purpose_of(id));
  if (!opened)
    damaged(id, "it cannot be decrypted: it belongs to another backup or repository");
  stored_manifest stored;
  auto read = overwatch::decode(*opened, stored);
  auto& result = stored.plain;
  if (read && result.version > manifest_version)
    throw backup_failed{"backup " + id + " was written by a newer version of Overwatch (format " +
                        std::to_string(result.version) + "; this version supports " + std::to_string(manifest_version) +
                        ")"};
  if (!read || result.id != id || stored.tree.size() % sizeof(digest) != 0)
    damaged(id, "inconsistent content");
  result.tree.resize(stored.tree.size() / sizeof(digest));
  for (size_t i = 0; i < result.tree.size(); ++i)
    std::memcpy(result.tree[i].bytes.data(), stored.tree.data() + i * sizeof(digest), sizeof(digest));
  return std::move(result);
}

std::string new_backup_id(timestamp time) {
  auto random = random_bytes(random_part_bytes);
  return std::format("{:%Y%m%dT%H%M%SZ}-", std::chrono::floor<milliseconds>(time)) +
         to_hex(reinterpret_cast<const uint8_t*>(random.data()), random.size());
}

bool is_backup_id(std::string_view text) {
  return text.size() == id_characters && text.find_first_not_of("0123456789abcdefTZ-.") == std::string_view::npos;
}

} // namespace overwatch::backup
