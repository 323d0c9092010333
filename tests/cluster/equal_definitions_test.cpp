// Equal definitions over CAF and REST get the same verdict and are stored as the same value, and what is read over
// either can be written back unchanged. Both forms are written by hand, so that the test shares nothing with the
// tables.

#include "tests/cluster/node_fixture.hpp"

#include "config/text/json_member.hpp"
#include "messages/client/client.hpp"
#include "messages/codec.hpp"
#include "messages/edge.hpp"
#include "messages/flow_control.hpp"
#include "messages/heartbeat.hpp"
#include "messages/held_tasks.hpp"
#include "messages/settlement.hpp"
#include "tests/support/exhaustive.hpp"

#include <functional>
#include <random>
#include <set>

namespace overwatch {

namespace {

using namespace std::chrono_literals;

/// A value of a field in both forms. The field is omitted if `json` is empty.
template <class Request>
struct both_forms {
  std::string json;
  std::function<void(Request&)> set = [](Request&) {};
};

template <class Request>
struct compared_resource {
  std::string method;
  std::string path;

  /// The values of each field, by its name. The first values together are a valid definition.
  std::vector<std::pair<std::string, std::vector<both_forms<Request>>>> fields;

  /// The request that would store what is stored now.
  std::function<Request()> read;
  Request empty;
};

const std::string not_utf8 = "K\xFChlraum";
constexpr timestamp year_2100{std::chrono::seconds{4'102'444'800}};

// Texts at and beyond the bound, and one in Latin-1.
template <class Request, class Find>
std::vector<both_forms<Request>> text_values(size_t max_bytes, Find find) {
  std::vector<both_forms<Request>> out;
  for (const auto& text :
       {std::string{"Kühlraum"}, std::string(max_bytes, 'x'), std::string(max_bytes + 1, 'x'), not_utf8})
    out.push_back({'"' + text + '"', [text, find](Request& x) { find(x) = text; }});
  return out;
}

// Omitted, or one of `durations`.
template <class Request, class Find>
std::vector<both_forms<Request>> duration_values(const std::vector<milliseconds>& durations, Find find) {
  std::vector<both_forms<Request>> out(1);
  for (const auto duration : durations)
    out.push_back(
      {'"' + std::to_string(duration.count()) + "ms\"", [duration, find](Request& x) { find(x) = duration; }});
  return out;
}

template <class Request, class Find>
std::vector<both_forms<Request>> window_values(Find find) {
  const auto windows = [find](time_window window) { return [window, find](Request& x) { find(x) = {window}; }; };
  return {{},
          {R"([{"days": "mon-fri", "from": "22:00", "to": "06:00"}])", windows({0x1F, 22 * 60, 6 * 60})},
          {R"([{"from": "00:00", "to": "23:59"}])", windows({0x7F, 0, 1'439})},
          {R"([{"from": "00:00", "to": "24:00"}])", windows({0x7F, 0, 1'440})},
          {R"([{"days": [], "from": "01:00", "to": "02:00"}])", windows({0, 60, 120})}};
}

// Each has the name "n" and the type "noop". `around` has the JSON before and after the template.
template <class Request, class Find>
std::vector<both_forms<Request>> template_values(Find find, const std::pair<std::string, std::string>& around = {}) {
  const std::vector<both_forms<task_spec>> options{
    {},
    {R"("timeout": "10m")", [](auto& x) { x.timeout = 10min; }},
    {R"("timeout": "31d")", [](auto& x) { x.timeout = 31 * 24h; }},
    {R"("deadline": "+1h")", [](auto& x) { x.deadline = (x.created_at = now()) + 1h; }},
    {R"("priority": "low", "tags": ["a"])",
     [](auto& x) {
       std::tie(x.importance, x.tags.emplace_back()) = std::tuple{priority::low, "a"};
     }},
    {R"("description": ")" + not_utf8 + '"', [](auto& x) { x.description = not_utf8; }},
    {R"("retry": {"max_attempts": 3})", [](auto& x) { x.retry.max_attempts = 3; }},
    {R"("retry": {"jitter": 1.5})", [](auto& x) { x.retry.jitter = 1.5; }},
    {R"("unique_key": "k")", [](auto& x) { x.unique_key = "k"; }},
    {R"("concurrency": {"key": "k", "limit": 2})",
     [](auto& x) {
       x.concurrency = {"k", 2};
     }},
    {R"("concurrency": {"limit": 2})", [](auto& x) { x.concurrency.limit = 2; }},
    {R"("rate": {"key": "k", "limit": 1000001})",
     [](auto& x) {
       x.rate = {"k", 1'000'001};
     }},
    {R"("cache": {"key": "k", "ttl": 5})",
     [](auto& x) {
       x.cache = {"k", 5s};
     }},
    {R"("cache": {"key": "k"})", [](auto& x) { x.cache.key = "k"; }},
    {R"("placement": {"labels": {"zone": "a"}})", [](auto& x) { x.placement.labels["zone"] = "a"; }},
    {R"("placement": {"node": "a"})", [](auto& x) { x.placement.node = "a"; }},
    {R"("tags": [""])", [](auto& x) { x.tags = {""}; }},
    {R"("subsystem": "")", [](auto& x) { x.subsystem = ""; }},
    {R"("context": {"a": ")" + not_utf8 + "\"}", [](auto& x) { x.context["a"] = not_utf8; }},
    {R"("on_conflict": "replace")", [](auto& x) { x.further.set(on_conflict, {conflict_policy::replace}); }},
  };
  std::vector<both_forms<Request>> out;
  for (const auto& option : options) {
    const auto json = R"({"name": "n", "task_type": "noop")" + (option.json.empty() ? "" : ", " + option.json) + '}';
    out.push_back({around.first + json + around.second, [option, find](Request& x) {
                     auto spec = std::make_shared<task_spec>();
                     spec->name = "n";
                     spec->task_type = "noop";
                     option.set(*spec);
                     find(x) = submission{std::move(spec), std::make_shared<std::string>("{}")};
                   }});
  }
  out.emplace_back();
  return out;
}

// Removes what depends on the time and the entrance: when a template was made, and how a client spelled it.
void forget_origin(submission& task, std::string& spelling) {
  spelling.clear();
  if (!task.spec)
    return;
  auto spec = std::make_shared<task_spec>(*task.spec);
  if (spec->deadline)
    spec->deadline = timestamp{*spec->deadline - spec->created_at};
  spec->created_at = {};
  task.spec = std::move(spec);
}

template <class Request>
auto comparable_bytes(Request x) {
  if constexpr (std::is_same_v<Request, put_schedule_request>)
    forget_origin(x.definition.task, x.definition.task_json);
  if constexpr (std::is_same_v<Request, put_monitor_request>)
    forget_origin(x.definition.repair.task, x.definition.repair.task_json);
  return encode(x);
}

class EqualDefinitionsTest : public node_fixture {
protected:
  void SetUp() override {
    options_.caf = true;
    start();
    client_options options;
    options.addresses = {"127.0.0.1:" + std::to_string(node_->caf_port())};
    program_ = std::make_unique<client>(options);
    rest_ = std::make_unique<support::http_client>(node_->http_port());
  }

  support::http_answer call(const std::string& method, const std::string& path, const std::string& body = {}) {
    return rest_->send(support::http_request_text(method, "/api/overwatch" + path, "application/json", body));
  }

  // The error; empty if it is accepted.
  template <class Request>
  std::string refusal_of(const Request& x) {
    try {
      program_->request(x);
      return {};
    } catch (const client_error& error) {
      return error.what();
    }
  }

  // The definition's own fields in a response, as `overwatch export` takes them.
  template <class Request>
  std::string shown_definition(const compared_resource<Request>& resource) {
    const auto reply =
      resource.method == "PUT" ? call("GET", resource.path) : call("PATCH", resource.path, R"({"hold": "1ms"})");
    const auto shown = boost::json::parse(reply.body).as_object();
    boost::json::object body;
    for (const auto& field : resource.fields)
      if (const auto* value = shown.if_contains(field.first); value != nullptr && !value->is_null())
        body[field.first] = *value;
    if (std::is_same_v<Request, set_gate_request> && body.at("kind") != "window")
      body.erase("windows");
    return boost::json::serialize(body);
  }

  // Returns whether the definition is accepted.
  template <class Request>
  bool compare(const compared_resource<Request>& resource, const std::vector<size_t>& picks) {
    auto request = resource.empty;
    std::string body;
    for (size_t i = 0; i < picks.size(); ++i)
      if (const auto& value = resource.fields[i].second[picks[i]]; !value.json.empty()) {
        body += (body.empty() ? "\"" : ", \"") + resource.fields[i].first + "\": " + value.json;
        value.set(request);
      }
    SCOPED_TRACE(body.substr(0, 600));

    const auto reply = call(resource.method, resource.path, '{' + body + '}');
    EXPECT_TRUE(reply.status == 200 || reply.status == 400 || reply.status == 422) << reply.body;
    const auto from_rest = reply.status == 200 ? std::optional{resource.read()} : std::nullopt;
    if (from_rest) {
      EXPECT_EQ(refusal_of(*from_rest), "") << "CAF cannot write back what it read";
      EXPECT_TRUE(comparable_bytes(resource.read()) == comparable_bytes(*from_rest))
        << "writing back over CAF changed it";
      call("DELETE", resource.path);
    }

    const auto refusal = refusal_of(request);
    EXPECT_EQ(refusal.empty(), from_rest.has_value()) << "CAF: " << refusal << "\nREST: " << reply.body.substr(0, 300);
    if (!refusal.empty())
      return false;
    const auto from_caf = comparable_bytes(resource.read());
    EXPECT_TRUE(!from_rest || from_caf == comparable_bytes(*from_rest)) << "the stored values differ";
    const auto again = call(resource.method, resource.path, shown_definition(resource));
    EXPECT_EQ(again.status, 200) << "REST cannot write back what it read: " << again.body;
    EXPECT_TRUE(comparable_bytes(resource.read()) == from_caf) << "writing back over REST changed it";
    call("DELETE", resource.path);
    return true;
  }

  // Each value alone, and then random combinations.
  template <class Request>
  void compare_all(const compared_resource<Request>& resource) {
    const std::vector<size_t> first(resource.fields.size());
    ASSERT_TRUE(compare(resource, first));
    std::set<bool> verdicts;
    for (size_t field = 0; field < first.size(); ++field)
      for (auto picks = first; ++picks[field] < resource.fields[field].second.size();)
        verdicts.insert(compare(resource, picks));
    EXPECT_EQ(verdicts.size(), 2U) << "some values are valid and some are not";
    std::mt19937_64 random{static_cast<uint64_t>(::testing::GTEST_FLAG(random_seed))};
    for (int round = 0; round < test::usual_or_exhaustive(60, 1'000) && !HasFailure(); ++round) {
      auto picks = first;
      for (int changes = 0; changes < 3; ++changes) {
        const auto field = random() % picks.size();
        picks[field] = random() % resource.fields[field].second.size();
      }
      compare(resource, picks);
    }
  }

  std::unique_ptr<client> program_;
  std::unique_ptr<support::http_client> rest_;
};

} // namespace

TEST_F(EqualDefinitionsTest, Gates) {
  using request = set_gate_request;
  const auto kind = [](gate_kind value) { return [value](request& x) { x.definition->kind = value; }; };
  const auto condition = [](const metric_condition& value) {
    return [value](request& x) { x.definition->closes_while = value; };
  };
  compared_resource<request> gates{"PUT", "/gates/x", {}, {}, {"x", gate_definition{}, {}, {}, {}}};
  gates.read = [this] { return request{"x", program_->request(gates_request{}).gates.at(0).definition, {}, {}, {}}; };
  gates.fields = {
    {"kind",
     {{R"("manual")"},
      {R"("health")", kind(gate_kind::health)},
      {R"("window")", kind(gate_kind::window)},
      {R"("approval")", kind(gate_kind::approval)},
      {R"("other")", kind(gate_kind{4})}}},
    {"condition",
     {{},
      {R"({"metric": "cpu_percent", "above": 90})", condition({"cpu_percent", comparison::above, 90})},
      {R"({"metric": "custom/freezer/t", "above": -15, "margin": 1, "for": 30})",
       condition({"custom/freezer/t", comparison::above, -15, 1, 30s})},
      {R"({"metric": "cpu_percent", "below": 100})", condition({"cpu_percent", comparison::below, 100})},
      {R"({"metric": "cpu", "above": 1})", condition({"cpu", comparison::above, 1})},
      {R"({"metric": "queue_depth", "above": 1, "margin": -1})",
       condition({"queue_depth", comparison::above, 1, -1})}}},
    {"windows", window_values<request>([](request & x) -> auto& { return x.definition->windows; })},
    {"time_zone",
     {{},
      {R"("Europe/Berlin")", [](request& x) { x.definition->time_zone = "Europe/Berlin"; }},
      {R"("Moon")", [](request& x) { x.definition->time_zone = "Moon"; }}}},
    {"description", text_values<request>(
                      4'096, [](request & x) -> auto& { return x.definition->description; })},
    {"reason", text_values<request>(
                 1'024, [](request & x) -> auto& { return x.reason; })},
  };
  compare_all(gates);
  auto& kinds = gates.fields[0].second;
  std::swap(kinds[0], kinds[1]);
  std::swap(gates.fields[1].second[0], gates.fields[1].second[1]);
  compare_all(gates); // from a health gate
  std::swap(kinds[0], kinds[2]);
  std::swap(gates.fields[1].second[0], gates.fields[1].second[1]);
  std::swap(gates.fields[2].second[0], gates.fields[2].second[1]);
  compare_all(gates); // from a window gate
}

TEST_F(EqualDefinitionsTest, Schedules) {
  using request = put_schedule_request;
  const auto on_all_nodes = [](request& x) {
    if (auto spec = x.definition.task.spec ? std::make_shared<task_spec>(*x.definition.task.spec) : nullptr) {
      spec->further.set(on_each_node, true);
      x.definition.task.spec = std::move(spec);
    }
  };
  compared_resource<request> schedules{"PUT", "/schedules/x", {}, {}, {"x", {}}};
  schedules.read = [this] { return request{"x", program_->request(schedule_request{"x"}).definition}; };
  schedules.fields = {
    {"cron",
     {{R"("0 3 1 1 *")", [](request& x) { x.definition.cron = "0 3 1 1 *"; }},
      {},
      {R"("61 * * * *")", [](request& x) { x.definition.cron = "61 * * * *"; }}}},
    {"interval", duration_values<request>(
                   {999ms, 1h, 3'661 * 24h}, [](request & x) -> auto& { return x.definition.interval; })},
    {"task", template_values<request>([](request & x) -> auto& { return x.definition.task; })},
    {"each_node", {{}, {"true", on_all_nodes}}},
    {"description", text_values<request>(
                      4'096, [](request & x) -> auto& { return x.definition.description; })},
    {"time_zone",
     {{},
      {R"("Europe/Berlin")", [](request& x) { x.definition.time_zone = "Europe/Berlin"; }},
      {R"("Moon")", [](request& x) { x.definition.time_zone = "Moon"; }}}},
    {"overlap", {{}, {R"("queue")", [](request& x) { x.definition.overlap = overlap_policy::queue; }}}},
    {"starts_at", {{}, {R"("2100-01-01T00:00:00Z")", [](request& x) { x.definition.starts_at = year_2100; }}}},
    {"ends_at", {{}, {R"("2100-01-01T00:00:00Z")", [](request& x) { x.definition.ends_at = year_2100; }}}},
  };
  compare_all(schedules);
  std::swap(schedules.fields[3].second[0], schedules.fields[3].second[1]);
  compare_all(schedules); // from one for each node
}

TEST_F(EqualDefinitionsTest, Rules) {
  using request = put_rule_request;
  const auto on = [](const std::vector<event_kind>& kinds) { return [kinds](request& x) { x.definition.on = kinds; }; };
  const std::string task = R"({"name":"n","task_type":"noop"})";
  compared_resource<request> rules{"PUT", "/rules/x", {}, {}, {"x", {}}};
  rules.read = [this] { return request{"x", program_->request(rule_request{"x"}).definition}; };
  rules.fields = {
    {"condition",
     {{R"("false")", [](request& x) { x.definition.condition = "false"; }},
      {R"("1 +")", [](request& x) { x.definition.condition = "1 +"; }}}},
    {"make", {{R"("return {}")", [](request& x) { x.definition.make = "return {}"; }}, {}}},
    {"task",
     {{},
      {task, [task](request& x) { x.definition.task_json = task; }},
      {"{}", [](request& x) { x.definition.task_json = "{}"; }}}},
    {"description", text_values<request>(
                      4'096, [](request & x) -> auto& { return x.definition.description; })},
    {"for", duration_values<request>(
              {30 * 24h, 31 * 24h}, [](request & x) -> auto& { return x.definition.holds_for; })},
    {"cooldown", duration_values<request>(
                   {1'500ms, -1ms}, [](request & x) -> auto& { return x.definition.cooldown; })},
    {"on",
     {{}, {R"(["task_failed"])", on({event_kind::task_failed})}, {R"(["task_log"])", on({event_kind::task_log})}}},
  };
  compare_all(rules);
}

TEST_F(EqualDefinitionsTest, Monitors) {
  using request = put_monitor_request;
  const auto limits = [](const metric_limits& value) {
    return [value](request& x) { x.definition.limits = {{"m", value, {}}}; };
  };
  compared_resource<request> monitors{"PUT", "/monitors/x", {}, {}, {"x", {}, {}}};
  monitors.read = [this] {
    auto definition = program_->request(monitors_request{"x"}).monitors.at(0).definition;
    definition.options.erase(ping_token_option); // each heartbeat gets its own
    return request{"x", definition, {}};
  };
  monitors.fields = {
    {"kind",
     {{R"("custom")", [](request& x) { x.definition.kind = monitor_kind::custom; }},
      {R"("heartbeat")", [](request& x) { x.definition.kind = monitor_kind::heartbeat; }}}},
    {"target", text_values<request>(
                 4'096, [](request & x) -> auto& { return x.definition.target; })},
    {"interval", duration_values<request>(
                   {999ms, 24h, 25h, 33 * 24h}, [](request & x) -> auto& { return x.definition.interval; })},
    {"timeout", duration_values<request>(
                  {0ms, 10min, 25h}, [](request & x) -> auto& { return x.definition.timeout; })},
    {"thresholds",
     {{},
      {R"({"m": {"warning": 5, "critical": 1, "for": 3}})", limits({comparison::below, 5, 1, {}, 3s})},
      {R"({"m": {"warning": 5, "critical": 1, "bad_when": "high"}})", limits({comparison::above, 5, 1, {}})},
      {R"({"m": {"warning": 5, "clear": 6, "bad_when": "high"}})", limits({comparison::above, 5, {}, 6})},
      {R"({"m": {"clear": 6}})", limits({comparison::above, {}, {}, 6})}}},
    {"depends_on",
     {{},
      {R"(["disk"])", [](request& x) { x.definition.depends_on = {"disk"}; }},
      {R"(["x"])", [](request& x) { x.definition.depends_on = {"x"}; }}}},
    {"repair",
     template_values<request>([](request & x) -> auto& { return x.definition.repair.task; }, {R"({"task": )", "}"})},
  };
  compare_all(monitors);
}

TEST_F(EqualDefinitionsTest, Silences) {
  using request = put_silence_request;
  const auto ends = [](timestamp time) { return [time](request& x) { x.what.ends_at = time; }; };
  compared_resource<request> silences{"PUT", "/silences/x", {}, {}, {"x", {}}};
  silences.read = [this] { return request{"x", program_->request(silences_request{}).silences.at(0).what}; };
  silences.fields = {
    {"reason", text_values<request>(
                 1'024, [](request & x) -> auto& { return x.what.reason; })},
    {"monitor", text_values<request>(
                  4'096, [](request & x) -> auto& { return x.what.monitor; })},
    {"starts_at", {{R"("2100-01-01T00:00:00Z")", [](request& x) { x.what.starts_at = year_2100; }}}},
    {"ends_at",
     {{R"("2100-01-01T01:00:00Z")", ends(year_2100 + 1h)}, {R"("2100-01-01T00:00:00Z")", ends(year_2100)}, {}}},
    {"hours", window_values<request>([](request & x) -> auto& { return x.what.hours; })},
  };
  compare_all(silences);
}

TEST_F(EqualDefinitionsTest, Receivers) {
  using request = put_receiver_request;
  const auto option = [](const std::string& name, const std::string& value) {
    return both_forms<request>{"{\"" + name + "\": \"" + value + "\"}", [=](request& x) {
                                 x.options = {{name, value}};
                               }};
  };
  compared_resource<request> receivers{"PUT", "/receivers/x", {}, {}, {"x"}};
  receivers.read = [this] {
    const auto x = program_->request(receivers_request{"x"}).receivers.at(0);
    return request{"x", x.kind, x.options, x.pause == receiver_pause::user};
  };
  receivers.fields = {
    {"kind",
     {{R"("syslog")", [](request& x) { x.kind = "syslog"; }},
      {R"("pigeon")", [](request& x) { x.kind = "pigeon"; }},
      {}}},
    {"paused", {{"true", [](request& x) { x.paused = true; }}}}, // so that nothing is sent
    {"options",
     {{},
      option("monitors", "web"),
      option("monitors", not_utf8),
      option("after", "5m"),
      option("after", "soon"),
      option("colour", "red"),
      option("monitors", std::string(70'000, 'x'))}},
  };
  compare_all(receivers);
}

TEST_F(EqualDefinitionsTest, Limits) {
  using request = change_limit_request;
  const auto limit = [](uint32_t value) {
    return both_forms<request>{std::to_string(value), [=](request& x) { x.limit = value; }};
  };
  compared_resource<request> rates{"PATCH", "/limits/rate:x", {}, {}, {limit_kind::rate, "x"}};
  rates.read = [this] {
    const auto x = program_->request(limits_request{}).limits.at(0);
    return x.overridden ? request{x.kind, x.key, false, x.limit, x.per, x.paused}
                        : request{x.kind, x.key, false, {}, {}, x.paused};
  };
  rates.fields = {
    {"limit", {limit(5), limit(0), limit(1'000'000), limit(1'000'001), {}}},
    {"per", duration_values<request>(
              {1s, 0ms, 30 * 24h, 31 * 24h}, [](request & x) -> auto& { return x.per; })},
    {"paused", {{"true", [](request& x) { x.paused = true; }}}},
  };
  std::swap(rates.fields[1].second[0], rates.fields[1].second[1]);
  compare_all(rates);
}

TEST_F(EqualDefinitionsTest, SubmittedTasks) {
  const auto signal = [](const submitted_signal& value) {
    return [value](task_spec& x) { x.further.set(submit_signal, value); };
  };
  const auto conflict = [](const conflict_rule& value) {
    return [value](task_spec& x) { x.further.set(on_conflict, value); };
  };
  const std::vector<both_forms<task_spec>> options{
    {R"("tags": ["", "a"])",
     [](auto& x) {
       x.tags = std::vector<std::string>{"", "a"};
     }},
    {R"("subsystem": "")", [](auto& x) { x.subsystem = ""; }},
    {R"("id": "ffffffff-ffff-ffff-ffff-ffffffffffff")",
     [](auto& x) {
       x.id = task_id{~0ULL, ~0ULL};
     }},
    {R"("context": {"a": "b"})", [](auto& x) { x.context["a"] = "b"; }},
    {R"("context": {"a": ")" + std::string(257, 'x') + "\"}", [](auto& x) { x.context["a"].assign(257, 'x'); }},
    {R"("origin": {"id": "me"})", [](auto& x) { x.origin.id = "me"; }},
    {R"("origin": {"id": ")" + std::string(257, 'x') + "\"}", [](auto& x) { x.origin.id.assign(257, 'x'); }},
    {R"("deadline": "2100-01-01T01:00:00Z")", [](auto& x) { x.deadline = year_2100 + 1h; }},
    {R"("unique_for": "30d")", [](auto& x) { x.unique_for = 30 * 24h; }},
    {R"("unique_for": 0)", [](auto& x) { x.unique_for = 0ms; }},
    {R"("on_conflict": "keep", "max_delay": null)"},
    {R"("max_delay": 5, "on_conflict": "replace")", conflict({conflict_policy::replace, 5s})},
    {R"("on_conflict": "cancel", "max_delay": "31d")", conflict({conflict_policy::cancel, 31 * 24h})},
    {R"("max_delay": 5)", conflict({conflict_policy::keep, 5s})},
    {R"("on_exhausted": "fail")"},
    {R"("on_exhausted": "FAIL", "signal": {"name": "s", "data": [1]})",
     [&](auto& x) {
       signal({"s", "[1]"})(x);
       x.further.set(on_exhausted, exhaustion_policy::fail);
     }},
    {R"("signal": {"data": 1})", signal({"", "1"})},
  };
  int keys = 0;
  const auto stored_bytes = [this](const task_id& id) {
    auto spec = program_->request(get_request{id}).spec;
    std::tie(spec.id, spec.created_at, spec.unique_key) = std::tuple{task_id{}, timestamp{}, ""};
    if (spec.further.take(succession_of_key)) // `max_delay` counts from the time of the submit
      spec.scheduled_at.reset();
    return encode(spec);
  };
  for (const auto& option : options) {
    SCOPED_TRACE(option.json);
    const auto reply =
      call("POST", "/tasks",
           R"({"name": "n", "task_type": "noop", "scheduled_at": "2100-01-01T00:00:00Z", "unique_key": ")" +
             std::to_string(++keys) + "\", " + option.json + '}');
    auto spec = std::make_shared<task_spec>();
    std::tie(spec->name, spec->task_type, spec->scheduled_at) = std::tuple{"n", "noop", year_2100};
    spec->unique_key = std::to_string(++keys);
    option.set(*spec);
    const auto receipt =
      program_->request(submit_request{{{spec, std::make_shared<std::string>("{}")}}}).receipts.at(0);
    ASSERT_EQ(reply.status, receipt.error ? 422 : 200) << receipt.error.message << '\n' << reply.body;
    if (receipt.error) {
      EXPECT_EQ(text_in(boost::json::parse(reply.body).at_pointer("/error/errors/0"), "field"), receipt.error.field);
    } else {
      const auto id = parse_task_id(text_in(boost::json::parse(reply.body), "id"));
      EXPECT_TRUE(stored_bytes(id.value()) == stored_bytes(receipt.id)) << "the stored values differ";
    }
  }
}

// JSON is UTF-8, so REST cannot send such a task. It can read one.
TEST_F(EqualDefinitionsTest, AProgramGetsBackTheBytesOfATaskInAnotherEncoding) {
  auto spec = std::make_shared<task_spec>();
  std::tie(spec->name, spec->task_type, spec->tags.emplace_back()) = std::tuple{not_utf8, "noop", not_utf8};
  const auto id = program_->request(submit_request{{{spec, std::make_shared<std::string>("{}")}}}).receipts.at(0).id;
  EXPECT_EQ(program_->request(get_request{id}).spec.name, not_utf8);
  EXPECT_EQ(client_->object("/tasks/" + to_string(id)).at("name"), "K\uFFFDhlraum");
  EXPECT_EQ(call("POST", "/tasks", R"({"name": ")" + not_utf8 + "\"}").status, 400);
}

TEST_F(EqualDefinitionsTest, RestShowsATemplateAsItWasSentUntilAProgramChangesIt) {
  const std::string task = R"({"name":"n","task_type":"noop","deadline":"+1h","timeout":"10m","payload":{"to":"old"}})";
  ASSERT_EQ(call("PUT", "/schedules/x", R"({"cron": "0 3 1 1 *", "task": )" + task + '}').status, 200);
  auto definition = program_->request(schedule_request{"x"}).definition;
  program_->request(put_schedule_request{"x", definition});
  EXPECT_EQ(boost::json::serialize(client_->object("/schedules/x").at("task")), task);
  definition.task.payload = std::make_shared<std::string>(R"({"to":"new"})");
  program_->request(put_schedule_request{"x", definition});
  EXPECT_EQ(client_->object("/schedules/x").at("task"), boost::json::parse(R"({"name": "n", "task_type": "noop",
    "deadline": "+3600000ms", "timeout": 600, "payload": {"to": "new"}})"));
}

TEST_F(EqualDefinitionsTest, AProgramCanChangeTheKindOfAGateThatItRead) {
  ASSERT_EQ(call("PUT", "/gates/x", R"({"kind": "window", "windows": [{"from": "01:00", "to": "02:00"}]})").status,
            200);
  auto definition = program_->request(gates_request{}).gates.at(0).definition;
  definition.kind = gate_kind::manual;
  EXPECT_EQ(refusal_of(set_gate_request{"x", definition, true, {}, {}}), "");
  EXPECT_TRUE(client_->object("/gates/x").at("windows").as_array().empty());
  EXPECT_NE(refusal_of(set_gate_request{"y", definition, true, {}, {}}), "");
}

TEST_F(EqualDefinitionsTest, NamesInAnotherEncodingAreRefused) {
  EXPECT_NE(refusal_of(set_gate_request{not_utf8, {}, false, {}, {}}), "");
  pushed_metric value;
  value.resource_id = not_utf8;
  EXPECT_NE(refusal_of(push_metrics_request{{value}}), "");
}

} // namespace overwatch
