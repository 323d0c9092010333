#include "runtime/rule_events_file.hpp"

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

// Raise it when `event` or `rule_cursor` changes. A release ignores a file with another one.
constexpr uint32_t rule_events_layout = 1;

std::string rule_events_path(const std::string& data_dir) { return data_dir + "/node.rule-events"; }

std::string rule_events_header(uint64_t cluster) {
  std::string header;
  encoder{header}(rule_events_layout, cluster);
  return header;
}

} // namespace

void save_rule_events(const std::string& data_dir, uint64_t cluster, const unread_events& x) {
  if (x.rules.empty())
    return;
  auto bytes = rule_events_header(cluster);
  encoder{bytes}(x);
  if (!write_atomically(rule_events_path(data_dir), bytes))
    log_line(severity::error, "node", "cannot save the events that wait for rules",
             {{"reason", std::generic_category().message(errno)}, {"events", x.events.size()}});
}

unread_events take_rule_events(const std::string& data_dir, uint64_t cluster) {
  const auto path = rule_events_path(data_dir);
  const owned_fd file{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file && errno == ENOENT)
    return {};
  const auto bytes = read_rest(file.get()).value_or("");
  ::unlink(path.c_str());
  const auto header = rule_events_header(cluster);
  unread_events result;
  if (bytes.compare(0, header.size(), header) == 0 && decode(std::string_view{bytes}.substr(header.size()), result))
    return result;
  log_line(severity::warning, "node",
           "ignored the saved events of rules: they are unreadable, or from another cluster or release");
  return {};
}

} // namespace overwatch
