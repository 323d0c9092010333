#include "actors/front/access_answers.hpp"

#include "actors/front/gateway_requests.hpp"
#include "actors/seams/handler.hpp"
#include "actors/state/documents/access_setting.hpp"
#include "actors/state/values/document_name.hpp"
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

template <class Reply, class Then>
void access_answers::with_all(Then then, caf::typed_response_promise<Reply> promise) {
  auto with_keys = [this, then, promise](const document_page& page) mutable {
    auto all = std::make_shared<access_reply>();
    for (const auto& one : page.documents)
      if (access_key key; one.value && decode(*one.value, key))
        all->keys.push_back(std::move(key));
    auto with_settings = [then, all](const scheduler_status& now) mutable {
      auto mode = now.settings.find(std::string{access_setting});
      all->mode = access_mode_of(mode == now.settings.end() ? std::string_view{} : mode->second);
      then(std::move(*all));
    };
    gateway_.ask(gateway_.links.scheduler, scheduler_status_request{}, with_settings, promise);
  };
  gateway_.look_up(gateway_.links.replica, documents_request{document_kind::access, {}, {}, max_access_keys}, with_keys,
                   promise);
}

caf::result<access_reply> access_answers::list() {
  auto promise = gateway_.self->make_response_promise<access_reply>();
  auto answer = [promise](access_reply all) mutable {
    for (auto& key : all.keys)
      key.hash.clear();
    promise.deliver(std::move(all));
  };
  with_all(answer, promise);
  return promise;
}

caf::result<access_key> access_answers::create(create_access_key_request& x) {
  x.key.created_at = gateway_.options.clock();
  if (auto fault = check_key(x.key, x.key.created_at))
    return make_error(fault);
  auto promise = gateway_.self->make_response_promise<access_key>();
  with_all([this, promise, key = std::move(x.key)](const access_reply& all) { add(key, all, promise); }, promise);
  return promise;
}

// The first key closes an open cluster, in the same entry of the log.
void access_answers::add(access_key key, const access_reply& present, caf::typed_response_promise<access_key> promise) {
  auto is_it = [&](const access_key& x) { return x.name == key.name; };
  if (std::any_of(present.keys.begin(), present.keys.end(), is_it)) {
    promise.deliver(
      make_error(ec::conflict,
                 "access key \"" + key.name + "\" already exists: revoke it first, or choose another name", "/name"));
    return;
  }
  if (present.keys.size() >= max_access_keys) {
    promise.deliver(make_error(
      ec::invalid, "the limit of " + std::to_string(max_access_keys) + " access keys is reached; revoke one first",
      "/name"));
    return;
  }
  propose_request change;
  change.together = true;
  change.commands.emplace_back(put_command{document_kind::access, key.name, encode(key), 0});
  if (present.keys.empty() && present.mode == access_mode::open)
    change.commands.push_back(mode_command(access_mode::closed));
  auto stored = [promise, answer = without_hash(std::move(key))](const propose_reply& done) mutable {
    if (const auto& fault = done.results.front().error) {
      promise.deliver(make_error(fault));
      return;
    }
    log_line(severity::info, "access", "access key created",
             {{"key", answer.name}, {"role", name_of(answer.role)}, {"by", answer.by}});
    promise.deliver(std::move(answer));
  };
  gateway_.ask(gateway_.links.scheduler, change, stored, promise);
}

caf::result<access_key> access_answers::revoke(const revoke_access_key_request& x) {
  auto promise = gateway_.self->make_response_promise<access_key>();
  auto found = [this, promise, by = x.by](const document& present) mutable {
    access_key key;
    if (!present.value || !decode(*present.value, key))
      key.name = present.name; // it goes all the same
    gateway_.change(
      put_command{document_kind::access, present.name, {}, {}},
      [promise, by, answer = without_hash(std::move(key))](const command_result&) mutable {
        log_line(severity::info, "access", "access key revoked", {{"key", answer.name}, {"by", by}});
        promise.deliver(std::move(answer));
      },
      promise);
  };
  gateway_.look_up(gateway_.links.replica, document_request{document_kind::access, x.name}, found, promise);
  return promise;
}

caf::result<access_reply> access_answers::set_mode(const set_access_mode_request& x) {
  auto promise = gateway_.self->make_response_promise<access_reply>();
  auto answer = [promise](access_reply all) mutable {
    for (auto& key : all.keys)
      key.hash.clear();
    promise.deliver(std::move(all));
  };
  auto stored = [this, promise, answer, x](const command_result&) {
    log_line(severity::info, "access",
             x.mode == access_mode::open ? "authentication disabled" : "authentication enabled", {{"by", x.by}});
    with_all(answer, promise);
  };
  gateway_.change(mode_command(x.mode), stored, promise);
  return promise;
}

} // namespace overwatch
