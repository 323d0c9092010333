#pragma once

#include <cstddef>
#include <string>
#include <string_view>

/// Reads the small text files that users save: configuration, env files, secrets and PEM files. All functions are
/// thread-safe, and those that take a path block on I/O.
namespace overwatch {

/// The content of a file, or why there is none.
struct file_text {
  std::string text;
  /// Empty on success. Otherwise the rest of a sentence that starts with the file's name: `cannot be read: ...`. It
  /// never quotes the content, which may be secret.
  std::string error;
};

/// The unchanged bytes of a file or pipe. More than `max_bytes` is an error.
file_text read_file_bytes(const std::string& path, size_t max_bytes);

/// A UTF-8 file without its byte order mark, and with LF for CRLF and CR. What `text_error` refuses, or more than
/// `max_bytes` on disk, is an error.
file_text read_text_file(const std::string& path, size_t max_bytes);

/// A key, token, password or URL: the first non-blank line of a text file, trimmed. A blank file is an error.
file_text read_secret_file(const std::string& path);

/// The value of a `*-file` option for a message: quoted, or a placeholder if it may be the secret instead of a path.
std::string quoted_secret_path(const std::string& path);

/// Replaces CRLF and CR with LF.
void normalize_line_endings(std::string& text);

/// `text` without leading and trailing whitespace, including the invisible characters that copy and paste brings
/// along: no-break space, zero-width space and byte order mark.
std::string_view trim_whitespace(std::string_view text);

} // namespace overwatch
