#include "http/json/receiver_json.hpp"

#include "config/settings/managed_receiver.hpp"
#include "config/settings/value_lists.hpp"
#include "http/json/described_json.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>
#include <set>

namespace overwatch::http {

namespace {

void refuse_unquoted(const input& in, const std::string& expected) {
  in.errors.add(in.at, "value_error", "expected " + expected);
}

void read_receiver_option(const input& in, const std::string& name, std::string& out) {
  const auto* list = in.value.if_array();
  const auto is_list = receiver_option_entries(name, {}).has_value();
  if (list != nullptr && is_list && std::ranges::all_of(*list, [](auto& x) { return if_text(x).has_value(); })) {
    std::vector<std::string> entries;
    for (const auto& entry : *list)
      entries.emplace_back(*if_text(entry));
    out = list_text(entries);
  } else if (const auto text = if_text(in.value)) {
    out = *text;
  } else if (in.value.is_structured()) {
    refuse_unquoted(in, is_list ? "an array of strings" : "a string; a header is an option of its own, header.NAME");
  } else if (!in.value.is_null()) {
    out = json_of(in.value);
  }
}

void read_receiver_options(const input& in, put_receiver_request& x) {
  const auto* members = in.value.if_object();
  if (members == nullptr || members->size() > max_receiver_options)
    return refuse_unquoted(in, "an object with at most " + std::to_string(max_receiver_options) + " members");
  for (const auto& member : *members) {
    const std::string name{member.key().data(), member.key().size()};
    read_receiver_option({member.value(), in.at.child(name), in.errors}, name, x.options[name]);
  }
}

constexpr std::array<field_rule<put_receiver_request>, 1> own_receiver_members{{{"options", read_receiver_options}}};

std::vector<std::string> strings_of_views(const std::vector<std::string_view>& x) { return {x.begin(), x.end()}; }

} // namespace

void read_receiver(const json::value& body, put_receiver_request& out, error_list& errors) {
  const place root;
  if (!body.is_object())
    return refuse_unquoted({body, root, errors}, "an object");
  read_fields({body, root, errors}, {{fields::receiver_change_fields(), out}}, now(), {own_receiver_members, out});
  if (!out.is_partial && !body.get_object().contains("kind"))
    refuse_missing(root, errors, "kind");
}

void add_receiver(object_writer& json, const receiver_record& x, shown_receiver_part part, bool is_known) {
  const auto is_paused = x.pause != receiver_pause::none;
  add_fields(json, fields::receiver_state_fields(), x);
  json.text("status", !is_known ? "unknown" : is_paused ? "paused" : x.failing_since ? "failing" : "ok");
  json::object options;
  for (const auto& [name, text] : x.options)
    if (part == shown_receiver_part::all_options || is_routing_option(name)) {
      const auto entries = receiver_option_entries(name, text);
      options[name] = entries ? json::value_from(*entries) : json::value_from(text);
    }
  json.raw("options", json_of(options));
}

std::string receiver_options_json() {
  std::string out;
  object_writer json{out};
  json.texts("kinds", strings_of_views(receiver_kind_names()));
  auto& list = json.member("options");
  append_array(list, managed_receiver_fields(), [&list](const receiver_field& x) {
    object_writer{list}
      .text("name", x.name)
      .text("type", x.type)
      .boolean("secret", x.secret)
      .boolean("routing", is_routing_option(x.name))
      .text("default", x.default_text)
      .texts("choices", strings_of_views(x.choices))
      .texts("kinds", strings_of_views(x.kinds))
      .text("description", x.meaning)
      .close();
  });
  json.close();
  return out;
}

std::string receiver_differences_json(const receiver_files_reply& x) {
  auto servers = x.servers;
  std::ranges::sort(servers, [](const auto& a, const auto& b) { return a.node < b.node; });
  std::set<std::string> settings;
  json::array names;
  for (const auto& server : servers) {
    names.emplace_back(server.node);
    for (const auto& one : server.fingerprints)
      settings.insert(one.first);
  }
  json::array differences;
  for (const auto& setting : settings) {
    std::vector<std::string> values; // in the order of the servers, so that the groups reveal nothing about them
    std::vector<std::vector<std::string>> groups;
    std::vector<std::string> missing;
    for (const auto& server : servers)
      if (const auto found = server.fingerprints.find(setting); found == server.fingerprints.end()) {
        missing.push_back(server.node);
      } else if (const auto same = std::ranges::find(values, found->second); same != values.end()) {
        groups[static_cast<size_t>(same - values.begin())].push_back(server.node);
      } else {
        values.push_back(found->second);
        groups.emplace_back(1, server.node);
      }
    if (groups.size() > 1 || !missing.empty())
      differences.push_back(json::object{
        {"setting", setting}, {"groups", json::value_from(groups)}, {"missing_on", json::value_from(missing)}});
  }
  return json_of(json::object{{"servers", std::move(names)}, {"differences", std::move(differences)}});
}

} // namespace overwatch::http
