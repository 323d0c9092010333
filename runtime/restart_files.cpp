#include "runtime/restart_files.hpp"

#include "config/fs/durable_files.hpp"
#include "config/fs/owned_fd.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

namespace overwatch {

namespace {

struct restart_file {
  const char* name;
  uint32_t layout; // raised when a type in the file changes; a release ignores a file with another one

  std::string path(const std::string& data_dir) const { return data_dir + '/' + name; }

  std::string header(uint64_t cluster) const {
    std::string bytes;
    encoder{bytes}(layout, cluster);
    return bytes;
  }

  template <class Content>
  void save(const std::string& data_dir, uint64_t cluster, const Content& x) const {
    auto bytes = header(cluster);
    encoder{bytes}(x);
    if (!write_atomically(path(data_dir), bytes))
      log_line(severity::error, "node", "cannot save a file for the next start",
               {{"reason", std::generic_category().message(errno)}, {"file", name}});
  }

  template <class Content>
  Content take(const std::string& data_dir, uint64_t cluster) const {
    const owned_fd file{::open(path(data_dir).c_str(), O_RDONLY | O_CLOEXEC)};
    if (!file && errno == ENOENT)
      return {};
    const auto bytes = read_rest(file.get()).value_or("");
    ::unlink(path(data_dir).c_str());
    const auto expected = header(cluster);
    Content result;
    if (bytes.starts_with(expected) && decode(std::string_view{bytes}.substr(expected.size()), result))
      return result;
    log_line(severity::warning, "node",
             "ignored a file of the last stop: it is unreadable, or from another cluster or release", {{"file", name}});
    return {};
  }
};

constexpr restart_file rule_events_file{"node.rule-events", 1};
constexpr restart_file outcomes_file{"node.outcomes", 1};

} // namespace

void save_rule_events(const std::string& data_dir, uint64_t cluster, const unread_events& x) {
  if (!x.rules.empty())
    rule_events_file.save(data_dir, cluster, x);
}

unread_events take_rule_events(const std::string& data_dir, uint64_t cluster) {
  return rule_events_file.take<unread_events>(data_dir, cluster);
}

void save_outcomes(const std::string& data_dir, uint64_t cluster, const kept_outcomes& x) {
  if (!x.empty())
    outcomes_file.save(data_dir, cluster, x);
}

kept_outcomes take_outcomes(const std::string& data_dir, uint64_t cluster) {
  return outcomes_file.take<kept_outcomes>(data_dir, cluster);
}

} // namespace overwatch
