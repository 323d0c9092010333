#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace overwatch {

/// Bytes of the UTF-8 character that `text` (not empty) begins with; 0 when it begins with none.
size_t character_size(std::string_view text);

/// The code point that `text` begins with. Its `character_size` must not be 0.
char32_t first_character(std::string_view text);

bool is_utf8(std::string_view text);

/// `text` with `replacement` for each sequence of bytes that is not UTF-8.
std::string replace_invalid_utf8(std::string_view text, char32_t replacement = U'\uFFFD');

/// `text` without the byte order mark that editors and PowerShell put before UTF-8.
std::string_view without_mark(std::string_view text);

/// The check of every text file of a user: empty if `text` is UTF-8 without NUL. Otherwise the rest of a sentence that
/// starts with the file's name, with the line and the fix; it quotes no content. A large file can be checked in pieces
/// that end between characters, each with the number of its `first_line`.
std::string text_error(std::string_view text, size_t first_line = 1);

/// `text_error` as a whole sentence, for input without a name. It names gzip data as such.
std::string why_not_utf8(std::string_view text);

/// `line 3, column 7` for a byte of `text`.
std::string position_text(std::string_view text, size_t position);

} // namespace overwatch
