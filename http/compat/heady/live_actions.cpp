#include "http/compat/heady/live_actions.hpp"

#include "http/api/door_limits.hpp"
#include "http/compat/heady/answers.hpp"
#include "http/compat/import/id.hpp"
#include "http/json/json_text.hpp"

namespace overwatch::http::heady {

namespace {

constexpr std::string_view cancel_event = "task:cancel";
constexpr std::string_view resolve_event = "alert:resolve";
constexpr size_t shown_id_bytes = 128;

// A task that came from Heady is also called what it was called there.
std::optional<task_id> id_of(std::string_view text, bool is_task) {
  return is_task && !text.empty() && text.size() <= shown_id_bytes ? std::optional{imported_id(text)}
                                                                   : parse_task_id(text);
}

// `nothing_to_end`: what is said when it is not there, or over.
template <class Reply>
std::optional<problem> problem_of(const caf::expected<Reply>& x, std::string_view nothing_to_end) {
  if (x)
    return std::nullopt;
  auto why = describe(x.error());
  auto out = to_problem(why);
  if (why.code == ec::not_found || why.code == ec::conflict)
    out.message = nothing_to_end;
  return out;
}

} // namespace

bool live_actions::take(const socketio::socket_ptr& x, const std::string& event, const boost::json::array& arguments,
                        const acknowledgement& acknowledge) {
  const bool is_cancel = event == cancel_event;
  if (!is_cancel && event != resolve_event)
    return false;
  auto text = arguments.empty() ? std::nullopt : if_text(arguments.front());
  auto then = answer_to(x, event, std::string{text.value_or("").substr(0, shown_id_bytes)}, acknowledge);
  auto id = text ? id_of(*text, is_cancel) : std::nullopt;
  if (under_way_[x->id()] > max_under_way)
    then(problem{429, "overloaded", "too many requests are under way", {}});
  else if (auto refused = refuse(x->who(), is_cancel))
    then(refused);
  else if (!text)
    then(problem{400, "invalid", event + " takes the id as text, as its only argument", {}});
  else if (!id)
    then(problem{404, "not_found", std::string{is_cancel ? no_unfinished_task : no_open_alert}, {}});
  else if (is_cancel)
    cancel(x, *id, then);
  else
    resolve(x, *id, then);
  return true;
}

// Counts it until it is answered; the audit log has it then.
live_actions::done live_actions::answer_to(const socketio::socket_ptr& x, const std::string& event,
                                           const std::string& id, const acknowledgement& acknowledge) {
  ++under_way_[x->id()];
  return [self = shared_from_this(), x, event, id, acknowledge](const outcome& refused) {
    if (auto count = self->under_way_.find(x->id()); count != self->under_way_.end() && --count->second == 0)
      self->under_way_.erase(count);
    auto path = "/socket.io/" + event + '/' + id;
    visitor seen;
    seen.method = "POST";
    seen.path = path;
    self->service_.entrance.record(seen, x->who(), false, refused ? refused->status : 200);
    std::string content;
    object_writer json{content};
    json.text(event == cancel_event ? "taskId" : "alertId", id).boolean("success", !refused);
    if (refused)
      json.text("error", refused->message);
    json.close();
    x->emit(event + ":response", content);
    if (acknowledge)
      acknowledge(content);
  };
}

// One who may not, or does it too often.
live_actions::outcome live_actions::refuse(const caller& who, bool is_about_task) {
  if (auto refusal = service_.entrance.recheck(who, intent::change))
    return refusal;
  if (!who.role || !permits(*who.role, needs::operator_))
    return problem{403, "forbidden", "an access key with the role operator is needed", {}};
  if (!is_about_task && is_limited(who))
    return problem{403, "forbidden", "the key \"" + who.key->name + "\" is limited to some tasks", {}};
  if (service_.entrance.charge(who) || refuse_haste(service_, who, purpose::standard))
    return problem{429, "rate_limited", "too many requests in this minute", {}};
  return std::nullopt;
}

void live_actions::cancel(const socketio::socket_ptr& x, const task_id& id, const done& then) {
  auto go_on = [self = shared_from_this(), x, id, then] {
    self->line_->ask<task_record>(
      cancel_request{id, signed_reason(x->who(), {})},
      [then](const caf::expected<task_record>& task) { then(problem_of(task, no_unfinished_task)); });
  };
  if (!is_limited(x->who())) {
    go_on();
    return;
  }
  line_->ask<task_record>(get_request{id}, [x, then, go_on](const caf::expected<task_record>& task) {
    if (auto refused = task ? refuse_spec(x->who(), task->spec) : problem_of(task, no_unfinished_task))
      then(refused);
    else
      go_on();
  });
}

void live_actions::resolve(const socketio::socket_ptr& x, const task_id& id, const done& then) {
  line_->ask<alert_record>(
    change_alert_request{id, alert_action::resolve, author(x->who(), {}), {}},
    [then](const caf::expected<alert_record>& alert) { then(problem_of(alert, no_open_alert)); });
}

} // namespace overwatch::http::heady
