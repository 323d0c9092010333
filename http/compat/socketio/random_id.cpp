#include "http/compat/socketio/random_id.hpp"

#include "http/auth/access_secret.hpp"

namespace overwatch::http::socketio {

namespace {

constexpr size_t id_digits = 24; // of six random bits each

} // namespace

std::string random_id() {
  auto secret = new_access_secret();
  return secret.substr(secret.size() - id_digits);
}

} // namespace overwatch::http::socketio
