#pragma once

#include <cstdint>
#include <cstdio>
#include <iosfwd>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

struct file_closer {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using file_ptr = std::unique_ptr<std::FILE, file_closer>;

/// An empty file without a name, in TMPDIR or /var/tmp: it goes with its handle.
file_ptr temporary_file();

/// Writes all of `text`, or throws `command_failure`.
void write_all(std::FILE* file, std::string_view text);

/// A file that somebody saved, read byte by byte as UTF-8 and as often as needed, however big it is. What comes from a
/// pipe is copied to a temporary file first. The constructor throws `command_failure` unless all of it is UTF-8 text.
class import_file {
public:
  static constexpr int at_end = -1;

  /// `-` is standard input.
  import_file(const std::string& name, std::istream& standard_input);

  /// The next byte, 0 to 255, or `at_end`.
  int peek() { return at_ < buffer_.size() || fill() ? static_cast<unsigned char>(buffer_[at_]) : at_end; }
  int get();

  /// To the first byte behind the byte order mark.
  void rewind();

  /// Consumes LF, CRLF or CR; false when none of them is next.
  bool skip_line_ending();

  /// Back to an earlier `position()` and its `line()`.
  void seek(uint64_t position, size_t line);

  /// False when the last line has no line ending, as in a file that was truncated.
  bool ends_with_line_ending() const { return ends_with_line_ending_; }

  uint64_t position() const { return before_ + at_; }
  uint64_t size() const { return size_; }
  size_t line() const { return line_; }
  const std::string& name() const { return name_; }

  /// Ends the command: `message` with the file and `line` before it.
  [[noreturn]] void fail(size_t line, const std::string& message) const;

private:
  bool fill();
  void check_text();

  std::string name_; ///< for messages
  file_ptr file_;
  uint64_t size_ = 0;
  std::string buffer_;
  size_t at_ = 0;       ///< in the buffer
  uint64_t before_ = 0; ///< bytes of the file that are before the buffer
  size_t line_ = 1;
  bool ends_with_line_ending_ = false;
};

} // namespace overwatch::cli
