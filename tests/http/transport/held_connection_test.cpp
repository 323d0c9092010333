#include "http/transport/held_connection.hpp"

#include <gtest/gtest.h>

#include <sys/socket.h>

using namespace overwatch;
using namespace overwatch::http;

namespace {

class idle_holder : public connection_holder {
public:
  void flush(held_connection&) override {}
  void end(held_connection&) override {}
  bool keeps_connections() const override { return true; }
  void failed(const std::string&) override {}
};

class HeldConnectionTest : public testing::Test {
protected:
  void SetUp() override {
    int ends[2];
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    client = owned_fd{ends[1]};
    x = std::make_shared<held_connection>(owner, std::make_shared<mailbox>(), channel{owned_fd{ends[0]}},
                                          milliseconds{1000});
  }

  owned_fd client;
  idle_holder owner;
  std::shared_ptr<held_connection> x;
};

} // namespace

// What waits for a client most often holds it, too: together they would stay for ever.
TEST_F(HeldConnectionTest, KeepsNoFunctionOnceItIsClosed) {
  waiting_request asked;
  asked.drained = true; // so it may speak another protocol
  x->expect_answer(asked, {}, {});
  auto content = std::make_shared<int>();
  auto give = [&] {
    x->remind(milliseconds{1000}, [content] {});
    x->tell_end([content] {});
    x->write("a", [content] {});
    x->upgrade({}, [content](std::string_view) {});
  };
  give();
  EXPECT_GT(content.use_count(), 1);
  x->close();
  EXPECT_EQ(content.use_count(), 1);
  give();
  EXPECT_EQ(content.use_count(), 1);
}

// The function holds the client's place among the long requests.
TEST_F(HeldConnectionTest, KeepsTheFunctionOfALateResponseExactlyAsLongAsTheConnection) {
  auto place = std::make_shared<int>();
  auto ask = [&](bool closes) {
    response late;
    late.later = [this, place, closes](const client_ptr&) {
      if (closes)
        x->close();
    };
    x->expect_answer({}, std::move(late), {});
    x->ask();
  };
  ask(false);
  EXPECT_EQ(place.use_count(), 2);
  ask(true);
  EXPECT_EQ(place.use_count(), 1);
}

TEST_F(HeldConnectionTest, AReaderIsAliveWhileTheKernelBufferDrains) {
  x->expect_answer({}, {}, {});
  x->answer(json_response(std::string(16'000'000, ' ')));
  ASSERT_EQ(x->send(), progress::wants_write);
  EXPECT_FALSE(x->extend_if_reading());
  std::string piece(100'000, '\0');
  ASSERT_GT(::recv(client.get(), piece.data(), piece.size(), 0), 0);
  EXPECT_TRUE(x->extend_if_reading());
  EXPECT_FALSE(x->extend_if_reading());
}
