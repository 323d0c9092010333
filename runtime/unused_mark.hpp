#pragma once

#include <caf/fwd.hpp>

#include <atomic>
#include <string>

namespace overwatch {

/// The file `node.unchanged` in a data directory. It exists from the creation of a store that runs alone until a client
/// first requests a change, or until the node is configured for a cluster. Only a store with this mark may be set
/// aside, so an unknown kind of change and a store of an earlier release both count as used. Thread-safe.
class unused_mark {
public:
  explicit unused_mark(const std::string& data_dir);

  bool is_set() const { return is_set_; }

  /// If the file cannot be written, the store counts as used.
  void set();
  void clear();

  /// Names the actor that sends the requests of HTTP clients. All other actors of this process are the node's own.
  void set_http_sender(caf::actor_id sender) { http_sender_ = sender; }

  /// Clears the mark if `sender`, who has requested a change, is a client. `own` is this process.
  void note_change(const caf::strong_actor_ptr& sender, const caf::node_id& own);

private:
  const std::string path_;
  std::atomic<bool> is_set_;
  std::atomic<caf::actor_id> http_sender_{0};
};

} // namespace overwatch
