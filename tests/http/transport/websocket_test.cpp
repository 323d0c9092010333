#include "http/transport/websocket.hpp"
#include "tests/socketio/played_client.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace overwatch::http;

namespace {

std::string masked_frame(websocket_kind kind, std::string_view data, bool last = true) {
  return played_client::masked_frame(kind, data, last);
}

// Messages and, at the end, the fault.
std::vector<std::string> read_all(const std::string& bytes, size_t piece, size_t max_message = 100'000) {
  websocket_reader reader{max_message};
  std::vector<std::string> out;
  for (size_t i = 0; i < bytes.size(); i += piece) {
    reader.put(std::string_view{bytes}.substr(i, piece));
    while (auto x = reader.next())
      out.push_back(std::to_string(static_cast<int>(x->kind)) + ':' + x->data +
                    (x->code > 0 ? ' ' + std::to_string(x->code) : ""));
  }
  if (reader.fault() > 0)
    out.push_back("fault " + std::to_string(reader.fault()));
  return out;
}

} // namespace

TEST(WebsocketTest, AnswersTheKeyOfTheStandard) {
  EXPECT_EQ(websocket_accept("dGhlIHNhbXBsZSBub25jZQ=="), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
  EXPECT_TRUE(is_websocket_key("dGhlIHNhbXBsZSBub25jZQ=="));
  EXPECT_FALSE(is_websocket_key("dGhlIHNhbXBsZSBub25jZQ"));
  EXPECT_FALSE(is_websocket_key(""));
}

TEST(WebsocketTest, ReadsMessagesHoweverTheyArrive) {
  const std::string middle(300, 'm');
  const std::string large(70'000, 'l');
  auto bytes = masked_frame(websocket_kind::text, "hello") + masked_frame(websocket_kind::binary, middle) +
               masked_frame(websocket_kind::text, "frag", false) + masked_frame(websocket_kind::ping, "are you there") +
               masked_frame(websocket_kind::continuation, "men", false) +
               masked_frame(websocket_kind::continuation, "ts") + masked_frame(websocket_kind::text, "") +
               masked_frame(websocket_kind::text, large) +
               masked_frame(websocket_kind::close, "\x03\xe8"
                                                   "bye");
  for (size_t piece : {size_t{1}, size_t{7}, bytes.size()})
    EXPECT_THAT(read_all(bytes, piece), testing::ElementsAre("1:hello", "2:" + middle, "9:are you there", "1:fragments",
                                                             "1:", "1:" + large, "8:bye 1000"));
}

TEST(WebsocketTest, NamesEachBreachOfTheRules) {
  auto fault = [](const std::string& bytes) { return read_all(bytes, bytes.size(), 1000).back(); };
  auto changed = [](std::string frame, int first, int second) {
    frame[0] = static_cast<char>(frame[0] | first);
    frame[1] = static_cast<char>(frame[1] & second);
    return frame;
  };
  auto text = masked_frame(websocket_kind::text, "x");
  EXPECT_EQ(fault(changed(text, 0x40, 0xFF)), "fault 1002");                                 // reserved bit
  EXPECT_EQ(fault(changed(text, 0, 0x7F)), "fault 1002");                                    // not masked
  EXPECT_EQ(fault(changed(text, 0x0F, 0xFF)), "fault 1002");                                 // unknown kind
  EXPECT_EQ(fault(masked_frame(websocket_kind::continuation, "x")), "fault 1002");           // of nothing
  EXPECT_EQ(fault(masked_frame(websocket_kind::text, "x", false) + text), "fault 1002");     // inside another
  EXPECT_EQ(fault(masked_frame(websocket_kind::ping, "x", false)), "fault 1002");            // in fragments
  EXPECT_EQ(fault(masked_frame(websocket_kind::ping, std::string(126, 'x'))), "fault 1002"); // too long for a ping
  EXPECT_EQ(fault(masked_frame(websocket_kind::close, "x")), "fault 1002");                  // half a code
  EXPECT_EQ(fault(masked_frame(websocket_kind::close, "\x03\xed")), "fault 1002");           // 1005 is never sent
  EXPECT_EQ(fault(masked_frame(websocket_kind::close, "\x03\xe8\xff")), "fault 1007");
  EXPECT_EQ(fault(masked_frame(websocket_kind::text, "\xff")), "fault 1007");
  EXPECT_EQ(fault(masked_frame(websocket_kind::text, std::string(1001, 'x')).substr(0, 20)), "fault 1009");
  EXPECT_EQ(fault(masked_frame(websocket_kind::text, std::string(600, 'x'), false) +
                  masked_frame(websocket_kind::continuation, std::string(600, 'x'))),
            "fault 1009");
}

TEST(WebsocketTest, BytesNeedNotBeText) {
  EXPECT_THAT(read_all(masked_frame(websocket_kind::binary, "\xff"), 1), testing::ElementsAre("2:\xff"));
}
