#pragma once

#include <cstdint>
#include <optional>

/// What of a log file is content. A program that does not append writes on where it was after its file was cut: before
/// that is a hole, or zeros where the file system has none.
namespace overwatch::maintenance {

/// Where the first line begins; `size` when there is none.
uint64_t start_of(int file, uint64_t size);

/// Bytes from `start` on that are no hole. It stops counting at `enough`.
uint64_t content_of(int file, uint64_t start, uint64_t size, uint64_t enough);

/// The offset up to which a log that is being written can be copied from `start` without splitting a line: after its
/// last newline, or its size if there is none after `start` within the last MiB. Returns `start` if there is nothing to
/// copy. Waits for a write that is in progress, and changes the file's ctime. Empty: `errno` has the reason.
std::optional<uint64_t> end_of_lines(int file, uint64_t start);

} // namespace overwatch::maintenance
