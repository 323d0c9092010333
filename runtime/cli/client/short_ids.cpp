#include "runtime/cli/client/short_ids.hpp"

#include "runtime/cli/client/command.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <set>

namespace overwatch::cli {

namespace {

constexpr size_t id_length = 36;
constexpr size_t fewest_digits = 4;
constexpr size_t shortest_shown = 13; // up to there an id is the millisecond in which it was made
constexpr size_t most_candidates = 10;

// The digits at the front of an id, in lower case; nothing when `text` is none.
std::string digits_of(const std::string& text) {
  std::string result;
  for (const char c : text)
    if (std::isxdigit(static_cast<unsigned char>(c)))
      result += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    else if (c != '-')
      return {};
  return text.size() < id_length && result.size() >= fewest_digits ? result : std::string{};
}

// The greatest id that begins with these digits.
std::string last_id(std::string digits) {
  digits.resize(id_length - 4, 'f');
  for (const size_t dash : {8, 13, 18, 23})
    digits.insert(dash, 1, '-');
  return digits;
}

std::string without_dashes(std::string id) {
  id.erase(std::remove(id.begin(), id.end(), '-'), id.end());
  return id;
}

// Alerts have no name, and another word for where they are.
std::string either_of(const boost::json::value& one, std::string_view field, std::string_view other) {
  auto text = text_of(one, field);
  return text.empty() ? text_of(one, other) : text;
}

bool are_different(const std::vector<std::string>& ids, size_t length) {
  std::set<std::string> fronts;
  return std::all_of(ids.begin(), ids.end(),
                     [&](const std::string& id) { return id.empty() || fronts.insert(id.substr(0, length)).second; });
}

} // namespace

std::string whole_id(const rest_client& client, const std::string& text, const std::string& collection,
                     const std::string& query) {
  const auto digits = digits_of(text);
  if (digits.empty())
    return text;
  // Lists are sorted by id, and the cursor need not be one that exists.
  const auto content = content_of(client.request("GET", "/" + collection + "?cursor=" + last_id(digits) +
                                                          "&limit=" + std::to_string(most_candidates + 1) +
                                                          (query.empty() ? "" : "&" + query)));
  std::vector<std::string> found;
  std::string lines;
  for (const auto& one : list_of(content, collection)) {
    const auto id = text_of(one, "id");
    if (without_dashes(id).compare(0, digits.size(), digits) != 0)
      break;
    found.push_back(id);
    lines += found.size() > most_candidates
               ? "\n  and more"
               : "\n  " + printable(id) + "  " + pad(printable(either_of(one, "status", "state")), 9) + "  " +
                   printable(either_of(one, "name", "message"));
  }
  if (found.empty())
    throw command_failure{exit_code::refused, "none of the " + collection + " has an id that starts with " + text};
  if (found.size() > 1)
    throw command_failure{exit_code::usage, "several ids start with " + text + ": use a longer prefix" + lines};
  return found.front();
}

std::vector<std::string> shown_ids(const console& console, std::vector<std::string> ids) {
  if (console.width == 0)
    return ids;
  auto length = shortest_shown;
  while (length < id_length && !are_different(ids, length))
    ++length;
  for (auto& id : ids)
    id.resize(std::min(id.size(), length));
  return ids;
}

} // namespace overwatch::cli
