#pragma once

#include "http/transport/connection_thread.hpp"
#include "http/compat/socketio/outgoing.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>

namespace overwatch::http::socketio {

/// What was sent lately, for clients that lost their connection.
class history {
public:
  using clock = connection_thread::clock;

  struct entry {
    std::string name_space;
    std::string room; ///< empty: all
    outgoing_ptr packet;
    clock::time_point sent_at;
  };

  history(milliseconds keep, size_t max_bytes) : keep_{keep}, max_bytes_{max_bytes} {}

  /// The number that the next entry gets.
  uint64_t next() const { return first_ + entries_.size(); }

  void add(entry x) {
    bytes_ += x.packet->size();
    auto limit = x.sent_at - keep_;
    entries_.push_back(std::move(x));
    while (!entries_.empty() && (bytes_ > max_bytes_ || entries_.front().sent_at < limit)) {
      bytes_ -= entries_.front().packet->size();
      entries_.pop_front();
      ++first_;
    }
  }

  /// Whether all from `number` on are there.
  bool reaches(uint64_t number) const { return number >= first_ && number <= next(); }

  /// Calls `f` with each of them, oldest first.
  template <class Function>
  void replay(uint64_t number, Function f) const {
    for (auto i = number; i < next(); ++i)
      f(entries_[i - first_]);
  }

private:
  const milliseconds keep_;
  const size_t max_bytes_;
  std::deque<entry> entries_;
  uint64_t first_ = 0;
  size_t bytes_ = 0;
};

} // namespace overwatch::http::socketio
