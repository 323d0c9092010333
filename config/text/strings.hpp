#pragma once

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

/// Operations on bytes, independent of the locale.
namespace overwatch::strings {

/// `to_text(entry)` of each entry, with `separator` between them. Empty strings at the start get no separator.
template <class Range, class ToText>
std::string join(const Range& entries, std::string_view separator, ToText to_text) {
  std::string result;
  for (const auto& entry : entries)
    result.append(result.empty() ? std::string_view{} : separator).append(to_text(entry));
  return result;
}

template <class Range = std::vector<std::string>>
std::string join(const Range& entries, std::string_view separator) {
  return join(entries, separator, [](std::string_view entry) { return entry; });
}

template <class Map>
std::string join_keys(const Map& entries, std::string_view separator) {
  return join(entries, separator, [](const auto& entry) { return std::string_view{entry.first}; });
}

/// The parts between any of the characters in `separators`, including empty parts. There is always at least one.
/// `Part` may be `std::string_view`.
template <class Part = std::string>
std::vector<Part> split(std::string_view text, std::string_view separators) {
  std::vector<Part> result;
  for (size_t from = 0; from <= text.size();) {
    const auto end = std::min(text.find_first_of(separators, from), text.size());
    result.emplace_back(text.substr(from, end - from));
    from = end + 1;
  }
  return result;
}

/// The same without the empty parts.
template <class Part = std::string>
std::vector<Part> words(std::string_view text, std::string_view separators) {
  auto result = split<Part>(text, separators);
  result.erase(std::remove(result.begin(), result.end(), Part{}), result.end());
  return result;
}

/// Removes the characters in `blanks` from both ends. The default is ASCII whitespace.
inline std::string_view trim(std::string_view text, std::string_view blanks = " \t\n\v\f\r") {
  const auto first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos)
    return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

/// Changes ASCII letters only.
inline char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

inline std::string lower(std::string_view text) {
  std::string result{text};
  for (auto& c : result)
    c = lower(c);
  return result;
}

inline bool equals_ignoring_case(std::string_view x, std::string_view y) {
  return std::ranges::equal(x, y, [](char a, char b) { return lower(a) == lower(b); });
}

/// Whether `text` is not empty and has only ASCII letters, digits and the characters in `others`.
inline bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [others](char c) {
    return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || others.contains(c);
  });
}

/// One word for a POSIX shell.
inline std::string shell_quoted(std::string_view text) {
  std::string result = "'";
  for (const char c : text)
    result += c == '\'' ? std::string{"'\\''"} : std::string{c};
  return result + '\'';
}

/// Changes ASCII letters only.
inline std::string upper(std::string_view text) {
  std::string result{text};
  for (auto& c : result)
    if (c >= 'a' && c <= 'z')
      c = static_cast<char>(c - 'a' + 'A');
  return result;
}

/// The Levenshtein distance: bytes to insert, delete or change. Takes time proportional to the product of the lengths.
inline size_t edit_distance(std::string_view x, std::string_view y) {
  std::vector<size_t> row(y.size() + 1);
  std::ranges::iota(row, size_t{0});
  for (const char c : x) {
    auto diagonal = row[0]++;
    for (size_t j = 0; j < y.size(); ++j) {
      const auto changed = diagonal + (c == y[j] ? 0 : 1);
      diagonal = row[j + 1];
      row[j + 1] = std::min({row[j + 1] + 1, row[j] + 1, changed});
    }
  }
  return row.back();
}

} // namespace overwatch::strings
