#pragma once

#include "actors/interfaces/pool_kind.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>

namespace overwatch {

/// How many attempts run at once on a node, over all its pools: each takes a place for every attempt that it begins.
/// Shares keep schedulers from sending more; this keeps the bound whatever was sent. Any thread may call; it is the one
/// thing that pools of a node share, because a message for every attempt would cost more than the attempt.
class running_limit {
public:
  /// `is_default`: nobody chose `configured`; see `pool_kind`.
  explicit running_limit(uint32_t configured, bool is_default = false)
    : configured_{configured}, limit_{configured}, is_default_{is_default} {}

  /// A pool comes. `wake` is called, on any thread, when a place is kept for it after it was refused one.
  uint64_t join(std::function<void()> wake, pool_kind kind = pool_kind::local);

  /// It goes, and gives back all that it has.
  void leave(uint64_t member);

  /// False: none is free; the pool is woken in its turn.
  bool take(uint64_t member);
  void give_back(uint64_t member, uint32_t count);

  /// What was kept for it goes to others.
  void give_up_kept(uint64_t member);

  /// 0: the configured one. What runs above it goes on.
  void set_limit(uint32_t limit);
  uint32_t limit() const;

  /// Whether the limit applies to such pools at this moment.
  bool counts(pool_kind kind) const;

  /// Another configured one. One that was set stays.
  void configure(uint32_t configured, bool is_default = false);

private:
  struct member {
    std::function<void()> wake;
    pool_kind kind = pool_kind::local;
    uint32_t taken = 0;
    uint32_t kept = 0; // for it, since it was woken
    bool waits = false;
  };

  bool applies_to(pool_kind kind) const { return counts_against_limit(kind, is_default_ && !is_set_); }
  bool has_room_for(pool_kind kind) const;
  uint64_t& taken_by(const member& x) { return taken_[static_cast<size_t>(x.kind)]; }
  void wake_next();

  mutable std::mutex mutex_;
  uint32_t configured_;
  uint32_t limit_;
  bool is_default_;
  bool is_set_ = false;             // `limit_` is not the configured one
  std::array<uint64_t, 3> taken_{}; // and kept, by `pool_kind`
  uint64_t next_ = 1;
  std::map<uint64_t, member> members_;
  std::deque<uint64_t> waiting_;
};

} // namespace overwatch
