#include "tests/vehicles/can/played_units.hpp"

#include "runtime/vehicles/adapters/can_addresses.hpp"

#include <linux/can.h>
#include <linux/can/raw.h>
#include <net/if.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <stdexcept>

namespace overwatch::vehicles {

played_units::played_units(const std::string& interface, std::vector<played_unit> units)
  : socket_{::socket(PF_CAN, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, CAN_RAW)} {
  sockaddr_can address{};
  address.can_family = AF_CAN;
  address.can_ifindex = static_cast<int>(::if_nametoindex(interface.c_str()));
  if (!socket_ || ::bind(socket_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0)
    throw std::runtime_error("no control units can be played on " + interface);
  for (auto& x : units)
    units_.push_back({std::move(x), {}, 0, {}, 0});
  thread_ = std::thread{[this] { play(); }};
}

played_units::~played_units() {
  over_ = true;
  thread_.join();
}

std::vector<std::pair<uint32_t, bytes>> played_units::questions() {
  std::lock_guard guard{mutex_};
  return questions_;
}

void played_units::play() {
  while (!over_) {
    pollfd waiting{socket_.get(), POLLIN, 0};
    ::poll(&waiting, 1, 5);
    can_frame frame{};
    while (::read(socket_.get(), &frame, sizeof(frame)) == sizeof(frame))
      if (!silent_)
        hear(frame);
    while (!due_.empty() && due_.begin()->first <= clock::now()) {
      auto [unit, message] = due_.begin()->second;
      due_.erase(due_.begin());
      say(units_[unit], *message);
    }
  }
}

void played_units::hear(const can_frame& frame) {
  const auto address = frame.can_id & CAN_EFF_MASK;
  for (auto& x : units_)
    if (address == question_address(x.unit.address) || address == address_of_all(width_of(x.unit.address)))
      hear(x, address, frame);
}

void played_units::hear(talk& to, uint32_t address, const can_frame& frame) {
  if (frame.can_dlc != CAN_MAX_DLEN)
    return; // units ignore shorter frames
  const auto* data = frame.data;
  switch (data[0] >> 4) {
  case 0:
    answer(to, address, bytes(data + 1, data + 1 + data[0]));
    break;
  case 1:
    to.question_size = static_cast<size_t>(data[0] & 0xF) << 8 | data[1];
    to.question.assign(data + 2, data + CAN_MAX_DLEN);
    send(to.unit.address, {0x30, 0, 0});
    break;
  case 2:
    to.question.insert(to.question.end(), data + 1, data + CAN_MAX_DLEN);
    if (to.question.size() >= to.question_size) {
      to.question.resize(to.question_size);
      answer(to, address, to.question);
    }
    break;
  default:
    if (address == question_address(to.unit.address))
      say_rest(to);
  }
}

void played_units::answer(talk& to, uint32_t address, const bytes& question) {
  {
    std::lock_guard guard{mutex_};
    questions_.emplace_back(address, question);
  }
  const auto found = to.unit.answers.find(question);
  if (found == to.unit.answers.end())
    return;
  for (auto& x : found->second)
    due_.emplace(clock::now() + x.after, std::make_pair(static_cast<size_t>(&to - units_.data()), &x));
}

void played_units::say(talk& from, played_message& x) {
  const auto size = x.message.size();
  bytes data;
  if (size <= 7) {
    data.push_back(static_cast<uint8_t>(size));
    data.insert(data.end(), x.message.begin(), x.message.end());
  } else {
    data = {static_cast<uint8_t>(0x10 | size >> 8), static_cast<uint8_t>(size & 0xFF)};
    data.insert(data.end(), x.message.begin(), x.message.begin() + 6);
    from.rest.assign(x.message.begin() + 6, x.message.end());
    from.lost_part = std::exchange(x.lost_part, 0);
  }
  send(from.unit.address, data);
}

void played_units::say_rest(talk& from) {
  for (int part = 1; !from.rest.empty(); ++part) {
    const auto size = std::min<size_t>(from.rest.size(), 7);
    bytes data{static_cast<uint8_t>(0x20 | (part & 0xF))};
    data.insert(data.end(), from.rest.begin(), from.rest.begin() + static_cast<std::ptrdiff_t>(size));
    from.rest.erase(from.rest.begin(), from.rest.begin() + static_cast<std::ptrdiff_t>(size));
    if (part != from.lost_part)
      send(from.unit.address, data);
  }
}

void played_units::send(uint32_t address, const bytes& data) {
  can_frame frame{};
  frame.can_id = width_of(address) == can_width::bits_11 ? address : address | CAN_EFF_FLAG;
  frame.can_dlc = CAN_MAX_DLEN;
  std::copy(data.begin(), data.end(), frame.data);
  if (::write(socket_.get(), &frame, sizeof(frame)) != sizeof(frame))
    over_ = true;
}

} // namespace overwatch::vehicles
