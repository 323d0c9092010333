#include "actors/front/access_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/seams/handler.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "actors/state/values/document_name.hpp"
#include "actors/state/values/format.hpp"
#include "config/log/log.hpp"
#include "messages/codec.hpp"
#include "messages/fields/tables.hpp"

#include <algorithm>

namespace overwatch {

namespace {

failure check_key(const access_key& x, timestamp now) {
  if (auto fault = check_document_name(x.name, fields::max_access_name_bytes))
    return fault;
  if (auto fault = check_secret_hash(x.hash))
    return fault;
  if (x.expires_at && *x.expires_at <= now)
    return {ec::invalid, "/expires_at", "is in the past"};
  if (x.limits.task_types.size() > fields::max_access_task_types)
    return {ec::invalid, "/task_types", "has more than " + std::to_string(fields::max_access_task_types) + " types"};
  for (size_t i = 0; i < x.limits.task_types.size(); ++i)
    if (!is_task_type(x.limits.task_types[i]))
      return {ec::invalid, "/task_types/" + std::to_string(i),
              '"' + x.limits.task_types[i].substr(0, 64) +
                "\" is not a valid task type: use 1 to 64 characters of a-z, 0-9, '_', '.', '-'"};
  return {};
}

bool has_same_prefix(const access_key& stored, const access_limits& limits) {
  return stored.has_prefix && stored.limits.subsystem == limits.subsystem &&
         std::ranges::to<std::set>(stored.limits.task_types) == std::ranges::to<std::set>(limits.task_types);
}

// What leaves the cluster.
access_key without_hash(access_key x) {
  x.hash.clear();
  return x;
}

command mode_command(access_mode mode) {
  return setting_command{std::string{access_setting}, std::string{name_of(mode)}};
}

} // namespace

failure check_secret_hash(const std::string& x) {
  if (x.size() != 64 || x.find_first_not_of("0123456789abcdef") != std::string::npos)
    return {ec::invalid, "/hash", "must be the SHA-256 of the secret, as 64 lowercase hexadecimal digits"};
  return {};
}

answer<access_reply> access_answers::list() {
  const auto page =
    co_await gateway_.read(gateway_.links.replica, documents_request{document_kind::access, {}, {}, max_access_keys});
  auto status = co_await gateway_.ask(gateway_.links.scheduler, scheduler_status_request{});
  access_reply all;
  for (const auto& one : page.documents)
    if (access_key key; one.value && decode(*one.value, key))
      all.keys.push_back(without_hash(std::move(key)));
  all.mode = access_mode_of(status.settings[std::string{access_setting}]);
  co_return all;
}

// The first key closes an open cluster, in the same entry of the log.
answer<access_key> access_answers::create(create_access_key_request x) {
  auto& key = x.key;
  key.created_at = gateway_.options.clock();
  if (auto fault = check_key(key, key.created_at))
    co_return make_error(fault);
  const auto present = co_await list();
  if (std::ranges::contains(present.keys, key.name, &access_key::name))
    co_return make_error(
      ec::conflict, "access key \"" + key.name + "\" already exists: revoke it first, or choose another name", "/name");
  if (present.keys.size() >= max_access_keys)
    co_return make_error(
      ec::invalid, "the limit of " + std::to_string(max_access_keys) + " access keys is reached; revoke one first",
      "/name");
  // A key that replaces another one keeps its names. Before this format, only the prefix keeps a key to its limits.
  key.has_prefix =
    co_await gateway_.read_format() < type_rules_format ||
    std::ranges::any_of(present.keys, [&](const auto& other) { return has_same_prefix(other, key.limits); });
  propose_request change;
  change.together = true;
  change.commands.emplace_back(put_command{document_kind::access, key.name, encode(key), 0});
  if (present.keys.empty() && present.mode == access_mode::open)
    change.commands.push_back(mode_command(access_mode::closed));
  co_await first_accepted(gateway_.ask(gateway_.links.scheduler, std::move(change)));
  log_line(severity::info, "access", "access key created",
           {{"key", key.name}, {"role", name_of(key.role)}, {"by", key.by}});
  co_return without_hash(std::move(key));
}

answer<access_key> access_answers::revoke(revoke_access_key_request x) {
  const auto present = co_await gateway_.read(gateway_.links.replica, document_request{document_kind::access, x.name});
  access_key key;
  if (!present.value || !decode(*present.value, key))
    key.name = present.name; // it goes all the same
  co_await gateway_.change(put_command{document_kind::access, present.name, {}, {}});
  log_line(severity::info, "access", "access key revoked", {{"key", key.name}, {"by", x.by}});
  co_return without_hash(std::move(key));
}

answer<access_reply> access_answers::set_mode(set_access_mode_request x) {
  co_await gateway_.change(mode_command(x.mode));
  log_line(severity::info, "access", x.mode == access_mode::open ? "authentication disabled" : "authentication enabled",
           {{"by", x.by}});
  co_return co_await list();
}

} // namespace overwatch
