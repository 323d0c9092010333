#include "config/text/minimal_json.hpp"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

namespace overwatch {

namespace {

// Each `skip` function moves behind one token, or returns false.
class minimal_scanner {
public:
  explicit minimal_scanner(std::string_view text) : begin_{text.data()}, at_{begin_}, end_{begin_ + text.size()} {}

  size_t scan(size_t max_depth) {
    uint64_t objects = 0; // one bit for each open container; the lowest is the innermost
    size_t depth = 0;
    if (peek() != '{' && peek() != '[')
      return 0;
    for (;;) {
      if ((objects & 1) != 0 && !(skip('"') && skip_rest_of_string() && skip(':')))
        return 0;
      if (const auto first = peek(); first == '{' || first == '[') {
        if (++depth > std::min<size_t>(max_depth, 64))
          return 0;
        ++at_;
        objects = objects << 1 | (first == '{' ? 1 : 0);
        if (peek() != closing_bracket(objects))
          continue;
      } else if (!skip_scalar(first)) {
        return 0;
      }
      for (; skip(closing_bracket(objects)); objects >>= 1)
        if (--depth == 0)
          return static_cast<size_t>(at_ - begin_);
      if (!skip(','))
        return 0;
    }
  }

private:
  static constexpr ptrdiff_t max_digits = 40;
  static constexpr ptrdiff_t max_exponent_digits = 2; // the parser has rules for larger ones

  static char closing_bracket(uint64_t objects) { return (objects & 1) != 0 ? '}' : ']'; }

  char peek() const { return at_ < end_ ? *at_ : '\0'; }

  bool skip(char wanted) {
    if (at_ == end_ || *at_ != wanted)
      return false;
    ++at_;
    return true;
  }

  bool skip_scalar(char first) {
    if (skip('"'))
      return skip_rest_of_string();
    if (first != 't' && first != 'f' && first != 'n')
      return skip_number();
    const std::string_view word = first == 't' ? "true" : first == 'f' ? "false" : "null";
    return std::ranges::all_of(word, [this](char letter) { return skip(letter); });
  }

  bool skip_digits(ptrdiff_t most) {
    const auto* const first = at_;
    const auto* next = at_;
    while (next < end_ && *next >= '0' && *next <= '9')
      ++next;
    at_ = next;
    return next > first && next - first <= most;
  }

  bool skip_number() {
    skip('-');
    if ((!skip('0') && !skip_digits(max_digits)) || (skip('.') && !skip_digits(max_digits)))
      return false;
    if (!skip('e') && !skip('E'))
      return true;
    if (!skip('-'))
      skip('+');
    return skip_digits(max_exponent_digits);
  }

  // Stops at a quote, a backslash, a control character or a byte beyond ASCII, or else within the last eight bytes.
  void skip_plain_words() {
    constexpr uint64_t ones = 0x0101010101010101;
    const auto* next = at_;
    for (uint64_t word = 0; end_ - next >= 8; next += 8) {
      std::memcpy(&word, next, 8);
#if __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__
      word = __builtin_bswap64(word);
#endif
      // Each subtraction sets the top bit of the bytes that it looks for. A borrow only affects later bytes.
      const auto special =
        word | (word - ones * ' ') | ((word ^ (ones * '"')) - ones) | ((word ^ (ones * '\\')) - ones);
      if (const auto marks = special & (ones * 0x80); marks != 0) {
        next += __builtin_ctzll(marks) / 8;
        break;
      }
    }
    at_ = next;
  }

  bool skip_rest_of_string() {
    for (;;) {
      skip_plain_words();
      const auto byte = static_cast<uint8_t>(peek());
      if (byte < ' ')
        return false;
      ++at_;
      if (byte == '"')
        return true;
      if (byte == '\\' ? !skip_rest_of_escape() : byte >= 0x80 && !skip_rest_of_character(byte))
        return false;
    }
  }

  bool skip_rest_of_escape() {
    const auto letter = peek();
    return std::string_view{"\"\\bfnrt"}.contains(letter) && skip(letter);
  }

  // The well-formed sequences of RFC 3629: none is overlong, a surrogate or beyond U+10FFFF.
  bool skip_rest_of_character(uint8_t lead) {
    if (lead < 0xC2 || lead > 0xF4)
      return false;
    int least = lead == 0xE0 ? 0xA0 : lead == 0xF0 ? 0x90 : 0x80;
    int most = lead == 0xED ? 0x9F : lead == 0xF4 ? 0x8F : 0xBF;
    for (int left = lead < 0xE0 ? 1 : lead < 0xF0 ? 2 : 3; left > 0; --left, ++at_) {
      if (const auto byte = static_cast<uint8_t>(peek()); std::cmp_less(byte, least) || std::cmp_greater(byte, most))
        return false;
      least = 0x80;
      most = 0xBF;
    }
    return true;
  }

  const char* begin_;
  const char* at_;
  const char* end_;
};

} // namespace

// With all calls inlined, the scanner's position stays in a register.
[[gnu::flatten]] size_t minimal_json_bytes(std::string_view text, size_t max_depth) {
  return minimal_scanner{text}.scan(max_depth);
}

} // namespace overwatch
