#include "runtime/snapshots/git_files.hpp"

#include "runtime/snapshots/big_endian.hpp"

#include <algorithm>
#include <array>
#include <optional>

namespace overwatch::snapshots {

namespace {

constexpr uint64_t max_index_bytes = uint64_t{128} << 20U;
constexpr size_t index_header_bytes = 12;
constexpr size_t index_mode_offset = 24;
constexpr size_t index_id_offset = 40;
constexpr uint32_t has_extended_flags = 0x4000;
constexpr uint32_t name_length_mask = 0xfff;

constexpr std::array<std::string_view, 8> always_fetched{"/objects/",       "/FETCH_HEAD/", "/refs/remotes/",
                                                         "/refs/prefetch/", "/shallow/",    "/gc.log/",
                                                         "/gc.pid/",        "/sharedindex."};
constexpr std::array<std::string_view, 4> sometimes_fetched{"/refs/", "/packed-refs/", "/reftable/", "/logs/"};

// The index does not say how long its ids are, so this fails if the names do not fit `id_bytes`.
std::optional<std::string> parse_index(std::string_view index, size_t id_bytes) {
  const auto has_short_names = big_endian_at(index, 4) == 4; // each begins with how much of the last one to remove
  std::string result;
  size_t at = index_header_bytes;
  size_t name_bytes = 0;
  for (auto left = big_endian_at(index, 8); left > 0; --left) {
    const auto id = at + index_id_offset;
    if (id + id_bytes + 4 >= index.size())
      return std::nullopt;
    const auto flags = big_endian_at(index, id + id_bytes, 2);
    auto name = id + id_bytes + ((flags & has_extended_flags) != 0 ? 4 : 2);
    size_t removed = 0;
    for (auto has_more = has_short_names; has_more && name < index.size(); ++name) {
      const auto byte = big_endian_at(index, name, 1);
      has_more = byte >= 0x80;
      removed = (removed << 7U) + (byte & 0x7fU) + (has_more ? 1 : 0);
    }
    const auto end = index.find('\0', name);
    name_bytes = (has_short_names ? name_bytes - removed : 0) + (end - name);
    if (end == std::string_view::npos || std::min<size_t>(name_bytes, name_length_mask) != (flags & name_length_mask))
      return std::nullopt;
    result.append(index.substr(at + index_mode_offset, 4)).append(index.substr(id, end + 1 - id));
    at = has_short_names ? end + 1 : at + ((end - at + 8) & ~size_t{7});
  }
  return result;
}

} // namespace

std::string_view git_directory_of(std::string_view path) {
  constexpr std::string_view name = "/.git/";
  const auto found = path.find(name);
  return path.substr(0, found == std::string_view::npos ? 0 : found + name.size() - 1);
}

bool is_git_index(std::string_view path) {
  const auto directory = git_directory_of(path);
  return !directory.empty() && path.ends_with("/index") && !path.substr(directory.size()).contains("/refs/");
}

bool is_git_side_effect(std::string_view path, bool has_fetched) {
  const auto inside = std::string{path.substr(git_directory_of(path).size())} + '/';
  const auto has_part = [&inside](std::string_view part) { return inside.contains(part); };
  return path.ends_with(".lock") || std::ranges::any_of(always_fetched, has_part) ||
         (has_fetched && std::ranges::any_of(sometimes_fetched, has_part));
}

std::string staged_entries_of(const readable_file& index) {
  constexpr size_t sha1_bytes = 20;
  constexpr size_t sha256_bytes = 32;
  const auto bytes = index.read(0, index.size <= max_index_bytes ? index.size : 0);
  if (bytes.size() < index_header_bytes || !bytes.starts_with("DIRC"))
    return {};
  return parse_index(bytes, sha1_bytes).or_else([&] { return parse_index(bytes, sha256_bytes); }).value_or("");
}

} // namespace overwatch::snapshots
