#include "http/transport/mailbox.hpp"

#include <gtest/gtest.h>

#include <poll.h>

using overwatch::http::mailbox;

namespace {

bool wakes(const mailbox& x) {
  pollfd one{x.fd(), POLLIN, 0};
  return ::poll(&one, 1, 0) == 1;
}

} // namespace

TEST(MailboxTest, WakesUpForTheFirstCallUntilAllAreTaken) {
  auto box = std::make_shared<mailbox>();
  EXPECT_FALSE(wakes(*box));
  box->put([] {});
  box->put([] {});
  EXPECT_TRUE(wakes(*box));
  EXPECT_EQ(box->take().size(), 2u);
  EXPECT_FALSE(wakes(*box));
  EXPECT_TRUE(box->take().empty());
}

TEST(MailboxTest, DeliveryWakesUpOnceAtItsEnd) {
  auto one = std::make_shared<mailbox>();
  auto other = std::make_shared<mailbox>();
  {
    mailbox::delivery outer;
    {
      mailbox::delivery inner;
      one->put([] {});
      other->put([] {});
      one->put([] {});
      EXPECT_FALSE(wakes(*one));
    }
    EXPECT_TRUE(wakes(*one));
    EXPECT_TRUE(wakes(*other));
    EXPECT_EQ(one->take().size(), 2u);
    one->put([] {});
    EXPECT_FALSE(wakes(*one));
  }
  EXPECT_TRUE(wakes(*one));
}

// Who was awake anyway has taken all: it shall not be woken up for nothing.
TEST(MailboxTest, DeliveryWakesUpNobodyWhoHasTakenAll) {
  auto box = std::make_shared<mailbox>();
  {
    mailbox::delivery all;
    box->put([] {});
    EXPECT_EQ(box->take().size(), 1u);
  }
  EXPECT_FALSE(wakes(*box));
}
