#include "actors/log/odd_id_search.hpp"

#include "actors/state/search/creation_index.hpp"
#include "actors/state/values/keys.hpp"

#include <algorithm>

namespace overwatch {

void walk_down(store_cursor& cursor, std::string_view key) {
  constexpr int steps_before_a_seek = 16;
  for (int step = 0; cursor.valid() && cursor.key() > key; ++step)
    if (step < steps_before_a_seek)
      cursor.next();
    else
      cursor.seek(key);
}

odd_id_search::odd_id_search(const store_reader& db, partition_id partition, const task_filter& filter)
  : partition_{partition} {
  const auto all = keys::prefix(partition, 'k');
  by_id_ = db.scan(key_space::state, all, keys::after_prefix(all), true);
  if (!by_id_->valid() || !has_creation_index(db, partition))
    return;
  const auto from = filter.created_from.value_or(timestamp::min());
  const auto to = std::max(from, filter.created_to.value_or(timestamp::max()));
  by_time_ = db.scan(key_space::state, creation_key_at(partition, from), creation_key_at(partition, to));
  read_by_time();
}

void odd_id_search::read_by_time() {
  constexpr int keys_per_answer = 32;
  constexpr size_t max_ids = 131'072; // 2 MiB
  for (int read = 0; read < keys_per_answer && by_time_->valid(); ++read, by_time_->next())
    in_period_.push_back(keys::id_of(by_time_->key()));
  if (!by_time_->valid()) {
    std::ranges::sort(in_period_);
    by_id_.reset();
    by_time_.reset();
  } else if (in_period_.size() >= max_ids) {
    in_period_ = std::vector<task_id>{};
    by_time_.reset();
  }
}

std::optional<task_id> odd_id_search::up_to(const task_id& id) {
  if (by_time_)
    read_by_time();
  if (by_id_) {
    walk_down(*by_id_, keys::odd_time(partition_, id));
    return by_id_->valid() ? std::optional{keys::id_of(by_id_->key())} : std::nullopt;
  }
  in_period_.erase(std::ranges::upper_bound(in_period_, id), in_period_.end());
  return in_period_.empty() ? std::nullopt : std::optional{in_period_.back()};
}

} // namespace overwatch
