#include "http/json/base64.hpp"

#include <sodium.h>

namespace overwatch::http {

std::string to_base64(std::string_view bytes) {
  std::string out(base64_size(bytes.size()), '\0');
  sodium_bin2base64(out.data(), out.size() + 1, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                    sodium_base64_VARIANT_ORIGINAL);
  return out;
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string out(text.size() / 4 * 3, '\0');
  size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(), text.data(), text.size(), nullptr,
                        &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
    return std::nullopt;
  out.resize(size);
  return out;
}

} // namespace overwatch::http
