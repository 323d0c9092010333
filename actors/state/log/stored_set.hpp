#pragma once

#include "actors/state/log/partition_context.hpp"

#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace overwatch {

/// Sorted keys of the store, without values, that are written behind like a `stored_table`.
class stored_set final : write_behind {
public:
  explicit stored_set(partition_context& context) : base_{context.base} { context.stored_tables.push_back(this); }
  stored_set(const stored_set&) = delete;
  stored_set& operator=(const stored_set&) = delete;

  void insert(std::string key) { set(std::move(key), true); } ///< the key must be absent
  void erase(std::string key) { set(std::move(key), false); } ///< the key must be present

  /// The lowest key in [first, last).
  std::optional<std::string> first_in(const std::string& first, const std::string& last) const {
    auto change = changes_.lower_bound(first);
    while (change != changes_.end() && change->first < last && !change->second.present)
      ++change;
    const auto has_inserted = change != changes_.end() && change->first < last;
    // Without this bound, the store would step over every erased key up to the next one that it has itself.
    if (const auto& bound = has_inserted ? change->first : last; first < bound)
      for (auto stored = base_.scan(key_space::state, first, bound); stored->valid(); stored->next())
        if (std::string key{stored->key()}; !changes_.contains(key))
          return key;
    return has_inserted ? std::optional{change->first} : std::nullopt;
  }

private:
  struct pending {
    bool present = false;
    uint64_t flush_number = 0; // of the flush that wrote it; 0: none yet
    bool may_be_stored = false;
  };

  void set(std::string key, bool present) {
    auto [i, is_new] = changes_.try_emplace(std::move(key));
    i->second = {present, 0, is_new ? !present : i->second.may_be_stored};
    if (!present && !i->second.may_be_stored)
      changes_.erase(i);
  }

  void flush(write_batch& batch, uint64_t number) override {
    for (auto& [key, x] : changes_) {
      if (x.flush_number != 0)
        continue;
      x = {x.present, number, true};
      if (x.present)
        batch.put(key_space::state, key, {});
      else
        batch.erase(key_space::state, key);
    }
  }

  void flushed(uint64_t number) override {
    for (auto i = changes_.begin(); i != changes_.end();)
      i = i->second.flush_number != 0 && i->second.flush_number <= number ? changes_.erase(i) : std::next(i);
  }

  const store_reader& base_;
  std::map<std::string, pending> changes_;
};

} // namespace overwatch
