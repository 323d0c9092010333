#include "http/transport/websocket.hpp"

#include "config/text/encoding.hpp"
#include "http/json/base64.hpp"

#include <openssl/sha.h>

#include <array>
#include <cstring>
#include <utility>

namespace overwatch::http {

namespace {

constexpr std::string_view websocket_guid = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"; // RFC 6455, 1.3
constexpr size_t websocket_key_bytes = 16;
constexpr unsigned char last_frame = 0x80;
constexpr unsigned char reserved_bits = 0x70;
constexpr unsigned char masked = 0x80;
constexpr size_t mask_bytes = 4;
constexpr size_t kept_reader_capacity = 4 * 1024; // of a buffer that is empty: most clients say little
constexpr size_t max_control_bytes = 125;
constexpr size_t two_bytes_follow = 126;
constexpr size_t eight_bytes_follow = 127;

bool is_control(websocket_kind x) { return x >= websocket_kind::close; }

void append_big_endian(std::string& out, uint64_t number, int bytes) {
  for (int i = bytes - 1; i >= 0; --i)
    out += static_cast<char>(number >> (8 * i) & 0xFF);
}

uint64_t big_endian(std::string_view bytes) {
  uint64_t out = 0;
  for (char c : bytes)
    out = out << 8 | static_cast<unsigned char>(c);
  return out;
}

// By words: a large message must not take the time of the others.
void remove_mask(std::string& data, std::string_view mask) {
  uint64_t words = 0;
  std::memcpy(&words, mask.data(), mask_bytes);
  std::memcpy(reinterpret_cast<char*>(&words) + mask_bytes, mask.data(), mask_bytes);
  size_t i = 0;
  for (; i + sizeof(words) <= data.size(); i += sizeof(words)) {
    uint64_t part = 0;
    std::memcpy(&part, &data[i], sizeof(part));
    part ^= words;
    std::memcpy(&data[i], &part, sizeof(part));
  }
  for (; i < data.size(); ++i)
    data[i] = static_cast<char>(data[i] ^ mask[i % mask_bytes]);
}

// Those that RFC 6455 (7.4) and its registry let an endpoint send.
bool is_close_code(uint64_t x) {
  return (x >= 1000 && x <= 1014 && x != 1004 && x != 1005 && x != 1006) || (x >= 3000 && x <= 4999);
}

} // namespace

bool is_websocket_key(std::string_view key) {
  if (key.size() != base64_size(websocket_key_bytes))
    return false;
  auto bytes = from_base64(key);
  return bytes && bytes->size() == websocket_key_bytes;
}

std::string websocket_accept(std::string_view key) {
  auto text = std::string{key}.append(websocket_guid);
  std::array<unsigned char, SHA_DIGEST_LENGTH> hash{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), hash.data());
  return to_base64({reinterpret_cast<const char*>(hash.data()), hash.size()});
}

void append_frame(std::string& out, websocket_kind kind, std::string_view data) {
  out += static_cast<char>(last_frame | static_cast<unsigned char>(kind));
  if (data.size() <= max_control_bytes) {
    out += static_cast<char>(data.size());
  } else if (data.size() <= UINT16_MAX) {
    out += static_cast<char>(two_bytes_follow);
    append_big_endian(out, data.size(), 2);
  } else {
    out += static_cast<char>(eight_bytes_follow);
    append_big_endian(out, data.size(), 8);
  }
  out += data;
}

std::string close_frame(uint16_t code, std::string_view reason) {
  std::string data;
  if (code != websocket_end::no_reason)
    append_big_endian(data, code, 2);
  std::string out;
  append_frame(out, websocket_kind::close, data.append(reason.substr(0, max_control_bytes - 2)));
  return out;
}

std::optional<websocket_message> websocket_reader::next() {
  while (fault_ == 0) {
    auto frame = read_head();
    if (!frame)
      break;
    if (!is_allowed(*frame))
      return fail(websocket_end::protocol_error);
    if (frame->content > max_message_ || fragments_.size() + frame->content > max_message_)
      return fail(websocket_end::too_big);
    if (buffer_.size() - at_ - frame->size < frame->content)
      break;
    auto content = take_content(*frame);
    if (is_control(frame->kind))
      return finish(frame->kind, std::move(content));
    if (frame->kind != websocket_kind::continuation)
      fragments_kind_ = frame->kind;
    if (fragments_.empty())
      fragments_ = std::move(content);
    else
      fragments_ += content;
    if (frame->last)
      return finish(std::exchange(fragments_kind_, websocket_kind::continuation), std::exchange(fragments_, {}));
  }
  buffer_.erase(0, std::exchange(at_, 0));
  if (buffer_.empty() && buffer_.capacity() > kept_reader_capacity)
    buffer_.shrink_to_fit();
  return std::nullopt;
}

// Nothing while it is not complete.
std::optional<websocket_reader::head> websocket_reader::read_head() {
  auto rest = std::string_view{buffer_}.substr(at_);
  if (rest.size() < 2)
    return std::nullopt;
  auto first = static_cast<unsigned char>(rest[0]);
  auto second = static_cast<unsigned char>(rest[1]);
  head out;
  out.kind = static_cast<websocket_kind>(first & 0x0F);
  out.last = (first & last_frame) != 0;
  out.content = second & 0x7Fu;
  size_t more = out.content == two_bytes_follow ? 2 : out.content == eight_bytes_follow ? 8 : 0;
  out.size = 2 + more + mask_bytes;
  if ((first & reserved_bits) != 0 || (second & masked) == 0) {
    out.kind = websocket_kind::continuation; // together with no size: never allowed
    out.size = 0;
    return out;
  }
  if (rest.size() < out.size)
    return std::nullopt;
  if (more > 0)
    out.content = big_endian(rest.substr(2, more));
  return out;
}

bool websocket_reader::is_allowed(const head& x) const {
  bool inside = fragments_kind_ != websocket_kind::continuation;
  switch (x.kind) {
  case websocket_kind::continuation:
    return x.size > 0 && inside;
  case websocket_kind::text:
  case websocket_kind::binary:
    return !inside;
  case websocket_kind::close:
  case websocket_kind::ping:
  case websocket_kind::pong:
    return x.last && x.content <= max_control_bytes;
  }
  return false;
}

std::string websocket_reader::take_content(const head& x) {
  auto start = at_ + x.size;
  auto out = buffer_.substr(start, x.content);
  remove_mask(out, std::string_view{buffer_}.substr(start - mask_bytes, mask_bytes));
  at_ = start + x.content;
  return out;
}

std::optional<websocket_message> websocket_reader::finish(websocket_kind kind, std::string data) {
  websocket_message out{kind, std::move(data)};
  if (kind == websocket_kind::close) {
    out.code = websocket_end::no_reason;
    if (!out.data.empty()) {
      auto code = out.data.size() < 2 ? 0 : big_endian(std::string_view{out.data}.substr(0, 2));
      if (!is_close_code(code))
        return fail(websocket_end::protocol_error);
      out.code = static_cast<uint16_t>(code);
      out.data.erase(0, 2);
    }
  }
  if ((kind == websocket_kind::text || kind == websocket_kind::close) && !is_utf8(out.data))
    return fail(websocket_end::not_utf8);
  return out;
}

std::optional<websocket_message> websocket_reader::fail(uint16_t code) {
  fault_ = code;
  buffer_.clear();
  fragments_.clear();
  at_ = 0;
  return std::nullopt;
}

} // namespace overwatch::http
