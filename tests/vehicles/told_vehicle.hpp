#pragma once

#include "runtime/vehicles/protocol/channel.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace overwatch::vehicles {

inline bytes bytes_of(const std::string& hex) {
  bytes result;
  for (size_t i = 0; i + 1 < hex.size(); i += 2)
    result.push_back(static_cast<uint8_t>(std::stoul(hex.substr(i, 2), nullptr, 16)));
  return result;
}

inline std::string hex_of(const bytes& x) {
  std::string result;
  for (const auto byte : x) {
    constexpr char digits[] = "0123456789ABCDEF";
    result += {digits[byte >> 4U], digits[byte & 15U]};
  }
  return result;
}

/// What a vehicle says, as a test wants it: for what a session makes of it. What adapters do to bytes on their way is
/// played (`played_vehicle.hpp`).
struct told {
  std::map<std::string, std::vector<std::string>> answers; ///< `010C`: {"7E8 410C1AF8"}
  connection state = connection::connected;                ///< how connecting ends
  std::string problem;
  std::optional<double> volts = 12.6;
  std::string protocol = "ISO 15765-4 (CAN 11/500)";
  bool together = true; ///< answers to several parameters in one question
  std::function<void(const std::string& question)> on_question;

  std::vector<std::string> asked;
  std::vector<std::string> said; ///< by people: raw lines
  std::string connected_with;    ///< the protocol that was to be tried first

  size_t times(const std::string& question) const {
    return static_cast<size_t>(std::count(asked.begin(), asked.end(), question));
  }
};

class told_vehicle final : public channel {
public:
  explicit told_vehicle(told& x) : told_{x} {}

  vehicles::answers connect(const std::string& protocol) override {
    told_.connected_with = protocol;
    vehicles::answers result{told_.state, told_.problem, {}};
    if (told_.state == connection::connected)
      result.units = units_of("0100"); // what vehicles are found by
    return result;
  }

  vehicles::answers ask(const question& x) override {
    const auto text = hex_of(x.message);
    told_.asked.push_back(text);
    if (told_.on_question)
      told_.on_question(text);
    if (told_.state != connection::connected)
      return {told_.state, told_.problem, {}};
    vehicles::answers result;
    if (x.message[0] == 1 && x.message.size() > 2) {
      if (told_.together)
        result.units = put_together(text);
      return result;
    }
    result.units = units_of(text);
    return result;
  }

  std::optional<double> volts() override { return told_.volts; }
  std::string adapter() const override { return "ELM327 v1.5"; }
  std::string protocol() const override {
    return told_.state == connection::connected ? told_.protocol : std::string{};
  }

  std::string raw(const std::string& line) override {
    told_.said.push_back(line);
    return told_.state == connection::no_adapter ? "" : "OK";
  }

private:
  static unit_answer answer_of(const std::string& text) {
    const auto space = text.find(' ');
    return {static_cast<uint32_t>(std::stoul(text.substr(0, space), nullptr, 16)), bytes_of(text.substr(space + 1))};
  }

  std::vector<unit_answer> units_of(const std::string& question) const {
    std::vector<unit_answer> result;
    if (const auto known = told_.answers.find(question); known != told_.answers.end())
      for (const auto& answer : known->second)
        result.push_back(answer_of(answer));
    return result;
  }

  /// `010C0D`: `41`, and what there is to `010C` and `010D`, by unit.
  std::vector<unit_answer> put_together(const std::string& question) const {
    std::map<uint32_t, bytes> units;
    for (size_t i = 2; i < question.size(); i += 2) {
      const auto known = told_.answers.find("01" + question.substr(i, 2));
      for (const auto& text : known != told_.answers.end() ? known->second : std::vector<std::string>{}) {
        const auto one = answer_of(text);
        auto& all = units[one.unit];
        all.insert(all.end(), one.message.begin() + (all.empty() ? 0 : 1), one.message.end());
      }
    }
    std::vector<unit_answer> result;
    for (auto& x : units)
      result.push_back({x.first, std::move(x.second)});
    return result;
  }

  told& told_;
};

/// A van with two control units, and a misfire that was stored. Masks: 7E8 has 01, 04, 05, 0C, 0D, 20, 41 and 42; 7E9
/// has 0D.
inline told van() {
  told result;
  result.answers = {
    {"0100", {"7E8 410098180001", "7E9 410000080000"}},
    {"0120", {"7E8 412000000001"}},
    {"0140", {"7E8 4140C0000000"}},
    {"0101", {"7E8 410181076504"}},
    {"0141", {"7E8 414100076500"}},
    {"0104", {"7E8 410433"}},
    {"0105", {"7E8 41057B"}},
    {"010C", {"7E8 410C0C80"}},
    {"010D", {"7E8 410D00", "7E9 410D01"}},
    {"0142", {"7E8 41423138"}},
    {"03", {"7E8 43010301", "7E9 4300"}},
    {"07", {"7E8 4700", "7E9 47010700"}},
    {"0A", {"7E8 4A010301"}},
    {"020200", {"7E8 4202000301", "7E9 4202000000"}},
    {"020000", {"7E8 42000050100000"}},
    {"020C00", {"7E8 420C001F40"}},
    {"020400", {"7E8 42040080"}},
    {"0900", {"7E8 490054400000"}},
    {"0902", {"7E8 4902013144344750303052353542313233343536"}},
    {"0904", {"7E8 49040135363032383934394143000000000000"}},
    {"0906", {"7E8 4906011791BC82"}},
    {"090A", {"7E8 490A0145434D002D456E67696E65436F6E74726F6C0000"}},
  };
  return result;
}

} // namespace overwatch::vehicles
