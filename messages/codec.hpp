#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstring>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

/// The binary form of what is kept on disk and inside log entries. Both classes are inspectors: they
/// walk a struct through its `inspect` function, field by field.
///
/// Integers and lengths are LEB128 (signed ones zigzag), doubles 8 bytes little-endian, strings and
/// sequences are length-prefixed, optionals have a presence byte, shared values
/// that and the length of their own bytes.
///
/// Evolution: a record may only grow by fields at its end. A decoder that reaches the end of the bytes
/// leaves the remaining fields of the *outermost* struct at their defaults, so older records stay readable; a shared
/// value is outermost in its own bytes.
namespace overwatch {

class encoder {
public:
  using result_type = bool;
  static constexpr bool reads_state = true;
  static constexpr bool writes_state = false;

  /// Appends to `out`, which must outlive the encoder. All is there when a call returns.
  explicit encoder(std::string& out) : out_{&out} {}

  /// Only counts the bytes.
  encoder() = default;

  /// The number of bytes so far.
  size_t size() const { return size_; }

  template <class... Ts>
  bool operator()(const Ts&... xs) {
    ++depth_;
    (put(xs), ...);
    if (--depth_ == 0)
      hand_over();
    return true;
  }

  void put_size(uint64_t x) {
    put_number(x);
    if (depth_ == 0)
      hand_over();
  }

  /// Writes what `(*this)(encode(x))` would. It measures `x` first, which costs less than a copy of its bytes.
  template <class T>
  void put_with_length(const T& x) {
    encoder counter;
    counter(x);
    put_size(counter.size());
    if (out_ == nullptr)
      size_ += counter.size();
    else
      (*this)(x);
  }

private:
  static constexpr size_t max_number_bytes = 10;

  static constexpr uint64_t zigzag(int64_t x) { return static_cast<uint64_t>(x) << 1 ^ static_cast<uint64_t>(x >> 63); }

  // What is short is gathered here: a string that grows byte by byte costs several times as much.
  void hand_over() { append(gathered_, std::exchange(used_, 0)); }

  void append(const char* bytes, size_t count) {
    size_ += count;
    if (out_ != nullptr)
      out_->append(bytes, count);
  }

  void make_room() {
    if (sizeof(gathered_) - used_ < max_number_bytes)
      hand_over();
  }

  void put_number(uint64_t x) {
    make_room();
    for (; x >= 0x80; x >>= 7)
      gathered_[used_++] = static_cast<char>(x | 0x80);
    gathered_[used_++] = static_cast<char>(x);
  }

  void put_bytes(const char* bytes, size_t count) {
    if (count > sizeof(gathered_) - used_) {
      hand_over();
      if (count > sizeof(gathered_)) {
        append(bytes, count);
        return;
      }
    }
    std::memcpy(gathered_ + used_, bytes, count);
    used_ += count;
  }

  void put(bool x) { put_number(x ? 1 : 0); }

  template <class T>
  std::enable_if_t<std::is_integral_v<T>> put(T x) {
    if constexpr (std::is_signed_v<T>)
      put_number(zigzag(x));
    else
      put_number(x);
  }

  template <class T>
  std::enable_if_t<std::is_enum_v<T>> put(T x) {
    put_number(static_cast<uint64_t>(x));
  }

  void put(double x) {
    char bytes[sizeof(x)];
    std::memcpy(bytes, &x, sizeof(x));
    put_bytes(bytes, sizeof(bytes));
  }

  void put(const std::string& x) {
    put_number(x.size());
    put_bytes(x.data(), x.size());
  }

  template <class Rep, class Period>
  void put(const std::chrono::duration<Rep, Period>& x) {
    put(static_cast<int64_t>(x.count()));
  }

  template <class Clock, class Duration>
  void put(const std::chrono::time_point<Clock, Duration>& x) {
    put(x.time_since_epoch());
  }

  template <class T>
  void put(const std::optional<T>& x) {
    put(x.has_value());
    if (x)
      put(*x);
  }

  template <class T>
  void put(const std::shared_ptr<const T>& x) {
    put(x != nullptr);
    if (x)
      put_with_length(*x);
  }

  template <class T>
  void put(const std::vector<T>& xs) {
    put_number(xs.size());
    for (const auto& x : xs)
      put(x);
  }

  template <class A, class B>
  void put(const std::pair<A, B>& x) {
    put(x.first);
    put(x.second);
  }

  template <class K, class V>
  void put(const std::map<K, V>& xs) {
    put_number(xs.size());
    for (const auto& [key, value] : xs) {
      put(key);
      put(value);
    }
  }

  template <class T>
  auto put(const T& x) -> std::void_t<decltype(inspect(*this, const_cast<T&>(x)))> {
    inspect(*this, const_cast<T&>(x)); // an inspector that reads leaves it alone
  }

  std::string* out_ = nullptr;
  size_t size_ = 0;
  int depth_ = 0;
  size_t used_ = 0;
  char gathered_[256]; // of which `used_` bytes are set
};

class decoder {
public:
  using result_type = bool;
  static constexpr bool reads_state = false;
  static constexpr bool writes_state = true;

  /// `bytes` must outlive the decoder.
  explicit decoder(std::string_view bytes) : rest_{bytes} {}

  /// False when the bytes are damaged; the fields read so far are set then.
  bool ok() const { return ok_; }

  /// What was not read yet.
  std::string_view rest() const { return rest_; }

  template <class... Ts>
  bool operator()(Ts&... xs) {
    ++depth_;
    (get_field(xs), ...);
    --depth_;
    return ok_;
  }

  uint64_t get_size() {
    uint64_t x = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      if (rest_.empty())
        return fail();
      auto byte = static_cast<uint8_t>(rest_.front());
      rest_.remove_prefix(1);
      x |= static_cast<uint64_t>(byte & 0x7F) << shift;
      if (byte < 0x80)
        return x;
    }
    return fail();
  }

  /// Reads a string without copying it.
  std::string_view get_bytes() {
    auto size = get_size();
    if (size > rest_.size())
      size = fail();
    const auto bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }

  /// Reads what the bytes are: a struct is the outermost one then.
  template <class T>
  bool read(T& x) {
    get(x);
    return ok_;
  }

private:
  static constexpr uint64_t max_reserved = 256; ///< elements; what damaged bytes claim takes no memory

  uint64_t fail() {
    ok_ = false;
    return 0;
  }

  template <class T>
  void get_field(T& x) {
    if (!ok_ || (depth_ == 1 && rest_.empty()))
      return; // damaged, or a field that is younger than the record
    get(x);
  }

  void get(bool& x) {
    if (rest_.empty()) {
      fail();
      return;
    }
    x = rest_.front() != 0;
    rest_.remove_prefix(1);
  }

  template <class T>
  std::enable_if_t<std::is_integral_v<T>> get(T& x) {
    auto raw = get_size();
    if constexpr (std::is_signed_v<T>)
      x = static_cast<T>(static_cast<int64_t>(raw >> 1) ^ -static_cast<int64_t>(raw & 1));
    else
      x = static_cast<T>(raw);
  }

  template <class T>
  std::enable_if_t<std::is_enum_v<T>> get(T& x) {
    x = static_cast<T>(get_size());
  }

  void get(double& x) {
    if (rest_.size() < sizeof(x)) {
      fail();
      return;
    }
    std::memcpy(&x, rest_.data(), sizeof(x));
    rest_.remove_prefix(sizeof(x));
  }

  void get(std::string& x) {
    if (const auto bytes = get_bytes(); ok_)
      x = bytes;
  }

  template <class Rep, class Period>
  void get(std::chrono::duration<Rep, Period>& x) {
    int64_t count = 0;
    get(count);
    x = std::chrono::duration<Rep, Period>{static_cast<Rep>(count)};
  }

  template <class Clock, class Duration>
  void get(std::chrono::time_point<Clock, Duration>& x) {
    Duration since_epoch{};
    get(since_epoch);
    x = std::chrono::time_point<Clock, Duration>{since_epoch};
  }

  template <class T>
  void get(std::optional<T>& x) {
    bool present = false;
    get(present);
    if (present && ok_)
      get(x.emplace());
    else
      x.reset();
  }

  template <class T>
  void get(std::shared_ptr<const T>& x) {
    bool present = false;
    get(present);
    x.reset();
    if (!present || !ok_)
      return;
    auto value = std::make_shared<T>();
    decoder inner{get_bytes()};
    inner.get(*value);
    ok_ = ok_ && inner.ok_;
    x = std::move(value);
  }

  template <class T>
  void get(std::vector<T>& xs) {
    auto size = get_size();
    xs.clear();
    if (size > rest_.size()) { // every element takes a byte at least
      fail();
      return;
    }
    xs.reserve(std::min(size, max_reserved));
    for (uint64_t i = 0; i < size && ok_; ++i)
      get(xs.emplace_back());
  }

  template <class A, class B>
  void get(std::pair<A, B>& x) {
    get(x.first);
    get(x.second);
  }

  template <class K, class V>
  void get(std::map<K, V>& xs) {
    auto size = get_size();
    xs.clear();
    for (uint64_t i = 0; i < size && ok_; ++i) {
      K key{};
      get(key);
      get(xs[std::move(key)]);
    }
  }

  // `inspect` may answer with a bool whether the bytes can be right.
  template <class T>
  auto get(T& x) -> std::void_t<decltype(inspect(*this, x))> {
    if constexpr (std::is_same_v<decltype(inspect(*this, x)), bool>)
      ok_ = inspect(*this, x) && ok_;
    else
      inspect(*this, x);
  }

  std::string_view rest_;
  int depth_ = 0;
  bool ok_ = true;
};

/// The bytes of `x`.
template <class T>
std::string encode(const T& x) {
  std::string out;
  encoder f{out};
  inspect(f, const_cast<T&>(x));
  return out;
}

/// Fills `x` from `bytes`; false when they are damaged.
template <class T>
[[nodiscard]] bool decode(std::string_view bytes, T& x) {
  decoder f{bytes};
  return f.read(x);
}

} // namespace overwatch
