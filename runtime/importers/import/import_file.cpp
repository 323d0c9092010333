#include "runtime/importers/import/import_file.hpp"

#include "config/text/encoding.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/cli/render/text.hpp"

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <istream>
#include <unistd.h>

namespace overwatch::cli {

namespace {

constexpr size_t buffer_bytes = 64 * 1024;

struct known_archive {
  std::string_view front;
  const char* message;
};

const std::array<known_archive, 3> archives{
  {{{"\x1F\x8B", 2}, "is compressed with gzip: decompress it first (gunzip)"},
   {{"PK\x03\x04", 4}, "is a workbook or a zip archive: save its sheets as CSV, or extract it"},
   {{"PGDMP", 5}, "is a pg_dump archive: convert it to SQL first (pg_restore -f tasks.sql FILE)"}}};

} // namespace

file_ptr temporary_file() {
  const char* directory = std::getenv("TMPDIR");
  auto path = std::string{directory != nullptr && *directory != '\0' ? directory : "/var/tmp"} + "/overwatch-XXXXXX";
  const int handle = mkstemp(path.data());
  if (handle >= 0)
    unlink(path.c_str());
  file_ptr result{handle < 0 ? nullptr : fdopen(handle, "w+b")};
  if (!result)
    throw command_failure{exit_code::failed, "cannot create a temporary file at " + printable(path) + ": " +
                                               std::strerror(errno) + "; set TMPDIR to use another directory"};
  return result;
}

void write_all(std::FILE* file, std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), file) != text.size())
    throw command_failure{exit_code::failed, std::string{"cannot write a temporary file: "} + std::strerror(errno) +
                                               "; set TMPDIR to use another directory"};
}

import_file::import_file(const std::string& name, std::istream& standard_input)
  : name_{name == "-" ? "standard input" : printable(name)} {
  if (name == "-") {
    file_ = temporary_file();
    buffer_.resize(buffer_bytes);
    while (standard_input.read(buffer_.data(), buffer_bytes) || standard_input.gcount() > 0)
      write_all(file_.get(), {buffer_.data(), static_cast<size_t>(standard_input.gcount())});
  } else {
    file_.reset(std::fopen(name.c_str(), "rb"));
    if (!file_)
      throw usage_failure("the file '" + name_ + "' cannot be read: " + std::strerror(errno));
    // A pipe is read once.
    if (fseeko(file_.get(), 0, SEEK_END) != 0) {
      auto pipe = std::exchange(file_, temporary_file());
      buffer_.resize(buffer_bytes);
      while (const auto count = std::fread(buffer_.data(), 1, buffer_bytes, pipe.get()))
        write_all(file_.get(), {buffer_.data(), count});
    }
  }
  rewind();
  peek();
  if (std::ferror(file_.get()) != 0)
    throw usage_failure("the file '" + name_ + "' cannot be read: " + std::strerror(errno));
  for (const auto& archive : archives)
    if (buffer_.starts_with(archive.front))
      throw usage_failure("the file '" + name_ + "' " + archive.message);
  check_text();
  rewind();
}

int import_file::get() {
  const int result = peek();
  if (result == at_end)
    return at_end;
  ++at_;
  line_ += result == '\n' || (result == '\r' && peek() != '\n') ? 1 : 0;
  return result;
}

bool import_file::skip_line_ending() {
  if (peek() != '\r' && peek() != '\n')
    return false;
  if (get() == '\r' && peek() == '\n')
    get();
  return true;
}

void import_file::seek(uint64_t position, size_t line) {
  if (position < before_) {
    fseeko(file_.get(), static_cast<off_t>(position), SEEK_SET);
    buffer_.clear();
    before_ = position;
  }
  at_ = static_cast<size_t>(position - before_);
  line_ = line;
}

void import_file::rewind() {
  fseeko(file_.get(), 0, SEEK_END);
  size_ = static_cast<uint64_t>(ftello(file_.get()));
  const int last = fseeko(file_.get(), -1, SEEK_END) == 0 ? std::fgetc(file_.get()) : at_end;
  ends_with_line_ending_ = last == '\n' || last == '\r';
  std::rewind(file_.get());
  buffer_.clear();
  at_ = 0;
  before_ = 0;
  line_ = 1;
  if (peek() != at_end)
    at_ = buffer_.size() - without_mark(buffer_).size();
}

void import_file::fail(size_t line, const std::string& message) const {
  throw usage_failure(name_ + ", line " + std::to_string(line) + ": " + message);
}

bool import_file::fill() {
  before_ += buffer_.size();
  at_ = 0;
  buffer_.resize(buffer_bytes);
  buffer_.resize(std::fread(buffer_.data(), 1, buffer_bytes, file_.get()));
  return !buffer_.empty();
}

void import_file::check_text() {
  constexpr size_t max_continuation_bytes = 3;
  std::string piece;
  const auto is_complete = [&] {
    const auto inside_character = (peek() & 0xC0) == 0x80;
    return peek() == at_end || piece.size() >= buffer_bytes + (inside_character ? max_continuation_bytes : 0);
  };
  while (peek() != at_end) {
    const auto first_line = line_;
    for (piece.clear(); !is_complete();)
      piece += static_cast<char>(get());
    if (const auto error = text_error(piece, first_line); !error.empty())
      throw usage_failure(name_ + ' ' + error);
  }
}

} // namespace overwatch::cli
