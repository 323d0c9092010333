#include "runtime/vehicles/adapters/lines_open.hpp"

#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace overwatch::vehicles {

namespace {

// As the kernel has them (bluetooth.h, rfcomm.h of BlueZ), whose library is not needed for more.
constexpr int rfcomm_protocol = 3;

struct rfcomm_address {
  sa_family_t family;
  uint8_t device[6]; // the last byte of the written address comes first
  uint8_t channel;
};

constexpr uint8_t usual_channel = 1; // of the serial port profile in adapters
constexpr std::chrono::milliseconds longest_bluetooth_connect{15'000};

uint8_t byte_at(const std::string& text, size_t position) {
  return static_cast<uint8_t>(std::stoul(text.substr(position, 2), nullptr, 16));
}

std::string why_not_connected(const std::string& device, int fault) {
  auto what = "the Bluetooth adapter " + device;
  switch (fault) {
  case EAFNOSUPPORT:
  case EPROTONOSUPPORT:
  case ESOCKTNOSUPPORT:
    return "this machine's kernel has no Bluetooth (RFCOMM) support";
  case ENODEV:
  case EHOSTUNREACH:
  case ENETUNREACH:
  case ENETDOWN:
    return what + " cannot be reached: this machine's Bluetooth is off or missing (`bluetoothctl power on`)";
  case EHOSTDOWN:
  case ETIMEDOUT:
    return what + " does not respond: check that it is plugged in, in range, and not connected to a phone";
  case ECONNREFUSED:
  case EACCES:
  case EPERM:
    return what + " refused the connection: pair it first (`bluetoothctl pair " + device +
           "`; the PIN is usually 1234 or 0000)";
  case EBUSY:
    return what + " is in use by another program or a phone";
  default:
    return what + " cannot be reached: " + std::strerror(fault);
  }
}

} // namespace

owned_fd open_bluetooth(const adapter_address& address, const stop_check& stop, std::string& problem) {
  owned_fd fd{::socket(AF_BLUETOOTH, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, rfcomm_protocol)};
  auto fault = fd ? 0 : errno;
  if (fd) {
    rfcomm_address to{};
    to.family = AF_BLUETOOTH;
    to.channel = address.channel == 0 ? usual_channel : static_cast<uint8_t>(address.channel);
    for (size_t i = 0; i < 6; ++i)
      to.device[5 - i] = byte_at(address.place, i * 3);
    if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to)) != 0)
      fault =
        errno == EINPROGRESS || errno == EAGAIN ? finish_connecting(fd.get(), longest_bluetooth_connect, stop) : errno;
  }
  if (fault == 0)
    return fd;
  problem = why_not_connected(address.place, fault);
  return {};
}

} // namespace overwatch::vehicles
