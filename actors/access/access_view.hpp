#pragma once

#include "messages/access.hpp"

#include <chrono>
#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>

namespace overwatch {

/// The access keys as this node knows them. Until it knows them there are none, and the cluster is closed. Any thread.
class access_view {
public:
  using keys = std::map<std::string, access_key>; ///< by name
  using clock = std::chrono::steady_clock;

  /// The key whose secret has this hash, unless it has expired.
  std::optional<access_key> find(std::string_view hash, timestamp now) const;

  access_mode mode() const;

  /// Whether the keys and the mode were confirmed recently enough to be trusted. False until the first confirmation.
  bool is_current(clock::time_point now) const;

  /// True when the cluster is closed and has no keys, so that there is nothing to revoke.
  bool grants_nothing() const;

  /// The view may be trusted until then. An earlier time than before has no effect.
  void confirm_until(clock::time_point until);

  /// Blocks until `condition` holds or `limit` has passed, and returns its last value. The condition may read this
  /// view; it is evaluated again after each confirmation and each new key. Not for actors.
  bool wait_for(std::chrono::milliseconds limit, const std::function<bool()>& condition) const;

  /// What the log has by now.
  void replace(const keys& all, access_mode mode);
  void put(const access_key& x);
  void remove(const std::string& name);
  void set_mode(access_mode mode);

private:
  template <class Change>
  void change_and_notify(Change change);

  mutable std::mutex wait_mutex_; ///< locked before `mutex_`
  mutable std::condition_variable changed_;
  mutable std::shared_mutex mutex_;
  std::map<std::string, access_key, std::less<>> by_hash_;
  std::map<std::string, std::string> hashes_; ///< by name
  access_mode mode_ = access_mode::closed;
  clock::time_point confirmed_until_ = clock::time_point::min();
};

} // namespace overwatch
