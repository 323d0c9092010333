#pragma once

#include "actors/state/search/task_outline.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace overwatch {

/// The outlines of several tasks in one value: first all ids, then all texts, so that these are searched as one.
class outline_block {
public:
  void add(const task_id& id, std::string_view outline);

  size_t bytes() const { return ids_.size() + texts_.size(); }
  bool empty() const { return ids_.empty(); }
  std::string encode() const;

private:
  std::string ids_;
  std::string texts_;
};

/// A stored one. The bytes must outlive it.
class outline_view {
public:
  explicit outline_view(std::string_view value);

  size_t size() const;

  /// In the order of their adding: those that fit, or all.
  void find(const outline_pattern& wanted, const std::function<void(const task_id&)>& use) const;
  void each(const std::function<void(const task_id&, std::string_view)>& use) const;

private:
  task_id id_at(size_t index) const;

  std::string_view ids_;
  std::string_view texts_;
};

} // namespace overwatch
