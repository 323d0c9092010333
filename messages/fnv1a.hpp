#pragma once

#include <cstdint>
#include <string_view>

namespace overwatch {

/// The 64-bit FNV-1a hash. It is not cryptographic. Its values are stored and compared between releases, so they must
/// never change.
class fnv1a {
public:
  static constexpr uint64_t standard_basis = 14'695'981'039'346'656'037U;
  /// The standard basis without its last digit. Some released hashes began with it, and have to keep it.
  static constexpr uint64_t truncated_basis = 1'469'598'103'934'665'603U;

  explicit fnv1a(uint64_t basis = standard_basis) : value_{basis} {}

  fnv1a& add(char byte) {
    value_ = (value_ ^ static_cast<unsigned char>(byte)) * prime;
    return *this;
  }

  fnv1a& add(std::string_view bytes) {
    for (const char byte : bytes)
      add(byte);
    return *this;
  }

  uint64_t value() const { return value_; }

private:
  static constexpr uint64_t prime = 1'099'511'628'211U;

  uint64_t value_;
};

} // namespace overwatch
