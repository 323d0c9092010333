#include "actors/health/checks/ping_tokens.hpp"

#include "actors/health/checks/pushed_resources.hpp"
#include "actors/health/checks/text_digest.hpp"
#include "actors/seams/invariant.hpp"
#include "messages/heartbeat.hpp"

#include <unistd.h>

#include <array>
#include <numeric>

namespace overwatch {

namespace {

constexpr std::string_view ping_token_digits = "0123456789abcdef";
constexpr size_t ping_token_length = 32;

} // namespace

std::string random_ping_token() {
  std::array<unsigned char, ping_token_length> bytes{};
  invariant(::getentropy(bytes.data(), bytes.size()) == 0, "the kernel provides random bytes");
  std::string result;
  for (auto byte : bytes)
    result += ping_token_digits[byte % ping_token_digits.size()];
  return result;
}

std::string ping_token_of(const monitor_definition* x) {
  if (x == nullptr)
    return {};
  auto token = x->options.find(ping_token_option);
  return token == x->options.end() ? std::string{} : token->second;
}

uint64_t ping_token_key(std::string_view token) { return digest_of_texts("ping token", token); }

std::vector<std::string> monitors_with_ping_token(const monitor_book& book, std::string_view token) {
  std::vector<std::string> result;
  for (const auto& name : book.with_key(ping_token_key(token)))
    if (const auto own = ping_token_of(book.find(name));
        !own.empty() && own.size() == token.size() &&
        std::inner_product(own.begin(), own.end(), token.begin(), 0, std::bit_or<>{}, std::bit_xor<>{}) == 0)
      result.push_back(name);
  return result;
}

failure strip_ping_token(put_monitor_request& x, std::string& token) {
  auto sent = ping_token_of(&x.definition);
  x.definition.options.erase(ping_token_option);
  if (sent.empty() || sent == token)
    return {};
  const auto field = std::string{"/options/"} + ping_token_option;
  if (!has_ping_url(x.definition))
    return {ec::invalid, field, "only a heartbeat whose target is not a pattern has a ping token; omit this option"};
  if (sent.size() != ping_token_length || sent.find_first_not_of(ping_token_digits) != std::string::npos)
    return {ec::invalid, field,
            "a ping token has 32 random hexadecimal digits in lower case; omit this option to have one generated"};
  token = std::move(sent);
  return {};
}

monitor_document with_ping_token(monitor_document x, std::string token) {
  auto definition = std::make_shared<monitor_definition>(*x.definition);
  definition->options[ping_token_option] = std::move(token);
  x.definition = std::move(definition);
  return x;
}

} // namespace overwatch
