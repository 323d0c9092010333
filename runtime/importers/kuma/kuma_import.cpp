#include "runtime/importers/kuma/kuma_import.hpp"

#include "config/monitors/alert_selectors.hpp"
#include "config/text/strings.hpp"
#include "messages/front_bytes.hpp"
#include "messages/monitor.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "runtime/importers/kuma/kuma_checks.hpp"
#include "runtime/importers/kuma/kuma_receivers.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <set>

namespace overwatch::cli {

namespace {

// Below the node's limits, with room for a number that makes a name unique.
constexpr size_t kuma_monitor_name_bytes = 200;
constexpr size_t kuma_receiver_name_bytes = 50;
constexpr size_t kuma_text_bytes = 4'096;
constexpr size_t most_kuma_receivers = 50;

/// Kuma's names need not be unique, and may have any character.
class kuma_names {
public:
  kuma_names(size_t max_bytes, std::set<std::string> taken) : max_bytes_{max_bytes}, taken_{std::move(taken)} {}

  std::string take(const kuma_row& x) {
    std::string name{front_bytes(x.trimmed("name"), max_bytes_)};
    std::ranges::replace_if(
      name, [](unsigned char c) { return c < ' ' || c == 0x7F || c == '/'; }, '-');
    const auto stem = name.find_first_not_of('.') == std::string::npos ? "kuma" : name;
    name = stem;
    for (auto number = 2; !taken_.insert(name).second; ++number)
      name = stem + '-' + std::to_string(number);
    return name;
  }

private:
  size_t max_bytes_;
  std::set<std::string> taken_;
};

std::string kuma_subject(const char* noun, const kuma_row& x, const char* column = "name") {
  return std::string{noun} + " \"" + x.text(column) + '"';
}

using kuma_links = std::map<std::string, std::vector<const kuma_row*>>;

kuma_links kuma_rows_by(const std::vector<kuma_row>& rows, const char* column) {
  kuma_links result;
  for (const auto& row : rows)
    result[row.text(column)].push_back(&row);
  return result;
}

class kuma_conversion {
public:
  explicit kuma_conversion(const kuma_database& database)
    : database_{database}, monitors_{kuma_rows_by(database.monitors, "id")}, tags_{kuma_rows_by(database.tags, "id")},
      groups_{kuma_rows_by(database.groups, "id")}, tags_of_{kuma_rows_by(database.monitor_tags, "monitor_id")},
      groups_of_{kuma_rows_by(database.monitor_groups, "monitor_id")},
      channels_of_{kuma_rows_by(database.monitor_notifications, "monitor_id")} {}

  kuma_definitions run() {
    choose_status_page();
    for (const auto& row : database_.notifications)
      convert_one(kuma_subject("notification", row), [&](auto& changes) { add_receiver(row, changes); });
    for (const auto& row : database_.monitors)
      convert_one(kuma_subject("monitor", row), [&](auto& changes) { add_monitor(row, changes); });
    for (const auto& row : database_.maintenances)
      if (row.is_set("active"))
        out_.omissions.push_back({kuma_subject("maintenance", row, "title"), "add it with `overwatch silence add`"});
    return std::move(out_);
  }

private:
  template <class Convert>
  void convert_one(const std::string& subject, Convert convert) {
    try {
      std::vector<std::string> changes;
      convert(changes);
      for (auto& message : changes)
        out_.changes.push_back({subject, std::move(message)});
    } catch (const kuma_omission& why) {
      out_.omissions.push_back({subject, why.what()});
    }
  }

  // Overwatch has one page. Merging several would show the services of one audience to another.
  void choose_status_page() {
    for (const auto& page : database_.status_pages) {
      const auto subject = kuma_subject("status page", page, "title");
      if (!page.is_set("published") || !page.text("password").empty()) {
        out_.omissions.push_back({subject, "it is not public"});
      } else if (!page_id_.empty()) {
        out_.omissions.push_back({subject, "a cluster has one status page; set public-name on its monitors"});
      } else {
        page_id_ = page.text("id");
        out_.changes.push_back({subject, "its monitors are published at /status, without its texts and incidents"});
      }
    }
  }

  // The monitor and the groups above it. A group fails with its members, so its channels are theirs too.
  std::vector<const kuma_row*> with_parents(const kuma_row& monitor) {
    std::vector<const kuma_row*> result{&monitor};
    for (auto parent = monitors_.find(monitor.text("parent"));
         parent != monitors_.end() && std::count(result.begin(), result.end(), parent->second.front()) == 0;
         parent = monitors_.find(result.back()->text("parent")))
      result.push_back(parent->second.front());
    return result;
  }

  std::set<std::string> channel_ids(const kuma_row& monitor) {
    std::set<std::string> result;
    for (const auto* row : with_parents(monitor))
      for (const auto* link : channels_of_[row->text("id")])
        result.insert(link->text("notification_id"));
    return result;
  }

  // A default channel that all monitors use gets every alert. Any other selects its monitors by a tag.
  void add_receiver(const kuma_row& row, std::vector<std::string>& changes) {
    if (out_.receivers.size() >= most_kuma_receivers)
      throw kuma_omission{"a cluster has at most " + std::to_string(most_kuma_receivers) + " managed receivers"};
    const auto converted = convert_kuma_channel(row, changes);
    const auto name = receiver_names_.take(row);
    boost::json::object entry{{"name", name}, {"kind", converted.at("kind")}, {"options", converted.at("options")}};
    const auto id = row.text("id");
    auto& tag = receiver_tags_[id];
    if (!row.is_set("is_default") || !std::ranges::all_of(database_.monitors, [&](auto& x) {
          return x.text("type") == "group" || channel_ids(x).count(id) > 0;
        })) {
      tag = "notify:" + as_tag(name) + (as_tag(name) == name ? "" : '-' + id);
      entry["options"].as_object()["tags"] = to_array({tag});
      changes.push_back("it gets only the alerts of monitors with the tag \"" + tag + '"');
    }
    if (name != row.text("name"))
      changes.push_back("its name is \"" + name + '"');
    changes.emplace_back("alerts are collected before they are sent; see the options group-wait and group-interval");
    out_.receivers.emplace_back(std::move(entry));
  }

  void add_monitor(const kuma_row& row, std::vector<std::string>& changes) {
    if (row.text("type") == "group" && !row.is_set("upside_down")) {
      changes.emplace_back(section_of(row) != nullptr
                             ? "the group is now a tag of its members, which get its notifications and "
                               "its place on the status page"
                             : "the group is now a tag of its members, which get its notifications");
      return;
    }
    if (out_.monitors.size() + built_in_.size() >= max_monitors)
      throw kuma_omission{"a cluster has at most " + std::to_string(max_monitors) + " monitors"};
    const auto check = convert_kuma_check(row, database_, changes);
    const auto tags = tags_for(row, changes);
    const auto name = monitor_names_.take(row);
    if (name != row.text("name"))
      changes.push_back("its name is \"" + name + '"');
    boost::json::object entry{{"name", name}};
    entry.insert(check.begin(), check.end());
    if (!tags.empty())
      entry["options"].as_object()["tags"] = tags;
    publish(row, entry["options"].as_object());
    auto description = row.text("description");
    if (check.at("kind") != "service" && check.at("kind") != "heartbeat") // their messages name only the target
      description = name + (description.empty() ? "" : ": ") + description;
    if (!description.empty())
      entry["description"] = std::string{front_bytes(description, kuma_text_bytes)};
    if (description.size() > kuma_text_bytes)
      changes.emplace_back("its description is cut at 4 KiB");
    const auto family = with_parents(row);
    if (std::ranges::any_of(family, [](const kuma_row* x) { return !x->is_set("active"); }))
      entry["paused"] = true;
    out_.monitors.emplace_back(std::move(entry));
  }

  std::string tags_for(const kuma_row& monitor, std::vector<std::string>& changes) {
    std::set<std::string> tags;
    const auto channels = channel_ids(monitor);
    auto is_notified = channels.empty(); // as in Kuma
    for (const auto& id : channels)
      if (const auto found = receiver_tags_.find(id); found != receiver_tags_.end()) {
        is_notified = true;
        tags.insert(found->second);
      }
    if (!is_notified)
      changes.emplace_back("none of its notifications was imported, so nobody is notified");
    for (const auto* link : tags_of_[monitor.text("id")])
      for (const auto* tag : tags_[link->text("tag_id")])
        tags.insert(
          as_tag(tag->trimmed("name") + (link->trimmed("value").empty() ? "" : ':' + link->trimmed("value"))));
    for (const auto* row : with_parents(monitor))
      if (row != &monitor)
        tags.insert(as_tag(row->trimmed("name")));
    tags.erase("");
    auto result = strings::join({tags.begin(), tags.end()}, ",");
    if (result.size() > kuma_text_bytes)
      throw kuma_omission{"its tags have more than 4 KiB"};
    return result;
  }

  // The monitor's section of the status page; null: it is not on the page.
  const kuma_row* section_of(const kuma_row& monitor) {
    for (const auto* link : groups_of_[monitor.text("id")])
      for (const auto* group : groups_[link->text("group_id")])
        if (!page_id_.empty() && group->text("status_page_id") == page_id_ && group->is_set("public"))
          return group;
    return nullptr;
  }

  // A member of a published group was not visible itself, so its own name stays private.
  void publish(const kuma_row& monitor, boost::json::object& options) {
    for (const auto* row : with_parents(monitor))
      if (const auto* section = section_of(*row)) {
        options["public-name"] = std::string{front_bytes(row->trimmed("name"), kuma_monitor_name_bytes)};
        options["public-group"] = std::string{front_bytes(section->trimmed("name"), kuma_monitor_name_bytes)};
        return;
      }
  }

  const kuma_database& database_;
  kuma_links monitors_, tags_, groups_;          // by id
  kuma_links tags_of_, groups_of_, channels_of_; // by monitor
  const std::set<std::string> built_in_{"system", "disk", "node", "task_queue"};
  kuma_names monitor_names_{kuma_monitor_name_bytes, built_in_};
  kuma_names receiver_names_{kuma_receiver_name_bytes, {}};
  std::map<std::string, std::string> receiver_tags_; // of the imported channels, by id; empty: it gets every alert
  std::string page_id_;
  kuma_definitions out_;
};

} // namespace

kuma_definitions convert_kuma_database(const kuma_database& database) { return kuma_conversion{database}.run(); }

} // namespace overwatch::cli
