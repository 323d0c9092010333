#include "runtime/tasks/obd2/bus_messages.hpp"

#include "config/text/json.hpp"

#include <caf/actor_system_config.hpp>

#include <ctime>
#include <utility>

namespace overwatch::obd2 {

namespace {

// `parse_json` keeps decimals as text, and Boost.JSON's own parser may be off in the last digit.
void restore_numbers(boost::json::value& x) {
  if (auto* object = x.if_object()) {
    for (auto& member : *object)
      restore_numbers(member.value());
  } else if (auto* array = x.if_array()) {
    for (auto& element : *array)
      restore_numbers(element);
  } else if (if_written_number(x)) {
    x = number_of(x).value_or(0);
  }
}

} // namespace

boot_time boot_now() {
  timespec time{};
  ::clock_gettime(CLOCK_BOOTTIME, &time);
  return std::chrono::seconds{time.tv_sec} + boot_time{time.tv_nsec};
}

bus_reply to_reply(const vehicles::session_outcome& x) { return {x.state, x.problem, json_of(x.result)}; }

vehicles::session_outcome to_outcome(const bus_reply& x) {
  if (x.result.empty())
    return {x.state, x.problem, {}};
  boost::json::value result;
  if (parse_json(x.result, {}, result) || !result.is_object())
    return {vehicles::connection::lost, "the result of the OBD2 bus is not a JSON object", {}};
  restore_numbers(result);
  return {x.state, x.problem, std::move(result.get_object())};
}

void add_bus_messages(caf::actor_system_config& config) { config.add_message_types<caf::id_block::overwatch_obd2>(); }

} // namespace overwatch::obd2
