#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch {

/// Replaces secrets in one stream of bytes with `***`, however the stream is split into pieces. It holds back only
/// bytes that may begin a secret, and never a line ending. Not thread-safe.
class secret_mask {
public:
  /// Shorter values, such as `1` or `yes`, occur in any output and are not masked.
  static constexpr size_t min_secret_bytes = 4;

  /// Each line of `value` is a secret of its own.
  void add(std::string_view value);

  bool empty() const { return secrets_.empty(); }

  /// The masked form of the next piece. Valid until the next call, and no longer than `bytes` is valid.
  std::string_view feed(std::string_view bytes);

  /// The bytes that were held back, at the end of the stream. Valid until the next call.
  std::string_view finish();

  /// The masked form of a whole text. Does not affect the stream.
  std::string hide(std::string_view text) const;

  /// True if `text` contains a secret that has a double quote in it.
  bool finds_quoted_secret(std::string_view text) const;

private:
  size_t undecided_from() const;
  std::string_view release(size_t count);

  std::vector<std::string> secrets_;
  std::string pending_;
  size_t masked_bytes_ = 0; // at the start of `pending_`, by a secret that began before it
  bool in_secret_ = false;  // the last released byte was masked
  std::string released_;
};

} // namespace overwatch
