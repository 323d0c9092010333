#pragma once

#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>

namespace overwatch::test {

/// While it exists, file permissions apply to this thread and those that it starts, even if the test runs as root.
class ordinary_permissions {
public:
  ordinary_permissions() {
    ::syscall(SYS_capget, &header_, before_.data());
    auto reduced = before_;
    reduced[0].effective &= ~(1U << CAP_DAC_OVERRIDE | 1U << CAP_DAC_READ_SEARCH);
    ::syscall(SYS_capset, &header_, reduced.data());
  }
  ~ordinary_permissions() { ::syscall(SYS_capset, &header_, before_.data()); }

  ordinary_permissions(const ordinary_permissions&) = delete;
  ordinary_permissions& operator=(const ordinary_permissions&) = delete;

private:
  __user_cap_header_struct header_{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> before_{};
};

} // namespace overwatch::test
