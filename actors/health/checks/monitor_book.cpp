#include "actors/health/checks/monitor_book.hpp"

#include "actors/health/checks/confirmation.hpp"
#include "actors/health/checks/heartbeat_times.hpp"
#include "actors/automation/time_zone.hpp"
#include "actors/health/checks/ping_tokens.hpp"
#include "actors/health/checks/resource_suffix.hpp"
#include "actors/health/checks/text_digest.hpp"
#include "actors/state/values/described_checks.hpp"
#include "actors/state/values/document_name.hpp"
#include "actors/state/values/task_template.hpp"
#include "config/text/address.hpp"
#include "config/monitors/monitor_home.hpp"
#include "config/monitors/monitor_options.hpp"
#include "messages/codec.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>
#include <set>

namespace overwatch {

namespace {

const std::map<std::string, monitor_kind> shipped{{"system", monitor_kind::system},
                                                  {"disk", monitor_kind::disk},
                                                  {"node", monitor_kind::node},
                                                  {"task_queue", monitor_kind::task_queue}};

failure check_monitor_parts(const monitor_definition& x) {
  for (const auto& fault : {check_confirmation_options(x), check_node_labels(x)})
    if (fault)
      return fault;
  if (auto zone = time_zone::find(x.time_zone); !zone)
    return {ec::invalid, "/time_zone", describe(zone.error()).message};
  return check_heartbeat_times(x);
}

constexpr size_t max_remembered_changes = 4'096;

std::vector<uint64_t> lookup_keys_of(const std::string& name, const monitor_definition& x) {
  std::vector<uint64_t> result{target_key(name, x)};
  if (const auto token = ping_token_of(&x); !token.empty())
    result.push_back(ping_token_key(token));
  return result;
}

bool is_of_all_vehicles(const monitor_definition& x) { return x.kind == monitor_kind::vehicle && x.target.empty(); }

} // namespace

bool is_on_every_node(monitor_kind x) {
  return x == monitor_kind::system || x == monitor_kind::disk || x == monitor_kind::node ||
         x == monitor_kind::vehicle; // those without its adapter find nothing
}

bool is_on_many_nodes(const monitor_definition& x) {
  return x.node.empty() && (is_on_every_node(x.kind) || has_node_labels(x));
}

std::string fixed_node_of(const monitor_definition& x) { return x.node.empty() ? home_in(x.options).server : x.node; }

std::string node_mark(const monitor_definition& x, const std::string& node, bool edge) {
  auto is_marked = x.kind == monitor_kind::vehicle
                     ? edge || has_node_labels(x)
                     : !is_on_every_node(x.kind) && (!x.node.empty() || has_node_labels(x));
  return is_marked ? node + ':' : std::string{};
}

std::string default_id(const monitor_record& x, const std::string& node, bool edge) {
  auto needs_node = (edge || has_node_labels(x.definition)) && node_mark(x.definition, node, edge).empty();
  return needs_node ? node + ':' + default_id(x) : default_id(x);
}

std::string default_id(const monitor_record& x) {
  const auto& target = x.definition.target;
  if (target.empty())
    return x.name;
  return is_pushed(x.definition) ? target : without_secrets(target) + resource_suffix(x.definition.options);
}

resource_state unseen_resource(const monitor_record& x, const std::string& node) {
  resource_state result;
  result.monitor = x.name;
  result.resource_type = name_of(x.definition.kind);
  result.resource_id = default_id(x);
  result.node = node;
  return result;
}

bool is_pushed(const monitor_definition& x) {
  return x.kind == monitor_kind::heartbeat || (x.kind == monitor_kind::custom && x.options.count("command") == 0);
}

bool is_part_of_node(const std::string& resource_type) {
  static const std::set<std::string> types{"system",    "disk", "filesystem", "process", "agent",
                                           "workspace", "node", "vehicle",    "file"};
  return types.count(resource_type) > 0;
}

monitor_book::monitor_book(checks x) : checks_{std::move(x)} {
  for (const auto& [name, kind] : shipped)
    set(name, std::nullopt);
}

// -- what people want --------------------------------------------------------------

caf::expected<monitor_document> monitor_book::check(const put_monitor_request& x, timestamp now) const {
  const auto& definition = x.definition;
  for (const auto& fault : {check_document_name(x.name, task_limits::name_bytes),
                            check_fields(fields::monitor_fields(), definition), check_monitor_parts(definition)})
    if (fault)
      return make_error(fault);
  const auto& parents = definition.depends_on;
  for (size_t i = 0; i < parents.size(); ++i) {
    auto field = "/depends_on/" + std::to_string(i);
    if (parents[i] == x.name || leads_to(parents[i], x.name))
      return make_error(ec::invalid,
                        "monitor \"" + parents[i] + "\" depends on this monitor, which would create a dependency cycle",
                        field);
    if (!find(parents[i]))
      return make_error(ec::invalid, "there is no monitor \"" + parents[i] + '"', field);
  }
  if (const auto& task = definition.repair.task; task.spec && checks_.task)
    if (auto fault = checks_.task(task))
      return make_error(fault.code, fault.message, "/repair/task" + fault.field);
  if (auto other = same_thing(x); !other.empty())
    return make_error(ec::invalid,
                      "monitor \"" + other +
                        "\" already has this target, which monitors of this kind cannot share: edit that monitor",
                      "/target");
  if (auto fault = checks_.definition ? checks_.definition(definition) : failure{})
    return make_error(fault);
  auto known = monitors_.find(x.name);
  if (known == monitors_.end() && monitors_.size() >= max_monitors)
    return make_error(
      ec::invalid, "the limit of " + std::to_string(max_monitors) + " monitors is reached; remove one first", "/name");
  auto created =
    known != monitors_.end() && known->second.what.created_at != timestamp{} ? known->second.what.created_at : now;
  auto stored = with_resource_suffix(*this, x.name, definition);
  if (auto& plan = stored.repair.task.spec; plan && plan->deadline && plan->created_at == timestamp{})
    plan = task_from_template(*plan, plan->id, plan->origin, now); // so that its deadline is relative to now
  return monitor_document{std::make_shared<const monitor_definition>(std::move(stored)), x.by, created};
}

// Another monitor of resources that cannot exist twice: a push, a node and a vehicle are addressed by their ids.
std::string monitor_book::same_thing(const put_monitor_request& x) const {
  const auto& definition = x.definition;
  if (is_pushed(definition)) {
    auto has_its_target = [&](const auto& entry) {
      const auto& other = *entry.second.what.definition;
      return is_pushed(other) && other.kind == definition.kind &&
             (other.target.empty() ? entry.first : other.target) ==
               (definition.target.empty() ? x.name : definition.target);
    };
    // An earlier release may have stored both, and each of them must stay editable.
    if (auto own = monitors_.find(x.name); own != monitors_.end() && has_its_target(*own))
      return {};
    for (const auto& name : with_key(target_key(x.name, definition)))
      if (has_its_target(*monitors_.find(name)))
        return name;
    return {};
  }
  if (definition.target.empty() && !is_of_all_vehicles(definition) &&
      shipped.count(std::string{name_of(definition.kind)}) == 0)
    return {};
  if (!definition.target.empty() && definition.kind != monitor_kind::node &&
      definition.kind != monitor_kind::task_queue && definition.kind != monitor_kind::vehicle)
    return {}; // `with_resource_suffix` keeps their resources apart
  const auto labels = node_labels_of(definition);
  for (const auto& [name, entry] : monitors_) {
    const auto& other = *entry.what.definition;
    if (name != x.name && other.kind == definition.kind && other.node == definition.node && entry.labels == labels &&
        (other.target == definition.target || is_of_all_vehicles(other) || is_of_all_vehicles(definition)))
      return name;
  }
  return {};
}

bool monitor_book::leads_to(const std::string& from, const std::string& to) const {
  std::set<std::string> seen{from};
  std::vector<std::string> open{from};
  while (!open.empty()) {
    auto name = std::move(open.back());
    open.pop_back();
    if (name == to)
      return true;
    if (const auto* x = find(name))
      for (const auto& parent : x->depends_on)
        if (seen.insert(parent).second)
          open.push_back(parent);
  }
  return false;
}

caf::expected<std::optional<monitor_document>> monitor_book::check_removal(const remove_monitor_request& x,
                                                                           timestamp now) const {
  if (!find(x.name))
    return make_error(ec::not_found, "there is no monitor \"" + x.name.substr(0, task_limits::name_bytes) + '"',
                      "/name");
  if (shipped.count(x.name) == 0)
    return std::optional<monitor_document>{};
  return std::optional{monitor_document{nullptr, x.by, now}};
}

void monitor_book::note_proposal(const std::string& name, const monitor_document& x) {
  for (auto i = proposed_.begin(); i != proposed_.end();)
    i = i->second.expired() ? proposed_.erase(i) : std::next(i);
  proposed_[name] = x.definition;
}

// -- what is stored ----------------------------------------------------------------

void monitor_book::set(const std::string& name, const std::optional<monitor_document>& x) {
  ++revision_;
  changes_.push_back(name);
  if (changes_.size() > max_remembered_changes)
    changes_.pop_front();
  proposed_.erase(name);
  if (const auto* before = find(name)) {
    if (auto i = on_node_.find(before->node); i != on_node_.end() && i->second.erase(name) > 0 && i->second.empty())
      on_node_.erase(i);
    for (const auto key : lookup_keys_of(name, *before))
      by_key_.erase({key, name});
  }
  on_many_nodes_.erase(name);
  auto ships = shipped.find(name);
  if (x && x->definition) {
    monitors_[name] = {*x, revision_};
  } else if (!x && ships != shipped.end()) {
    auto definition = std::make_shared<monitor_definition>();
    definition->kind = ships->second;
    monitors_[name] = {{std::move(definition), {}, {}}, revision_};
  } else {
    monitors_.erase(name);
    return;
  }
  auto& added = monitors_.at(name);
  const auto& definition = *added.what.definition;
  added.digest = digest_of_texts(name, encode(definition));
  added.labels = node_labels_of(definition);
  for (const auto key : lookup_keys_of(name, definition))
    by_key_.emplace(key, name);
  if (!definition.node.empty())
    on_node_[definition.node].insert(name);
  else if (is_on_many_nodes(definition))
    on_many_nodes_.insert(name);
}

std::optional<std::set<std::string>> monitor_book::changed_since(uint64_t revision) const {
  if (revision > revision_ || revision_ - revision > changes_.size())
    return std::nullopt;
  return std::set<std::string>{changes_.end() - static_cast<std::ptrdiff_t>(revision_ - revision), changes_.end()};
}

std::vector<std::string> monitor_book::with_key(uint64_t key) const {
  std::vector<std::string> result;
  for (auto i = by_key_.lower_bound({key, {}}); i != by_key_.end() && i->first == key; ++i)
    result.push_back(i->second);
  return result;
}

const std::set<std::string>& monitor_book::on_node(const std::string& node) const {
  static const std::set<std::string> none;
  auto i = on_node_.find(node);
  return i == on_node_.end() ? none : i->second;
}

bool monitor_book::any_has_labels() const {
  return std::any_of(on_many_nodes_.begin(), on_many_nodes_.end(),
                     [this](const auto& name) { return !monitors_.at(name).labels.empty(); });
}

const monitor_definition* monitor_book::find(const std::string& name) const {
  auto i = monitors_.find(name);
  return i == monitors_.end() ? nullptr : i->second.what.definition.get();
}

monitor_record monitor_book::record_of(const std::string& name) const {
  const auto& x = monitors_.at(name).what;
  return {name, *x.definition, x.by, x.created_at, {}};
}

} // namespace overwatch
