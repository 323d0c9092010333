#include "runtime/tasks/security/digest.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/owned_fd.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <stdexcept>
#include <vector>

namespace overwatch::security {

namespace {

constexpr size_t piece_bytes = 1024 * 1024; // between two looks at whether to stop

} // namespace

struct digest::state {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  ~state() { EVP_MD_CTX_free(context); }
};

digest::digest(kind which) : state_{std::make_unique<state>()} {
  const auto* algorithm = which == kind::sha256 ? EVP_sha256() : EVP_md5();
  if (state_->context == nullptr || EVP_DigestInit_ex(state_->context, algorithm, nullptr) != 1)
    throw std::runtime_error{"OpenSSL does not support the digest"};
}

digest::~digest() = default;

void digest::add(std::string_view bytes) { EVP_DigestUpdate(state_->context, bytes.data(), bytes.size()); }

std::string digest::finish() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> bytes{};
  unsigned size = 0;
  EVP_DigestFinal_ex(state_->context, bytes.data(), &size);
  return fmt::format("{:02x}", fmt::join(bytes.begin(), bytes.begin() + size, ""));
}

std::string digest_of(std::string_view text) {
  digest result;
  result.add(text);
  return result.finish();
}

std::optional<std::string> digest_of_file(int directory, const char* name, digest::kind which,
                                          const std::function<void(size_t)>& tick) {
  owned_fd file{::openat(directory, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)};
  if (!file)
    return std::nullopt;
  std::vector<char> piece(piece_bytes);
  digest result{which};
  while (const auto count = read_all(file.get(), piece.data(), piece.size())) {
    result.add({piece.data(), *count});
    tick(*count);
    if (*count < piece.size())
      return result.finish();
  }
  return std::nullopt;
}

} // namespace overwatch::security
