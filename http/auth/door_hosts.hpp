#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

/// `Example.org.:8765` as `example.org`, `[::1]:8765` as `::1`: the host of a Host header or of an origin.
std::string host_of(std::string_view authority);

/// The names that this node answers to. A page that lets its own name point here (DNS rebinding) sends that name, so
/// names are never looked up in DNS. Thread-safe.
class known_hosts {
public:
  using clock = std::chrono::steady_clock;
  using names = std::vector<std::string>;

  /// Files and the cluster are looked at again when an unknown name comes, but not more often than this.
  static constexpr std::chrono::seconds refresh_interval{5};

  /// `nodes` tells the names and addresses of the nodes of the cluster; none when it cannot: then those of before
  /// count.
  known_hosts(names allowed, std::string hosts_file, std::function<names()> nodes);

  /// True for an IP address, a name of this machine, one in its hosts file, a node, and those that are allowed.
  bool know(std::string_view host, clock::time_point now = clock::now());

  /// The same without a look at files and the cluster.
  bool has_seen(std::string_view host);

private:
  bool has(const std::string& host);
  std::set<std::string> look();

  const names allowed_;
  const std::string hosts_file_;
  const std::function<names()> nodes_;
  std::mutex mutex_; // of names_
  std::set<std::string> names_;
  std::mutex looking_; // of what follows: who comes while another thread looks waits for what it finds
  clock::time_point looked_at_;
  names node_names_;
};

} // namespace overwatch::http
