#include "runtime/snapshots/file_digest.hpp"

#include "messages/codec.hpp"
#include "runtime/snapshots/git_files.hpp"
#include "runtime/snapshots/guarded.hpp"
#include "runtime/snapshots/sqlite_files.hpp"
#include "runtime/snapshots/sqlite_log.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <span>

namespace overwatch::snapshots {

namespace {

constexpr uint64_t hashed_block_bytes = uint64_t{256} << 10U;

/// BLAKE2b, cut to 64 bits.
class digest_builder {
public:
  digest_builder() {
    [[maybe_unused]] static const int initialized = ::sodium_init(); // selects the fastest implementation
    ::crypto_generichash_init(&state_, nullptr, 0, crypto_generichash_BYTES_MIN);
  }

  void add(std::string_view bytes) {
    ::crypto_generichash_update(&state_, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  }

  void add(const readable_file& x) {
    for (uint64_t at = 0; at < x.size; at += hashed_block_bytes)
      add(x.read(at, std::min(hashed_block_bytes, x.size - at)));
  }

  uint64_t finish() {
    std::array<unsigned char, crypto_generichash_BYTES_MIN> bytes{};
    ::crypto_generichash_final(&state_, bytes.data(), bytes.size());
    uint64_t result = 0;
    for (const auto byte : std::span{bytes}.first<sizeof(result)>())
      result = (result << 8U) | byte;
    return result | 1U; // never `unknown_digest`
  }

private:
  crypto_generichash_state state_{};
};

bool has_sqlite_header(const readable_file& x) {
  return x.size >= sqlite_header.size() && x.read(0, sqlite_header.size()) == sqlite_header;
}

void add_content(digest_builder& to, const file_source& files, const std::string& path, const readable_file& file) {
  const auto log = has_sqlite_header(file) ? files(path + "-wal") : std::nullopt;
  if (!log) {
    to.add(file);
  } else if (const auto whole = with_sqlite_log(file, *log)) {
    to.add(*whole);
  } else {
    to.add(file);
    to.add(*log);
  }
}

uint64_t digest_in(const file_source& files, const std::string& path, bool covers_metadata) {
  auto result = unknown_digest;
  guarded([&] {
    const auto file = files(path);
    if (!file)
      return;
    digest_builder digest;
    if (is_git_index(path)) { // a reader replaces it, and so becomes its owner
      digest.add(staged_entries_of(*file));
    } else {
      std::string bytes;
      if (const auto& x = file->metadata; covers_metadata)
        encoder{bytes}(x.mode, x.owner, x.group, x.attributes);
      digest.add(bytes);
      add_content(digest, files, path, *file);
    }
    result = digest.finish();
  });
  return result;
}

} // namespace

uint64_t content_digest(const file_source& files, const std::string& path) { return digest_in(files, path, false); }

uint64_t file_digest(const file_source& files, const std::string& path) { return digest_in(files, path, true); }

bool is_database_in(const file_source& files, const std::string& path) {
  auto result = false;
  guarded([&] { result = files(path).transform(has_sqlite_header).value_or(false); });
  return result;
}

} // namespace overwatch::snapshots
