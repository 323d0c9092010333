#include "runtime/vehicles/protocol/uds_channel.hpp"
#include "runtime/vehicles/protocol/uds_frames.hpp"
#include "runtime/vehicles/protocol/uds_messages.hpp"

#include <gtest/gtest.h>

#include <map>

namespace overwatch::vehicles {

namespace {

/// A vehicle with one control unit that knows whole questions by heart.
class remembered_channel final : public channel {
public:
  explicit remembered_channel(std::map<bytes, bytes> said, std::string protocol = "ISO 15765-4 (CAN 29/500)")
    : said_{std::move(said)}, protocol_{std::move(protocol)} {}

  answers connect(const std::string& protocol) override {
    tried = protocol;
    return {};
  }
  answers ask(const question& x) override {
    asked.push_back(x.message);
    answers result;
    if (const auto found = said_.find(x.message); found != said_.end())
      result.units.push_back({0x18DAF15A, found->second});
    return result;
  }
  std::optional<double> volts() override { return 12.4; }
  std::string adapter() const override { return "remembered"; }
  std::string protocol() const override { return protocol_; }
  std::string raw(const std::string& line) override { return line; }

  std::string tried;
  std::vector<bytes> asked;

private:
  std::map<bytes, bytes> said_;
  std::string protocol_;
};

struct uds_vehicle {
  explicit uds_vehicle(std::map<bytes, bytes> said) {
    said[uds_greeting] = {0x62, 0xF8, 0x10, 0x01};
    auto one = std::make_unique<remembered_channel>(std::move(said));
    inner = one.get();
    to = with_uds(std::move(one));
    to->connect("");
    inner->asked.clear();
  }

  bytes ask(const bytes& message) const {
    const auto result = to->ask({message, {}, {}, 0});
    return result.units.empty() ? bytes{} : result.units[0].message;
  }

  remembered_channel* inner = nullptr;
  std::unique_ptr<channel> to;
};

} // namespace

// The recorded answers are those of an electric car of 2026.
TEST(UdsTest, ValuesAreAskedByIdentifier) {
  uds_vehicle car{{{{0x22, 0xF4, 0x0D}, {0x62, 0xF4, 0x0D, 0x00}},
                   {{0x22, 0xF4, 0x46}, {0x62, 0xF4, 0x46, 0x44}},
                   {{0x22, 0xF4, 0x31}, {0x62, 0xF4, 0x31, 0x04, 0x80}},
                   {{0x22, 0xF4, 0x5B}, {0x7F, 0x22, 0x31}}}};
  EXPECT_EQ(car.ask({0x01, 0x0D}), (bytes{0x41, 0x0D, 0x00}));
  EXPECT_EQ(car.ask({0x01, 0x31}), (bytes{0x41, 0x31, 0x04, 0x80}));
  EXPECT_EQ(car.ask({0x01, 0x46, 0x0D}), (bytes{0x41, 0x46, 0x44, 0x0D, 0x00}));
  EXPECT_EQ(car.ask({0x01, 0x5B}), bytes{}) << "units before J1979-2 say nothing to what they do not have";
  EXPECT_EQ(car.ask({0x01, 0x5C}), bytes{});
}

TEST(UdsTest, CodesComeWithoutTheirKindOfFailure) {
  uds_vehicle car{{{{0x19, 0x42, 0x33, 0x08, 0xFF}, {0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04, 0x02, 0x03, 0x01, 0x11, 0x89,
                                                     0x02, 0x03, 0x01, 0x12, 0x08, 0x02, 0xC1, 0x00, 0x87, 0x08}},
                   {{0x19, 0x42, 0x33, 0x04, 0xFF}, {0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04}},
                   {{0x19, 0x55, 0x33}, {0x59, 0x55, 0x33, 0xFF, 0x04, 0x03, 0x01, 0x11, 0x08}}}};
  EXPECT_EQ(car.ask({0x03}), (bytes{0x43, 2, 0x03, 0x01, 0xC1, 0x00}))
    << "one code with two kinds of failure is one code";
  EXPECT_EQ(car.ask({0x07}), (bytes{0x47, 0}));
  EXPECT_EQ(car.ask({0x0A}), (bytes{0x4A, 1, 0x03, 0x01}));
}

TEST(UdsTest, CodesAreReadWithFailureAndStatus) {
  const auto codes = uds_codes_of({0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04, 0x02, 0x03, 0x01, 0x11, 0x89});
  ASSERT_TRUE(codes);
  ASSERT_EQ(codes->size(), 1u);
  const auto& x = codes->front();
  EXPECT_EQ(x.code, 0x0301);
  EXPECT_EQ(x.failure, 0x11);
  EXPECT_TRUE(x.failing && x.confirmed && x.lamp);
  EXPECT_FALSE(x.pending);
  EXPECT_FALSE(uds_codes_of({0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04, 0x02, 0x03})) << "cut off";
  EXPECT_FALSE(uds_codes_of({0x7F, 0x19, 0x31, 0x00, 0x00}));
}

TEST(UdsTest, InformationIsReadWithAndWithoutACount) {
  const std::string number = "1D4GP00R55B123456";
  bytes plain{0x62, 0xF8, 0x02};
  plain.insert(plain.end(), number.begin(), number.end());
  auto counted = plain;
  counted.insert(counted.begin() + 3, 1);
  bytes expected{0x49, 0x02, 0x01};
  expected.insert(expected.end(), number.begin(), number.end());
  const bytes question{0x09, 0x02};
  EXPECT_EQ(classic_answer(question, {plain}), expected);
  EXPECT_EQ(classic_answer(question, {counted}), expected);
  plain.pop_back();
  EXPECT_EQ(classic_answer(question, {plain}), bytes{});
  EXPECT_EQ(classic_answer({0x09, 0x06}, {{0x62, 0xF8, 0x06, 1, 2, 3, 4, 5, 6, 7, 8}}),
            (bytes{0x49, 0x06, 2, 1, 2, 3, 4, 5, 6, 7, 8}));
  EXPECT_EQ(classic_answer({0x09, 0x00}, {{0x62, 0xF8, 0x00, 0x55, 0x40, 0, 0}}),
            (bytes{0x49, 0x00, 0x55, 0x40, 0, 0}));
}

TEST(UdsTest, OfReadinessOnlyLampAndNumberOfCodesAreKnown) {
  uds_vehicle car{{{{0x22, 0xF5, 0x01}, {0x62, 0xF5, 0x01, 0x82, 0x07, 0xFF, 0xFF, 0xFF, 0xFF}}}};
  EXPECT_EQ(car.ask({0x01, 0x01}), (bytes{0x41, 0x01, 0x82, 0, 0, 0}));
  EXPECT_EQ(car.ask({0x01, 0x41}), bytes{});
  EXPECT_EQ(car.ask({0x06, 0x01}), bytes{});
  EXPECT_EQ(car.inner->asked, (std::vector<bytes>{{0x22, 0xF5, 0x01}})) << "what is not known is not asked";
}

TEST(UdsTest, ClearingIsDoneOrRefusedWithTheReason) {
  EXPECT_EQ(uds_vehicle({{{0x14, 0xFF, 0xFF, 0x33}, {0x54}}}).ask({0x04}), bytes{0x44});
  EXPECT_EQ(uds_vehicle({{{0x14, 0xFF, 0xFF, 0x33}, {0x7F, 0x14, 0x22}}}).ask({0x04}), (bytes{0x7F, 0x04, 0x22}));
}

TEST(UdsTest, EachCodeHasAFreezeFrame) {
  uds_vehicle car{
    {{{0x19, 0x42, 0x33, 0x08, 0xFF},
      {0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04, 0x02, 0x03, 0x01, 0x11, 0x08, 0x02, 0x01, 0x71, 0x00, 0x08}},
     {{0x19, 0x04, 0x03, 0x01, 0x11, 0x00},
      {0x59, 0x04, 0x03, 0x01, 0x11, 0x08, 0x00, 3, 0xF4, 0x05, 0x82, 0xF4, 0x0C, 0x1A, 0xF8, 0xF4, 0x42, 0x36, 0xB0}},
     {{0x19, 0x04, 0x01, 0x71, 0x00, 0x00}, {0x59, 0x04, 0x01, 0x71, 0x00, 0x08, 0x00, 1, 0xF4, 0x0D, 0x32}}}};
  EXPECT_EQ(car.ask({0x02, 0x02, 0x00}), (bytes{0x42, 0x02, 0x00, 0x03, 0x01}));
  EXPECT_EQ(car.ask({0x02, 0x00, 0x00}), (bytes{0x42, 0x00, 0x00, 0x08, 0x10, 0x00, 0x01}));
  EXPECT_EQ(car.ask({0x02, 0x40, 0x00}), (bytes{0x42, 0x40, 0x00, 0x40, 0x00, 0x00, 0x00}));
  EXPECT_EQ(car.ask({0x02, 0x0C, 0x00}), (bytes{0x42, 0x0C, 0x00, 0x1A, 0xF8}));
  EXPECT_EQ(car.ask({0x02, 0x0D, 0x00}), bytes{});
  EXPECT_EQ(car.ask({0x02, 0x02, 0x01}), (bytes{0x42, 0x02, 0x01, 0x01, 0x71}));
  EXPECT_EQ(car.ask({0x02, 0x0D, 0x01}), (bytes{0x42, 0x0D, 0x01, 0x32}));
  EXPECT_EQ(car.ask({0x02, 0x02, 0x02}), bytes{});
}

TEST(UdsTest, WithoutCodesThereIsNoFreezeFrame) {
  uds_vehicle car{{{{0x19, 0x42, 0x33, 0x08, 0xFF}, {0x59, 0x42, 0x33, 0xFF, 0xFF, 0x04}}}};
  EXPECT_EQ(car.ask({0x02, 0x02, 0x00}), (bytes{0x42, 0x02, 0x00, 0x00, 0x00}));
  EXPECT_EQ(car.ask({0x02, 0x0C, 0x00}), bytes{});
}

TEST(UdsTest, AFrameIsCutWhereItsValuesEnd) {
  const auto frame_with = [](uint8_t count, const bytes& values) {
    bytes message{0x59, 0x04, 0x03, 0x01, 0x11, 0x08, 0x00, count};
    message.insert(message.end(), values.begin(), values.end());
    return uds_frame_of(message);
  };
  // 06 has one byte or two; a value may look like an identifier.
  const auto one = frame_with(2, {0xF4, 0x06, 0xF4, 0xF4, 0x07, 0x80});
  ASSERT_TRUE(one);
  EXPECT_EQ(one->values.at(0x06), bytes{0xF4});
  const auto two = frame_with(2, {0xF4, 0x06, 0x80, 0xF4, 0xF4, 0x07, 0x80});
  ASSERT_TRUE(two);
  EXPECT_EQ(two->values.at(0x06), (bytes{0x80, 0xF4}));
  EXPECT_FALSE(frame_with(2, {0xF4, 0x06, 0x80})) << "one is missing";
  EXPECT_FALSE(frame_with(1, {0xF1, 0x90, 0x80})) << "the manufacturer-specific";
  EXPECT_FALSE(frame_with(1, {0xF4, 0x0C, 0x80})) << "cut off";
  EXPECT_FALSE(frame_with(0, {}));
}

TEST(UdsTest, ItsOwnLanguageGoesThrough) {
  uds_vehicle car{{{{0x22, 0xF1, 0x90}, {0x62, 0xF1, 0x90, 0x31}}}};
  EXPECT_EQ(car.ask({0x22, 0xF1, 0x90}), (bytes{0x62, 0xF1, 0x90, 0x31}));
}

TEST(UdsTest, OtherVehiclesAreAskedAsEver) {
  auto one = std::make_unique<remembered_channel>(
    std::map<bytes, bytes>{{{0x01, 0x00}, {0x41, 0x00, 0x80, 0, 0, 0}}, {{0x03}, {0x43, 0x00}}});
  auto* inner = one.get();
  const auto to = with_uds(std::move(one));
  ASSERT_EQ(to->connect("").state, connection::connected);
  EXPECT_EQ(to->protocol(), "ISO 15765-4 (CAN 29/500)");
  to->ask({{0x03}, {}, {}, 0});
  EXPECT_EQ(inner->asked, (std::vector<bytes>{{0x01, 0x00}, {0x03}}));
}

TEST(UdsTest, BusesBeforeCanAreNotAsked) {
  auto one = std::make_unique<remembered_channel>(std::map<bytes, bytes>{}, "ISO 9141-2");
  auto* inner = one.get();
  auto to = with_uds(std::move(one));
  to->connect("");
  EXPECT_TRUE(inner->asked.empty());
}

TEST(UdsTest, TheLanguageIsRememberedWithTheProtocol) {
  uds_vehicle car{{}};
  EXPECT_EQ(car.to->protocol(), "ISO 15765-4 (CAN 29/500), J1979-2");
  car.to->connect(car.to->protocol());
  EXPECT_EQ(car.inner->tried, "ISO 15765-4 (CAN 29/500)");
  EXPECT_EQ(car.inner->asked, (std::vector<bytes>{uds_greeting}));
}

} // namespace overwatch::vehicles
