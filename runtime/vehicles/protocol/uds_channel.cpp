#include "runtime/vehicles/protocol/uds_channel.hpp"

#include "runtime/vehicles/protocol/uds_frames.hpp"
#include "runtime/vehicles/protocol/uds_messages.hpp"

#include <map>
#include <utility>

namespace overwatch::vehicles {

namespace {

constexpr uint8_t last_classic_service = 0x0A;
constexpr uint8_t frames_service = 0x02;
constexpr size_t most_uds_frames = 8; // of one unit

class uds_channel final : public channel {
public:
  explicit uds_channel(std::unique_ptr<channel> to) : to_{std::move(to)} {}

  answers connect(const std::string& protocol) override;
  bool connect_with(const question& greeting, const std::string& protocol) override {
    return to_->connect_with(greeting, protocol);
  }
  answers ask(const question& x) override;
  std::optional<double> volts() override { return to_->volts(); }
  std::string adapter() const override { return to_->adapter(); }
  std::string protocol() const override { return to_->protocol() + std::string{speaks_ ? uds_suffix : ""}; }
  std::string raw(const std::string& line) override { return to_->raw(line); }

private:
  answers find_language(bool expected);
  answers ask_frames(const question& x);
  answers read_frames(const question& x);

  std::unique_ptr<channel> to_;
  bool speaks_ = false;                               // the vehicle knows J1979-2, and not what was before
  std::map<uint32_t, std::vector<uds_frame>> frames_; // by unit, in the order of its codes
};

answers uds_channel::connect(const std::string& protocol) {
  speaks_ = false;
  auto before = protocol;
  const auto suffix = before.rfind(uds_suffix);
  const bool expected = suffix != std::string::npos;
  if (expected)
    before.erase(suffix);
  auto result = to_->connect(before);
  if (result.state != connection::connected || to_->protocol().find("CAN") == std::string::npos)
    return result;
  for (const auto& x : result.units) {
    if (is_uds_greeting(x.message))
      speaks_ = true;
    if (speaks_ || (!x.message.empty() && x.message[0] == 0x41))
      return result;
  }
  const auto language = find_language(expected);
  return language.state == connection::connected ? result : language;
}

answers uds_channel::find_language(bool expected) {
  const bytes classic{0x01, 0x00};
  for (const auto& message : expected ? std::vector{uds_greeting, classic} : std::vector{classic, uds_greeting}) {
    const auto result = to_->ask({message, {}, {}, 1});
    if (result.state != connection::connected)
      return result;
    for (const auto& x : result.units) {
      speaks_ = is_uds_greeting(x.message);
      if (speaks_ || (!x.message.empty() && x.message[0] == 0x41))
        return {};
    }
  }
  return {};
}

answers uds_channel::ask(const question& x) {
  if (!speaks_ || x.header || x.message.empty() || x.message[0] > last_classic_service)
    return to_->ask(x);
  if (x.message[0] == frames_service)
    return ask_frames(x);
  std::map<uint32_t, std::vector<bytes>> said;
  auto unreadable = false;
  for (auto& message : uds_questions(x.message)) {
    auto result = to_->ask({std::move(message), x.unit, x.limit, x.expected});
    if (result.state != connection::connected)
      return result;
    unreadable = unreadable || result.unreadable;
    for (auto& unit : result.units)
      said[unit.unit].push_back(std::move(unit.message));
  }
  answers result;
  result.unreadable = unreadable;
  for (const auto& [unit, messages] : said)
    if (auto message = classic_answer(x.message, messages); !message.empty())
      result.units.push_back({unit, std::move(message)});
  return result;
}

// A vehicle's frames are read when somebody asks for the code of the first, which everybody does before the rest.
answers uds_channel::ask_frames(const question& x) {
  const bytes begin{frames_service, 0x02, 0x00};
  if (x.message == begin)
    if (auto read = read_frames(x); read.state != connection::connected)
      return read;
  answers result;
  for (const auto& [unit, frames] : frames_) {
    if ((x.unit && *x.unit != unit) || x.message.size() != begin.size())
      continue;
    if (x.message[2] < frames.size()) {
      if (auto message = classic_frame_answer(x.message, frames[x.message[2]]); !message.empty())
        result.units.push_back({unit, std::move(message)});
    } else if (x.message == begin) {
      result.units.push_back({unit, {0x42, 0x02, 0x00, 0x00, 0x00}}); // it has no codes, and so no frames
    }
  }
  return result;
}

answers uds_channel::read_frames(const question& x) {
  frames_.clear();
  auto said = to_->ask({uds_questions({0x03}).front(), x.unit, x.limit, x.expected});
  for (const auto& unit : said.units) {
    const auto codes = uds_codes_of(unit.message);
    if (!codes)
      continue;
    std::vector<uds_frame> frames;
    for (const auto& code : *codes) {
      if (frames.size() == most_uds_frames)
        break;
      auto stored = to_->ask({uds_frame_question(code), unit.unit, {}, 1});
      if (stored.state != connection::connected)
        return stored;
      for (const auto& y : stored.units)
        if (auto frame = uds_frame_of(y.message))
          frames.push_back(std::move(*frame));
    }
    if (!frames.empty() || codes->empty())
      frames_[unit.unit] = std::move(frames);
  }
  return said;
}

} // namespace

std::unique_ptr<channel> with_uds(std::unique_ptr<channel> to) { return std::make_unique<uds_channel>(std::move(to)); }

} // namespace overwatch::vehicles
