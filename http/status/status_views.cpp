#include "http/status/status_views.hpp"

#include "config/text/encoding.hpp"
#include "http/json/described_json.hpp"
#include "http/json/gate_windows.hpp"
#include "http/json/json_text.hpp"
#include "http/json/time_text.hpp"
#include "http/status/public_status.hpp"
#include "messages/fields/tables.hpp"
#include "messages/gate.hpp"
#include "messages/time.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <vector>

namespace overwatch::http {

namespace {

struct public_state_look {
  const char* label;
  const char* headline;
  const char* badge_color;
};

const public_state_look& look_of_state(public_state x) {
  static constexpr std::array<public_state_look, public_state_names.size()> looks{{
    {"Operational", "All services are operational", "#1a7f37"},
    {"Maintenance", "Maintenance is in progress", "#0969da"},
    {"Unknown", "Status unknown", "#656d76"},
    {"Degraded", "Some services are degraded", "#9a6700"},
    {"Outage", "Some services are down", "#cf222e"},
  }};
  return looks[static_cast<size_t>(x)];
}

// Escapes text for HTML and XML. Characters that XML forbids become spaces.
std::string markup_text(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const auto size = character_size(text);
    const auto c = text.substr(0, std::max<size_t>(size, 1));
    if (size == 0 || c < " " || c == "\xEF\xBF\xBE" || c == "\xEF\xBF\xBF")
      out += ' ';
    else if (c.find_first_of("&<>\"'") != std::string_view::npos)
      out += "&#" + std::to_string(static_cast<int>(c.front())) + ';';
    else
      out += c;
    text.remove_prefix(c.size());
  }
  return out;
}

std::string two_digit_text(int64_t x) { return (x < 10 ? "0" : "") + std::to_string(x); }

std::string uptime_percent_text(std::optional<double> x) {
  if (!x)
    return "no data";
  const auto hundredths = std::llround(*x * 100);
  return std::to_string(hundredths / 100) + '.' + two_digit_text(hundredths % 100) + '%';
}

// The script replaces the text with the visitor's local time.
std::string time_element(timestamp x) {
  const auto text = to_text(x);
  return "<time datetime=\"" + text.substr(0, 19) + "Z\">" + text.substr(0, 10) + ' ' + text.substr(11, 5) +
         " UTC</time>";
}

std::string state_element(const std::string& tag, public_state state, const char* text) {
  return '<' + tag + " class=\"state " + std::string{name_of(state)} + "\">" + text + "</" + tag + '>';
}

std::string recurring_hours_text(const time_window& x) {
  constexpr std::array weekdays{"Mon ", "Tue ", "Wed ", "Thu ", "Fri ", "Sat ", "Sun "};
  std::string out;
  for (size_t day = 0; day < weekdays.size(); ++day)
    if ((x.days & (1U << day)) != 0)
      out += weekdays[day];
  return (x.days == time_window{}.days ? "Daily " : out) + time_of_day_text(x.from) + " to " + time_of_day_text(x.to);
}

std::string incident_item(const public_service& x) {
  return "<li><div><h3>" + markup_text(x.group.empty() ? x.name : x.group + ": " + x.name) + "</h3>" +
         state_element("span", x.state, look_of_state(x.state).label) + "</div>" +
         (x.since ? "<p>Since " + time_element(*x.since) + "</p>" : "") + "</li>";
}

std::string maintenance_item(const public_maintenance& x) {
  auto out = "<li><div><h3>" + markup_text(x.message.empty() ? "Maintenance" : x.message) +
             "</h3><span class=\"maintenance\">" + (x.active ? "In progress" : "Planned") + "</span></div><p>Affects ";
  for (const auto& name : x.services)
    out += (&name == x.services.data() ? "" : ", ") + markup_text(name);
  out += "</p><p>From " + time_element(x.starts_at) + (x.ends_at ? " until " + time_element(*x.ends_at) : "") + "</p>";
  for (const auto& window : x.hours)
    out += "<p>" + recurring_hours_text(window) + " (" + markup_text(x.time_zone) + ")</p>";
  return out + "</li>";
}

public_state state_of_day(const public_day& x) {
  if (!x.uptime)
    return public_state::unknown;
  if (*x.uptime >= 100)
    return public_state::operational;
  return *x.uptime >= 99 ? public_state::degraded : public_state::outage;
}

std::string service_item(const public_service& x) {
  auto out = "<li><div><h3>" + markup_text(x.name) + "</h3>" +
             state_element("span", x.state, look_of_state(x.state).label) + "</div>";
  if (x.days.empty())
    return out + "<p>Uptime history is unavailable.</p></li>";
  out += R"(<div class="bars" role="img" aria-label="Daily uptime">)";
  for (const auto& day : x.days)
    out += "<i class=\"" + std::string{name_of(state_of_day(day))} + "\" title=\"" + to_text(day.start).substr(0, 10) +
           ": " + uptime_percent_text(day.uptime) + "\"></i>";
  return out + "</div><div><p>Last " + std::to_string(x.days.size()) +
         " days</p><p>Uptime: " + uptime_percent_text(x.uptime) + "</p></div></li>";
}

std::string status_section(const std::string& id, const char* title, const std::string& items) {
  return items.empty() ? "" : "<section id=\"" + id + "\"><h2>" + title + "</h2><ul>" + items + "</ul></section>";
}

// The services without a group come first. A group's heading has the highest state of its services.
std::string service_sections(const std::vector<public_service>& services) {
  std::map<std::string_view, std::pair<public_state, std::string>> groups;
  for (const auto& one : services) {
    auto& [state, items] = groups[one.group];
    state = std::max(state, one.state);
    items += service_item(one);
  }
  std::string out;
  for (const auto& [name, group] : groups) {
    const auto& [state, items] = group;
    out += name.empty()
             ? status_section("services", "Services", items)
             : "<section class=\"group\"><header><h2>" + markup_text(name) + "</h2>" +
                 state_element("span", state, look_of_state(state).label) + "</header><ul>" + items + "</ul></section>";
  }
  return out;
}

void add_uptime_member(object_writer& json, std::optional<double> percent) {
  if (percent)
    json.number("uptime", *percent);
  else
    json.null("uptime");
}

void append_public_service(std::string& out, const public_service& x) {
  object_writer json{out};
  json.text("name", x.name).text_or_null("group", x.group).text("status", name_of(x.state));
  add_uptime_member(json, x.uptime);
  append_array(json.member("days"), x.days, [&out](const public_day& day) {
    object_writer entry{out};
    add_uptime_member(entry.text("date", to_text(day.start).substr(0, 10)), day.uptime);
    entry.close();
  });
  json.close();
}

void append_public_maintenance(std::string& out, const public_maintenance& x) {
  object_writer json{out};
  json.text("message", x.message)
    .texts("services", x.services)
    .boolean("active", x.active)
    .time("starts_at", x.starts_at)
    .time("ends_at", x.ends_at);
  append_fields(json.member("hours"), fields::window_fields(), x.hours);
  json.text("time_zone", x.time_zone).close();
}

// `textLength` fits the text into the estimated width, whatever the font is.
std::string badge_part(size_t left, size_t width, const char* color, const std::string& text) {
  return "<rect x=\"" + std::to_string(left) + "\" width=\"" + std::to_string(width) + R"(" height="20" fill=")" +
         color + "\"/><text x=\"" + std::to_string(left + 6) + R"(" y="14" fill="#fff" textLength=")" +
         std::to_string(width - 12) + R"(" lengthAdjust="spacingAndGlyphs">)" + text + "</text>";
}

std::string status_frame(std::string_view title, const std::string& content) {
  return R"(<!doctype html><html lang="en"><head><meta charset="utf-8"><title>)" + markup_text(title) +
         "</title>"
         R"(<meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,">)"
         R"(<link rel="stylesheet" href="status/page.css"><script defer src="status/page.js"></script>)"
         R"(<noscript><meta http-equiv="refresh" content="30"></noscript></head><body><main><h1>)" +
         markup_text(title) + "</h1>" + content + "</main></body></html>";
}

} // namespace

std::string status_html(const public_status& x, std::string_view title) {
  std::string incidents;
  std::string maintenance;
  for (const auto& one : x.services)
    if (has_incident(one))
      incidents += incident_item(one);
  for (const auto& one : x.maintenance)
    maintenance += maintenance_item(one);
  const auto state = public_state_of(x).value_or(public_state::unknown);
  return status_frame(
    title, state_element("strong", state, look_of_state(state).headline) +
             (x.services.empty() ? "<p>The current status cannot be read. This page retries automatically.</p>"
                                 : "<p>Updated " + time_element(x.updated_at) + "</p>") +
             status_section("incidents", "Current incidents", incidents) +
             status_section("maintenance", "Maintenance", maintenance) + service_sections(x.services));
}

std::string unpublished_html(std::string_view title) {
  return status_frame(title, "<p>No status page is published. A monitor appears here once it has the option "
                             "<code>public-name</code>.</p>");
}

std::string status_json(const public_status& x, std::string_view title) {
  std::vector<const public_service*> incidents;
  for (const auto& one : x.services)
    if (has_incident(one))
      incidents.push_back(&one);
  std::string out;
  object_writer json{out};
  json.text("title", title);
  json.text("status", name_of(public_state_of(x).value_or(public_state::unknown))).time("updated_at", x.updated_at);
  append_array(json.member("services"), x.services, [&out](const auto& one) { append_public_service(out, one); });
  append_array(json.member("incidents"), incidents, [&out](const public_service* one) {
    object_writer{out}.text("service", one->name).text("status", name_of(one->state)).time("since", one->since).close();
  });
  append_array(json.member("maintenance"), x.maintenance,
               [&out](const auto& one) { append_public_maintenance(out, one); });
  json.close();
  return out;
}

std::string status_badge(std::string_view label, public_state state) {
  constexpr size_t max_characters = 40;
  size_t characters = 0;
  size_t bytes = 0;
  for (; bytes < label.size() && characters < max_characters; ++characters)
    bytes += std::max<size_t>(character_size(label.substr(bytes)), 1);
  const auto left_text = markup_text(label.substr(0, bytes)) + (bytes < label.size() ? "…" : "");
  const std::string right_text{name_of(state)};
  const auto width_of = [](size_t count) { return (count * 13 / 2) + 12; };
  const auto left = width_of(characters);
  const auto right = width_of(right_text.size());
  return R"(<svg xmlns="http://www.w3.org/2000/svg" role="img" height="20" width=")" + std::to_string(left + right) +
         R"(" font-family="Verdana,DejaVu Sans,sans-serif" font-size="11"><title>)" + left_text + ": " + right_text +
         "</title>" + badge_part(0, left, "#444", left_text) +
         badge_part(left, right, look_of_state(state).badge_color, right_text) + "</svg>";
}

} // namespace overwatch::http
