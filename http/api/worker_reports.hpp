#pragma once

#include "http/json/json_reader.hpp"
#include "http/transport/response.hpp"
#include "messages/worker.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reads the heartbeats and outcomes of attached workers. Each item is validated alone, and diagnostics (progress,
/// messages, log lines) are repaired instead of refused, so that one handler cannot void the report of another.
namespace overwatch::http {

/// One item of a request. `id` is nil, or `fence.attempt` is 0, if it could not be read.
struct listed_attempt {
  task_id id;
  fencing_token fence;
  std::optional<problem> error; ///< why it is not passed on

  bool is_named() const { return !id.is_nil() && fence.attempt != 0; }
};

/// Both vectors have one element for each item of the request.
template <class Item>
struct attempt_list {
  std::vector<listed_attempt> listed;
  std::vector<Item> items;

  /// Moves the items without an error out.
  std::vector<Item> take_valid() {
    std::vector<Item> valid;
    valid.reserve(items.size());
    for (size_t i = 0; i < items.size(); ++i)
      if (!listed[i].error)
        valid.push_back(std::move(items[i]));
    items.clear();
    return valid;
  }
};

template <class Item>
struct attempt_list_format {
  size_t max_items = 0;
  listed_attempt (*listing_of)(const Item&) = nullptr;
  void (*check)(const Item&, const place&, error_list&) = nullptr; ///< for an otherwise valid item; may be null
};

/// Reports to `in.errors` only if the value is no array, or too long. The errors of an item go to `out.listed`.
template <class Item, size_t N>
void read_attempt_list(const input& in, const attempt_list_format<Item>& format,
                       const std::array<field_rule<Item>, N>& rules, attempt_list<Item>& out) {
  const auto* array = in.value.if_array();
  if (array == nullptr || array->size() > format.max_items) {
    in.refuse("an array of at most " + std::to_string(format.max_items) + " attempts");
    return;
  }
  out.items.reserve(array->size());
  out.listed.reserve(array->size());
  size_t refused = 0;
  for (size_t i = 0; i < array->size(); ++i) {
    auto at = in.at.child(i);
    auto errors = error_list::for_entry(refused);
    auto& item = out.items.emplace_back();
    read_object({(*array)[i], at, errors}, rules, item);
    const bool has_valid_fields = errors.empty();
    auto& listed = out.listed.emplace_back(format.listing_of(item));
    if (has_valid_fields && listed.id.is_nil())
      refuse_missing(at, errors, "id");
    if (has_valid_fields && listed.fence.attempt == 0)
      refuse_missing(at, errors, "token");
    if (errors.empty() && format.check != nullptr)
      format.check(item, at, errors);
    if (!errors.empty()) {
      listed.error = to_problem(errors);
      ++refused;
    }
  }
}

void read_claimed_id(const input& in, task_id& out);
void read_attempt_token(const input& in, fencing_token& out);

/// These two refuse nothing: any value becomes text of at most `task_limits::message_bytes`; seconds that are no
/// positive number are ignored.
void read_diagnostic(const input& in, std::string& out);
void read_execution_time(const input& in, std::chrono::microseconds& out);

void read_heartbeats(const input& in, attempt_list<attempt_beat>& out);
void read_outcomes(const input& in, attempt_list<worker_outcome>& out);

/// Parses a request. What JSON encoders commonly emit although it is invalid or too deep (NaN, Infinity, lone
/// surrogates, bytes that are not UTF-8) is replaced. A completed attempt whose `result` was affected becomes a final
/// failure. The tree uses the storage of `out`.
std::optional<syntax_error> parse_worker_report(std::string_view text, json::value& out);

std::string token_of(const fencing_token& fence);

} // namespace overwatch::http
