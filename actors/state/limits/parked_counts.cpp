#include "actors/state/limits/parked_counts.hpp"

#include "actors/state/values/keys.hpp"

#include <utility>

namespace overwatch {

namespace {

constexpr size_t behind_reason = 1 + 8 + 16; // of a `b` key: NUL, rank, id

} // namespace

parked_counts::parked_counts(const store_reader& base, partition_id partition, bool count_anew)
  : partition_{partition}, counted_anew_{count_anew} {
  if (count_anew) {
    count(base);
    return;
  }
  auto first = keys::parked_count(partition, {});
  for (auto i = base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next())
    counts_.emplace(i->key().substr(first.size()), keys::read_u64(i->value()));
}

void parked_counts::count(const store_reader& base) {
  auto first = keys::prefix(partition_, 'b');
  std::string reason;
  uint64_t* tasks = nullptr;
  for (auto i = base.scan(key_space::state, first, keys::after_prefix(first)); i->valid(); i->next()) {
    auto rest = i->key().substr(first.size());
    rest.remove_suffix(behind_reason);
    if (!tasks || rest != reason) { // there may be millions with the same one
      reason = rest;
      tasks = &counts_[reason];
      changed_.insert(reason);
    }
    ++*tasks;
  }
}

void parked_counts::add(const std::string& reason) {
  ++counts_[reason];
  changed_.insert(reason);
}

void parked_counts::remove(const std::string& reason) {
  auto i = counts_.find(reason);
  if (i == counts_.end())
    return;
  if (--i->second == 0)
    counts_.erase(i);
  changed_.insert(reason);
}

void parked_counts::flush(write_batch& batch) {
  if (std::exchange(counted_anew_, false)) {
    auto all = keys::parked_count(partition_, {});
    batch.erase_range(key_space::state, all, keys::after_prefix(all));
  }
  for (const auto& reason : std::exchange(changed_, {})) {
    auto i = counts_.find(reason);
    if (i == counts_.end()) {
      batch.erase(key_space::state, keys::parked_count(partition_, reason));
      continue;
    }
    std::string value;
    keys::append_u64(value, i->second);
    batch.put(key_space::state, keys::parked_count(partition_, reason), std::move(value));
  }
}

} // namespace overwatch
