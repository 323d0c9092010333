#include "runtime/check_memory.hpp"

#include "actors/health/checks/unconfirmed_failures.hpp"
#include "config/fs/durable_files.hpp"
#include "config/fs/stoppable_wait.hpp"
#include "config/fs/thread_name.hpp"
#include "config/log/log.hpp"
#include "runtime/monitoring/monitors/known_mounts.hpp"
#include "runtime/monitoring/monitors/own_certificates.hpp"

#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>

namespace overwatch {

namespace {

constexpr auto check_save_interval = std::chrono::seconds{1};
constexpr auto check_refresh_interval = unconfirmed_failures::longest_node_restart / 4; // renews the file's time

look_time current_look_time() { return {now(), std::chrono::steady_clock::now()}; }

} // namespace

check_memory::check_memory(const settings& config)
  : failures{std::make_shared<unconfirmed_failures>()}, mounts{std::make_shared<monitors::known_mounts>(
                                                          config.node.data_dir + "/node.checks.mounts")},
    certificates{std::make_shared<monitors::own_certificates>(
      certificate_files{config.http.certificate, config.http.key, {}},
      certificate_files{config.cluster.certificate, config.cluster.key, config.cluster.ca})},
    file_{config.node.data_dir + "/node.checks.failures"} {
  if (std::ifstream in{file_, std::ios::binary};
      in && !failures->restore(std::string{std::istreambuf_iterator<char>{in}, {}}, current_look_time()))
    log_line(severity::warning, "monitor", "ignored the damaged counts of failed checks", {{"file", file_}});
  saver_ = std::jthread{[this](const std::stop_token& stop) { keep_saving(stop); }};
}

void check_memory::keep_saving(const std::stop_token& stop) {
  name_this_thread("check-memory");
  uint64_t saved_revision = 0;
  auto saved_at = std::chrono::steady_clock::now();
  while (wait_unless_stopped(stop, std::chrono::steady_clock::now() + check_save_interval)) {
    const auto revision = failures->revision();
    const auto time = std::chrono::steady_clock::now();
    if (revision == saved_revision && time - saved_at < check_refresh_interval)
      continue;
    saved_revision = revision;
    saved_at = time;
    save();
  }
  save();
}

void check_memory::save() {
  const auto bytes = failures->save(current_look_time());
  const auto is_saved =
    bytes.empty() ? ::unlink(file_.c_str()) == 0 || errno == ENOENT : write_atomically(file_, bytes);
  if (!is_saved && !has_failed_)
    log_line(severity::warning, "monitor", "cannot save the counts of failed checks, so a restart would reset them",
             {{"file", file_}, {"reason", std::strerror(errno)}});
  has_failed_ = !is_saved;
}

} // namespace overwatch
