#pragma once

#include <gtest/gtest.h>
#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <functional>
#include <thread>

namespace overwatch::test {

/// Runs `body` on a thread without capabilities, so that permissions apply even to root.
inline void run_unprivileged(const std::function<void()>& body) {
  std::thread{[&body] {
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none{};
    ASSERT_EQ(::syscall(SYS_capset, &header, none.data()), 0);
    body();
  }}.join();
}

} // namespace overwatch::test
