#include "runtime/platform/init_system/notify_socket.hpp"

#include "tests/platform/init_system/listening_socket.hpp"

#include <gtest/gtest.h>

namespace overwatch {

TEST(NotifySocketTest, SendsWhatItIsTold) {
  support::listening_socket init;
  const notify_socket socket{init.name()};
  ASSERT_TRUE(socket.is_open());
  socket.send("READY=1\nSTATUS=serves\n");
  EXPECT_EQ(init.heard(), "READY=1\nSTATUS=serves\n--\n");
}

TEST(NotifySocketTest, WithoutAListenerNothingHappens) {
  for (const auto* address : {"", "@", "relative", "/nonexistent/socket", "@overwatch-test-nobody"}) {
    const notify_socket socket{address};
    EXPECT_FALSE(socket.is_open()) << address;
    socket.send("READY=1\n");
  }
  EXPECT_FALSE(notify_socket{"/" + std::string(200, 'x')}.is_open());
}

TEST(NotifySocketTest, AValueHasOneLine) { EXPECT_EQ(on_one_line("a\nREADY=1\n"), "a READY=1 "); }

} // namespace overwatch
