#include "runtime/tasks/maintenance/own_rotations.hpp"

#include "runtime/tasks/maintenance/rotation_marks.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace overwatch::maintenance {

own_rotations::own_rotations(int directory, const std::vector<std::string>& names, rules how)
  : directory_{directory}, names_{names}, how_{std::move(how)} {
  std::map<std::string, std::vector<rotated_name>> all;
  for (const auto& name : names_)
    if (auto x = parse_rotated(name))
      all[x->base].push_back(*x);
  for (const auto& [log, candidates] : all)
    for (const auto& x : own_among(log, candidates))
      files_[log].push_back({x.text(), x});
}

std::vector<rotated_name> own_rotations::own_among(const std::string& log,
                                                   const std::vector<rotated_name>& candidates) {
  std::vector<rotated_name> result;
  std::copy_if(candidates.begin(), candidates.end(), std::back_inserter(result),
               [this](const auto& x) { return is_marked(directory_, x.text()); });
  if (!result.empty())
    return result;
  auto has_log = std::binary_search(names_.begin(), names_.end(), log);
  if (!can_be_marked(directory_, has_log ? log : candidates.front().text()))
    return first_ones(candidates);
  if (!without_marks_)
    without_marks_ = rotated_without_marks(how_.reports);
  if (without_marks_->count(how_.path + "/" + log) == 0)
    return {};
  result = first_ones(candidates);
  for (const auto& x : result)
    if (how_.may_mark)
      mark(directory_, x.text());
  return result;
}

/// Where there are no marks: those from 1 on without a gap, as many as are kept.
std::vector<rotated_name> own_rotations::first_ones(std::vector<rotated_name> candidates) const {
  std::sort(candidates.begin(), candidates.end(), [](const auto& x, const auto& y) { return x.number < y.number; });
  size_t count = 0;
  while (count < candidates.size() && count < how_.max_files && candidates[count].number == count + 1)
    ++count;
  candidates.resize(count);
  return candidates;
}

const std::set<unsigned>& own_rotations::taken_by_others(const std::string& log) {
  auto [found, is_new] = taken_.try_emplace(log);
  if (is_new) {
    found->second = numbers_of(log, names_);
    for (const auto& x : files_[log])
      found->second.erase(x.place.number);
  }
  return found->second;
}

} // namespace overwatch::maintenance
