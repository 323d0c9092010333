#pragma once

#include <cstdint>
#include <functional>
#include <string>

/// Splits CSV into cells with libcsv. Thread-safe.
namespace overwatch {

/// Databases write nothing at all for null, and quotes for an empty string.
struct csv_cell {
  std::string text;
  bool quoted = false;

  bool is_null() const { return text.empty() && !quoted; }
};

enum class csv_quotes : uint8_t {
  enclose, ///< as in RFC 4180, if the cell starts with one; spaces around them are not part of the value
  literal  ///< they are ordinary characters
};

/// What ended a cell. RFC 4180 forbids the last two, so the caller decides what they mean.
enum class csv_end : uint8_t {
  separator,
  row,              ///< CR, LF or the end of the input
  text_after_quote, ///< the cell has the quoted text and the first byte after it
  unclosed_quote    ///< at the end of the input
};

/// Appends the next cell to `cell`; one without quotes keeps its spaces. `next` returns the bytes of a text without
/// NUL, and then a negative number. It is not called again after the byte that ends the cell, and it may throw.
csv_end read_csv_cell(const std::function<int()>& next, char separator, csv_quotes quotes, csv_cell& cell);

} // namespace overwatch
