#include "actors/health/delivery/receiver_book.hpp"

#include "actors/state/values/document_name.hpp"
#include "messages/codec.hpp"
#include "messages/guarded_name.hpp"

#include <algorithm>
#include <array>

namespace overwatch {

namespace {

constexpr std::array destination_options{"url", "to", "command"};

std::string receiver_option_in(const receiver_texts& options, const std::string& name) {
  const auto found = options.find(name);
  return found == options.end() ? std::string{} : found->second;
}

failure check_receiver_revision(const std::optional<task_id>& expected, const receiver_document* stored) {
  if (!expected || *expected == (stored != nullptr ? stored->revision : task_id{}))
    return {};
  return {ec::conflict, std::string{precondition_field}, "the receiver changed while the request was in progress"};
}

failure no_managed_receiver(const std::string& name) {
  return {ec::not_found, "/name", "there is no receiver \"" + name.substr(0, max_receiver_name_bytes) + '"'};
}

failure configured_receiver(const std::string& name) {
  return {ec::conflict, "/name",
          '"' + name + "\" is defined in the configuration file: change it there, or choose another name"};
}

// A secret that was sent counts even if it is the stored one, so that the reply cannot confirm a guess.
std::vector<std::string> changed_receiver_fields(const receiver_document& before, const receiver_document& after,
                                                 const receiver_texts& sent) {
  std::vector<std::string> result;
  if (before.kind != after.kind)
    result.emplace_back("kind");
  if (before.pause != after.pause)
    result.emplace_back("paused");
  auto all = shown_receiver_options(after.options);
  all.insert(before.options.begin(), before.options.end());
  for (const auto& [name, shown] : all) {
    const auto sends_secret = shown == hidden_receiver_secret && sent.contains(name) && sent.at(name) != shown;
    if (sends_secret || receiver_option_in(before.options, name) != receiver_option_in(after.options, name))
      result.push_back(name);
  }
  return result;
}

bool has_same_destination(const receiver_document& x, const receiver_document& y) {
  return x.kind == y.kind && std::ranges::all_of(destination_options, [&](const char* name) {
           return receiver_option_in(x.options, name) == receiver_option_in(y.options, name);
         });
}

} // namespace

failure receiver_failure(const check_finding& x) {
  return {ec::invalid, x.name == "kind" ? "/kind" : "/options/" + x.name.substr(0, 2 * max_receiver_name_bytes),
          x.message};
}

const receiver_document* receiver_book::find(const std::string& name) const {
  const auto found = managed_.find(name);
  return found == managed_.end() ? nullptr : &found->second;
}

bool receiver_book::is_configured(const std::string& name) const {
  return std::ranges::any_of(terms_.configured, [&](const auto& x) { return x.name == name; });
}

failure receiver_book::check_name(const put_receiver_request& x, size_t pending) const {
  if (auto fault = check_document_name(x.name, max_receiver_name_bytes))
    return fault;
  if (is_configured(x.name))
    return configured_receiver(x.name);
  if (!terms_.policy.enabled)
    return {
      ec::conflict, "/name",
      "managed receivers are disabled by notify.managed-receivers: define the receiver in the configuration file"};
  const auto* stored = find(x.name);
  if (stored == nullptr && x.is_partial)
    return no_managed_receiver(x.name);
  if (stored == nullptr && managed_.size() + pending >= max_managed_receivers)
    return {ec::invalid, "/name",
            "the limit of " + std::to_string(max_managed_receivers) +
              " managed receivers is reached: remove one first"};
  return check_receiver_revision(x.expected, stored);
}

caf::expected<receiver_book::change> receiver_book::check(const put_receiver_request& x, const task_id& revision,
                                                          timestamp now, size_t pending) const {
  if (auto fault = check_name(x, pending))
    return make_error(fault);
  const auto before = find(x.name) != nullptr ? *find(x.name) : receiver_document{};
  receiver_document next{x.kind, x.options, before.pause, revision, revision, now, x.by};
  if (x.is_partial) {
    next.options.merge(shown_receiver_options(before.options));
    next.kind = x.kind.empty() ? before.kind : x.kind;
  }
  if (x.paused && *x.paused != (before.pause != receiver_pause::none))
    next.pause = *x.paused ? receiver_pause::user : receiver_pause::none;
  normalize_receiver_options(next.options);
  if (const auto wrong = restore_receiver_secrets(before.kind, before.options, next.kind, next.options))
    return make_error(receiver_failure(*wrong));
  const auto read = read_managed_receiver(next.kind, next.options, terms_.policy);
  const auto only_pauses = x.is_partial && x.kind.empty() && x.options.empty(); // the policy may have changed
  if (const auto* wrong = read.error(); wrong != nullptr && !only_pauses)
    return make_error(receiver_failure(*wrong));
  if (encode(next).size() > 2 * max_receiver_option_bytes) // partial changes add up
    return make_error(ec::invalid, "are too large: remove or shorten some", "/options");
  if (has_same_destination(before, next))
    next.destination = before.destination;
  auto changed = changed_receiver_fields(before, next, x.options);
  change result{next, {record_of(x.name, changed.empty() ? before : next)}};
  result.reply.changed = std::move(changed);
  for (const auto& one : read.findings)
    result.reply.warnings.push_back(one.name + ' ' + one.message);
  return result;
}

caf::expected<receiver_record> receiver_book::check(const remove_receiver_request& x) const {
  const auto* stored = find(x.name);
  if (stored == nullptr)
    return make_error(is_configured(x.name) ? configured_receiver(x.name) : no_managed_receiver(x.name));
  if (auto fault = check_receiver_revision(x.expected, stored))
    return make_error(fault);
  return record_of(x.name, *stored);
}

bool receiver_book::set(const std::string& name, const std::string* value) {
  managed_.erase(name);
  receiver_document x;
  if (value == nullptr || !decode(*value, x))
    return value == nullptr;
  managed_.emplace(name, std::move(x));
  return true;
}

// A receiver that the configuration no longer allows is still routed to, so that its failures raise an alert.
std::vector<receiver_rule> receiver_book::rules() const {
  std::vector<receiver_rule> result;
  for (const auto& [name, x] : managed_)
    if (terms_.rule_of && !is_configured(name)) {
      auto rule = terms_.rule_of(name, read_managed_receiver(x.kind, x.options, terms_.policy).values);
      rule.destination = x.destination;
      rule.is_paused = x.pause != receiver_pause::none || !terms_.policy.enabled;
      result.push_back(std::move(rule));
    }
  return result;
}

receiver_record receiver_book::record_of(const std::string& name, const receiver_document& x) const {
  receiver_record result{name, x.kind, shown_receiver_options(x.options), true};
  result.pause = terms_.policy.enabled ? x.pause : receiver_pause::setting;
  result.revision = x.revision;
  result.changed_at = x.changed_at;
  result.by = x.by;
  return result;
}

std::vector<receiver_record> receiver_book::list(const std::string& name,
                                                 const std::vector<receiver_status>& health) const {
  std::map<std::string, receiver_record> all;
  for (const auto& x : terms_.configured)
    all.emplace(x.name, x).first->second.hides_managed = find(x.name) != nullptr;
  for (const auto& [one, x] : managed_)
    all.emplace(one, record_of(one, x));
  for (const auto& x : health)
    if (const auto found = all.find(x.name); found != all.end()) {
      found->second.failing_since = x.failing_since;
      found->second.error = x.error;
    }
  std::vector<receiver_record> result;
  for (auto& [one, x] : all)
    if (name.empty() || one == name)
      result.push_back(std::move(x));
  return result;
}

} // namespace overwatch
