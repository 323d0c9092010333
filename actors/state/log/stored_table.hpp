#pragma once

#include "actors/state/log/partition_context.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace overwatch {

/// An id as the name of a row, or as a part of it.
inline std::string row_name(const task_id& id) {
  std::string name;
  keys::append_id(name, id);
  return name;
}

/// Values by name that are written behind: what changed stays in memory until it is in the store, what is only looked
/// at is read from there. Its context flushes it, and nothing else may add keys with its prefix.
template <class Value>
class stored_table final : write_behind {
public:
  /// Keys of the store are `prefix` and the name.
  stored_table(partition_context& context, std::string prefix) : base_{context.base}, prefix_{std::move(prefix)} {
    context.stored_tables.push_back(this);
    may_have_rows_ = context.has_keys(prefix_);
  }
  stored_table(const stored_table&) = delete;
  stored_table& operator=(const stored_table&) = delete;

  /// Null when there is none.
  Value* find(const std::string& name) {
    auto i = rows_.find(name);
    if (i == rows_.end()) {
      auto stored = has_missing_ && name == missing_ ? std::nullopt : read(name);
      if (!stored) {
        missing_ = name;
        has_missing_ = true;
        return nullptr;
      }
      i = rows_.emplace(name, row{std::move(*stored)}).first;
    }
    return i->second.erased ? nullptr : &i->second.value;
  }

  /// A copy, for readers: it leaves nothing in memory.
  std::optional<Value> peek(const std::string& name) const {
    if (auto i = rows_.find(name); i != rows_.end())
      return i->second.erased ? std::nullopt : std::optional{i->second.value};
    return read(name);
  }

  /// The first `limit` names from `first` on, sorted. It also walks the rows that are in memory.
  std::vector<std::string> names_from(const std::string& first, size_t limit) const {
    std::vector<std::string> names;
    for (auto i = base_.scan(key_space::state, key_of(first), keys::after_prefix(prefix_));
         i->valid() && names.size() < limit; i->next())
      if (std::string name{i->key().substr(prefix_.size())}; rows_.count(name) == 0)
        names.push_back(std::move(name));
    for (const auto& [name, x] : rows_)
      if (!x.erased && name >= first)
        names.push_back(name);
    std::sort(names.begin(), names.end());
    names.resize(std::min(names.size(), limit));
    return names;
  }

  /// The value to change in place until the next flush; a default one if there was none.
  Value& edit(const std::string& name) {
    if (find(name) == nullptr)
      put(name, {});
    return touch(name).value;
  }

  void put(const std::string& name, Value value) {
    auto& x = touch(name);
    x.value = std::move(value);
    x.erased = false;
  }

  void erase(const std::string& name) { touch(name).erased = true; }

private:
  void flush(write_batch& batch, uint64_t number) override {
    for (auto* entry : std::exchange(dirty_, {})) {
      auto& [name, x] = *entry;
      if (x.erased)
        batch.erase(key_space::state, key_of(name));
      else
        batch.put(key_space::state, key_of(name), encode(x.value));
      x.dirty = false;
      x.flush_number = number;
    }
  }

  void flushed(uint64_t number) override {
    for (auto i = rows_.begin(); i != rows_.end();)
      i = !i->second.dirty && i->second.flush_number <= number ? rows_.erase(i) : std::next(i);
  }

  struct row {
    Value value;
    bool erased = false;
    bool dirty = false;
    uint64_t flush_number = 0; // of the newest flush that wrote it
  };

  std::string key_of(const std::string& name) const {
    std::string key;
    key.reserve(prefix_.size() + name.size());
    key.append(prefix_).append(name);
    return key;
  }

  std::optional<Value> read(const std::string& name) const {
    return may_have_rows_ ? read_stored<Value>(base_, key_of(name), "a stored value is readable") : std::nullopt;
  }

  row& touch(const std::string& name) {
    may_have_rows_ = true;
    has_missing_ = has_missing_ && name != missing_;
    auto& entry = *rows_.try_emplace(name).first;
    if (!std::exchange(entry.second.dirty, true))
      dirty_.push_back(&entry);
    return entry.second;
  }

  const store_reader& base_;
  std::string prefix_;
  std::unordered_map<std::string, row> rows_;
  std::vector<std::pair<const std::string, row>*> dirty_;
  std::string missing_; // the last name that `find` did not find; a command often asks for it again
  bool has_missing_ = false;
  bool may_have_rows_ = true; // if not, the store is not asked
};

} // namespace overwatch
