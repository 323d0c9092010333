#include "runtime/snapshots/file_source.hpp"

#include "runtime/snapshots/content.hpp"
#include "runtime/snapshots/metadata.hpp"
#include "runtime/snapshots/places.hpp"

#include <fcntl.h>

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace overwatch::snapshots {

namespace {

readable_file readable_from(const saved_entry& x, owned_fd file, const std::string& path) {
  return {x.metadata, x.size,
          [file = std::make_shared<owned_fd>(std::move(file)), path](uint64_t offset, uint64_t size) {
            return read_piece(file->get(), offset, size, path);
          }};
}

readable_file open_captured_file(const snapshot_records& content, uint32_t number, const saved_entry& x) {
  if (x.place == content_place::alone)
    return readable_from(x, open_file(content.files(), content_name(number)), content_name(number));
  auto bytes = x.place == content_place::none ? std::string{} : content.read_content(number, x);
  return {x.metadata, x.size, [bytes = std::move(bytes)](uint64_t offset, uint64_t size) {
            return bytes.substr(std::min<uint64_t>(offset, bytes.size()), size);
          }};
}

} // namespace

std::optional<readable_file> open_live_file(const std::string& path) {
  const auto directory = open_directory(directory_of(path), O_PATH);
  auto file = directory ? open_file(directory.get(), name_of(path)) : owned_fd{};
  struct stat st {};
  if (!file || ::fstat(file.get(), &st) != 0 || !S_ISREG(st.st_mode))
    return std::nullopt;
  saved_entry x;
  describe(st, x);
  x.metadata.attributes = read_attributes(file.get(), path);
  return readable_from(x, std::move(file), path);
}

// Most sources are never read, so the index is built on first use.
file_source captured_source(std::shared_ptr<const manifest> x, std::shared_ptr<const snapshot_records> content) {
  return [x = std::move(x), content = std::move(content), numbers = std::unordered_map<std::string, uint32_t>{}](
           const std::string& path) mutable -> std::optional<readable_file> {
    if (numbers.empty())
      for (uint32_t i = 0; i < x->entries.size(); ++i)
        numbers.emplace(x->path_of(i), x->entries[i].link_of == no_entry ? i : x->entries[i].link_of);
    const auto found = numbers.find(path);
    if (found == numbers.end() || x->entries[found->second].kind != captured_kind::file)
      return std::nullopt;
    return open_captured_file(*content, found->second, x->entries[found->second]);
  };
}

} // namespace overwatch::snapshots
