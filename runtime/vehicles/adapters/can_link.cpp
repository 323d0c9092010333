#include "runtime/vehicles/adapters/can_link.hpp"

#include "config/fs/owned_fd.hpp"

#include <linux/can/netlink.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace overwatch::vehicles {

namespace {

// The attribute of this type among those that begin at `first`; null: there is none.
const rtattr* find_attribute(const rtattr* first, size_t size, unsigned short type) {
  auto left = static_cast<int>(size);
  for (const auto* x = first; RTA_OK(x, left); x = RTA_NEXT(x, left))
    if ((x->rta_type & NLA_TYPE_MASK) == type)
      return x;
  return nullptr;
}

const rtattr* find_inside(const rtattr* x, unsigned short type) {
  return x ? find_attribute(static_cast<const rtattr*>(RTA_DATA(x)), RTA_PAYLOAD(x), type) : nullptr;
}

template <class T>
T value_in(const rtattr* x) {
  T result{};
  if (x && RTA_PAYLOAD(x) >= sizeof(T))
    std::memcpy(&result, RTA_DATA(x), sizeof(T));
  return result;
}

can_link read_can_link(const nlmsghdr& answer) {
  can_link result;
  if (answer.nlmsg_type != RTM_NEWLINK)
    return result;
  const auto* info = static_cast<const ifinfomsg*>(NLMSG_DATA(&answer));
  const auto* all = find_attribute(IFLA_RTA(info), IFLA_PAYLOAD(&answer), IFLA_LINKINFO);
  const auto* data = find_inside(all, IFLA_INFO_DATA);
  result.bit_rate = value_in<can_bittiming>(find_inside(data, IFLA_CAN_BITTIMING)).bitrate;
  const auto state = value_in<uint32_t>(find_inside(data, IFLA_CAN_STATE));
  if (state == CAN_STATE_ERROR_WARNING || state == CAN_STATE_ERROR_PASSIVE)
    result.state = can_link::health::unheard;
  else if (state == CAN_STATE_BUS_OFF)
    result.state = can_link::health::off;
  return result;
}

} // namespace

can_link look_at_can(unsigned index) {
  owned_fd socket{::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE)};
  if (!socket)
    return {};
  struct {
    nlmsghdr head;
    ifinfomsg info;
  } request{};
  request.head.nlmsg_len = sizeof(request);
  request.head.nlmsg_type = RTM_GETLINK;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.info.ifi_family = AF_UNSPEC;
  request.info.ifi_index = static_cast<int>(index);
  if (::send(socket.get(), &request, sizeof(request), 0) < 0)
    return {};
  pollfd waiting{socket.get(), POLLIN, 0};
  if (::poll(&waiting, 1, 1000) <= 0)
    return {};
  alignas(nlmsghdr) std::array<char, 32768> buffer; // more than the kernel ever says of one interface
  const auto size = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
  if (size < 0)
    return {};
  const auto* answer = reinterpret_cast<const nlmsghdr*>(buffer.data());
  return NLMSG_OK(answer, static_cast<size_t>(size)) ? read_can_link(*answer) : can_link{};
}

std::string can_problem(int error, const std::string& interface) {
  switch (error) {
  case EAFNOSUPPORT:
  case EPERM:
  case EACCES:
    return "cannot open a CAN socket: the kernel has no CAN support (run `modprobe can-raw can-isotp`), or the service "
           "is restricted (add AF_CAN and AF_NETLINK to RestrictAddressFamilies)";
  case EPROTONOSUPPORT:
    return "the kernel has no CAN ISO-TP support: run `modprobe can-isotp` (Linux 5.10 or newer; Debian's cloud "
           "kernels lack the module)";
  case ENODEV:
  case ENXIO:
    return "there is no network interface `" + interface +
           "`: list the CAN interfaces with `ip -br link show type can`";
  case ENETDOWN:
    return "`" + interface + "` is down: start it with `ip link set " + interface + " up type can bitrate 500000`";
  case ENOBUFS:
    return "no ECU on `" + interface +
           "` acknowledges frames: turn the ignition on, and check the connector and the bit rate";
  default:
    return "`" + interface + "` failed: " + std::strerror(error);
  }
}

} // namespace overwatch::vehicles
