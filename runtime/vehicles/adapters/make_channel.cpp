#include "runtime/vehicles/adapters/make_channel.hpp"

#include "runtime/vehicles/adapters/can_channel.hpp"
#include "runtime/vehicles/adapters/elm_channel.hpp"
#include "runtime/vehicles/adapters/lines.hpp"

namespace overwatch::vehicles {

std::unique_ptr<channel> make_channel(const std::string& address, stop_check stop) {
  const auto where = parse_adapter(address).value_or(adapter_address{});
  if (where.by == adapter_address::medium::can)
    return make_can_channel(where.place, std::move(stop));
  auto open = [where, stop](std::string& problem) { return open_line(where, stop, problem); };
  return elm::make_elm_channel(std::move(open), normal_adapter(address), std::move(stop),
                               static_cast<char>('0' + where.protocol));
}

} // namespace overwatch::vehicles
