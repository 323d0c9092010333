#pragma once

#include <cstdint>
#include <map>
#include <vector>

namespace overwatch {

/// The epochs of one partition for which a pool can prove that an attempt never reached it. Not thread-safe.
///
/// A pool names each attempt that it has received until the attempt has ended in the Raft log. That proves nothing by
/// itself, because a predecessor may have received the attempt and crashed. A `custody_notice` rules that out for the
/// epoch of its sender.
class custody_record {
public:
  /// The pool has got a `custody_notice`.
  void confirm(uint64_t epoch) { set(epoch, true); }

  /// The pool has forgotten an attempt that may still run. No notice restores the proof.
  void withdraw(uint64_t epoch) { set(epoch, false); }

  std::vector<uint64_t> epochs() const {
    std::vector<uint64_t> result;
    for (const auto& [epoch, is_proven] : epochs_)
      if (is_proven)
        result.push_back(epoch);
    return result;
  }

private:
  static constexpr size_t max_epochs = 16; // the newest ones

  void set(uint64_t epoch, bool is_proven) {
    auto& known = epochs_.try_emplace(epoch, true).first->second;
    known = known && is_proven;
    if (epochs_.size() > max_epochs)
      epochs_.erase(epochs_.begin());
  }

  std::map<uint64_t, bool> epochs_;
};

} // namespace overwatch
