#include "http/transport/request_body.hpp"

#include "http/transport/packing.hpp"

#include <algorithm>
#include <charconv>

namespace overwatch::http {

namespace {

constexpr size_t max_chunk_line_bytes = 4096; // a size with its extensions, or a trailer field

constexpr size_t max_reserved_bytes = 1 << 20; // of an authorized body, before they have arrived

response budget_exhausted() {
  return error_response(503, "unavailable", "too many large request bodies are in progress; try again");
}

response malformed_chunks() {
  return error_response(400, "malformed", "the chunked encoding of the body is malformed");
}

} // namespace

body_reader::body_reader(const request_head& head, body_budget& budget)
  : encoding_{head.has_body() ? head.header("Content-Encoding") : std::string_view{}},
    chunked_{!head.header("Transfer-Encoding").empty()}, missing_{static_cast<size_t>(
                                                           std::max(head.info().content_length, 0LL))},
    state_{missing_ > 0 ? state::data : state::complete}, body_{budget} {
  if (chunked_)
    state_ = state::chunk_size;
}

void body_reader::read(std::string& received) {
  std::string_view rest{received};
  while (wants_more() && !rest.empty()) {
    if (state_ == state::data) {
      read_data(rest);
      continue;
    }
    auto line = rest.substr(0, rest.find('\n'));
    bool is_whole = line.size() < rest.size();
    if (line.size() > max_chunk_line_bytes || (is_whole && (line.empty() || line.find('\r') != line.size() - 1)))
      fail(malformed_chunks());
    if (error_ || !is_whole)
      break;
    rest.remove_prefix(line.size() + 1);
    read_chunk_line(line.substr(0, line.size() - 1));
  }
  received.erase(0, received.size() - rest.size());
}

void body_reader::read_data(std::string_view& rest) {
  auto count = std::min(missing_, rest.size());
  if (!keeps_only_end_ && body_.text.size() + count > small_body_bytes && !body_.grow(count)) {
    fail(budget_exhausted());
    return;
  }
  if (has_limit() && !keeps_only_end_ && body_.text.size() + count > body_.text.capacity())
    body_.text.reserve(body_.text.size() + std::max(count, std::min(missing_, max_reserved_bytes)));
  body_.text.append(rest.substr(0, count));
  if (keeps_only_end_ && body_.text.size() > 2 * small_body_bytes) {
    dropped_ += body_.text.size() - small_body_bytes;
    body_.text = body_.text.substr(body_.text.size() - small_body_bytes);
  }
  rest.remove_prefix(count);
  missing_ -= count;
  if (missing_ == 0)
    state_ = chunked_ ? state::chunk_end : state::complete;
}

// Extensions and trailer fields are ignored.
void body_reader::read_chunk_line(std::string_view line) {
  if (state_ == state::trailers) {
    if (line.empty())
      state_ = state::complete;
    return;
  }
  if (state_ == state::chunk_end) {
    if (!line.empty())
      fail(malformed_chunks());
    state_ = state::chunk_size;
    return;
  }
  auto [end, error] = std::from_chars(line.data(), line.data() + line.size(), missing_, 16);
  auto extension = line.find_first_not_of(" \t", static_cast<size_t>(end - line.data()));
  if (error != std::errc{} || (extension != std::string_view::npos && line[extension] != ';'))
    fail(malformed_chunks());
  state_ = missing_ > 0 ? state::data : state::trailers;
  check_limit();
}

void body_reader::set_limit(size_t bytes) {
  limit_ = bytes;
  if (!packing_of(encoding_))
    fail(error_response(415, "invalid", "unsupported Content-Encoding; use one of " + std::string{known_packings})
           .header("Accept-Encoding", known_packings));
  check_limit();
}

void body_reader::keep_only_end(size_t bytes) {
  keeps_only_end_ = true;
  limit_ = bytes;
  check_limit();
}

void body_reader::check_limit() {
  const auto received = dropped_ + body_.text.size();
  if (!has_limit() || (received <= limit_ && missing_ <= limit_ - received))
    return;
  if (!keeps_only_end_) {
    fail(error_response(413, "too_large", "the body is longer than " + std::to_string(limit_) + " bytes"));
    return;
  }
  state_ = state::ignored;
  body_.text.clear();
}

void body_reader::fail(response error) {
  if (!error_)
    error_ = closed(std::move(error));
  std::string{}.swap(body_.text);
}

std::optional<response> body_reader::take(std::string& out) {
  if (keeps_only_end_ && !error_) {
    limit_ = small_body_bytes;
    if (packing_of(encoding_) && !decompress())
      out = std::move(body_.text);
    return std::nullopt;
  }
  auto error = error_ ? error_ : decompress();
  out = std::move(body_.text);
  return error;
}

// The first pass only counts, so a decompression bomb is refused before memory is allocated for it.
std::optional<response> body_reader::decompress() {
  auto how = packing_of(encoding_).value_or(packing::none);
  if (how == packing::none)
    return std::nullopt;
  auto size = unpacked_size(how, body_.text, limit_);
  if (!size)
    return error_response(400, "malformed", "the body does not match its Content-Encoding, or is truncated");
  if (*size > limit_)
    return error_response(413, "too_large",
                          "the decompressed body is longer than " + std::to_string(limit_) + " bytes");
  if (*size > small_body_bytes && !body_.grow(*size))
    return budget_exhausted();
  body_.text = unpack(how, body_.text, *size);
  return std::nullopt;
}

} // namespace overwatch::http
