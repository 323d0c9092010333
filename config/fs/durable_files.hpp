#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

/// Each function returns false or nothing, and sets errno, on failure.
namespace overwatch {

/// Continues after partial writes and signals. For blocking descriptors. Writes at `offset` if given.
bool write_all(int fd, std::string_view bytes, std::optional<uint64_t> offset = {});

/// The same for reading. Returns the number of bytes, which is less than `size` only at the end of the file.
std::optional<size_t> read_all(int fd, char* buffer, size_t size, std::optional<uint64_t> offset = {});

/// The rest of the file, but at most `limit` bytes. Does not rely on the file's size, which is 0 in /proc.
std::optional<std::string> read_rest(int fd, size_t limit = SIZE_MAX);

/// Creates or replaces `name` in the open `directory`, atomically and durably. The bytes are first written to
/// `name.new` in the open directory `staging`, on the same file system; a crash can leave that file behind. The mode is
/// 0600 and the group is the default unless given. One writer per name at a time.
bool write_atomically(int directory, const std::string& name, std::string_view bytes, int staging,
                      std::optional<mode_t> mode = {}, std::optional<gid_t> group = {});

/// The same by path, staged in the file's own directory.
bool write_atomically(const std::string& path, std::string_view bytes, std::optional<mode_t> mode = {},
                      std::optional<gid_t> group = {});

/// Makes the creation, renaming and removal of a directory's entries durable.
bool sync_directory(const std::string& path);

} // namespace overwatch
