// `client::request` against a live node: what it can do, and what the gateway refuses.

#include "tests/cluster/node_fixture.hpp"

#include "actors/state/values/worker_children.hpp"
#include "messages/client/client.hpp"
#include "messages/shared_keys.hpp"
#include "tests/config/tls/made_certificates.hpp"
#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/program_run.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <limits>
#include <regex>

namespace overwatch {

namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

template <class Function>
failure failure_of_call(Function call) {
  try {
    call();
  } catch (const client_error& error) {
    return error.reason();
  }
  return {};
}

class TypedRequestsTest : public node_fixture {
protected:
  std::string address() const { return "127.0.0.1:" + std::to_string(node_->caf_port()); }

  void attach() {
    options_.caf = true;
    start();
    client_options options;
    options.addresses = {address()};
    options.timeout = milliseconds::max();
    program_ = std::make_unique<client>(options);
    program_->request(settings_request{{{"task_types.export", "1"}}});
  }

  static task_spec export_task() {
    task_spec spec;
    spec.name = spec.task_type = "export";
    return spec;
  }

  static submission with_payload(task_spec spec, std::string payload = "{}") {
    return {std::make_shared<const task_spec>(std::move(spec)),
            std::make_shared<const std::string>(std::move(payload))};
  }

  /// The field for which the request is `invalid`.
  template <class Request>
  std::string refused_field(Request x) {
    const auto fault = failure_of_call([&] { program_->request(x); });
    return fault.code == ec::invalid ? fault.field : "not refused: " + fault.message;
  }

  std::string refused_task(const task_spec& spec, const std::string& payload = "{}") {
    return program_->request(submit_request{{with_payload(spec, payload)}}).receipts.at(0).error.field;
  }

  std::unique_ptr<client> program_;
};

TEST_F(TypedRequestsTest, AWaitFollowsReplacementsOnRequest) {
  attach();
  program_->request(pause_tenant_request{"nobody", false}); // returns once the node has the newest format
  auto spec = export_task();
  spec.unique_key = "report";
  spec.further.set(on_conflict, {conflict_policy::replace});
  const auto first = program_->submit(spec).id;
  const auto second = program_->submit(spec).id;
  EXPECT_EQ(program_->wait(first, 60s).state.status, task_status::cancelled);
  EXPECT_EQ(program_->wait_following(first, 0ms).spec.id, second);
  spec.task_type = "noop";
  spec.further.set(share_keys, true);
  program_->submit(spec);
  EXPECT_EQ(program_->wait_following(first, milliseconds::max()).state.status, task_status::completed);
}

TEST_F(TypedRequestsTest, TheGatewayRefusesUnnamedValuesTimesOutOfRangeAndTextThatIsNotJson) {
  attach();
  const auto id = program_->submit(export_task()).id;
  EXPECT_EQ(refused_field(patch_request{id, static_cast<priority>(5), {}, {}, {}}), "/priority");
  EXPECT_EQ(refused_field(patch_request{id, {}, {}, std::optional{timestamp::max()}, {}}), "/deadline");
  EXPECT_EQ(refused_field(patch_request{id, {}, {}, {}, std::vector<std::string>(65, "x")}), "/tags");
  EXPECT_EQ(refused_field(signal_request{id, "paid", "yes"}), "/data");
  EXPECT_EQ(refused_field(write_steps_request{id, {}, {{step_kind::value, "charge", "ch_1"}}}), "/steps/0/result");
  EXPECT_EQ(refused_field(wait_request{id, milliseconds::max()}), "/limit");
  EXPECT_EQ(refused_field(get_request{id, static_cast<consistency>(2)}), "/consistency");
  EXPECT_EQ(refused_field(drain_node_request{"a", true, std::chrono::seconds::max()}), "/limit");
  set_gate_request gate;
  gate.name = "deploy";
  gate.definition.emplace().kind = static_cast<gate_kind>(4);
  EXPECT_EQ(refused_field(gate), "/kind");
  put_schedule_request schedule;
  schedule.name = "nightly";
  schedule.definition.cron = "0 3 * * *";
  schedule.definition.task = with_payload(export_task(), "[]");
  EXPECT_EQ(refused_field(schedule), "/task/payload");

  for (const auto* payload : {R"({"bar": nan})", "[1]", "{} {}", "{\"a\": \"\xFF\"}"})
    EXPECT_EQ(refused_task(export_task(), payload), "/payload") << payload;
  auto spec = export_task();
  spec.scheduled_at = timestamp::min();
  EXPECT_EQ(refused_task(spec), "/scheduled_at");
  spec.scheduled_at = latest_time;
  EXPECT_EQ(refused_task(spec), "");
  spec.unique_for = milliseconds::max();
  EXPECT_EQ(refused_task(spec), "/unique_for");
}

TEST_F(TypedRequestsTest, AFilterSelectsByTenantAndSearchAndItsTimesSaturate) {
  attach();
  for (int number = 0; number < 6; ++number) {
    auto spec = export_task();
    spec.fairness_key = number < 4 ? "flood" : "quiet";
    program_->submit(spec, R"({"order": "A-)" + std::to_string(number) + "\"}");
  }
  task_filter filter;
  filter.task_types = {"export"};
  filter.created_from = timestamp::min();
  filter.created_to = timestamp::max();
  auto count = [&] { return program_->request(list_request{filter, 50, {}}).tasks.size(); };
  EXPECT_EQ(count(), 6U);
  filter.fairness_key = "flood";
  program_->for_each_task(filter, [&](const task_record& task) { program_->cancel(task.spec.id, "flood"); });
  filter.fairness_key.clear();
  filter.statuses = {task_status::queued};
  EXPECT_EQ(count(), 2U);
  filter.search = "a-5";
  EXPECT_EQ(count(), 1U);
}

TEST_F(TypedRequestsTest, OnlyTheChildOfAWorkerKeyIsRestrictedInWhatItDisplaces) {
  attach();
  const auto unrelated = program_->get(program_->submit(export_task()).id).spec;
  const auto worker = program_->request(register_worker_request{"w", {{"export", 1}}, {}, nullptr}).worker;
  const auto attempt = program_->request(claim_request{worker, "export", 1, 60s}).attempts.at(0);
  auto child = [&](const std::string& name, bool worker_role) {
    auto spec = export_task();
    spec.unique_key = name;
    step_write step{step_kind::child, name};
    step.task = with_payload(spec);
    const auto page = program_->request(write_steps_request{unrelated.id, attempt.fence, {step}, {}, worker_role});
    return program_->get(page.steps.at(0).child).spec;
  };
  const auto restricted = child("a", true);
  const auto sibling = child("b", false);
  EXPECT_FALSE(may_displace(restricted, unrelated));
  EXPECT_TRUE(may_displace(restricted, sibling));
  EXPECT_TRUE(may_displace(sibling, unrelated));
  auto cousin = restricted;
  cousin.further.set(parent_task, sibling.id);
  EXPECT_TRUE(may_displace(restricted, cousin));
  cousin.further.set(submitting_key, "0123456789ab");
  EXPECT_FALSE(may_displace(restricted, cousin));
}

TEST_F(TypedRequestsTest, RestReturnsATemplateThatHasNoJsonAndAcceptsItAgain) {
  attach();
  auto spec = export_task();
  spec.timeout = 90s;
  spec.rate = {"mail", 10, 1min};
  spec.further.set(on_exhausted, exhaustion_policy::hold);
  put_schedule_request schedule;
  schedule.name = "nightly";
  schedule.definition.cron = "0 3 * * *";
  schedule.definition.task = with_payload(spec, R"({"region": "eu"})");
  program_->request(schedule);
  put_monitor_request monitor;
  monitor.name = "boiler";
  monitor.definition.kind = monitor_kind::custom;
  monitor.definition.repair.task = schedule.definition.task;
  program_->request(monitor);

  const auto expected =
    boost::json::parse(R"({"name": "export", "task_type": "export", "timeout": 90, "on_exhausted": "hold",
    "rate": {"key": "mail", "limit": 10, "per": 60}, "payload": {"region": "eu"}})");
  const auto shown = client_->object("/schedules/nightly").at("task");
  EXPECT_EQ(shown, expected);
  EXPECT_EQ(client_->object("/monitors/boiler").at("repair").at("task"), expected);
  EXPECT_EQ(program_->get(*parse_task_id(client_->submit(shown.as_object()))).spec.rate.per, 1min);
}

TEST_F(TypedRequestsTest, NumbersThatCafCannotEncodeAndEndlessWaitsDoNoHarm) {
  constexpr auto infinity = std::numeric_limits<double>::infinity();
  attach();
  pushed_metric metric;
  metric.resource_id = metric.metric = "boiler";
  for (const auto value :
       {infinity, std::numeric_limits<double>::quiet_NaN(), std::numeric_limits<double>::denorm_min()}) {
    metric.value = value;
    EXPECT_EQ(failure_of_call([&] { program_->request(push_metrics_request{{metric}}); }).code, ec::invalid);
  }
  auto spec = export_task();
  spec.resources.cpu = infinity;
  EXPECT_THAT(failure_of_call([&] { program_->submit(spec); }).message, HasSubstr("the number inf"));

  std::atomic<int> started{0};
  program_->serve("export", 1, [&](remote_attempt& x) {
    ++started;
    x.progress(infinity);
    support::eventually([&] { return program_->get(x.task().id).state.percent == 100; });
    return std::to_string(program_->get(x.task().id).state.percent);
  });
  EXPECT_EQ(program_->wait(program_->submit(export_task()).id, milliseconds::max()).result, "100.000000");
  program_->submit(export_task());
  EXPECT_TRUE(support::eventually([&] { return started == 2; }));
  EXPECT_TRUE(program_->leave(milliseconds::max()));
}

TEST_F(TypedRequestsTest, AFailedConnectionNamesEachAddressAndItsCause) {
  const test::made_certificates files;
  options_.caf = true;
  options_.more_config = "cluster { certificate = \"" + files.path("a.crt") + "\", key = \"" + files.path("a.key") +
                         "\", ca = \"" + files.path("ca.crt") + "\" }\n";
  start();
  const support::reserved_port closed;
  const auto nowhere = "127.0.0.1:" + std::to_string(closed.number());
  auto expect_causes = [&](client_options options, const std::string& cause) {
    options.addresses = {nowhere, address()};
    options.timeout = 300ms;
    client program{options};
    std::string message;
    support::eventually([&] {
      message = failure_of_call([&] { program.request(status_request{}); }).message;
      return !message.contains("no attempt");
    });
    EXPECT_THAT(message, HasSubstr(nowhere + ": Connection refused"));
    EXPECT_THAT(message, HasSubstr(address() + ": the port is open, but the " + cause));
  };
  client_options options;
  expect_causes(options, "handshake failed: either the node requires TLS");
  options.certificate = options.ca = files.path("other-ca.crt");
  options.key = files.path("other-ca.key");
  expect_causes(options, "TLS handshake failed: either the node's CA did not sign");
  options.addresses = {address()};
  options.key = files.path("missing.key");
  EXPECT_EQ(failure_of_call([&] { const client program{options}; }).field, "/key");
}

TEST_F(TypedRequestsTest, TheToolExampleUsesAGateAScheduleAnAlertAndAVehicle) {
  const support::scratch_directory directory{"."};
  const std::string recording = SOURCE_DIRECTORY "/examples/vehicles/van-standing.vehicle";
  const support::background_program van{{options_.binary, "vehicles", "play", recording, "--listen", "127.0.0.1:0"},
                                        directory.path() + "/van.log"};
  std::string output;
  std::smatch adapter;
  ASSERT_TRUE(support::eventually([&] {
    output = van.output();
    return std::regex_search(output, adapter, std::regex{R"((tcp:127\.0\.0\.1:\d+)\D)"});
  }));
  options_.more_config = "vehicles { van { adapter = \"" + adapter.str(1) + "\" } }\n";
  attach();
  const auto end = support::run_program({ATTACH_TOOL_BINARY, address(), "van"}, 300s);
  EXPECT_EQ(end.exit_status, 0) << end.output;
  EXPECT_THAT(end.output, HasSubstr("pressure"));
  EXPECT_THAT(end.output, HasSubstr("diagnostic_codes"));
  EXPECT_EQ(client_->object("/schedules/morning-check").at("task").at("required_gates").at(0), "workshop-open");
  EXPECT_TRUE(client_->object("/gates/workshop-open").at("open").as_bool());
}

} // namespace

} // namespace overwatch
