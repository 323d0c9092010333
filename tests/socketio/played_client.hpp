#pragma once

#include "http/transport/waiting_client.hpp"
#include "http/transport/websocket.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace overwatch::http {

/// A client in a test: what it was answered, and what it says.
class played_client : public waiting_client {
public:
  void answer(response x) override { answered = std::move(x); }
  void open(response) override {}
  void write(std::string text, std::function<void()> taken) override {
    sent += text;
    if (taken)
      taken_ = std::move(taken);
    if (reads)
      take();
  }
  void end(std::string last) override {
    sent += last;
    ended = true;
    hang_up();
  }
  void upgrade(std::string headers, std::function<void(std::string_view)> received) override {
    upgraded = std::move(headers);
    received_ = std::move(received);
  }
  size_t unsent() const override { return reads ? 0 : sent.size(); }
  void tell_end(std::function<void()> then) override { told_end_ = std::move(then); }
  void remind(milliseconds, std::function<void()>) override {}
  void post(std::function<void()> then) override { then(); }

  /// The connection is gone, and nothing is called any more.
  void hang_up() {
    received_ = nullptr;
    taken_ = nullptr;
    if (auto then = std::exchange(told_end_, nullptr))
      then();
  }

  /// Takes what was written.
  void take() {
    if (auto then = std::exchange(taken_, nullptr))
      then();
  }

  /// Sends one WebSocket message, as clients do: masked.
  void say(std::string_view data, websocket_kind kind = websocket_kind::text) { say_bytes(masked_frame(kind, data)); }
  void say_bytes(std::string_view bytes) {
    if (auto received = received_) // it may end this
      received(bytes);
  }

  static std::string masked_frame(websocket_kind kind, std::string_view data, bool last = true) {
    std::string out;
    append_frame(out, kind, data);
    if (!last)
      out[0] = static_cast<char>(out[0] & 0x7F);
    auto head = out.size() - data.size();
    out[1] = static_cast<char>(out[1] | 0x80);
    const std::string mask{"\x11\x92\x03\x84"};
    for (size_t i = head; i < out.size(); ++i)
      out[i] = static_cast<char>(out[i] ^ mask[(i - head) % mask.size()]);
    return out.insert(head, mask);
  }

  /// The messages that came since the last call; binary ones as `b:...`, the end as `close:CODE`.
  std::vector<std::string> heard() {
    std::vector<std::string> out;
    std::string_view rest{sent};
    while (!rest.empty()) {
      auto kind = static_cast<websocket_kind>(rest[0] & 0x0F);
      size_t size = static_cast<unsigned char>(rest[1]);
      size_t head = size == 126 ? 4 : size == 127 ? 10 : 2;
      if (head > 2) {
        size = 0;
        for (size_t i = 2; i < head; ++i)
          size = size << 8 | static_cast<unsigned char>(rest[i]);
      }
      auto data = std::string{rest.substr(head, size)};
      if (kind == websocket_kind::close)
        data =
          "close:" + std::to_string(static_cast<unsigned char>(data[0]) << 8 | static_cast<unsigned char>(data[1]));
      out.push_back(kind == websocket_kind::binary ? "b:" + data : data);
      rest.remove_prefix(head + size);
    }
    sent.clear();
    return out;
  }

  std::optional<response> answered;
  std::string upgraded; ///< headers of the 101; empty: there was none
  std::string sent;
  bool reads = true; ///< else it takes what is written when the test says so
  bool ended = false;

private:
  std::function<void(std::string_view)> received_;
  std::function<void()> taken_;
  std::function<void()> told_end_;
};

} // namespace overwatch::http
