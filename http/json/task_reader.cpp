#include "http/json/task_reader.hpp"

#include "config/text/validated_json.hpp"
#include "http/json/described_json.hpp"
#include "http/json/vehicle_task.hpp"
#include "messages/fields/tables.hpp"
#include "messages/flow_control.hpp"
#include "messages/settlement.hpp"
#include "messages/task_fields.hpp"

namespace overwatch::http {

namespace {

namespace limits = task_limits;

constexpr size_t parse_memory_bytes = 8192; // on the stack, which has 100 KB here

struct draft {
  task_spec spec;
  std::string payload;
  bool in_workflow = false;         // `depends_on` has names
  std::vector<std::string> parents; // these names
  bool has_payload = false;
  bool is_template = false;
};

void read_payload(const input& in, draft& x) {
  if (x.has_payload) {
    in.errors.add(in.at, "value_error", "metadata is an alias of payload; send only one of them");
    return;
  }
  x.has_payload = true;
  read_payload_object(in, x.payload);
}

void read_reserved(const input& in, std::string_view name, draft& x) {
  read_field(in, *fields::reservation_fields().find(name), &x.spec.resources);
}

// Rules, schedules and alerts are inside the node: a client is `api`, or a running task that submits children.
constexpr std::array<std::string_view, 2> client_origins{"api", "task"};
constexpr std::array<origin_kind, 2> client_origin_kinds{origin_kind::api, origin_kind::task};

constexpr std::array<field_rule<task_origin>, 1> own_origin_members{{
  {"kind",
   [](const input& in, task_origin& x) {
     size_t position = 0;
     if (find_name(in, client_origins.data(), client_origins.size(), position))
       x.kind = client_origin_kinds[position];
   }},
}};

void read_origin(const input& in, task_origin& out) {
  if (read_fields(in, {{fields::origin_fields(), out}}, {}, {own_origin_members, out}) &&
      out.kind == origin_kind::task && !parse_task_id(out.id))
    in.errors.add(in.at.child("id"), "value_error", "expected the id of the task that submits this one");
}

// Null, one limit, or a list of them.
template <class Limit>
void read_limits(const input& in, const fields::table<Limit>& table, Limit& first, task_spec& spec,
                 further_field<std::vector<Limit>> others) {
  const auto* array = in.value.if_array();
  if (array == nullptr) {
    if (!in.value.is_null())
      read_fields(in, {{table, first}}, {});
    return;
  }
  auto is_object = [](const json::value& x) { return x.is_object(); };
  if (array->empty() || array->size() > max_limits_of_a_kind || !std::all_of(array->begin(), array->end(), is_object)) {
    in.refuse("an object, or an array of 1 to " + std::to_string(max_limits_of_a_kind) + " objects");
    return;
  }
  std::vector<Limit> all(array->size());
  for (size_t i = 0; i < all.size(); ++i)
    read_fields({(*array)[i], in.at.child(i), in.errors}, {{table, all[i]}}, {});
  first = all.front();
  if (all.size() > 1)
    spec.further.set(others, {all.begin() + 1, all.end()});
}

void read_submitted_signal(const input& in, draft& x) {
  if (submitted_signal signal; !in.value.is_null() && read_fields(in, {{fields::signal_fields(), signal}}, {}))
    x.spec.further.set(submit_signal, signal);
}

void read_parents(const input& in, draft& x) {
  if (x.in_workflow)
    read_texts(in, limits::workflow_tasks, limits::type_bytes, x.parents);
  else
    read_field(in, *fields::task_spec_fields().find("depends_on"), &x.spec);
}

// A time like `+5m`.
bool is_relative(const input& task, std::string_view time) {
  return member_text(&task.value, time).substr(0, 1) == "+";
}

// W3C `baggage` and `tracestate` are lists, whose members may be dropped. Tracing must not fail a submit.
void shorten_trace_lists(json::object& context) {
  for (const auto* name : {"baggage", "tracestate"}) {
    const auto* value = context.if_contains(name);
    auto rest = value != nullptr ? if_text(*value).value_or("") : std::string_view{};
    if (rest.size() <= limits::label_bytes)
      continue;
    std::string kept;
    while (!rest.empty()) {
      const auto member = rest.substr(0, rest.find(','));
      rest.remove_prefix(std::min(rest.size(), member.size() + 1));
      if (!member.empty() && kept.size() + (kept.empty() ? 0 : 1) + member.size() <= limits::label_bytes)
        kept.append(kept.empty() ? "" : ",").append(member);
    }
    if (kept.empty())
      context.erase(name);
    else
      context[name] = kept;
  }
}

// The aliases, and the members for which JSON has further forms than their row describes.
constexpr std::array<field_rule<draft>, 12> own_task_members{{
  {"payload", read_payload},
  {"metadata", read_payload},
  {"priority", [](const input& in, draft& x) { read_priority(in, x.spec.importance); }},
  {"context", [](const input& in, draft& x) { read_context(in, x.spec.context); }},
  {"depends_on", read_parents},
  {"cpu_requirement", [](const input& in, draft& x) { read_reserved(in, "cpu", x); }},
  {"memory_requirement", [](const input& in, draft& x) { read_reserved(in, "memory_mb", x); }},
  {"io_requirement", [](const input& in, draft& x) { read_reserved(in, "io", x); }},
  {"signal", read_submitted_signal},
  {"origin", [](const input& in, draft& x) { read_origin(in, x.spec.origin); }},
  {"concurrency",
   [](const input& in, draft& x) {
     read_limits(in, fields::concurrency_fields(), x.spec.concurrency, x.spec, more_concurrency);
   }},
  {"rate", [](const input& in, draft& x) { read_limits(in, fields::rate_fields(), x.spec.rate, x.spec, more_rates); }},
}};

// Otherwise the order of the fields would decide which of the two values applies.
void refuse_repeated_resources(const input& in) {
  const auto& fields = in.value.get_object();
  const auto* resources = fields.if_contains("resources");
  if (resources == nullptr || !resources->is_object())
    return;
  for (const auto& [alias, member] :
       {std::pair{"cpu_requirement", "cpu"}, {"memory_requirement", "memory_mb"}, {"io_requirement", "io"}})
    if (fields.contains(alias) && resources->get_object().contains(member))
      in.errors.add(in.at.child(alias), "value_error",
                    std::string{alias} + " is an alias of resources." + member + "; send only one of them");
}

// What the draft became; nothing when something is wrong with it.
std::optional<submission> finish(const input& in, draft& x, timestamp now) {
  x.spec.created_at = now;
  auto before = in.errors.count();
  read_fields(in, {{fields::task_spec_fields(), x.spec}, {fields::task_request_fields(), x.spec}}, now,
              {own_task_members, x});
  if (!in.value.is_object())
    return std::nullopt;
  refuse_repeated_resources(in);
  if (in.errors.count() != before)
    return std::nullopt;
  if (!x.has_payload)
    x.payload = "{}";
  place_vehicle_task(x.payload, x.spec);
  const auto relative = (is_relative(in, "scheduled_at") ? 1 : 0) | (is_relative(in, "deadline") ? 2 : 0);
  if (relative != 0 && !x.is_template)
    x.spec.further.set(relative_times, static_cast<uint8_t>(relative));
  return submission{std::make_shared<task_spec>(std::move(x.spec)),
                    std::make_shared<std::string>(std::move(x.payload))};
}

// Refuses the fields that somebody else sets.
void refuse_fields(const input& in, const std::vector<std::string_view>& names, const std::string& why) {
  const auto* object = in.value.if_object();
  for (auto name : names)
    if (const auto* value = object == nullptr ? nullptr : object->if_contains(name); value && !value->is_null())
      in.errors.add(in.at.child(name), "value_error", why);
}

} // namespace

// Here and not only where tasks are taken: on its way to another node such a name would become the field itself.
void read_context(const input& in, std::map<std::string, std::string>& out) {
  if (const auto* object = in.value.if_object();
      object != nullptr && (object->contains("baggage") || object->contains("tracestate"))) {
    json::value shortened(*object);
    shorten_trace_lists(shortened.get_object());
    read_text_map({shortened, in.at, in.errors}, limits::list_entries, limits::label_bytes, out);
  } else {
    read_text_map(in, limits::list_entries, limits::label_bytes, out);
  }
  for (const auto& [name, text] : out)
    if (further_fields::is_reserved(name))
      in.errors.add(in.at.child(name), "value_error", std::string{further_fields::refusal});
}

void read_payload_object(const input& in, std::string& out) {
  if (!in.value.is_object()) {
    in.refuse("an object");
    return;
  }
  out = json_of(in.value);
  if (out.size() > limits::payload_bytes)
    in.errors.add(in.at, "value_error",
                  "expected at most " + std::to_string(limits::payload_bytes) + " bytes of JSON, got " +
                    std::to_string(out.size()));
}

void read_ids(const input& in, size_t most, std::vector<task_id>& out) {
  const auto* list = in.value.if_array();
  if (list == nullptr || list->empty() || list->size() > most) {
    in.refuse("an array of 1 to " + std::to_string(most) + " ids");
    return;
  }
  for (size_t i = 0; i < list->size(); ++i) {
    auto at = in.at.child(i);
    read_id({(*list)[i], at, in.errors}, out.emplace_back());
  }
}

// Seeds number priorities from 0, the most urgent, to 4.
bool read_priority(const input& in, priority& out) {
  if (!number_of(in.value))
    return read_name(in, priority_names, out);
  uint8_t number = 0;
  if (!read_unsigned(in, 0, priority_names.size() - 1, number))
    return false;
  out = static_cast<priority>(number);
  return true;
}

std::optional<submission> read_task(const input& in, timestamp now) {
  draft x;
  return finish(in, x, now);
}

std::optional<submission> read_template(const input& in, timestamp now) {
  auto before = in.errors.count();
  for (const auto& field : task_fields())
    if (field.is(taken_by::clients) && !field.is(taken_by::templates))
      refuse_fields(in, {field.name}, "this field is set for each task that is created from the template; omit it");
  draft x;
  x.is_template = true;
  auto out = finish(in, x, now);
  if (out && out->spec->deadline && !is_relative(in, "deadline"))
    in.errors.add(in.at.child("deadline"), "value_error",
                  "a task template cannot have an absolute deadline; send a relative time such as \"+1h\"");
  return in.errors.count() == before ? out : std::nullopt;
}

std::optional<workflow_task> read_workflow_task(const input& in, timestamp now) {
  auto before = in.errors.count();
  refuse_fields(in, {"id"}, "the ids of a workflow's tasks are generated; omit this field");
  draft x;
  x.in_workflow = true;
  auto task = finish(in, x, now);
  if (!task || in.errors.count() != before)
    return std::nullopt;
  return workflow_task{task->spec->name, *task, std::move(x.parents)};
}

std::optional<submission> parse_task(std::string_view text, timestamp now, std::optional<syntax_error>& syntax,
                                     error_list& errors) {
  unsigned char buffer[parse_memory_bytes];
  json::monotonic_resource memory{buffer, sizeof(buffer)};
  json::value value(&memory);
  syntax = parse_bounded_json(text, &memory, value, opaque_members{"payload", 1});
  if (syntax)
    return std::nullopt;
  auto task = read_task({value, place{}, errors}, now);
  if (task)
    task->payload = as_validated_object(std::move(task->payload));
  return task;
}

} // namespace overwatch::http
