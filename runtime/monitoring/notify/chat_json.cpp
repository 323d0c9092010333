#include "runtime/monitoring/notify/chat_json.hpp"

#include "config/text/encoding.hpp"
#include "config/text/json.hpp"
#include "runtime/monitoring/notify/sentences.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <cstdlib>

namespace overwatch {

namespace {

namespace json = boost::json;

// Characters, as the programs document them. Bytes are never fewer.
constexpr size_t ntfy_message = 3'700; // of 4,096: with every byte escaped, the JSON must stay below twice that
constexpr size_t ntfy_title = 250;
constexpr size_t slack_header = 150;
constexpr size_t slack_section = 3'000;
constexpr size_t discord_title = 256;
constexpr size_t discord_description = 4'096;
constexpr size_t teams_message = 28'000; // in all, with a frame around each line
constexpr size_t teams_text = 16'000;
constexpr size_t telegram_text = 4'096;
constexpr size_t telegram_title = 250;

template <class Value>
Value by_urgency(const alert_message& x, Value resolved, Value warning, Value critical) {
  const auto level = urgency_of(x);
  return level == urgency::critical ? critical : level == urgency::warning ? warning : resolved;
}

/// `text` with `escape(character)` for each, cut between two of them.
template <class Escape>
std::string escaped(std::string_view text, size_t limit, Escape escape) {
  constexpr std::string_view ellipsis = "…";
  std::string result;
  size_t good = 0; // up to here there is room for the ellipsis
  while (!text.empty()) {
    auto size = std::max<size_t>(character_size(text), 1);
    result += escape(text.substr(0, size));
    if (result.size() > limit)
      return result.substr(0, good) + std::string{ellipsis};
    if (result.size() + ellipsis.size() <= limit)
      good = result.size();
    text.remove_prefix(size);
  }
  return result;
}

/// Slack reads these three in every text.
std::string for_slack(std::string_view text, size_t limit) {
  return escaped(text, limit, [](std::string_view c) -> std::string {
    return c == "&" ? "&amp;" : c == "<" ? "&lt;" : c == ">" ? "&gt;" : std::string{c};
  });
}

/// A backslash takes the meaning of any sign of Markdown away.
std::string for_discord(std::string_view text, size_t limit) {
  return escaped(text, limit, [](std::string_view c) {
    return (c.size() == 1 && std::string_view{"\\*_~`|>#+-<[]()@:"}.find(c) != std::string_view::npos ? "\\" : "") +
           std::string{c};
  });
}

/// The message's text within `limit` after `escape`. Whole alerts are left out, so that the line that counts them
/// stays.
std::string fitted_text(const alert_message& x, size_t limit, std::string (*escape)(std::string_view, size_t)) {
  auto budget = limit;
  while (budget > limit / 8 && escape(text_of(x, budget), SIZE_MAX).size() > limit)
    budget -= budget / 8;
  return escape(text_of(x, budget), limit);
}

/// Discord does not recognize a link with backslashes in it.
std::string discord_text(const alert_message& x) {
  auto result = fitted_text(x, discord_description, for_discord);
  for (const auto& alert : x.alerts) {
    const auto link = link_of(alert, x.web_ui);
    const auto as_text = '\n' + for_discord(link, SIZE_MAX);
    if (const auto at = result.find(as_text); !link.empty() && at != std::string::npos)
      result.replace(at, as_text.size(), '\n' + link);
  }
  return result;
}

json::object plain_text(std::string text) {
  return {{"type", "plain_text"}, {"text", std::move(text)}, {"emoji", false}};
}

/// A text that Teams takes as it is, unlike that of a `TextBlock`. Only the title has a colour.
json::object teams_line(std::string_view text, const char* title_color = nullptr) {
  const auto is_title = title_color != nullptr;
  json::object run{{"type", "TextRun"}, {"text", json::string_view{text.data(), text.size()}}};
  if (is_title) {
    run["weight"] = "Bolder";
    run["size"] = "Medium";
    run["color"] = title_color;
  }
  return {{"type", "RichTextBlock"}, {"spacing", is_title ? "Default" : "Small"}, {"inlines", json::array{run}}};
}

std::string teams_card(const alert_message& x, size_t limit) {
  json::array lines{teams_line(title_of(x), by_urgency(x, "Good", "Warning", "Attention"))};
  auto text = text_of(x, limit);
  for (std::string_view rest = text; !rest.empty();) {
    auto line = rest.substr(0, rest.find('\n'));
    if (!line.empty())
      lines.push_back(teams_line(line));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
  json::object card{{"$schema", "http://adaptivecards.io/schemas/adaptive-card.json"},
                    {"type", "AdaptiveCard"},
                    {"version", "1.4"},
                    {"body", std::move(lines)}};
  json::object attachment{
    {"contentType", "application/vnd.microsoft.card.adaptive"}, {"contentUrl", nullptr}, {"content", std::move(card)}};
  return json_of(json::object{{"type", "message"}, {"attachments", json::array{std::move(attachment)}}});
}

} // namespace

std::string ntfy_body(const alert_message& x, const std::string& topic) {
  return json_of(json::object{
    {"topic", topic},
    {"title", shortened(title_of(x), ntfy_title)},
    {"message", text_of(x, ntfy_message)},
    {"priority", x.trial ? 3 : by_urgency(x, 3, 4, 5)},
    {"tags", json::array{by_urgency(x, "white_check_mark", "warning", "rotating_light")}},
  });
}

std::string slack_body(const alert_message& x) {
  auto title = title_of(x);
  json::array blocks;
  blocks.push_back(json::object{{"type", "header"}, {"text", plain_text(for_slack(title, slack_header))}});
  blocks.push_back(json::object{{"type", "section"}, {"text", plain_text(fitted_text(x, slack_section, for_slack))}});
  // The first is what a phone shows of it.
  return json_of(
    json::object{{"text", for_slack(title, slack_section)}, {"mrkdwn", false}, {"blocks", std::move(blocks)}});
}

std::string discord_body(const alert_message& x) {
  constexpr int red = 0xD92D20;
  constexpr int orange = 0xF79009;
  constexpr int green = 0x12B76A;
  json::object embed{{"title", for_discord(title_of(x), discord_title)},
                     {"description", discord_text(x)},
                     {"color", by_urgency(x, green, orange, red)}};
  return json_of(json::object{{"embeds", json::array{std::move(embed)}},
                              {"allowed_mentions", json::object{{"parse", json::array{}}}}});
}

std::string teams_body(const alert_message& x) {
  auto limit = teams_text;
  auto body = teams_card(x, limit);
  while (body.size() > teams_message && limit > 0) { // many short lines: the frames are longer than the text
    limit /= 2;
    body = teams_card(x, limit);
  }
  return body;
}

// Without `parse_mode`, Telegram takes the text as it is.
std::string telegram_body(const alert_message& x, const std::string& chat) {
  const auto title = shortened(title_of(x), telegram_title) + "\n\n";
  const auto colon = chat.find(':');
  json::object body{{"chat_id", chat.substr(0, colon)},
                    {"text", shortened(title + text_of(x, telegram_text - title.size()), telegram_text)},
                    {"link_preview_options", json::object{{"is_disabled", true}}}};
  if (colon != std::string::npos)
    body["message_thread_id"] = std::strtoll(chat.c_str() + colon + 1, nullptr, 10);
  return json_of(body);
}

} // namespace overwatch
