#include "runtime/tasks/backup/backup_set.hpp"

#include "config/fs/paths.hpp"
#include "runtime/tasks/backup/postgres_dump.hpp"

namespace overwatch::backup {

backup_set backup_set_of(const manifest& x) {
  backup_set result{x.host, x.sources, {}};
  for (const auto& part : x.parts)
    if (is_within(part.name, postgres_directory))
      result.dumps.insert(part.name);
  return result;
}

backup_history backup_history_of(const manifest& x, const std::optional<backup_history>& current) {
  backup_history own{backup_set_of(x), {x.excludes.begin(), x.excludes.end()}, x.schedule};
  return current && !own.schedule && own.set == current->set && own.exclusions == current->exclusions ? *current : own;
}

} // namespace overwatch::backup
