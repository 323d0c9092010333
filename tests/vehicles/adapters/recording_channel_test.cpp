#include "runtime/vehicles/adapters/recording_channel.hpp"

#include <gtest/gtest.h>

#include <deque>

using namespace overwatch::vehicles;

namespace {

// Says to each question what is next, and stays with the last.
class told_channel final : public channel {
public:
  answers connect(const std::string&) override { return ask({{0x01, 0x00}, {}, {}, 0}); }
  answers ask(const question& x) override {
    asked.push_back(x.message);
    auto& next = said[x.message];
    answers result;
    if (!next.empty())
      result.units = next.front();
    if (next.size() > 1)
      next.pop_front();
    return result;
  }
  std::optional<double> volts() override { return 13.9; }
  std::string adapter() const override { return "ELM327 v2.1"; }
  std::string protocol() const override { return "ISO 15765-4 (CAN 29/500)"; }
  std::string raw(const std::string& line) override { return line; }

  std::map<bytes, std::deque<std::vector<unit_answer>>> said;
  std::vector<bytes> asked;
};

constexpr uint32_t told_engine = 0x18DAF110;
constexpr uint32_t told_gear = 0x18DAF118;

bytes with_text(bytes head, const std::string& text) {
  head.insert(head.end(), text.begin(), text.end());
  return head;
}

struct recorded_talk {
  recording_book book;
  told_channel* vehicle = nullptr;
  std::unique_ptr<channel> to;

  recorded_talk() {
    auto told = std::make_unique<told_channel>();
    told->said[{0x01, 0x00}] = {{{told_engine, {0x41, 0x00, 0x00, 0x08, 0x00, 0x00}}}};
    vehicle = told.get();
    to = recorded_channel(std::move(told), book);
    to->connect("");
  }
  answers ask(const bytes& message) const { return to->ask({message, {}, {}, 0}); }
};

} // namespace

TEST(RecordingChannelTest, WritesWhatWasSaidInItsOrder) {
  recorded_talk car;
  car.vehicle->said[{0x01, 0x0D}] = {{{told_engine, {0x41, 0x0D, 0x00}}, {told_gear, {0x41, 0x0D, 0x00}}},
                                     {{told_engine, {0x41, 0x0D, 0x05}}, {told_gear, {0x41, 0x0D, 0x00}}}};
  EXPECT_EQ(car.to->volts(), 13.9);
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(car.ask({0x01, 0x0D}).units.size(), 2u);
  EXPECT_TRUE(car.ask({0x03}).units.empty());
  EXPECT_EQ(text_of(car.book.written(false)), "adapter: ELM327 v2.1\nprotocol: 7  # ISO 15765-4 (CAN 29/500)\n"
                                              "volts: 13.9\n\n"
                                              "0100 -> 18DAF110: 41 00 00 08 00 00\n"
                                              "010D -> 18DAF110: 41 0D 00\n  18DAF118: 41 0D 00\n"
                                              "  then 18DAF110: 41 0D 05\n  18DAF118: 41 0D 00\n"
                                              "03 ->\n");
}

TEST(RecordingChannelTest, AsksForParametersOneByOne) {
  recorded_talk car;
  car.vehicle->said[{0x01, 0x0C}] = {{{told_engine, {0x41, 0x0C, 0x1A, 0xF8}}}};
  car.vehicle->said[{0x01, 0x0D}] = {{{told_gear, {0x41, 0x0D, 0x01}}, {told_engine, {0x41, 0x0D, 0x00}}}};
  const auto said = car.ask({0x01, 0x0C, 0x0D, 0x05});
  ASSERT_EQ(said.units.size(), 2u);
  EXPECT_EQ(said.units[0].message, (bytes{0x41, 0x0C, 0x1A, 0xF8, 0x0D, 0x00}));
  EXPECT_EQ(said.units[1].message, (bytes{0x41, 0x0D, 0x01}));
  EXPECT_EQ(car.vehicle->asked, (std::vector<bytes>{{0x01, 0x00}, {0x01, 0x0C}, {0x01, 0x0D}, {0x01, 0x05}}));
}

TEST(RecordingChannelTest, LeavesOutWhatTellsOneVehicleFromOthers) {
  const std::string number = "1D4GP00R55B123456";
  recorded_talk car;
  car.vehicle->said[{0x09, 0x02}] = {{{told_engine, with_text({0x49, 0x02, 0x01}, number)}}};
  car.vehicle->said[{0x22, 0xF1, 0x90}] = {{{told_engine, with_text({0x62, 0xF1, 0x90}, number)}}};
  car.vehicle->said[{0x22, 0x12, 0x34}] = {{{told_engine, with_text({0x62, 0x12, 0x34, 0x07}, number + "x")}}};
  for (const auto& question : {bytes{0x09, 0x02}, bytes{0x22, 0xF1, 0x90}, bytes{0x22, 0x12, 0x34}})
    EXPECT_EQ(car.ask(question).units.size(), 1u);
  const auto hidden = car.book.written(false).scenes.front().answers;
  const auto text = [](const played_answer& x) {
    std::string result;
    for (const auto& one : x.front().message)
      result += one.from >= ' ' && one.from < 0x7F ? static_cast<char>(one.from) : '.';
    return result;
  };
  EXPECT_EQ(text(hidden.at("0902").front()), "I..1D4GP00R05B000000");
  EXPECT_EQ(text(hidden.at("22F190").front()), "b..1D4GP00R05B000000");
  EXPECT_EQ(text(hidden.at("221234").front()), "b.4.1D4GP00R05B000000x");
  EXPECT_EQ(text(car.book.written(true).scenes.front().answers.at("0902").front()), "I.." + number);
}
