#include "config/text/validated_json.hpp"
#include "http/api/door_limits.hpp"
#include "http/api/shared_parameters.hpp"
#include "http/api/worker_declarations.hpp"
#include "http/json/json_text.hpp"
#include "http/api/service.hpp"
#include "http/auth/sessions.hpp"
#include "http/json/task_json.hpp"
#include "http/api/type_owners.hpp"
#include "http/api/worker_reports.hpp"
#include "messages/earlier_failures.hpp"
#include "messages/exclusive_names.hpp"
#include "messages/outcome_request.hpp"
#include "messages/settlement.hpp"
#include "messages/worker_versions.hpp"

#include <boost/json/monotonic_resource.hpp>

#include <algorithm>
#include <tuple>
#include <utility>

/// Attached workers: programs in any language that execute tasks.
namespace overwatch::http {

namespace {

// -- whose worker it is ----------------------------------------------------------

/// The id of a worker, as who registers it gets it. For a key it ends with a proof that no other key can make, so every
/// node can tell whose worker it is without asking.
std::string own_id(const caller& who, const std::string& worker) {
  constexpr size_t proof_digits = 32;
  return who.key ? worker + '.' + hash_of_secret(who.key->hash + worker).substr(0, proof_digits) : worker;
}

/// The worker with this id, as the nodes know it. It has to be one's own, except for an operator
/// whose key is not limited.
caf::expected<std::string> worker_of(const request& x, const std::string& id) {
  auto random = id.rfind(':'); // a node's name may have dots
  auto worker = id.substr(0, random == std::string::npos ? random : id.find('.', random));
  // Hashes, so that the time that it takes says nothing of the proof.
  if (manages_all_workers(x.who) ||
      (hash_of_secret(id) == hash_of_secret(own_id(x.who, worker)) && may_act_for(x.who, worker)))
    return worker;
  return make_error(ec::not_found, "no worker \"" + id.substr(0, worker_limits::name_bytes) + "\" was registered " +
                                     (x.who.key ? "with the key \"" + x.who.key->name + '"' : "without a key") +
                                     "; register again");
}

caf::expected<std::string> worker_of(const request& x) { return worker_of(x, x.values.front()); }

// -- registration ----------------------------------------------------------------

struct new_worker : attach_request {
  std::optional<std::string> app; // empty: it has no name; nothing: the worker does not say
  std::optional<stated_declarations> stated;
};

void read_app_name(const input& in, new_worker& x) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789_-";
  auto& app = x.app.emplace();
  if (!in.value.is_null() && read_text(in, 1, task_limits::type_bytes, app) &&
      app.find_first_not_of(allowed) != std::string::npos)
    in.refuse("1 to 64 characters of a-z, 0-9, '_' and '-'");
}

void read_served_types(const input& in, new_worker& x) {
  const auto* object = in.value.if_object();
  if (!object) {
    in.refuse("an object that maps task types to slot counts");
    return;
  }
  for (const auto& member : *object) {
    std::string_view type{member.key().data(), member.key().size()};
    auto at = in.at.child(type);
    served_type served{std::string{type}, 1};
    if (read_unsigned({member.value(), at, in.errors}, 1, worker_limits::slots, served.slots))
      x.registration.worker.types.push_back(std::move(served));
  }
}

constexpr std::array<field_rule<worker_capacity>, 1> worker_resource_rules{{
  {"memory_mb", [](const input& in, worker_capacity& x) { read_unsigned(in, 0, UINT32_MAX, *x.memory_mb); }},
}};

constexpr std::array<field_rule<new_worker>, 12> worker_rules{{
  {"name",
   [](const input& in, new_worker& x) { read_text(in, 1, worker_limits::name_bytes, x.registration.worker.name); }},
  {"subsystems",
   [](const input& in, new_worker& x) {
     read_texts(in, worker_limits::subsystems, task_limits::label_bytes, x.registration.subsystems);
   }},
  {"app", read_app_name},
  {"declarations", [](const input& /*unused*/, new_worker& /*unused*/) {}}, // they depend on `app` and `types`
  {"host", [](const input& in, new_worker& x) { read_text(in, 1, worker_limits::host_bytes, x.host); }},
  {"version", [](const input& in, new_worker& x) { read_text(in, 1, worker_limits::version_bytes, x.version); }},
  {"types", read_served_types},
  {"lease", [](const input& in,
               new_worker& x) { read_duration(in, worker_limits::min_lease, worker_limits::max_lease, x.lease); }},
  {"prefetch", [](const input& in, new_worker& x) { read_unsigned(in, 0, worker_limits::prefetch, x.prefetch); }},
  {"concurrency",
   [](const input& in, new_worker& x) { read_unsigned(in, 1, worker_limits::slots, x.capacity.concurrency); }},
  {"labels",
   [](const input& in, new_worker& x) {
     read_text_map(in, task_limits::list_entries, task_limits::label_bytes, x.capacity.labels);
   }},
  {"resources",
   [](const input& in, new_worker& x) {
     x.capacity.memory_mb = 0;
     read_object(in, worker_resource_rules, x.capacity);
   }},
}};

void read_new_worker(const input& in, new_worker& x) {
  read_object(in, worker_rules, x);
  if (!in.errors.empty())
    return;
  const auto& worker = x.registration.worker;
  if (worker.name.empty())
    refuse_missing(in.at, in.errors, "name");
  if (worker.types.empty())
    refuse_missing(in.at, in.errors, "types");
  else if (const auto* stated = in.value.get_object().if_contains("declarations"))
    x.stated = read_declarations({*stated, in.at.child("declarations"), in.errors}, x.app.value_or(""), worker.types);
}

response create_worker(service& s, const request& x) {
  new_worker whole;
  if (auto error = read_body(x, [&](const input& in) { read_new_worker(in, whole); }))
    return std::move(*error);
  auto& body = whole.registration;
  for (const auto& served : body.worker.types)
    if (auto refused = refuse_type(x.who, served.task_type))
      return error_response(*refused);
  if (x.who.key && !x.who.key->limits.subsystem.empty() && body.subsystems.empty())
    body.subsystems = {x.who.key->limits.subsystem};
  for (const auto& subsystem : body.subsystems)
    if (auto refused = refuse_subsystem(x.who, subsystem))
      return error_response(*refused);
  if (auto refused = whole.stated ? limit_declarations(x.who, *whole.stated) : std::nullopt)
    return error_response(*refused);
  if (whole.stated) {
    restrict_to_subsystems(body.subsystems, *whole.stated);
    whole.declarations = digest_of(x.who, *whole.stated);
  } else if (whole.app && !whole.app->empty()) {
    whole.declarations = mark_of_app_without_declarations(*whole.app);
  }
  body.worker.address = x.who.address;
  whole.key_tag = key_tag(x.who);
  auto reply = s.ask<worker_registration>(attach_request{whole});
  if (!reply)
    return error_response(reply.error());
  // Only a valid registration makes an owner. The worker can claim nothing yet, because it lacks its id.
  auto refusal = whole.app ? claim_task_types(s, *whole.app, body.worker.types) : caf::error{};
  if (!refusal && whole.stated)
    refusal = declare(s, reply->worker, std::move(*whole.stated));
  if (refusal) {
    std::ignore = s.ask<leave_reply>(leave_request{reply->worker}); // otherwise its lease ends it
    return error_response(refusal);
  }
  auto id = own_id(x.who, reply->worker);
  response out;
  object_writer{out.body}
    .text("id", id)
    .seconds("lease", reply->lease)
    .text_or_null("version", whole.version)
    .boolean("sync", true)
    .integer("prefetch", prefetch_of(reply->worker))
    .integer("concurrency", whole.capacity.concurrency)
    .close();
  return out.header("Location", std::string{api_root} + "/workers/" + id);
}

response remove_worker(service& s, const request& x) {
  auto worker = worker_of(x);
  if (!worker)
    return error_response(worker.error());
  auto reply = s.ask<leave_reply>(leave_request{std::move(*worker)});
  if (!reply)
    return error_response(reply.error());
  response out;
  object_writer{out.body}.text("id", x.values.front()).integer("running", reply->running).close();
  return out;
}

// -- claims ----------------------------------------------------------------------

constexpr std::array<field_rule<claim_request>, 3> claim_rules{{
  {"task_type", [](const input& in, claim_request& x) { read_text(in, 1, task_limits::type_bytes, x.task_type); }},
  {"limit", [](const input& in, claim_request& x) { read_unsigned(in, 1, worker_limits::claim, x.limit); }},
  {"wait", [](const input& in, claim_request& x) { read_duration(in, milliseconds{0}, worker_limits::wait, x.wait); }},
}};

void append_parent(std::string& out, const parent_result& x) {
  object_writer json{out};
  json.text("name", x.name)
    .text("id", to_string(x.id))
    .text("status", name_of(x.status))
    .raw("result", x.result ? checked_json(*x.result) : std::string{})
    .close();
}

void append_claimed(std::string& out, const claimed_attempt& x) {
  const auto& spec = *x.task.spec;
  const auto is_valid = is_validated_object(x.task.payload) || is_json(*x.task.payload);
  const auto quoted = is_valid ? std::string{} : checked_json(*x.task.payload);
  const auto& payload = is_valid ? *x.task.payload : quoted;
  object_writer json{out};
  json.text("id", to_string(spec.id))
    .text("token", token_of(x.fence))
    .integer("attempt", x.fence.attempt)
    .text("task_type", spec.task_type)
    .text("subsystem", spec.subsystem)
    .text("name", spec.name)
    .text("description", spec.description)
    .text("priority", name_of(spec.importance))
    .texts("tags", spec.tags)
    .map("context", spec.context)
    .integer("payload_bytes", payload.empty() ? std::string_view{"null"}.size() : payload.size())
    .raw("payload", payload)
    .seconds("limit", x.limit)
    .boolean("exclusive", must_not_run_twice(spec));
  if (has_users_name(spec))
    json.boolean("keeps_names", true);
  auto& parents = json.member("parents");
  append_array(parents, x.parents, [&](const parent_result& parent) { append_parent(parents, parent); });
  const auto undone = spec.further.get(rollback_of);
  json.boolean("resumed", x.fence.attempt > 1 || undone || spec.further.get(retry_of) || spec.further.get(resumed_from))
    .text_or_null("rollback_of", text_of(undone.value_or(task_id{})))
    .integer("steps_protocol", 2) // the libraries read these constants
    .boolean("can_hold", true)
    .boolean("can_settle", true)
    .boolean("can_keep_keys", true)
    .integer("failed_attempts", spec.further.get(earlier_failures).value_or(0))
    .integer("max_attempts", spec.retry.max_attempts);
  if (!spec.rate.key.empty())
    json.boolean("can_return_rate", true);
  if (spec.further.get(accepts_pins))
    json.boolean("can_pin", true);
  if (holds_when_exhausted(spec))
    json.text("on_exhausted", name_of(exhaustion_policy::hold));
  json.close();
}

void append_stops(object_writer& json, const std::vector<attempt_stop>& stops) {
  auto& list = json.member("stop");
  append_array(list, stops, [&](const attempt_stop& x) {
    object_writer{list}
      .text("id", to_string(x.id))
      .text("token", token_of(x.fence))
      .text("reason", name_of(x.reason))
      .close();
  });
}

size_t usual_response_bytes(const std::vector<claimed_attempt>& attempts, size_t receipts = 0) {
  constexpr size_t attempt_bytes = 512; // without the payload
  constexpr size_t receipt_bytes = 96;
  auto bytes = attempt_bytes + receipts * receipt_bytes;
  for (const auto& attempt : attempts)
    bytes += attempt_bytes + attempt.task.payload->size();
  return bytes;
}

void append_attempts(object_writer& json, const std::vector<claimed_attempt>& attempts) {
  auto& list = json.member("attempts");
  append_array(list, attempts, [&](const claimed_attempt& attempt) { append_claimed(list, attempt); });
}

response claim_response(const caf::expected<claim_reply>& reply) {
  if (!reply)
    return error_response(reply.error());
  response out;
  out.body.reserve(usual_response_bytes(reply->attempts));
  object_writer json{out.body};
  append_attempts(json, reply->attempts);
  append_stops(json, reply->stops);
  json.close();
  return out;
}

// A claim at the node, until it is answered or withdrawn. Only then may its connection close without effect.
struct open_claim {
  gateway_line gateway;
  std::string worker;
  bool ended = false;

  void withdraw() {
    if (std::exchange(ended, true))
      return;
    sync_request request{worker};
    request.withdraw = true;
    gateway.ask_for<sync_reply>(std::move(request), [](const auto&) {});
  }
};

// The claim of a client that disconnects or loses access still waits at the node, so it is withdrawn. A worker whose
// own key is gone leaves.
template <class Reply, class Request, class Answer>
response wait_for_claim(service& s, Request message, bool is_own, Answer answer) {
  auto limit = message.wait;
  auto open = std::make_shared<open_claim>(open_claim{s.gateway.line(), message.worker});
  auto answer_to = [open, answer = std::move(answer)](const caf::expected<Reply>& reply) {
    open->ended = true;
    return answer(reply);
  };
  auto out = wait_for<Reply>(s, std::move(message), limit, std::move(answer_to), s.claims.get());
  if (!out.later)
    return out;
  out.later = [open, ask = std::move(out.later)](const client_ptr& client) {
    ask(client);
    client->tell_end([open] { open->withdraw(); });
  };
  out.interrupt = [open, is_own](waiting_client& client, const problem& why) {
    if (is_own && why.status == 401)
      open->gateway.ask_for<leave_reply>(leave_request{open->worker}, [](const auto&) {});
    else
      open->withdraw();
    client.answer(error_response(why));
  };
  return out;
}

response claim(service& s, const request& x) {
  auto worker = worker_of(x);
  if (!worker)
    return error_response(worker.error());
  claim_request body;
  if (!x.body.empty())
    if (auto error = read_body(x, claim_rules, body))
      return std::move(*error);
  // The worker may serve types that the key is not for.
  if (is_limited(x.who) && body.task_type.empty() && x.who.key->limits.task_types.size() == 1)
    body.task_type = x.who.key->limits.task_types.front();
  if (is_limited(x.who))
    if (auto refused = refuse_type(x.who, body.task_type))
      return error_response(*refused);
  body.worker = *worker;
  if (body.wait.count() == 0)
    return claim_response(s.ask<claim_reply>(std::move(body)));
  return wait_for_claim<claim_reply>(s, std::move(body), x.values.front() == own_id(x.who, *worker), claim_response);
}

// -- heartbeats and outcomes -----------------------------------------------------

struct worker_report_body {
  std::string worker;
  attempt_list<attempt_beat> beats;
  attempt_list<worker_outcome> outcomes;
  sync_request rest;
};

template <size_t N>
std::optional<response> read_report(const request& x, const std::array<field_rule<worker_report_body>, N>& rules,
                                    worker_report_body& out) {
  // An arena frees nothing, so it does not suit a large report, which may be parsed several times.
  constexpr size_t max_arena_text_bytes = 256 * 1024;
  unsigned char buffer[4096];
  json::monotonic_resource arena{buffer, sizeof(buffer)};
  json::value value(x.body.size() <= max_arena_text_bytes ? json::storage_ptr{&arena} : json::storage_ptr{});
  if (auto error = parse_worker_report(x.body, value))
    return error_response(to_problem(*error));
  error_list errors;
  read_object({value, place{}, errors}, rules, out);
  return errors.empty() ? std::nullopt : std::optional{error_response(errors)};
}

void read_listed_beats(const input& in, worker_report_body& x) { read_heartbeats(in, x.beats); }
void read_listed_outcomes(const input& in, worker_report_body& x) { read_outcomes(in, x.outcomes); }

bool is_obsolete(const listed_attempt& x) { return x.error && x.error->code == "conflict"; }

// For the routes that older nodes serve, too: their requests cannot carry the limits of a key. Returns an error if
// the tasks cannot be read, or if every item is refused.
std::optional<response> check_each(service& s, const caller& who, std::vector<listed_attempt>& all) {
  for (auto& x : all) {
    if (x.error || !is_limited(who))
      continue;
    auto task = s.ask<task_record>(get_request{x.id});
    if (task)
      x.error = refuse_spec(who, task->spec);
    else if (describe(task.error()).code == ec::not_found)
      x.error = to_problem(failure{ec::conflict, {}, "task " + to_string(x.id) + " was deleted"});
    else
      return error_response(task.error());
  }
  if (!all.empty() && std::all_of(all.begin(), all.end(), [](const auto& x) { return x.error && !is_obsolete(x); }))
    return error_response(*all.front().error);
  return std::nullopt;
}

// `receipts` are those of the items without an error.
void append_receipts(std::string& out, const std::vector<listed_attempt>& listed,
                     const std::vector<finish_receipt>& receipts) {
  std::vector<listed_attempt> resolved;
  resolved.reserve(listed.size());
  auto next = receipts.begin();
  for (auto x : listed) {
    if (!x.error && next != receipts.end())
      if (const auto& error = (next++)->error)
        x.error = to_problem(error);
    if (x.is_named())
      resolved.push_back(std::move(x));
  }
  append_array(out, resolved, [&](const listed_attempt& x) {
    object_writer item{out};
    item.text("id", to_string(x.id)).text("token", token_of(x.fence)).boolean("durable", !x.error);
    if (x.error)
      append_problem(item.member("error"), *x.error);
    else
      item.null("error");
    item.close();
  });
}

using rejected_items = std::vector<std::pair<std::string, problem>>; // by JSON pointer

// The refused items that get neither a receipt nor a stop.
void add_rejected(rejected_items& to, const std::string& field, const std::vector<listed_attempt>& listed,
                  bool with_receipts) {
  for (size_t i = 0; i < listed.size(); ++i)
    if (const auto& x = listed[i]; x.error && !is_obsolete(x) && !(with_receipts && x.is_named()))
      to.emplace_back(field + std::to_string(i), *x.error);
}

void append_rejected(object_writer& json, const rejected_items& items) {
  auto& list = json.member("rejected");
  append_array(list, items, [&](const auto& x) {
    object_writer item{list};
    append_problem(item.text("field", x.first).member("error"), x.second);
    item.close();
  });
}

response heartbeat(service& s, const request& x) {
  static constexpr std::array<field_rule<worker_report_body>, 1> rules{{{"attempts", read_listed_beats}}};
  auto worker = worker_of(x);
  if (!worker)
    return error_response(worker.error());
  worker_report_body body;
  if (!x.body.empty())
    if (auto error = read_report(x, rules, body))
      return std::move(*error);
  if (auto error = check_each(s, x.who, body.beats.listed))
    return std::move(*error);
  auto reply = s.ask<heartbeat_reply>(heartbeat_request{std::move(*worker), body.beats.take_valid()});
  if (!reply)
    return error_response(reply.error());
  for (const auto& listed : body.beats.listed)
    if (is_obsolete(listed))
      reply->stops.push_back({listed.id, listed.fence, stop_reason::stale});
  rejected_items rejected;
  add_rejected(rejected, "/attempts/", body.beats.listed, false);
  response out;
  object_writer json{out.body};
  json.seconds("lease", reply->lease);
  append_stops(json, reply->stops);
  append_rejected(json, rejected);
  json.close();
  return out;
}

// The worker's node may be an older one, so `sync_request` is used only where it is needed.
caf::expected<finish_reply> send_outcomes(service& s, std::string worker, std::vector<worker_outcome> outcomes) {
  if (std::any_of(outcomes.begin(), outcomes.end(), needs_sync)) {
    auto reply = s.ask<sync_reply>(sync_request{std::move(worker), std::move(outcomes)});
    if (!reply)
      return std::move(reply.error());
    return finish_reply{std::move(reply->receipts)};
  }
  finish_request request{std::move(worker), {}};
  for (auto& x : outcomes)
    request.attempts.push_back(std::move(x.how));
  return s.ask<finish_reply>(std::move(request));
}

response finish_attempt(service& s, const request& x) {
  static constexpr std::array<field_rule<worker_report_body>, 1> rules{{{"attempts", read_listed_outcomes}}};
  auto worker = worker_of(x);
  if (!worker)
    return error_response(worker.error());
  worker_report_body body;
  if (auto error = read_report(x, rules, body))
    return std::move(*error);
  auto& listed = body.outcomes.listed;
  if (listed.empty()) {
    error_list errors;
    refuse_missing(place{}, errors, "attempts");
    return error_response(errors);
  }
  if (auto error = check_each(s, x.who, listed))
    return std::move(*error);
  auto reply = send_outcomes(s, std::move(*worker), body.outcomes.take_valid());
  if (!reply)
    return error_response(reply.error());
  rejected_items rejected;
  add_rejected(rejected, "/attempts/", listed, true);
  response out;
  object_writer json{out.body};
  append_receipts(json.member("attempts"), listed, reply->receipts);
  append_rejected(json, rejected);
  json.close();
  return out;
}

// -- all in one request ----------------------------------------------------------

void read_claims(const input& in, worker_report_body& x) {
  const auto* object = in.value.if_object();
  if (!object || object->size() > worker_limits::task_types) {
    in.refuse("an object that maps at most " + std::to_string(worker_limits::task_types) + " task types to counts");
    return;
  }
  for (const auto& member : *object) {
    std::string type{member.key().data(), member.key().size()};
    auto at = in.at.child(type);
    uint32_t limit = 0;
    if (type.empty())
      in.errors.add(at, "value_error", "expected the name of a task type");
    else if (read_unsigned({member.value(), at, in.errors}, 0, worker_limits::claim, limit) && limit > 0)
      x.rest.claims[type] = limit;
  }
}

constexpr std::array<field_rule<worker_report_body>, 6> sync_rules{{
  {"worker", [](const input& in, worker_report_body& x) { read_text(in, 1, worker_limits::id_bytes, x.worker); }},
  {"finish", read_listed_outcomes},
  {"heartbeat", read_listed_beats},
  {"claim", read_claims},
  {"wait", [](const input& in,
              worker_report_body& x) { read_duration(in, milliseconds{0}, worker_limits::wait, x.rest.wait); }},
  {"withdraw", [](const input& in, worker_report_body& x) { read_boolean(in, x.rest.withdraw); }},
}};

void append_poisoned(std::string& out, const poisoned_task& x) {
  object_writer{out}
    .text("id", to_string(x.id))
    .text("name", x.name)
    .text("task_type", x.task_type)
    .integer("attempt", x.attempt)
    .text("message", x.message)
    .close();
}

response sync_response(const caf::expected<sync_reply>& reply, const std::vector<listed_attempt>& outcomes,
                       const rejected_items& rejected) {
  if (!reply)
    return error_response(reply.error());
  response out;
  out.body.reserve(usual_response_bytes(reply->attempts, outcomes.size()));
  object_writer json{out.body};
  json.seconds("lease", reply->lease);
  append_receipts(json.member("finished"), outcomes, reply->receipts);
  append_attempts(json, reply->attempts);
  append_stops(json, reply->stops);
  if (!reply->poisoned.empty())
    json.array("poisoned", reply->poisoned, append_poisoned);
  append_rejected(json, rejected);
  json.close();
  return out;
}

// Never blocks: the limits of the key travel with the request.
response sync_worker(service& s, const request& x) {
  worker_report_body body;
  if (auto error = read_report(x, sync_rules, body))
    return std::move(*error);
  if (body.worker.empty()) {
    error_list errors;
    refuse_missing(place{}, errors, "worker");
    return error_response(errors);
  }
  auto worker = worker_of(x, body.worker);
  if (!worker)
    return error_response(worker.error());
  auto& message = body.rest;
  for (const auto& [type, limit] : message.claims)
    if (auto refused = refuse_type(x.who, type))
      return error_response(*refused);
  if (x.who.key)
    message.limits = x.who.key->limits;
  message.worker = *worker;
  message.takes_poisoned = true;
  message.outcomes = body.outcomes.take_valid();
  message.running = body.beats.take_valid();
  rejected_items rejected;
  add_rejected(rejected, "/finish/", body.outcomes.listed, true);
  add_rejected(rejected, "/heartbeat/", body.beats.listed, false);
  auto answer = [outcomes = std::move(body.outcomes.listed), rejected](const caf::expected<sync_reply>& reply) {
    return sync_response(reply, outcomes, rejected);
  };
  if (!message.claims.empty())
    return wait_for_claim<sync_reply>(s, std::move(message), body.worker == own_id(x.who, *worker), std::move(answer));
  response out; // heartbeats do not count against the limit of long requests
  out.later = [&s, held = std::make_shared<sync_request>(std::move(message)), answer](const client_ptr& client) {
    s.ask_for<sync_reply>(client, std::move(*held), milliseconds{0},
                          [client, answer](const caf::expected<sync_reply>& reply) { client->answer(answer(reply)); });
  };
  return out;
}

} // namespace

std::vector<route> worker_routes() {
  std::vector<route> rows{
    route{"POST", "/api/overwatch/workers", needs::worker, create_worker}
      .named("createWorker", "Attach a worker")
      .details("For programs that execute tasks. Each task type is declared permanently. Nothing runs until the worker "
               "claims it. 409: one of the types belongs to another `app`, a declared schedule is not the app's, or "
               "`declarations` need a server to be upgraded.")
      .needs_body("NewWorker")
      .example("one", R"({"name": "resizer", "types": {"resize": 8}})")
      .returns(200, "WorkerRegistration", "The worker is attached.")
      .fails_with({409})
      .with_header(location_header()),
    route{"POST", "/api/overwatch/workers/sync", needs::worker, sync_worker}
      .named("syncWorker", "Send outcomes, heartbeats and claims in one request")
      .details("The outcomes and the starts in the freed slots commit with one fsync. Returns when every outcome is "
               "resolved and, with a claim, when an attempt is ready or `wait` has passed. After an error nothing was "
               "processed. 404: register again and keep the running attempts. 503: try another node.")
      .needs_body("Sync")
      .example("next", R"({"worker": "node-1:8d0b1f6a52c3e974-15000",
        "finish": [{"id": "01935000-0000-7000-8000-00000000002a", "token": "1.1"}], "claim": {"resize": 1},
        "wait": 10})")
      .returns(200, "Synced", "Receipts, new attempts and stops.")
      .fails_with({404, 409})
      .unaudited()
      .with_fast_path(sync_worker)
      .untimed(),
    route{"DELETE", "/api/overwatch/workers/{worker}", needs::worker, remove_worker}
      .named("removeWorker", "Detach a worker")
      .details("The worker gets no new attempts. Its running attempts may finish.")
      .takes(worker_parameter())
      .returns(200, "WorkerLeft", "The worker is detaching.")
      .fails_with({404}),
    route{"POST", "/api/overwatch/workers/{worker}/claim", needs::worker, claim}
      .named("claimAttempts", "Claim attempts")
      .details("Returns as soon as an attempt is ready, or with none after `wait`. List each claimed attempt in a "
               "heartbeat every third of the lease.")
      .takes(worker_parameter())
      .allows_body("Claim")
      .example("four", R"({"limit": 4, "wait": "30s"})")
      .returns(200, "Claimed", "The claimed attempts.")
      .fails_with({404, 409})
      .unaudited(),
    route{"POST", "/api/overwatch/workers/{worker}/heartbeat", needs::worker, heartbeat}
      .named("sendHeartbeat", "Send a worker heartbeat")
      .details("Renews the lease of the worker and of the listed attempts, and carries their progress and log lines.")
      .takes(worker_parameter())
      .allows_body("Heartbeat")
      .example("half", R"({"attempts": [{"id": "01935000-0000-7000-8000-00000000002a", "token": "1.1",
        "progress": 50, "log": ["half"]}]})")
      .returns(200, "HeartbeatReply", "The leases are renewed.")
      .fails_with({404})
      .unaudited(),
    route{"POST", "/api/overwatch/workers/{worker}/finish", needs::worker, finish_attempt}
      .named("finishAttempts", "Report the outcomes of attempts")
      .details("Returns when each outcome is durable or has been rejected. Idempotent: repeat the request if there is "
               "no response.")
      .takes(worker_parameter())
      .needs_body("Finish")
      .example("done", R"({"attempts": [{"id": "01935000-0000-7000-8000-00000000002a", "token": "1.1",
        "status": "completed", "result": {"width": 100}}]})")
      .returns(200, "Finished", "One receipt per outcome.")
      .unaudited(),
  };
  return tagged("workers", std::move(rows));
}

} // namespace overwatch::http
