#include "actors/state/search/task_outline.hpp"

#include "actors/state/search/key_marks.hpp"
#include "messages/fnv1a.hpp"
#include "messages/held_tasks.hpp"

#include <algorithm>

namespace overwatch {

namespace {

// An outline is the name, this byte and marks. The marks of keys, if any, follow after a second such byte.
constexpr char end_of_name = '\1';

// The filter goes by names in any case, of which only the letters of ASCII have two.
std::string folded(std::string_view text) {
  std::string result{text};
  for (auto& c : result)
    if (c >= 'A' && c <= 'Z')
      c = static_cast<char>(c - 'A' + 'a');
    else if (c >= '\0' && c <= end_of_name)
      c = '\2';
  return result;
}

// What a mark stands for. Stored: a value keeps its meaning.
enum class marked : char {
  tag = 't',
  assigned_to = 'a',
  context = 'c',
  workflow = 'w',
  origin = 'o',
  held = 'h',
  unique_key = 'u',
  fairness_key = 'f',
};

// 35 bits of a hash (FNV-1a) in five bytes above those of ASCII.
std::string mark(marked what, std::string_view text, std::string_view more = {}) {
  auto hash = fnv1a{fnv1a::truncated_basis}.add(static_cast<char>(what)).add(text).add('\0').add(more).value();
  hash ^= hash >> 35;
  std::string result;
  for (int i = 0; i < 5; ++i, hash >>= 7)
    result.push_back(static_cast<char>(0x80 | (hash & 0x7F)));
  return result;
}

} // namespace

std::string outline_of(const task_spec& spec) {
  auto result = folded(spec.name);
  result.push_back(end_of_name);
  for (const auto& tag : spec.tags)
    result += mark(marked::tag, tag);
  if (!spec.assigned_to.empty())
    result += mark(marked::assigned_to, spec.assigned_to);
  for (const auto& [key, value] : spec.context)
    result += mark(marked::context, key, value);
  if (!spec.workflow.is_nil())
    result += mark(marked::workflow, to_string(spec.workflow));
  if (!spec.origin.id.empty())
    result += mark(marked::origin, spec.origin.id);
  if (is_held(spec))
    result += mark(marked::held, {});
  if (!spec.unique_key.empty() || !spec.fairness_key.empty())
    result.push_back(end_of_name);
  if (!spec.unique_key.empty())
    result += mark(marked::unique_key, spec.unique_key);
  if (!spec.fairness_key.empty())
    result += mark(marked::fairness_key, spec.fairness_key);
  return result;
}

bool has_key_marks(std::string_view outline) { return outline.find(end_of_name) != outline.rfind(end_of_name); }

outline_pattern pattern_of(const task_filter& filter) {
  outline_pattern result;
  result.name = folded(filter.text);
  auto add_any = [&](marked what, const std::vector<std::string>& wanted) {
    if (wanted.empty() || std::find(wanted.begin(), wanted.end(), std::string{}) != wanted.end())
      return; // tasks without one are wanted, too
    auto& group = result.marks.emplace_back();
    for (const auto& x : wanted)
      group.push_back(mark(what, x));
  };
  add_any(marked::unique_key, {filter.unique_key}); // first, so that it is the certain part: few tasks share one
  add_any(marked::tag, filter.tags);
  add_any(marked::assigned_to, filter.assigned_to);
  for (const auto& [key, value] : filter.context)
    result.marks.push_back(
      {further_fields::is_reserved(key) ? mark(marked::held, {}) : mark(marked::context, key, value)});
  if (filter.workflow && !filter.workflow->is_nil())
    result.marks.push_back({mark(marked::workflow, to_string(*filter.workflow))});
  if (!filter.origin_id.empty())
    result.marks.push_back({mark(marked::origin, filter.origin_id)});
  add_any(marked::fairness_key, {filter.fairness_key});
  return result;
}

bool outline_pattern::fits(std::string_view outline) const {
  auto end = outline.find(end_of_name);
  if (outline.substr(0, end).find(name) == std::string_view::npos)
    return false;
  auto has_one = [all = outline.substr(end)](const auto& group) {
    return std::any_of(group.begin(), group.end(),
                       [&](const auto& x) { return all.find(x) != std::string_view::npos; });
  };
  return std::all_of(marks.begin(), marks.end(), has_one);
}

std::string_view outline_pattern::certain_part() const {
  if (!name.empty())
    return name;
  auto is_one = [](const auto& group) { return group.size() == 1; };
  auto i = std::find_if(marks.begin(), marks.end(), is_one);
  return i == marks.end() ? std::string_view{} : i->front();
}

} // namespace overwatch
