#include "actors/health/ping_tokens.hpp"

#include "actors/seams/invariant.hpp"
#include "messages/heartbeat.hpp"

#include <unistd.h>

#include <array>

namespace overwatch {

std::string random_ping_token() {
  constexpr std::string_view digits = "0123456789abcdef";
  std::array<unsigned char, 32> bytes{};
  invariant(::getentropy(bytes.data(), bytes.size()) == 0, "the kernel provides random bytes");
  std::string result;
  for (auto byte : bytes)
    result += digits[byte % digits.size()];
  return result;
}

std::string ping_token_of(const monitor_definition* x) {
  if (x == nullptr)
    return {};
  auto token = x->options.find(ping_token_option);
  return token == x->options.end() ? std::string{} : token->second;
}

failure strip_ping_token(monitor_definition& x, const std::string& stored) {
  auto sent = ping_token_of(&x);
  x.options.erase(ping_token_option);
  if (sent.empty() || sent == stored)
    return {};
  return {ec::invalid, std::string{"/options/"} + ping_token_option,
          "the ping token is generated and cannot be set; for a new one, remove the monitor and add it again"};
}

monitor_document with_ping_token(monitor_document x, std::string token) {
  auto definition = std::make_shared<monitor_definition>(*x.definition);
  definition->options[ping_token_option] = std::move(token);
  x.definition = std::move(definition);
  return x;
}

} // namespace overwatch
