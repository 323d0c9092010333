#include "http/auth/sessions.hpp"

#include "http/auth/access_secret.hpp"

#include <sodium.h>

#include <algorithm>
#include <array>

namespace overwatch::http {

std::string hash_of_secret(std::string_view secret) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(secret.data()), secret.size());
  std::string out(hash.size() * 2 + 1, '\0'); // it writes a NUL behind
  sodium_bin2hex(out.data(), out.size(), hash.data(), hash.size());
  out.pop_back();
  return out;
}

std::string sessions::open(std::string key_hash, clock::time_point now) {
  auto secret = new_access_secret();
  std::lock_guard lock{mutex_};
  if (sessions_.size() >= max_sessions)
    sessions_.erase(std::min_element(sessions_.begin(), sessions_.end(),
                                     [](const auto& x, const auto& y) { return x.second.used < y.second.used; }));
  sessions_[hash_of_secret(secret)] = {std::move(key_hash), now};
  return secret;
}

std::string sessions::find(std::string_view secret, clock::time_point now) {
  auto hash = hash_of_secret(secret);
  std::lock_guard lock{mutex_};
  auto found = sessions_.find(hash);
  if (found == sessions_.end())
    return {};
  if (now - found->second.used > max_idle) {
    sessions_.erase(found);
    return {};
  }
  found->second.used = now;
  return found->second.key_hash;
}

void sessions::close(std::string_view secret) {
  auto hash = hash_of_secret(secret);
  std::lock_guard lock{mutex_};
  sessions_.erase(hash);
}

} // namespace overwatch::http
