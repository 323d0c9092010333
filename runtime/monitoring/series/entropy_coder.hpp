#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// Numbers in as few bits as their habits allow: an adaptive range coder for single bits, as LZMA has it, and models of
/// numbers on top of it.
namespace overwatch {

/// How often a bit was 0 lately, in 1/65536; it learns fast at first.
struct bit_model {
  uint16_t zeros = 1 << 15;
  uint8_t seen = 0;

  void learn(bool bit) {
    constexpr uint8_t slowest = 5;
    auto rate = seen < slowest - 1 ? ++seen + 1 : static_cast<int>(slowest);
    if (bit)
      zeros = static_cast<uint16_t>(zeros - ((zeros - smallest) >> rate));
    else
      zeros = static_cast<uint16_t>(zeros + ((UINT16_MAX - smallest - zeros) >> rate));
  }

private:
  static constexpr int smallest = 64;
};

class bit_writer {
public:
  void write(bit_model& model, bool bit) {
    auto split = (range_ >> 16) * model.zeros;
    if (bit) {
      low_ += split;
      range_ -= split;
    } else {
      range_ = split;
    }
    model.learn(bit);
    normalize();
  }

  /// The lowest `count` bits of `value`, each as likely 0 as 1.
  void write_plain(uint64_t value, unsigned count) {
    while (count-- > 0) {
      range_ >>= 1;
      if ((value >> count) & 1)
        low_ += range_;
      normalize();
    }
  }

  /// Ends it; nothing may be written afterwards.
  std::string finish() {
    // Of the numbers that say the same, the one that ends in zeros: the reader sees them behind the end anyway.
    constexpr uint64_t spare = least_range - 1;
    low_ = (low_ + spare) & ~spare;
    for (int i = 0; i < 5; ++i)
      shift();
    out_.erase(out_.find_last_not_of('\0') + 1);
    return std::move(out_);
  }

private:
  static constexpr uint32_t least_range = 1U << 24;

  void normalize() {
    while (range_ < least_range) {
      range_ <<= 8;
      shift();
    }
  }

  // A carry can still change the bytes that wait.
  void shift() {
    if (low_ < 0xFF000000U || low_ > UINT32_MAX) {
      auto carry = static_cast<uint8_t>(low_ >> 32);
      if (any_)
        out_.push_back(static_cast<char>(first_ + carry));
      for (; waiting_ > 0; --waiting_)
        out_.push_back(static_cast<char>(0xFF + carry));
      first_ = static_cast<uint8_t>(low_ >> 24);
      any_ = true;
    } else {
      ++waiting_;
    }
    low_ = (low_ & 0x00FFFFFFU) << 8;
  }

  std::string out_;
  uint64_t low_ = 0;
  uint32_t range_ = UINT32_MAX;
  uint8_t first_ = 0;
  bool any_ = false;
  size_t waiting_ = 0;
};

/// Reads what a `bit_writer` wrote, with the same models in the same order. Behind the end it reads zeros.
class bit_reader {
public:
  explicit bit_reader(std::string_view bytes) : bytes_{bytes} {
    for (int i = 0; i < 4; ++i)
      code_ = code_ << 8 | next();
  }

  bool read(bit_model& model) {
    auto split = (range_ >> 16) * model.zeros;
    bool bit = code_ >= split;
    if (bit) {
      code_ -= split;
      range_ -= split;
    } else {
      range_ = split;
    }
    model.learn(bit);
    normalize();
    return bit;
  }

  uint64_t read_plain(unsigned count) {
    uint64_t value = 0;
    while (count-- > 0) {
      range_ >>= 1;
      bool bit = code_ >= range_;
      if (bit)
        code_ -= range_;
      value = value << 1 | static_cast<uint64_t>(bit);
      normalize();
    }
    return value;
  }

private:
  uint8_t next() { return at_ < bytes_.size() ? static_cast<uint8_t>(bytes_[at_++]) : uint8_t{0}; }

  void normalize() {
    while (range_ < 1U << 24) {
      range_ <<= 8;
      code_ = code_ << 8 | next();
    }
  }

  std::string_view bytes_;
  size_t at_ = 0;
  uint32_t code_ = 0;
  uint32_t range_ = UINT32_MAX;
};

/// Numbers that are mostly of one size: the size and the two highest bits below the leading one are learned.
class number_model {
public:
  void write(bit_writer& out, uint64_t number) {
    auto shifted = number + 1;
    unsigned bits = 0;
    while (bits < most_bits && shifted >> (bits + 1) != 0)
      ++bits;
    for (unsigned i = 0; i < bits; ++i)
      out.write(longer_[i], true);
    if (bits < most_bits)
      out.write(longer_[bits], false);
    size_t node = 1;
    unsigned left = bits;
    for (; left > 0 && node < 4; --left) {
      bool bit = (shifted >> (left - 1)) & 1;
      out.write(high(bits)[node], bit);
      node = node * 2 + static_cast<size_t>(bit);
    }
    out.write_plain(shifted, left);
  }

  uint64_t read(bit_reader& in) {
    unsigned bits = 0;
    while (bits < most_bits && in.read(longer_[bits]))
      ++bits;
    uint64_t shifted = 1;
    size_t node = 1;
    unsigned left = bits;
    for (; left > 0 && node < 4; --left) {
      bool bit = in.read(high(bits)[node]);
      node = node * 2 + static_cast<size_t>(bit);
      shifted = shifted << 1 | static_cast<uint64_t>(bit);
    }
    return (shifted << left | in.read_plain(left)) - 1;
  }

private:
  static constexpr unsigned most_bits = 48; // numbers are below 2^48
  static constexpr unsigned most_learned = 20;

  // The models of the two bits below the leading one; those of long numbers share theirs.
  std::array<bit_model, 4>& high(unsigned bits) { return high_[bits < most_learned ? bits : most_learned]; }

  std::array<bit_model, most_bits> longer_;
  std::array<std::array<bit_model, 4>, most_learned + 1> high_;
};

} // namespace overwatch
