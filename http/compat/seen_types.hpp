#pragma once

#include <mutex>
#include <set>
#include <string>

namespace overwatch::http {

/// Task types of which tasks were accepted since the server started. Thread-safe.
class seen_types {
public:
  bool contains(const std::string& type) const {
    std::lock_guard lock{mutex_};
    return types_.count(type) > 0;
  }

  void add(const std::string& type) {
    std::lock_guard lock{mutex_};
    if (types_.size() < max_types)
      types_.insert(type);
  }

private:
  static constexpr size_t max_types = 1'000; // clients may invent any number

  mutable std::mutex mutex_;
  std::set<std::string> types_;
};

} // namespace overwatch::http
