#include "runtime/cli/commands/definitions/apply_plan.hpp"

#include "config/text/json.hpp"
#include "messages/heartbeat.hpp"
#include "messages/task.hpp"
#include "runtime/cli/commands/definitions/gate_relations.hpp"
#include "runtime/cli/commands/definitions/node_definitions.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <ranges>

namespace overwatch::cli {

namespace {

constexpr std::string_view hidden_secret = "***";

size_t count_hidden_secrets(const boost::json::object& body) {
  const auto text = json_of(body);
  size_t count = 0;
  for (auto at = text.find(hidden_secret); at != std::string::npos;
       at = text.find(hidden_secret, at + hidden_secret.size()))
    ++count;
  return count;
}

std::string monitor_option(const boost::json::value& monitor, const char* name) {
  const auto* options = find_field(monitor, "options");
  return options == nullptr ? std::string{} : text_of(*options, name);
}

// Monitors for which this is equal compete for a resource id. Empty: it is exempt, or its target is partly hidden.
std::string monitored_target(const std::string& name, const boost::json::value& monitor) {
  const auto kind = text_of(monitor, "kind");
  const auto target = text_of(monitor, "target");
  if (kind == "heartbeat" || (kind == "custom" && monitor_option(monitor, "command").empty()))
    return kind + '\n' + (target.empty() ? name : target);
  if (kind == "custom" || target.empty() || target.contains(hidden_secret))
    return {};
  return kind + '\n' + text_of(monitor, "node") + '\n' + target;
}

bool can_share_target(const boost::json::value& monitor) {
  const auto kind = text_of(monitor, "kind");
  return kind != "heartbeat" && kind != "custom" && kind != "vehicle" && kind != "node" && kind != "task_queue";
}

class apply_planner {
public:
  apply_planner(const concurrent_client& client, bool prune) : client_{client}, node_{client}, prune_{prune} {}

  apply_plan run(const definition_files& files) {
    plan_.errors = files.errors;
    if (const auto found = files.sections.find(task_types_section); found != files.sections.end())
      plan_task_types(found->second);
    for (const auto section : definition_sections)
      if (const auto found = files.sections.find(section); found != files.sections.end())
        plan_section(section, found->second);
    plan_.changes.insert(plan_.changes.end(), deletions_.rbegin(), deletions_.rend());
    check_gate_relations(client_, node_, plan_);
    return std::move(plan_);
  }

private:
  using change_map = std::map<std::string, definition_change>;

  // What the validation of one definition yields. Definitions are validated concurrently.
  struct verdict {
    std::optional<definition_change> change;
    bool is_unchanged = false;
    std::vector<std::string> errors;
    std::vector<std::string> warnings;
  };

  void fail(const std::string& name, const std::string& message) {
    plan_.errors.push_back(wanted_->at(name).file + ": " + definition_label(section_, name) + ": " + message);
  }

  void plan_task_types(const std::map<std::string, file_definition>& wanted) {
    section_ = task_types_section;
    wanted_ = &wanted;
    const auto known = known_task_types(client_);
    for (const auto& [name, definition] : wanted) {
      if (!definition.body.empty()) {
        fail(name, R"(an entry of "task_types" has only a "name": remove its other fields)");
      } else if (known.contains(name)) {
        ++plan_.unchanged;
      } else if (name.size() > task_limits::type_bytes ||
                 name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") != std::string::npos) {
        fail(name, "/name: use 1 to 64 characters of a-z, 0-9, '_', '.', '-'");
      } else {
        new_types_.insert(name);
        plan_.changes.push_back({section_, name, {}, boost::json::object{}, {}, false, false});
      }
    }
  }

  // The query that lets the node validate a definition before the types that it names are declared.
  std::string assumed_types(const boost::json::value& x) const {
    std::string result;
    if (const auto* object = x.if_object()) {
      if (const auto type = text_of(x, "task_type"); new_types_.contains(type))
        result = "&assume_task_types=" + type;
      for (const auto& member : *object)
        if (member.key() != "payload")
          result += assumed_types(member.value());
    } else if (const auto* array = x.if_array()) {
      for (const auto& item : *array)
        result += assumed_types(item);
    }
    return result;
  }

  void plan_section(std::string_view section, const std::map<std::string, file_definition>& wanted) {
    section_ = section;
    wanted_ = &wanted;
    stored_ = node_.list(section);
    auto changes = plan_definitions();
    for (const auto& [name, stored] : stored_)
      if (is_pruned(name))
        deletions_.push_back(
          {section, name, stored.body, {}, {}, false, count_hidden_secrets(stored.body) == 0, stored.is_open});
    if (section == "monitors")
      return order_monitors(changes);
    for (auto& [name, change] : changes)
      plan_.changes.push_back(std::move(change));
  }

  bool is_pruned(const std::string& name) const {
    const auto stored = stored_.find(name);
    return prune_ && stored != stored_.end() && !stored->second.built_in && !wanted_->contains(name);
  }

  change_map plan_definitions() {
    const auto names = std::ranges::to<std::vector>(std::views::keys(*wanted_));
    std::vector<verdict> verdicts(names.size());
    for_each_concurrently(names.size(), [&](size_t i) { verdicts[i] = plan_definition(names[i]); });
    change_map changes;
    for (auto [name, x] : std::views::zip(names, verdicts)) {
      for (const auto& error : x.errors)
        fail(name, error);
      for (const auto& warning : x.warnings)
        plan_.warnings.push_back(definition_label(section_, name) + ": " + warning);
      plan_.unchanged += x.is_unchanged ? 1 : 0;
      if (x.change)
        changes.emplace(name, std::move(*x.change));
    }
    return changes;
  }

  verdict plan_definition(const std::string& name) const {
    verdict result;
    definition_change change{section_, name, {}, {}, wanted_->at(name).body};
    if (const auto stored = stored_.find(name); stored != stored_.end()) {
      change.before = stored->second.body;
      change.was_open = change.state_field().empty() ? std::nullopt : stored->second.is_open;
    }
    if (section_ == "silences" && !prepare_silence(change, result))
      return result;
    if (!repeats_stored(change) && !validate(change, result))
      return result;
    result.is_unchanged =
      !change.after || (change.before == change.after && !change.sends_secret && !switches_state(change));
    if (!result.is_unchanged)
      result.change = std::move(change);
    return result;
  }

  // Then the node need not validate it. An exported file omits the pause of what is not paused.
  bool repeats_stored(const definition_change& change) const {
    auto stored = change.before;
    if (const auto pause = pause_field_of(section_); stored && pause && !change.body.contains(pause->name))
      stored->erase(pause->name);
    return stored == change.body;
  }

  // False if there is nothing to do.
  static bool prepare_silence(definition_change& change, verdict& out) {
    if (!change.before && silence_has_ended(change.body)) {
      out.warnings.emplace_back("skipped because it has ended");
      return false;
    }
    // The default start is the current time, which would differ in every run.
    if (change.before && text_of(change.body, "starts_at").empty())
      if (const auto start = text_of(*change.before, "starts_at"); parse_api_time(start) <= now())
        change.body["starts_at"] = start;
    return true;
  }

  bool switches_state(const definition_change& change) const {
    const auto field = change.state_field();
    return !field.empty() &&
           is_true(content_of(client_.request("GET", change.path())), field) != is_true(change.body, field);
  }

  // Sets `after` and what follows from it. False if the definition is invalid.
  bool validate(definition_change& change, verdict& out) const {
    const auto reply =
      client_.send("PUT", change.path() + "?dry_run=true" + assumed_types(change.body), json_of(change.body));
    if (!reply.good()) {
      add_errors(reply, out);
      return false;
    }
    const auto record = content_of(reply);
    for (const auto& warning : list_of(record, "warnings"))
      out.warnings.push_back(text_of(warning));
    change.after = node_.body_of(section_, record);
    if (section_ == "receivers") {
      const auto hidden = count_hidden_secrets(*change.after);
      const auto hidden_before = change.before ? count_hidden_secrets(*change.before) : 0;
      change.sends_secret = hidden > count_hidden_secrets(change.body);
      change.can_undo = hidden_before == 0 || (!change.sends_secret && hidden == hidden_before);
    }
    if (section_ != "monitors")
      return true;
    const auto target = text_of(change.body, "target");
    if (target.contains(hidden_secret) && (!change.before || target != text_of(*change.before, "target"))) {
      out.errors.emplace_back(
        "/target: *** is a placeholder for a secret that this node does not have: write the secret itself");
      return false;
    }
    const auto hidden = count_hidden_secrets(*change.after);
    const auto hidden_before = change.before ? count_hidden_secrets(*change.before) : 0;
    change.sends_secret = change.body.contains("kind") && hidden > count_hidden_secrets(change.body);
    change.can_undo = hidden_before == 0 || (!change.sends_secret && hidden == hidden_before);
    if (const auto token = monitor_option(change.body, ping_token_option); !token.empty() && change.before) {
      const auto path = text_of(content_of(client_.request("GET", change.path())), "ping_path");
      if (path.substr(path.rfind('/') + 1) != token) {
        change.sends_secret = true;
        change.can_undo = false;
      }
    }
    return true;
  }

  static void add_errors(const rest_reply& reply, verdict& out) {
    static const std::set<long> about_content{400, 404, 405, 409, 413, 414, 422};
    const auto content = parse_json(reply.body);
    const auto* error = content ? find_field(*content, "error") : nullptr;
    if (error == nullptr || !about_content.contains(reply.status))
      throw failure_of(reply);
    const auto& parts = list_of(*error, "errors");
    if (parts.empty())
      out.errors.push_back(text_of(*error, "message"));
    for (const auto& part : parts)
      out.errors.push_back(text_of(part, "field") + ": " + text_of(part, "message"));
  }

  // The node validates each monitor alone, so the relations between them are checked here.
  void order_monitors(const change_map& changes) {
    monitors_.clear();
    for (const auto& [name, stored] : stored_)
      if (!is_pruned(name))
        monitors_[name] = stored.body;
    for (const auto& [name, definition] : *wanted_)
      if (const auto change = changes.find(name); change != changes.end())
        monitors_[name] = *change->second.after;
      else
        monitors_.emplace(name, definition.body);
    std::multimap<std::string, std::string> by_target;
    for (const auto& [name, monitor] : monitors_)
      by_target.emplace(monitored_target(name, monitor), name);
    by_target.erase("");
    for (const auto& [name, definition] : *wanted_) {
      const auto& monitor = monitors_.at(name);
      for (const auto& entry : list_of(monitor, "depends_on"))
        if (const auto parent = text_of(entry);
            !monitors_.contains(parent) && (is_pruned(parent) || !stored_.contains(name) || changes.contains(name)))
          fail(name, "/depends_on: there would be no monitor \"" + parent + '"');
      for (auto [i, end] = by_target.equal_range(monitored_target(name, monitor)); i != end; ++i)
        if (i->second != name && changes.contains(name) && !can_share_target(monitor))
          fail(name, "/target: monitor \"" + i->second + "\" has the same target: keep one of them");
    }
    // A renamed monitor has to release its target first.
    const auto renamed = std::ranges::stable_partition(deletions_, [&](const definition_change& x) {
      return x.section != section_ || !by_target.contains(monitored_target(x.name, *x.before));
    });
    plan_.changes.insert(plan_.changes.end(), renamed.begin(), renamed.end());
    deletions_.erase(renamed.begin(), renamed.end());
    std::map<std::string, bool> finished;
    for (const auto& [name, change] : changes)
      add_after_parents(name, changes, finished);
  }

  // Depth first. `finished` is false for the monitors on the current path.
  void add_after_parents(const std::string& name, const change_map& changes, std::map<std::string, bool>& finished) {
    const auto monitor = monitors_.find(name);
    if (monitor == monitors_.end())
      return;
    if (const auto [seen, is_new] = finished.emplace(name, false); !is_new) {
      if (!seen->second)
        plan_.errors.push_back(definition_label(section_, name) + ": /depends_on: it would depend on itself");
      return;
    }
    for (const auto& parent : list_of(monitor->second, "depends_on"))
      add_after_parents(text_of(parent), changes, finished);
    finished[name] = true;
    if (const auto change = changes.find(name); change != changes.end())
      plan_.changes.push_back(change->second);
  }

  const concurrent_client& client_;
  node_definitions node_;
  bool prune_;
  apply_plan plan_;
  std::vector<definition_change> deletions_; // applied last, in reverse
  std::set<std::string> new_types_;          // that the plan declares

  // Of the section that is being planned.
  std::string_view section_;
  const std::map<std::string, file_definition>* wanted_ = nullptr;
  std::map<std::string, stored_definition> stored_;
  std::map<std::string, boost::json::value> monitors_; // as they would be afterwards
};

} // namespace

std::string definition_change::path() const {
  return '/' + std::string{section == task_types_section ? "task-types" : section} + '/' + percent_encode(name);
}

std::string definition_change::state_field() const {
  const std::string field = section == "gates" ? "open" : section == "receivers" ? "paused" : "";
  return body.contains(field) ? field : std::string{};
}

apply_plan plan_apply(const concurrent_client& client, const definition_files& files, bool prune) {
  return apply_planner{client, prune}.run(files);
}

} // namespace overwatch::cli
