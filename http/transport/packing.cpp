#include "http/transport/packing.hpp"

#include "http/transport/door_visitor.hpp"

#include <zlib.h>
#include <zstd.h>

#include <memory>
#include <new>

namespace overwatch::http {

namespace {

constexpr size_t room_bytes = 64 * 1024;
constexpr int zstd_window_log =
  23; // 8 MiB, which RFC 9659 allows; a frame could ask for more memory than its text takes

// Unpacks piece by piece.
class unpacker {
public:
  virtual ~unpacker() = default;

  /// Takes from the front of `in` and writes at most `size` bytes to `to`: their number, or nothing when `in` is
  /// damaged.
  virtual std::optional<size_t> read(std::string_view& in, char* to, size_t size) = 0;

  /// True when nothing is missing behind what was read.
  virtual bool at_end() const = 0;
};

class zlib_unpacker : public unpacker {
public:
  explicit zlib_unpacker(int window_bits) {
    if (inflateInit2(&stream_, window_bits) != Z_OK)
      throw std::bad_alloc{};
  }
  ~zlib_unpacker() override { inflateEnd(&stream_); }
  zlib_unpacker(const zlib_unpacker&) = delete;
  zlib_unpacker& operator=(const zlib_unpacker&) = delete;

  std::optional<size_t> read(std::string_view& in, char* to, size_t size) override {
    if (at_end_ && !in.empty()) { // one more member of a gzip file
      inflateReset(&stream_);
      at_end_ = false;
    }
    stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(in.data()));
    stream_.avail_in = static_cast<uInt>(in.size());
    stream_.next_out = reinterpret_cast<Bytef*>(to);
    stream_.avail_out = static_cast<uInt>(size);
    auto result = at_end_ ? Z_STREAM_END : inflate(&stream_, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
      return std::nullopt;
    at_end_ = result == Z_STREAM_END;
    in.remove_prefix(in.size() - stream_.avail_in);
    return size - stream_.avail_out;
  }

  bool at_end() const override { return at_end_; }

private:
  z_stream stream_{};
  bool at_end_ = false;
};

class zstd_unpacker : public unpacker {
public:
  zstd_unpacker() : stream_{ZSTD_createDStream(), ZSTD_freeDStream} {
    if (!stream_ || ZSTD_isError(ZSTD_DCtx_setParameter(stream_.get(), ZSTD_d_windowLogMax, zstd_window_log)))
      throw std::bad_alloc{};
  }

  std::optional<size_t> read(std::string_view& in, char* to, size_t size) override {
    if (at_end_ && in.empty())
      return 0;
    ZSTD_inBuffer input{in.data(), in.size(), 0};
    ZSTD_outBuffer output{to, size, 0};
    auto result = ZSTD_decompressStream(stream_.get(), &output, &input);
    if (ZSTD_isError(result))
      return std::nullopt;
    at_end_ = result == 0;
    in.remove_prefix(input.pos);
    return output.pos;
  }

  bool at_end() const override { return at_end_; }

private:
  std::unique_ptr<ZSTD_DStream, size_t (*)(ZSTD_DStream*)> stream_;
  bool at_end_ = false;
};

std::unique_ptr<unpacker> unpacker_of(packing how) {
  constexpr int gzip_format = 16;
  if (how == packing::zstd)
    return std::make_unique<zstd_unpacker>();
  return std::make_unique<zlib_unpacker>(how == packing::gzip ? MAX_WBITS + gzip_format : MAX_WBITS);
}

// Passes each decompressed piece to `take` until that returns false. False if `packed` is malformed or incomplete.
template <class Take>
bool for_each_piece(packing how, std::string_view packed, Take take) {
  auto source = unpacker_of(how);
  std::string piece(room_bytes, '\0');
  for (;;) {
    auto before = packed.size();
    auto count = source->read(packed, piece.data(), piece.size());
    if (!count)
      return false;
    if (*count == 0 && packed.size() == before)
      return source->at_end();
    if (!take(std::string_view{piece.data(), *count}))
      return true;
  }
}

} // namespace

std::optional<packing> packing_of(std::string_view content_encoding) {
  if (content_encoding.empty() || says(content_encoding, "identity"))
    return packing::none;
  if (says(content_encoding, "gzip") || says(content_encoding, "x-gzip"))
    return packing::gzip;
  if (says(content_encoding, "deflate"))
    return packing::deflate;
  if (says(content_encoding, "zstd"))
    return packing::zstd;
  return std::nullopt;
}

std::optional<size_t> unpacked_size(packing how, std::string_view packed, size_t limit) {
  size_t size = 0;
  auto count = [&](std::string_view piece) { return (size += piece.size()) <= limit; };
  if (!for_each_piece(how, packed, count))
    return std::nullopt;
  return size;
}

std::string unpack(packing how, std::string_view packed, size_t size) {
  std::string out;
  out.reserve(size);
  for_each_piece(how, packed, [&](std::string_view piece) { return out.append(piece).size() < size; });
  return out;
}

std::string pack(std::string_view text) {
  constexpr int gzip_format = 16;
  constexpr int most_memory = 9;
  z_stream stream{};
  if (deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, MAX_WBITS + gzip_format, most_memory, Z_DEFAULT_STRATEGY) !=
      Z_OK)
    throw std::bad_alloc{};
  std::string out(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH); // there is room for all
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

} // namespace overwatch::http
