#include "tests/vehicles/played_vehicle.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>

using namespace overwatch::vehicles;

namespace {

constexpr const char* short_play = "pace: 1 ms\nsearch: 3 ms\n0100 -> 7E8: 41 00 BE 3E B8 11\n010D -> closes\n";

int connect_to_played(const std::string& adapter) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(static_cast<uint16_t>(std::stoul(adapter.substr(adapter.rfind(':') + 1))));
  const auto result = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  EXPECT_EQ(::connect(result, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  return result;
}

// What comes up to the next prompt, or the end of the connection.
std::string ask_played(int line, const std::string& text) {
  const auto wanted = text + "\r";
  EXPECT_EQ(::write(line, wanted.data(), wanted.size()), static_cast<ssize_t>(wanted.size()));
  std::string result;
  char c = 0;
  pollfd ready{line, POLLIN, 0};
  while (poll(&ready, 1, 10'000) > 0 && ::read(line, &c, 1) == 1 && c != '>')
    result += c;
  return result;
}

} // namespace

TEST(PlayerPortTest, OneClientAfterTheOtherTalksWithTheVehicle) {
  played_vehicle van{short_play};
  const auto first = connect_to_played(van.adapter());
  EXPECT_EQ(ask_played(first, "ATE0"), "ATE0\rOK\r\r");
  EXPECT_EQ(ask_played(first, "0100"), "SEARCHING...\r41 00 BE 3E B8 11\r\r");
  const auto second = connect_to_played(van.adapter());
  ::close(first);
  EXPECT_EQ(ask_played(second, "0100"), "41 00 BE 3E B8 11\r\r");
  EXPECT_EQ(ask_played(second, "010D"), "") << "the file closes the connection here";
  ::close(second);
  EXPECT_EQ(van.heard(), (std::vector<std::string>{"ATE0", "0100", "0100", "010D"}));
  EXPECT_EQ(van.count("0100"), 2u);
}

TEST(PlayerPortTest, ATerminalIsAnAdapterWithACable) {
  std::string problem;
  auto port = player_port::open_terminal(problem);
  ASSERT_TRUE(port) << problem;
  player van{read_recording(short_play, problem)};
  std::atomic<bool> ends{false};
  std::thread thread{[&] { port->serve(van, [&ends] { return ends.load(); }); }};
  const auto line = ::open(port->adapter().c_str(), O_RDWR | O_NOCTTY | O_CLOEXEC);
  EXPECT_GE(line, 0) << port->adapter();
  EXPECT_EQ(ask_played(line, "ATI"), "ATI\rELM327 v1.5\r\r");
  ::close(line);
  ends = true;
  thread.join();
}

TEST(PlayerPortTest, SaysWhyItCannotListen) {
  std::string problem;
  for (const auto* address :
       {"35000", "127.0.0.1", "127.0.0.1:", ":35000", "::1:35000", "127.0.0.1:70000", "127.0.0.1:a"}) {
    EXPECT_FALSE(player_port::listen(address, problem)) << address;
    EXPECT_NE(problem.find("not an address such as"), std::string::npos) << problem;
  }
  const auto port = player_port::listen("127.0.0.1:0", problem);
  ASSERT_TRUE(port);
  EXPECT_FALSE(player_port::listen(port->adapter().substr(4), problem));
  EXPECT_NE(problem.find("cannot listen on 127.0.0.1:"), std::string::npos) << problem;
}
