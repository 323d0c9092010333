#pragma once

#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>

namespace overwatch::http::socketio {

class namespace_socket;

/// Who is in which room of which namespace. The thread of connections changes it, others may count.
class rooms {
public:
  using members = std::unordered_set<namespace_socket*>;

  /// An empty room has all clients of the namespace.
  void enter(std::string_view name_space, std::string_view room, namespace_socket* x) {
    std::lock_guard lock{mutex_};
    rooms_[key_of(name_space, room)].insert(x);
  }

  void leave(std::string_view name_space, std::string_view room, namespace_socket* x) {
    std::lock_guard lock{mutex_};
    auto found = rooms_.find(key_of(name_space, room));
    if (found == rooms_.end())
      return;
    found->second.erase(x);
    if (found->second.empty())
      rooms_.erase(found);
  }

  /// Of the thread; null: nobody is there.
  const members* find(std::string_view name_space, std::string_view room) const {
    auto found = rooms_.find(key_of(name_space, room));
    return found == rooms_.end() ? nullptr : &found->second;
  }

  size_t count(std::string_view name_space, std::string_view room) const {
    std::lock_guard lock{mutex_};
    const auto* found = find(name_space, room);
    return found == nullptr ? 0 : found->size();
  }

private:
  static std::string key_of(std::string_view name_space, std::string_view room) {
    return std::string{name_space}.append(",").append(room); // no namespace has a comma
  }

  mutable std::mutex mutex_;
  std::unordered_map<std::string, members> rooms_;
};

} // namespace overwatch::http::socketio
