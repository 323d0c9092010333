#pragma once

#include "http/transport/connection_thread.hpp"
#include "http/compat/socketio/namespace_socket.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_map>

namespace overwatch::http::socketio {

/// Clients that lost their connection and may come back, by their private id.
class lost_sockets {
public:
  using clock = connection_thread::clock;

  lost_sockets(milliseconds keep, size_t max) : keep_{keep}, max_{max} {}

  void add(const namespace_socket& x, clock::time_point now) {
    if (keep_ <= milliseconds{0} || x.self().private_id.empty())
      return;
    if (lost_.size() >= max_)
      drop_late(now);
    if (lost_.size() < max_)
      lost_[x.self().private_id] = {x.self(), key_of(x.who()), now};
  }

  /// The one that is meant, when it is the same one, in the same namespace, and not too late.
  std::optional<namespace_socket::identity> take(const std::string& private_id, const std::string& name_space,
                                                 const caller& who, clock::time_point now) {
    auto found = lost_.find(private_id);
    if (found == lost_.end() || found->second.identity.name_space != name_space || found->second.key != key_of(who))
      return std::nullopt;
    auto out = std::move(found->second);
    lost_.erase(found);
    if (now - out.since > keep_)
      return std::nullopt;
    return std::move(out.identity);
  }

  /// Whether somebody may come back.
  bool any(clock::time_point now) {
    if (now - looked_ > keep_) {
      looked_ = now;
      drop_late(now);
    }
    return !lost_.empty();
  }

private:
  struct entry {
    namespace_socket::identity identity;
    std::string key; // that it came with
    clock::time_point since;
  };

  static std::string key_of(const caller& x) { return x.key ? x.key->hash : std::string{}; }

  void drop_late(clock::time_point now) {
    for (auto i = lost_.begin(); i != lost_.end();)
      i = now - i->second.since > keep_ ? lost_.erase(i) : std::next(i);
  }

  const milliseconds keep_;
  const size_t max_;
  std::unordered_map<std::string, entry> lost_;
  clock::time_point looked_{};
};

} // namespace overwatch::http::socketio
