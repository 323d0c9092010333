#include "runtime/vehicles/adapters/elm_answer.hpp"
#include "runtime/vehicles/adapters/elm_channel.hpp"
#include "runtime/vehicles/protocol/session.hpp"
#include "tests/vehicles/adapters/elm_played_adapter.hpp"
#include "tests/vehicles/played_vehicle.hpp"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

#include <map>

/// Adapters whose protocol search is broken, and clones and vehicles that send something else than was asked for.
namespace overwatch::vehicles {

namespace {

using testing::HasSubstr;

/// An ELM327 on a virtual clock. A reply is a text, `hang` (until it is reopened) or `close`.
struct scripted_adapter {
  char protocol = '6';                         ///< on which the vehicle answers
  std::string automatic = "UNABLE TO CONNECT"; ///< to a request during the automatic search
  std::string elsewhere = "NO DATA";           ///< to a request on another protocol
  std::string unknown = "NO DATA";             ///< to a request that is not in `replies`
  std::map<std::string, std::string> replies{{"0100", "7E8064100BE3EB811"}}; ///< also to AT commands
  std::string tried; ///< the protocols on which requests were sent, in order
  adapter_line::clock::time_point time;

  class line : public adapter_line {
  public:
    explicit line(scripted_adapter& of) : of_{of} {}

    bool send(std::string_view text) override {
      if (end_.empty() && text.back() == '\r') {
        auto reply = reply_to(std::string{text.substr(0, text.size() - 1)});
        if (reply == "hang" || reply == "close")
          end_ = reply;
        else
          output_ += reply + "\r\r>";
      }
      return true;
    }

    bool receive(std::string& out, clock::time_point until) override {
      if (output_.empty() && end_ != "close")
        of_.time = std::max(of_.time, until);
      out += std::exchange(output_, {});
      return end_ != "close";
    }

    clock::time_point now() const override { return of_.time; }

  private:
    std::string reply_to(const std::string& command) {
      if (command.starts_with("AT")) {
        if (of_.replies.contains(command))
          return of_.replies[command];
        if (command.starts_with("ATSP") || command.starts_with("ATTP"))
          selected_ = command.back();
        return command == "ATZ" ? "ELM327 v1.5" : command == "ATRV" ? "14.1V" : "OK";
      }
      if (of_.tried.empty() || of_.tried.back() != selected_)
        of_.tried += selected_;
      if (selected_ != of_.protocol)
        return selected_ == '0' ? of_.automatic : of_.elsewhere;
      const auto request = command.substr(0, command.size() / 2 * 2); // without the number of expected replies
      if (of_.replies.contains(request))
        return of_.replies[request];
      auto reply = of_.unknown;
      if (const auto service = reply.find("SS"); service != std::string::npos)
        reply.replace(service, 2, request, 0, 2);
      return reply;
    }

    scripted_adapter& of_;
    char selected_ = '0';
    std::string output_;
    std::string end_;
  };

  std::unique_ptr<channel> open(char chosen = elm::search_all) {
    return elm::make_elm_channel([this](std::string&) { return std::make_unique<line>(*this); }, "the test", {},
                                 chosen);
  }

  boost::json::object diagnose() {
    vehicle_memory memory;
    return session{open(), memory, {}}.diagnose();
  }
};

scripted_adapter vehicle_on(char protocol) {
  scripted_adapter result;
  result.protocol = protocol;
  if (protocol == '1' || protocol == '2')
    result.replies["0100"] = "486B104100BE3EB811FA";
  else if (protocol == '3')
    result.replies["0100"] = "486B104100BE3EB811C9";
  else if (protocol == '4' || protocol == '5')
    result.replies["0100"] = "86F1104100BE3EB8118D";
  else if (protocol == '7' || protocol == '9')
    result.replies["0100"] = "18DAF110064100BE3EB811";
  return result;
}

/// The protocol on which the vehicle was found and then answers, or the state of the connection.
std::string found_protocol(scripted_adapter& adapter) {
  const auto to = adapter.open();
  if (const auto found = to->connect(""); found.state != connection::connected)
    return std::string{name_of(found.state)};
  const auto again = to->ask({{0x01, 0x00}, {}, {}, 0});
  return again.units.size() == 1 && hex_text(again.units[0].message) == "4100BE3EB811" ? to->protocol() : "mute";
}

} // namespace

TEST(ElmSearchTest, EachProtocolIsTriedHoweverTheAutomaticSearchFails) {
  for (const auto* automatic : {"SEARCHING...\rUNABLE TO CONNECT", "BUS INIT: ...ERROR", "NO DATA", "CAN ERROR", "?",
                                "STOPPED", "BUS BUSY", "SEARCHING...", "", "7E80641", "7EC037F0111", "hang", "close"})
    for (char number = '1'; number <= '9'; ++number) {
      auto adapter = vehicle_on(number);
      adapter.automatic = automatic;
      EXPECT_EQ(found_protocol(adapter), elm::find_protocol(number)->name) << automatic;
    }
}

TEST(ElmSearchTest, AProtocolThatTheAdapterCannotSelectIsPassedOver) {
  for (const auto* command : {"ATSP0", "ATSP6", "ATSP1"})
    for (const auto* reply : {"?", "hang", "close"}) {
      auto adapter = vehicle_on('3');
      adapter.replies[command] = reply;
      EXPECT_EQ(found_protocol(adapter), "ISO 9141-2") << command << ' ' << reply;
    }
}

TEST(ElmSearchTest, ACloneWithoutSetProtocolIsToldToTryIt) {
  auto adapter = vehicle_on('7');
  adapter.replies["ATSP7"] = "?";
  EXPECT_EQ(found_protocol(adapter), "ISO 15765-4 (CAN 29/500)");
}

TEST(ElmSearchTest, AnAdapterThatHangsOnWrongProtocolsIsReopened) {
  auto adapter = vehicle_on('4');
  adapter.automatic = adapter.elsewhere = "hang";
  EXPECT_EQ(found_protocol(adapter), "ISO 14230-4 (KWP 5BAUD)");

  adapter.protocol = 'X';
  adapter.time = {};
  EXPECT_EQ(found_protocol(adapter), "no adapter");
  EXPECT_LT(adapter.time.time_since_epoch(), std::chrono::minutes{3}) << "of virtual time";
}

TEST(ElmSearchTest, NoOtherProtocolIsTriedWhenTheAutomaticSearchWorks) {
  auto adapter = vehicle_on('6');
  adapter.automatic = adapter.replies["0100"];
  EXPECT_EQ(adapter.open()->connect("").state, connection::connected);
  EXPECT_EQ(adapter.tried, "0");
}

TEST(ElmSearchTest, AChosenProtocolIsTheOnlyOneTried) {
  auto adapter = vehicle_on('3');
  EXPECT_EQ(adapter.open('3')->connect("SAE J1850 VPW").state, connection::connected);
  EXPECT_EQ(adapter.tried, "3");
  const auto wrong = adapter.open('6')->connect("ISO 9141-2");
  EXPECT_EQ(adapter.tried, "36");
  EXPECT_EQ(wrong.state, connection::no_answer);
  EXPECT_THAT(wrong.problem, HasSubstr("selected protocol, ISO 15765-4 (CAN 11/500)"));
}

TEST(ElmSearchTest, TheAddressChoosesTheProtocol) {
  const played_vehicle van{"protocol: 6\nvolts: 14.1\npace: 1 ms\n0100 -> 7E8: 41 00 BE 3E B8 11\n"};
  EXPECT_EQ(make_channel(van.adapter() + "?protocol=6", {})->connect("").state, connection::connected);
  EXPECT_EQ(make_channel(van.adapter() + "?protocol=2", {})->connect("").state, connection::no_answer);
}

TEST(ElmSearchTest, SomebodyCanStopTheSearchOfEachProtocol) {
  elm_played_adapter parked{"protocol: 6\nignition: off\n"};
  EXPECT_EQ(parked.connect([&] { return parked.count("ATSP8") > 0; })->connect("").state, connection::stopped);
  EXPECT_EQ(parked.count("ATSP9"), 0u);
}

TEST(RejectedRequestsTest, AVehicleThatRejectsEverythingIsNotReportedAsRead) {
  scripted_adapter adapter;
  adapter.replies.clear();
  adapter.unknown = "7EC037FSS7F";
  const auto report = adapter.diagnose();
  EXPECT_EQ(report.at("connection_status"), "no answer");
  EXPECT_THAT(serialize(report.at("problem")), HasSubstr("rejects every request: ECU 7EC replies 7F017F"));
  vehicle_memory memory;
  EXPECT_EQ((session{adapter.open(), memory, {}}.read({}).state), connection::no_answer);
}

TEST(RejectedRequestsTest, RejectedTroubleCodesAreNoted) {
  scripted_adapter adapter;
  adapter.unknown = "7E8037FSS22";
  const auto report = adapter.diagnose();
  EXPECT_EQ(report.at("connection_status"), "connected");
  EXPECT_THAT(serialize(report.at("notes")), HasSubstr("trouble codes could not be read: ECU 7E8"));
}

TEST(StrayDigitsTest, ValuesInFrontOfThemAreRead) {
  scripted_adapter adapter;
  adapter.replies = {{"0100", "7E806410018180000"},
                     {"0104", "7E8 04 41 04 FF 800"},
                     {"0105", "7E80341057B 8"},
                     {"010C", "7E804410C1AF8 00"},
                     {"010D", "7E804410D32  800"}};
  const auto report = adapter.diagnose();
  EXPECT_EQ(report.at("live_data"),
            (boost::json::object{
              {"engine_load", 100.0}, {"coolant_temp", 83.0}, {"engine_rpm", 1726.0}, {"vehicle_speed", 50.0}}));
  EXPECT_FALSE(report.contains("notes"));
}

TEST(StrayDigitsTest, ALostOrDoubledCharacterGivesNoWrongValue) {
  using elm::form;
  const std::vector<std::pair<std::string, form>> lines{
    {"7E8 04 41 0C 1A F8", {}},
    {"7E805410C1AF8 800", {}},
    {"18 DA F1 10 05 41 0C 1A F8 800", {form::bus::can_long}},
    {"48 6B 10 41 0C 1A F8 22 800", {form::bus::iso}},
    {"41 0C 1A F8 800", {form::bus::can_short, form::checksum::absent, false}}};
  for (const auto& [line, shown] : lines) {
    EXPECT_EQ(elm::read_answer({line}, shown, {0x01, 0x0C}).units.size(), 1u) << line;
    for (size_t i = 0; i < line.size(); ++i)
      for (const auto& changed : {std::string{line}.erase(i, 1), std::string{line}.insert(i, 1, line[i])})
        for (const auto& unit : elm::read_answer({changed}, shown, {0x01, 0x0C}).units)
          EXPECT_THAT(hex_text(unit.message), testing::StartsWith("410C1AF8")) << changed;
  }
}

TEST(StrayDigitsTest, RepliesThatStayGarbledAreNoted) {
  scripted_adapter adapter;
  adapter.replies = {
    {"0100", "7E806410010080000"}, {"0104", "7E804410446800"}, {"010D", "7E803410D32"}, {"03", "7E8044301030"}};
  const auto report = adapter.diagnose();
  EXPECT_EQ(report.at("live_data"), (boost::json::object{{"vehicle_speed", 50.0}}));
  EXPECT_THAT(serialize(report.at("notes")), HasSubstr("garbled: 0104, 03\""));
}

} // namespace overwatch::vehicles
