#include "runtime/reboot_schedules.hpp"

#include "actors/automation/schedule_targets.hpp"
#include "actors/seams/actor_list.hpp"
#include "config/settings/cluster_nodes.hpp"
#include "config/log/log.hpp"
#include "config/text/text_file.hpp"

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>

#include <fstream>

namespace overwatch {

namespace {

constexpr std::chrono::seconds reboot_request_timeout{30};
constexpr std::chrono::milliseconds reboot_retry_delay{250}; // while there is no leader

void record_boot(const std::string& path, const std::string& boot_id) {
  if (!(std::ofstream{path} << boot_id << std::flush))
    log_line(severity::warning, "node", "the boot id cannot be written: @reboot schedules may not run as expected",
             {{"file", path}});
}

std::string boot_file_of(const settings& config) { return config.node.data_dir + "/node.boot"; }

// The machine's boot id if the file has another one, or else empty. A first start only records it.
std::string unrecorded_boot(const std::string& path) {
  auto boot_id = read_secret_file("/proc/sys/kernel/random/boot_id").text;
  const auto last_boot_id = read_secret_file(path).text;
  if (boot_id.empty() || boot_id == last_boot_id)
    return {};
  if (!last_boot_id.empty())
    return boot_id;
  record_boot(path, boot_id);
  return {};
}

void log_failed_boot_run(const std::string& name, const caf::error& error) {
  log_line(severity::error, "node", "an @reboot schedule could not be run",
           {{"schedule", name}, {"reason", describe(error).message}});
}

// Detached, because it writes a file. A failed request to run is not repeated: it may have taken effect.
caf::behavior reboot_runner(caf::event_based_actor* self, const gateway_actor& front, const std::string& node,
                            const std::string& path, const std::string& boot_id) {
  name_own_thread(self, "boot-schedules");
  const auto run = [=](const auto& request) {
    self->request(front, reboot_request_timeout, request)
      .then([](const schedule_record&) {},
            [name = request.name](const caf::error& error) { log_failed_boot_run(name, error); });
  };
  self->monitor(front);
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  self->send(self, caf::tick_atom::value);
  return {
    [=](caf::tick_atom) {
      self->request(front, reboot_request_timeout, schedules_request{})
        .then(
          [=](const schedules_reply& reply) {
            record_boot(path, boot_id);
            for (const auto& schedule : reply.schedules) {
              if (!runs_after_boot(schedule.definition, node, now()))
                continue;
              if (runs_on_each_node(schedule.definition))
                run(run_schedule_on_node_request{schedule.name, node});
              else
                run(control_schedule_request{schedule.name, schedule_action::run_now});
            }
            self->unbecome(); // ends once the responses have arrived
          },
          [=](const caf::error&) { self->delayed_send(self, reboot_retry_delay, caf::tick_atom::value); });
    },
  };
}

} // namespace

void run_reboot_schedules(caf::actor_system& system, const gateway_actor& front, const settings& config) {
  const auto path = boot_file_of(config);
  if (const auto boot_id = unrecorded_boot(path); !boot_id.empty())
    system.spawn<caf::detached>(reboot_runner, front, node_name(config), path, boot_id);
}

bool record_new_boot(const settings& config) {
  const auto path = boot_file_of(config);
  const auto boot_id = unrecorded_boot(path);
  if (!boot_id.empty())
    record_boot(path, boot_id);
  return !boot_id.empty();
}

} // namespace overwatch
