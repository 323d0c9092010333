#include "runtime/tasks/maintenance/cleanup_choice.hpp"

#include <algorithm>

namespace overwatch::maintenance {

timestamp came_at(timestamp content_changed, timestamp itself_changed, timestamp now) {
  return content_changed > now ? itself_changed : std::max(content_changed, itself_changed);
}

bool matches(const cleanup_rule& rule, const glob_pattern& pattern, const std::string& path) {
  return rule.glob.find('/') != std::string::npos ? pattern.matches_path(path)
                                                  : pattern.matches_name(path.substr(path.rfind('/') + 1));
}

bool newest_files::newer::operator()(const place& x, const place& y) const {
  return x.first != y.first ? x.first > y.first : x.second < y.second;
}

void newest_files::add(queue& kept, place x) const {
  kept.push(std::move(x));
  if (kept.size() > count_)
    kept.pop();
}

void newest_files::add(const seen_file& file) {
  if (count_ == 0)
    return;
  add(by_content_, {file.changed, file.path});
  add(by_arrival_, {file.came, file.path});
}

bool newest_files::keeps(const queue& kept, const place& x) const {
  return kept.size() < count_ || !newer{}(kept.top(), x);
}

bool newest_files::keeps(const seen_file& file) const {
  return count_ > 0 && (keeps(by_content_, {file.changed, file.path}) || keeps(by_arrival_, {file.came, file.path}));
}

choice choose(const cleanup_rule& rule, const seen_file& file, const newest_files& newest, timestamp now) {
  if (newest.keeps(file))
    return choice::among_newest;
  if (rule.older_than.count() > 0 && file.came > now - rule.older_than)
    return choice::too_young;
  if (rule.larger_than_mb > 0 && file.size <= uint64_t{rule.larger_than_mb} << 20)
    return choice::too_small;
  return choice::remove;
}

} // namespace overwatch::maintenance
