#include "actors/state/lifecycle/displaced_keys.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "config/text/percent.hpp"

#include <format>
#include <utility>

namespace overwatch {

void displaced_keys::add(const std::string& key, const std::string& value, bool is_removed) {
  if (lines_.size() == max_keys) {
    ++unnamed_;
    return;
  }
  auto message = std::format("rollback: {} the KV key {}", is_removed ? "removed" : "overwrote", key);
  std::string data = R"({"key":)";
  append_quoted(data, key);
  if (value_bytes_ + value.size() > max_value_bytes) {
    message += std::format("; its value of {} bytes is not kept", value.size());
  } else {
    value_bytes_ += value.size();
    const auto is_text = is_utf8(value);
    append_quoted(data += is_text ? R"(,"value":)" : R"(,"percent_encoded_value":)",
                  is_text ? value : percent_encode(value));
  }
  lines_.push_back({time_, log_level::info, 0, attempt_, std::move(message), data + '}'});
}

std::vector<log_entry> displaced_keys::take_lines() {
  if (unnamed_ > 0)
    lines_.push_back(
      {time_, log_level::warning, 0, attempt_, std::format("rollback: displaced {} more KV keys", unnamed_), {}});
  return std::move(lines_);
}

} // namespace overwatch
