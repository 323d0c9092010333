#include "actors/edge/outbox.hpp"

#include <algorithm>
#include <utility>

namespace overwatch {

namespace {

// The first byte of a key. An entry's key ends with its number, as 8 bytes that sort.
constexpr char main_queue = 'q';
constexpr char sample_queue = 'r';
constexpr char held_queue = 's'; // the task id follows
constexpr char value_keys = 'v';
constexpr const char* dropped_key = "d";
constexpr size_t number_bytes = 8;
constexpr size_t max_batch_entries = 256;

std::unique_ptr<store_cursor> scan_from(const store& db, std::string first, char last_kind) {
  return db.scan(key_space::log, std::move(first), std::string(1, static_cast<char>(last_kind + 1)));
}

} // namespace

edge_outbox::edge_outbox(store& db, uint64_t limit) : db_{db}, limit_{limit}, fronts_{{{main_queue}, {sample_queue}}} {
  for (auto i = scan_from(db_, {main_queue}, held_queue); i->valid(); i->next()) {
    uint64_t number = 0;
    for (auto byte : i->key().substr(i->key().size() - number_bytes))
      number = number << 8 | static_cast<uint8_t>(byte);
    last_number_ = std::max(last_number_, number);
    count(std::string{i->key()}, i->value().size(), true);
  }
  if (auto stored = db_.get(key_space::log, dropped_key))
    dropped_ = stored_dropped_ = decoder{*stored}.get_size();
}

edge_values edge_outbox::values() const {
  edge_values result;
  for (auto i = scan_from(db_, {value_keys}, value_keys); i->valid(); i->next())
    result.emplace(i->key().substr(1), i->value());
  return result;
}

void edge_outbox::set(const std::string& name, std::optional<std::string> value) {
  if (value)
    pending_[value_keys + name] = std::move(value);
  else
    discard(value_keys + name);
}

// What comes and goes while the disk is full must leave nothing in memory.
void edge_outbox::discard(const std::string& key) {
  if (stuck_ && !db_.get(key_space::log, key))
    pending_.erase(key);
  else
    pending_[key].reset();
}

// Entries in memory are newer than all stored ones.
void edge_outbox::each(const std::string& prefix, const std::string& first, bool with_pending,
                       const std::function<bool(const std::string&, std::string_view)>& visit) const {
  for (auto i = scan_from(db_, first, prefix.front()); i->valid() && i->key().starts_with(prefix); i->next())
    if (const std::string key{i->key()}; !pending_.contains(key) && !visit(key, i->value()))
      return;
  for (auto i = pending_.lower_bound(first); with_pending && i != pending_.end() && i->first.starts_with(prefix); ++i)
    if (i->second && !visit(i->first, *i->second))
      return;
}

void edge_outbox::count(const std::string& key, uint64_t bytes, bool adds) {
  auto change = adds ? bytes : 0 - bytes;
  bytes_ += change;
  sample_bytes_ += key.front() == sample_queue ? change : 0;
  held_bytes_ += key.front() == held_queue ? change : 0;
}

std::string edge_outbox::put(std::string prefix, std::string value) {
  ++last_number_;
  for (size_t i = number_bytes; i-- > 0;)
    prefix += static_cast<char>(last_number_ >> (8 * i));
  count(prefix, value.size(), true);
  pending_bytes_ += value.size();
  pending_[prefix] = std::move(value);
  return prefix;
}

void edge_outbox::remove(const std::string& key, size_t bytes) {
  count(key, bytes, false);
  pending_bytes_ -= pending_.contains(key) ? bytes : 0;
  discard(key);
}

void edge_outbox::erase(const std::string& key) {
  if (const auto gathered = pending_.find(key); gathered != pending_.end()) {
    if (gathered->second)
      remove(key, gathered->second->size());
  } else if (auto stored = db_.get(key_space::log, key)) {
    remove(key, stored->size());
  }
}

bool edge_outbox::drop_oldest_samples() {
  std::optional<size_t> bytes;
  each({sample_queue}, std::string{fronts_[1]}, false, [&](const std::string& key, std::string_view value) {
    fronts_[1] = key;
    bytes = value.size();
    return false;
  });
  if (!bytes)
    return false;
  remove(fronts_[1], *bytes);
  ++dropped_;
  return true;
}

bool edge_outbox::make_room(size_t bytes, bool is_sample) {
  while (bytes_ + bytes > limit_)
    if (!drop_oldest_samples())
      return false;
  return !stuck_ || ((bypasses_ || !is_sample) && pending_bytes_ + bytes <= memory_bytes);
}

std::optional<std::string> edge_outbox::add(const outbox_entry& x, bool essential) {
  auto value = encode(x);
  const auto is_sample = x.entry.kind == edge_entry_kind::samples;
  if (make_room(value.size(), is_sample) || essential)
    return put({is_sample ? sample_queue : main_queue}, std::move(value));
  ++dropped_;
  return std::nullopt;
}

std::optional<std::string> edge_outbox::hold(const task_id& id, const outbox_entry& x) {
  auto value = encode(x);
  if (make_room(value.size(), false))
    return put(held_queue + to_string(id), std::move(value));
  ++dropped_;
  return std::nullopt;
}

// Output that came with the outcome is not committed yet.
void edge_outbox::release(const task_id& id) {
  const auto prefix = held_queue + to_string(id);
  std::map<std::string, std::string> held;
  each(prefix, prefix, true,
       [&](const std::string& key, std::string_view value) { return held.emplace(key, value).second; });
  for (auto& [key, value] : held) {
    remove(key, value.size());
    put({main_queue}, std::move(value));
  }
}

bool edge_outbox::commit(bool sync) {
  if (dropped_ != stored_dropped_)
    encoder{pending_[dropped_key].emplace()}(stored_dropped_ = dropped_);
  if (pending_.empty() && !stuck_)
    return true;
  write_batch batch;
  for (const auto& [key, value] : pending_)
    if (value)
      batch.put(key_space::log, key, *value);
    else
      batch.erase(key_space::log, key);
  if (pending_.empty()) // only a write shows whether there is space again
    batch.erase(key_space::log, {value_keys});
  stuck_ = db_.write(batch, sync || stuck_) == store_result::no_space;
  if (!stuck_) {
    pending_.clear();
    pending_bytes_ = 0;
  }
  return !stuck_;
}

std::vector<outbox_entry> edge_outbox::next() {
  std::vector<outbox_entry> result;
  sent_.clear();
  size_t bytes = 0;
  for (auto& front : fronts_) {
    auto is_first = true;
    each({front.front()}, std::string{front}, stuck_ && bypasses_, [&](const std::string& key, std::string_view value) {
      if (bytes >= batch_bytes || sent_.size() >= max_batch_entries)
        return false;
      if (std::exchange(is_first, false))
        front = key;
      bytes += value.size();
      outbox_entry x;
      if (!decode(value, x)) // the server rejects it
        x = {};
      sent_.emplace_back(key, x.owner);
      result.push_back(std::move(x));
      return true;
    });
  }
  return result;
}

std::vector<std::string> edge_outbox::acknowledge() {
  std::vector<std::string> owners;
  for (auto& [key, owner] : std::exchange(sent_, {})) {
    erase(key);
    fronts_[key.front() == sample_queue ? 1 : 0] = key;
    if (owner.empty())
      continue;
    set(owner, std::nullopt);
    owners.push_back(std::move(owner));
  }
  return owners;
}

} // namespace overwatch
