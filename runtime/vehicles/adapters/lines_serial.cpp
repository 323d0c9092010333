#include "runtime/vehicles/adapters/lines_open.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>

#include <cerrno>
#include <cstring>

namespace overwatch::vehicles {

namespace {

constexpr uint32_t usual_baud = 38'400; // of an ELM327 as it is delivered

struct baud_rate {
  uint32_t baud;
  speed_t speed;
};

constexpr baud_rate baud_rates[] = {
  {9600, B9600},         {19'200, B19200},      {38'400, B38400},      {57'600, B57600},      {115'200, B115200},
  {230'400, B230400},    {460'800, B460800},    {500'000, B500000},    {576'000, B576000},    {921'600, B921600},
  {1'000'000, B1000000}, {1'500'000, B1500000}, {2'000'000, B2000000}, {3'000'000, B3000000}, {4'000'000, B4000000},
};

const baud_rate* find_baud_rate(uint32_t baud) {
  for (const auto& x : baud_rates)
    if (x.baud == baud)
      return &x;
  return nullptr;
}

std::string why_not_opened(const std::string& path, int fault) {
  switch (fault) {
  case ENOENT:
  case ENODEV:
  case ENXIO:
    return path + " does not exist: check that the adapter is plugged in; `ls /dev/serial/by-id` lists serial devices";
  case EACCES:
  case EPERM:
    return path + ": permission denied; add this user to the group that owns the device (`ls -l " + path +
           "`, usually dialout)";
  case EBUSY:
    return path + " is in use by another program";
  default:
    return path + " cannot be opened: " + std::strerror(fault);
  }
}

// 8 bits, no parity, one stop bit, no flow control, nothing changed on the way.
bool make_raw(int fd, speed_t speed) {
  termios settings{};
  if (::tcgetattr(fd, &settings) != 0)
    return false;
  ::cfmakeraw(&settings);
  settings.c_cflag &= ~static_cast<tcflag_t>(CRTSCTS | CSTOPB);
  settings.c_cflag |= CLOCAL | CREAD;
  settings.c_cc[VMIN] = 0;
  settings.c_cc[VTIME] = 0;
  ::cfsetispeed(&settings, speed);
  ::cfsetospeed(&settings, speed);
  if (::tcsetattr(fd, TCSANOW, &settings) != 0)
    return false;
  termios now{}; // what a port cannot do it leaves as it is, and says nothing
  return ::tcgetattr(fd, &now) == 0 && ::cfgetospeed(&now) == speed;
}

} // namespace

owned_fd open_serial(const adapter_address& address, std::string& problem) {
  const auto& path = address.place;
  auto baud = address.baud == 0 ? usual_baud : address.baud;
  const auto* rate = find_baud_rate(baud);
  if (!rate) {
    problem = "unsupported baud rate " + std::to_string(baud) + ": an ELM327 uses 38400, an OBDLink 115200";
    return {};
  }
  // Looked at first: to open a pipe or another kind of device may do something to it.
  struct stat what {};
  if (::stat(path.c_str(), &what) != 0) {
    problem = why_not_opened(path, errno);
    return {};
  }
  if (!S_ISCHR(what.st_mode)) {
    problem = path + " is not a serial port";
    return {};
  }
  owned_fd fd{::open(path.c_str(), O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC)};
  if (!fd) {
    problem = why_not_opened(path, errno);
    return {};
  }
  if (::isatty(fd.get()) == 0) {
    problem = path + " is not a serial port";
    return {};
  }
  // Programs keep each other out by either; the second also keeps out those of root.
  ::ioctl(fd.get(), TIOCEXCL);
  if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) {
    problem = why_not_opened(path, EBUSY);
    return {};
  }
  if (!make_raw(fd.get(), rate->speed)) {
    problem = path + " cannot be set to " + std::to_string(baud) + " baud";
    return {};
  }
  ::tcflush(fd.get(), TCIOFLUSH);
  return fd;
}

} // namespace overwatch::vehicles
