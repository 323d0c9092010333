#include "runtime/unused_mark.hpp"

#include "config/fs/durable_files.hpp"

#include <caf/actor_control_block.hpp>

#include <unistd.h>

#include <cerrno>

namespace overwatch {

unused_mark::unused_mark(const std::string& data_dir)
  : path_{data_dir + "/node.unchanged"}, is_set_{::access(path_.c_str(), F_OK) == 0} {}

void unused_mark::set() { is_set_ = write_atomically(path_, "No client has changed this store.\n"); }

void unused_mark::clear() { is_set_ = is_set_ && ::unlink(path_.c_str()) != 0 && errno != ENOENT; }

// An attached actor may also send anonymously.
void unused_mark::note_change(const caf::strong_actor_ptr& sender, const caf::node_id& own) {
  if (is_set_ && (!sender || sender->node() != own || sender->id() == http_sender_))
    clear();
}

} // namespace overwatch
