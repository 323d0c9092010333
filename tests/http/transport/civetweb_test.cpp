#include "http/transport/civetweb_workers.hpp"
#include "http/transport/head_reader.hpp"

#include <gtest/gtest.h>

#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <numeric>
#include <string>
#include <thread>
#include <vector>

// The assumptions about CivetWeb's internals that http/civetweb/README.md lists.
namespace {

using overwatch::http::civetweb_workers;

constexpr std::chrono::seconds civetweb_patience{10};
constexpr const char* smallest_head = "GET / HTTP/1.1\r\nHost:x\r\n\r\n";

template <class Value>
bool is_set_in_time(std::promise<Value>& x) {
  return x.get_future().wait_for(civetweb_patience) == std::future_status::ready;
}

size_t count_listening_sockets() {
  size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator{"/proc/self/fd"}) {
    int listens = 0;
    socklen_t size = sizeof(listens);
    ::getsockopt(std::stoi(entry.path().filename().string()), SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
    count += listens != 0 ? 1 : 0;
  }
  return count;
}

size_t count_threads() {
  return static_cast<size_t>(std::distance(std::filesystem::directory_iterator{"/proc/self/task"}, {}));
}

} // namespace

TEST(CivetwebTest, StartsThreadsOnDemandUpToItsLimit) {
  constexpr size_t limit = 32;
  std::vector<std::promise<void>> begun(2 * limit);
  std::promise<void> release;
  const auto released = release.get_future().share();
  civetweb_workers workers{nullptr};
  const auto before = count_threads();
  ASSERT_FALSE(workers.start(limit));
  const auto idle = count_threads();
  EXPECT_LE(idle, before + 3) << "its main thread, one worker, and perhaps a sanitizer's thread";
  for (size_t i = 0; i < begun.size(); ++i) {
    workers.serve(smallest_head, [&begun, released, i] {
      begun[i].set_value();
      released.wait();
    });
    EXPECT_TRUE(i >= limit || is_set_in_time(begun[i])) << "request " << i << " waits although a thread may start";
    EXPECT_EQ(count_threads(), idle + std::min(i, limit - 1));
  }
  release.set_value();
  for (auto i = limit; i < begun.size(); ++i)
    EXPECT_TRUE(is_set_in_time(begun[i]));
}

TEST(CivetwebTest, RunsEachRequestOnceWhenMoreAreQueuedThanItsRingHolds) {
  std::vector<int> expected(200); // the ring has 20 entries
  std::ranges::iota(expected, 0);
  std::vector<int> served;
  std::promise<void> all_queued;
  std::promise<void> all_served;
  civetweb_workers workers{nullptr};
  ASSERT_FALSE(workers.start(1));
  workers.serve(smallest_head, [&] { EXPECT_TRUE(is_set_in_time(all_queued)); });
  for (auto number : expected)
    workers.serve(smallest_head, [&served, number] { served.push_back(number); });
  workers.serve(smallest_head, [&] { all_served.set_value(); });
  all_queued.set_value();
  EXPECT_TRUE(is_set_in_time(all_served));
  workers.stop();
  EXPECT_EQ(served, expected);
}

TEST(CivetwebTest, RunsTheHandlerOfEveryKindOfRequestWithoutASocket) {
  const std::vector<std::string> heads{
    "OPTIONS * HTTP/1.1\r\nHost:x\r\n\r\n", "POST / HTTP/1.1\r\nHost:x\r\nContent-Length:100\r\n\r\n",
    "POST / HTTP/1.1\r\nHost:x\r\nTransfer-Encoding:chunked\r\n\r\n",
    "GET / HTTP/1.1\r\nHost:x\r\nConnection:Upgrade\r\nUpgrade:websocket\r\n\r\n",
    "GET /" + std::string(overwatch::http::max_head_bytes, 'a') + " HTTP/1.1\r\nHost:x\r\n\r\n"};
  std::vector<std::promise<void>> served(heads.size());
  civetweb_workers workers{nullptr};
  ASSERT_FALSE(workers.start(1));
  for (size_t i = 0; i < heads.size(); ++i) {
    workers.serve(heads[i], [&served, i] { served[i].set_value(); });
    EXPECT_TRUE(is_set_in_time(served[i])) << heads[i].substr(0, 80);
  }
}

TEST(CivetwebTest, ClosesItsListeningSocketAfterStartup) {
  const auto before = count_listening_sockets();
  civetweb_workers workers{nullptr};
  ASSERT_FALSE(workers.start(1));
  const auto deadline = std::chrono::steady_clock::now() + civetweb_patience;
  while (count_listening_sockets() != before && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  EXPECT_EQ(count_listening_sockets(), before);
}

TEST(CivetwebTest, ParserLeavesTheTargetEncodedAndKeepsRepeatedHeaders) {
  const overwatch::http::parsed_head head{
    "PUT /a%2Fb/../c?d=%20 HTTP/1.1\r\nHost: x\r\nX-A: 1\r\nX-A: 2\r\nContent-Length: 5000000000\r\n\r\n", {}};
  ASSERT_FALSE(head.error().has_value());
  const auto fields = head.fields();
  EXPECT_EQ(fields.method(), "PUT");
  EXPECT_EQ(fields.path(), "/a%2Fb/../c");
  EXPECT_EQ(fields.query_text(), "d=%20");
  EXPECT_EQ(fields.info().num_headers, 4);
  EXPECT_EQ(fields.info().content_length, 5'000'000'000);
}
