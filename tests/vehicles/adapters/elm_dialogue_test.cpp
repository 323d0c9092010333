#include "runtime/vehicles/adapters/elm_dialogue.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <deque>

using namespace overwatch::vehicles;
using namespace overwatch::vehicles::elm;
using namespace std::chrono_literals;

namespace {

// What comes after each thing that is sent: text, and how long it takes.
struct written_answer {
  std::chrono::milliseconds after;
  std::string text;
};

struct script {
  std::deque<std::vector<written_answer>> answers;
  std::vector<std::string> sent;
  adapter_line::clock::time_point now{};
};

class scripted_line : public adapter_line {
public:
  explicit scripted_line(script& what) : what_{what} {}

  bool send(std::string_view text) override {
    what_.sent.emplace_back(text);
    if (what_.answers.empty())
      return true;
    for (auto& x : what_.answers.front())
      coming_.emplace_back(what_.now + x.after, x.text);
    what_.answers.pop_front();
    return true;
  }

  bool receive(std::string& out, clock::time_point until) override {
    if (coming_.empty() || coming_.front().first > until) {
      what_.now = std::max(what_.now, until);
      return true;
    }
    what_.now = std::max(what_.now, coming_.front().first);
    out += coming_.front().second;
    coming_.pop_front();
    return true;
  }

  clock::time_point now() const override { return what_.now; }

private:
  script& what_;
  std::deque<std::pair<clock::time_point, std::string>> coming_;
};

class ElmDialogueTest : public testing::Test {
protected:
  std::unique_ptr<dialogue> talk() {
    return std::make_unique<dialogue>(std::make_unique<scripted_line>(what_), nullptr);
  }

  static std::vector<std::string> lines(std::vector<std::string> x) { return x; }

  script what_;
};

} // namespace

TEST_F(ElmDialogueTest, EchoBlanksAndNulsAreLeftOut) {
  what_.answers = {{{1ms, "AT E0\r"}, {2ms, std::string{"\0 O\0K \r\r>", 9}}}};
  auto x = talk()->say("ATE0", 1s);
  EXPECT_EQ(x.end, reply::ending::prompt);
  EXPECT_TRUE(x.echoed);
  EXPECT_EQ(x.lines, lines({"OK"}));
}

TEST_F(ElmDialogueTest, TheNextCommandWaitsForThePrompt) {
  what_.answers = {{{1ms, "41 0C 1A F8\r"}, {3s, "\r>"}}, {{1ms, "12.4V\r\r>"}}};
  auto to = talk();
  EXPECT_EQ(to->say("010C", 5s).lines, lines({"41 0C 1A F8"}));
  EXPECT_GE(what_.now.time_since_epoch(), 3s);
  EXPECT_EQ(to->say("ATRV", 5s).lines, lines({"12.4V"}));
  EXPECT_EQ(what_.sent, lines({"010C\r", "ATRV\r"}));
}

TEST_F(ElmDialogueTest, APromptThatComesTwiceEndsNoOtherAnswer) {
  what_.answers = {{{1ms, "OK\r\r>>"}}, {{1ms, ">"}, {20ms, "12.4V\r\r>"}}, {{1ms, "OK\r\r>"}}};
  auto to = talk();
  EXPECT_EQ(to->say("ATE0", 1s).lines, lines({"OK"}));
  EXPECT_EQ(to->say("ATRV", 1s).lines, lines({"12.4V"}));
  EXPECT_EQ(to->say("ATH1", 1s).lines, lines({"OK"}));
}

TEST_F(ElmDialogueTest, APromptAloneIsAnAnswer) {
  what_.answers = {{{1ms, "\r\r>"}}, {{1ms, "OK\r\r>"}}};
  auto to = talk();
  auto x = to->say("01AB", 5s);
  EXPECT_EQ(x.end, reply::ending::prompt);
  EXPECT_EQ(x.lines, lines({}));
  EXPECT_EQ(to->say("ATE0", 1s).lines, lines({"OK"}));
  EXPECT_EQ(what_.sent, lines({"01AB\r", "ATE0\r"})) << "nothing had to be stopped";
}

TEST_F(ElmDialogueTest, ASilentAdapterIsStoppedWithoutRepeatingACommand) {
  what_.answers = {{}, {{1ms, "STOPPED\r\r>"}}, {{1ms, "OK\r\r>"}}};
  auto to = talk();
  EXPECT_EQ(to->say("04", 1s).end, reply::ending::silence);
  EXPECT_EQ(to->say("ATE0", 1s).lines, lines({"OK"}));
  EXPECT_EQ(what_.sent, lines({"04\r", " ", "ATE0\r"}));
}

TEST_F(ElmDialogueTest, AfterALostPromptTheAdapterIsFoundReady) {
  what_.answers = {{{1ms, "44\r"}}, {}, {{1ms, "ELM327 v1.5\r\r>"}}, {{1ms, "OK\r\r>"}}};
  auto to = talk();
  auto x = to->say("04", 1s);
  EXPECT_EQ(x.end, reply::ending::silence);
  EXPECT_EQ(x.lines, lines({"44"})) << "what came whole is known";
  EXPECT_EQ(to->say("ATE0", 1s).lines, lines({"OK"}));
  EXPECT_EQ(std::count(what_.sent.begin(), what_.sent.end(), "\r"), 0) << "a line end alone repeats the last command";
  EXPECT_EQ(std::count(what_.sent.begin(), what_.sent.end(), "04\r"), 1);
}

TEST_F(ElmDialogueTest, ASearchMayTakeLong) {
  what_.answers = {{{1ms, "SEARCHING"}, {20s, "...\r"}, {21s, "UNABLE TO CONNECT\r\r>"}}};
  EXPECT_EQ(talk()->say("0100", 1s).lines, lines({"SEARCHING...", "UNABLE TO CONNECT"}));
}

TEST_F(ElmDialogueTest, SomebodyWhoStopsDoesNotWait) {
  what_.answers = {{{1h, "OK\r>"}}};
  auto stops = false;
  dialogue to{std::make_unique<scripted_line>(what_),
              [&] { return stops || (stops = what_.now.time_since_epoch() > 1s); }};
  EXPECT_EQ(to.say("0100", 30s).end, reply::ending::stopped);
  EXPECT_LE(what_.now.time_since_epoch(), 2s);
}

TEST_F(ElmDialogueTest, AtItsEndItLetsTheVehicleSleep) {
  talk().reset();
  EXPECT_EQ(what_.sent, lines({"ATPC\r"}));
}
