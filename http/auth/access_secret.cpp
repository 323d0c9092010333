#include "http/auth/access_secret.hpp"

#include <sodium.h>

#include <array>
#include <cstdlib>

namespace overwatch::http {

namespace {

constexpr std::string_view secret_mark = "ow_"; // scanners for leaked secrets go by it
constexpr size_t secret_bytes = 32;

// Afterwards random numbers come from the system; without them there is no secret.
void need_sodium() {
  static const auto state = sodium_init();
  if (state < 0)
    std::abort();
}

} // namespace

std::string new_access_secret() {
  need_sodium();
  std::array<unsigned char, secret_bytes> bytes{};
  randombytes_buf(bytes.data(), bytes.size());
  constexpr auto variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::string text(sodium_base64_ENCODED_LEN(secret_bytes, variant), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes.data(), bytes.size(), variant);
  text.pop_back(); // the NUL
  sodium_memzero(bytes.data(), bytes.size());
  return std::string{secret_mark} + text;
}

bool is_access_secret(std::string_view x) {
  constexpr size_t digits = (secret_bytes * 4 + 2) / 3;
  return x.size() == secret_mark.size() + digits && x.substr(0, secret_mark.size()) == secret_mark;
}

} // namespace overwatch::http
