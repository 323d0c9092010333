#include "actors/seams/output_buffer.hpp"

#include "messages/codec.hpp"

#include <zstd.h>

#include <utility>

namespace overwatch {

namespace {

constexpr int compression_level = 1;
constexpr size_t min_compressed_bytes = 256;
constexpr size_t max_unpacked_bytes = 16 << 20; // far above any chunk; bounds what a damaged one can claim

// A struct of its own, so that the decoder accepts no line that is cut short.
struct packed_line {
  std::chrono::microseconds delay; // since the line before
  log_entry& line;
};

bool inspect(decoder& f, packed_line& x) { return f(x.delay, x.line.level, x.line.message, x.line.data); }

std::optional<std::string> decompressed(const std::string& bytes) {
  auto size = ZSTD_getFrameContentSize(bytes.data(), bytes.size());
  if (size > max_unpacked_bytes) // also zstd's two error values
    return std::nullopt;
  std::string result(size, '\0');
  if (ZSTD_decompress(result.data(), result.size(), bytes.data(), bytes.size()) != size)
    return std::nullopt;
  return result;
}

} // namespace

void output_chunk::add(const log_entry& line) {
  if (size.lines == 0)
    first_time = last_time = line.time;
  encoder{lines}(line.time - last_time, line.level, line.message, line.data);
  last_time = line.time;
  ++size.lines;
  size.bytes += line.message.size() + line.data.size() + 1;
}

void output_chunk::compress() {
  if (compressed || lines.size() < min_compressed_bytes)
    return;
  std::string result(lines.size() - 1, '\0');
  auto written = ZSTD_compress(result.data(), result.size(), lines.data(), lines.size(), compression_level);
  if (ZSTD_isError(written) != 0) // the result would not be smaller
    return;
  lines = result.substr(0, written);
  compressed = true;
}

std::optional<std::vector<log_entry>> output_chunk::unpack() const {
  auto bytes = compressed ? decompressed(lines) : lines;
  if (!bytes || size.lines > bytes->size())
    return std::nullopt;
  std::vector<log_entry> result(size.lines);
  decoder f{*bytes};
  auto time = static_cast<uint64_t>(first_time.time_since_epoch().count()); // unsigned: damaged delays may overflow
  for (auto& line : result) {
    packed_line packed{{}, line};
    if (f.rest().empty() || !f(packed) || line.level > log_level::error)
      return std::nullopt;
    time += static_cast<uint64_t>(packed.delay.count());
    line.time = timestamp{std::chrono::microseconds{static_cast<int64_t>(time)}};
  }
  return result;
}

void output_buffer::add(const log_entry& line) {
  auto* chunks = !tail_.empty() ? &tail_ : &head_;
  if (chunks->empty() || chunks->back().is_full()) {
    chunks = written_.bytes < limit_ / 2 ? &head_ : &tail_;
    chunks->emplace_back().start = written_;
  }
  auto& chunk = chunks->back();
  chunk.add(line);
  pending_bytes_ += chunk.end().bytes - written_.bytes;
  written_ = chunk.end();
  if (chunk.is_full())
    chunk.compress();
  while (tail_.size() > 1 && !keeps_output(tail_.front().start.bytes, written_.bytes, limit_)) {
    pending_bytes_ -= tail_.front().size.bytes;
    tail_.pop_front();
  }
}

std::optional<output_chunk> output_buffer::take() {
  auto& chunks = !head_.empty() ? head_ : tail_;
  if (chunks.empty())
    return std::nullopt;
  auto chunk = std::move(chunks.front());
  chunks.pop_front();
  pending_bytes_ -= chunk.size.bytes;
  return chunk;
}

} // namespace overwatch
