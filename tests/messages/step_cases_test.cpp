#include "messages/durable_steps.hpp"
#include "messages/settlement.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

#include <algorithm>
#include <fstream>
#include <iterator>

/// Runs the common cases of the table that the client libraries share; see `tests/clients/step_cases.md`.
namespace overwatch::test {

namespace {

namespace json = boost::json;

std::string case_text(const json::object& x, const char* name, const char* otherwise = "") {
  const auto* value = x.if_contains(name);
  return value != nullptr ? std::string{value->as_string().c_str()} : otherwise;
}

bool case_flag(const json::object& x, const char* name) { return x.contains(name) && x.at(name).as_bool(); }

std::string case_result(const json::object& x) {
  return x.contains("result") ? json::serialize(x.at("result")) : "null";
}

step_record record_of_case(const json::object& x) {
  step_record record;
  record.kind = parse_name<step_kind>(step_kind_names, case_text(x, "kind")).value();
  record.name = case_text(x, "name");
  record.status = parse_name<step_status>(step_status_names, case_text(x, "status", "completed")).value();
  record.result = record.status == step_status::completed ? case_result(x) : "";
  record.error = case_text(x, "error");
  record.signal = case_text(x, "signal");
  record.undo = case_text(x, "undo");
  record.in_doubt = case_flag(x, "in_doubt");
  if (x.contains("position"))
    record.position = x.at("position").to_number<uint32_t>();
  if (x.contains("final"))
    record.is_final = case_flag(x, "final");
  if (x.contains("undone_at"))
    record.undone_at = timestamp{};
  return record;
}

/// The simulated node of the table.
class step_case_node {
public:
  explicit step_case_node(const json::array& history) {
    for (const auto& x : history)
      add(record_of_case(x.as_object()));
  }

  step_transport transport() {
    step_transport result;
    result.read = [this](const steps_request&) -> caf::expected<step_page> {
      return step_page{records_, static_cast<uint32_t>(records_.size()), {1, 1}, {}, "{}"};
    };
    result.write = [this](const write_steps_request& request) -> caf::expected<step_page> {
      step_page page;
      for (const auto& step : request.steps)
        page.steps.push_back(write(step));
      return page;
    };
    return result;
  }

  const json::array& writes() const { return writes_; }

  json::array final_names() const {
    json::array names;
    for (const auto& record : records_)
      if (record.is_final.value_or(false))
        names.emplace_back(record.name);
    return names;
  }

private:
  step_record& add(step_record record) {
    record.number = static_cast<uint32_t>(records_.size()) + 1;
    return records_.emplace_back(std::move(record));
  }

  void remember(const step_write& x) {
    writes_.push_back(json::object{{"kind", std::string{name_of(x.kind)}},
                                   {"name", x.name},
                                   {"op", std::string{step_operation_names.at(static_cast<size_t>(x.operation))}},
                                   {"result", json::parse(x.result.empty() ? "null" : x.result)},
                                   {"in_doubt", x.in_doubt},
                                   {"signal", x.signal.empty() ? x.name : x.signal},
                                   {"position", int64_t{x.position}}});
  }

  step_record write(const step_write& x) {
    const auto kind = x.kind == step_kind::undo ? step_kind::run : x.kind;
    const auto known =
      std::ranges::find_if(records_, [&](const step_record& y) { return y.kind == kind && y.name == x.name; });
    auto& record = known != records_.end() ? *known : add({});
    record.kind = kind;
    record.name = x.name;
    if (x.operation == step_operation::update) {
      record.is_final = x.is_final ? x.is_final : record.is_final;
      return record;
    }
    if (x.kind != step_kind::mark)
      remember(x);
    if (x.kind == step_kind::value)
      record.note = x.note;
    if (x.kind == step_kind::undo) {
      record.undone_at = timestamp{};
    } else if (x.kind == step_kind::run && record.status != step_status::completed) {
      const auto outcome = x.error.empty() ? step_status::completed : step_status::failed;
      record.status = x.operation == step_operation::begin ? step_status::started : outcome;
      record.in_doubt = x.operation == step_operation::begin || x.in_doubt;
      record.result = x.result;
      record.error = x.error;
      record.undo = x.undo;
    }
    return record;
  }

  std::vector<step_record> records_;
  json::array writes_;
};

/// One attempt of the handler of a case.
struct step_case_run {
  json::array effects;
  json::array values;
  std::string end = "completed";
  std::string message;

  std::string run_step(durable_steps& steps, const json::object& x) {
    const auto name_in = [](const std::string& key) {
      const auto name = key.substr(key.find(':') + 1);
      return name.substr(0, name.rfind(":undo"));
    };
    durable_steps::undo_action undo;
    if (case_flag(x, "undo"))
      undo = [this, name_in](const std::string&, const std::string& key) {
        effects.emplace_back("undo " + name_in(key));
      };
    const auto action = [&](const std::string& key) {
      effects.emplace_back(name_in(key));
      if (x.contains("error"))
        throw std::runtime_error{"down"};
      return case_result(x);
    };
    return steps.run(case_text(x, "step"), action, undo);
  }

  std::string call(durable_steps& steps, const json::object& x) {
    if (x.contains("step"))
      return run_step(steps, x);
    if (x.contains("signal"))
      return steps.wait_for_signal(case_text(x, "signal")).value();
    if (x.contains("sleep"))
      steps.sleep(case_text(x, "sleep"), std::chrono::hours{1});
    else
      ADD_FAILURE() << "this runner does not know the call " << x;
    return {};
  }

  std::string handle(durable_steps& steps, const json::array& calls) {
    for (const auto& x : calls) {
      try {
        const auto value = call(steps, x.as_object());
        values.push_back(json::parse(value.empty() ? "null" : value));
      } catch (const std::exception&) {
        if (!case_flag(x.as_object(), "catch"))
          throw;
        values.emplace_back("caught");
      }
    }
    return "null";
  }

  void execute(const json::object& x, step_case_node& node) {
    task_spec task;
    if (case_flag(x, "rollback"))
      task.further.set(rollback_of, {1, 1});
    const std::string payload = "{}";
    try {
      durable_steps::execute({task,
                              payload,
                              {1, 2},
                              node.transport(),
                              [](milliseconds) { return false; },
                              [](log_level, const std::string&) {}},
                             [&](durable_steps& steps) { return handle(steps, x.at("calls").as_array()); });
    } catch (const attempt_released&) {
      end = "suspended";
    } catch (const std::exception& error) {
      end = "failed";
      message = error.what();
    }
  }
};

void expect_case_writes(const json::array& written, const json::array& wanted) {
  ASSERT_EQ(written.size(), wanted.size()) << written;
  for (size_t i = 0; i < wanted.size(); ++i) {
    auto fields = wanted[i].as_object();
    fields.emplace("op", "put");
    fields.emplace("in_doubt", false);
    for (const auto& field : fields)
      EXPECT_EQ(written[i].at(field.key()), field.value()) << "write " << i << ", " << field.key();
  }
}

void check_step_case(const json::object& x) {
  SCOPED_TRACE(case_text(x, "name"));
  step_case_node node{x.at("history").as_array()};
  step_case_run run;
  run.execute(x, node);
  EXPECT_EQ(run.end, case_text(x, "end")) << run.message;
  EXPECT_THAT(run.message, testing::HasSubstr(case_text(x, "message")));
  EXPECT_EQ(run.effects, x.at("effects").as_array());
  expect_case_writes(node.writes(), x.at("writes").as_array());
  if (x.contains("values")) {
    EXPECT_EQ(run.values, x.at("values").as_array());
  }
  if (x.contains("final")) {
    EXPECT_EQ(node.final_names(), x.at("final").as_array());
  }
}

} // namespace

TEST(StepCasesTest, TheCommonCasesHold) {
  std::ifstream file{STEP_CASES_FILE};
  const auto table = json::parse(std::string{std::istreambuf_iterator<char>{file}, {}});
  size_t count = 0;
  for (const auto& x : table.as_array())
    if (case_flag(x.as_object(), "common")) {
      check_step_case(x.as_object());
      ++count;
    }
  EXPECT_GT(count, 10U);
}

TEST(StepCasesTest, APublishInsideAStepOrAnUndoDoesNotDisturbTheReplay) {
  step_case_node node{json::array{}};
  task_spec task;
  const std::string payload = "{}";
  const auto run_attempt = [&](bool goes_on) {
    const auto handler = [&](durable_steps& steps) {
      steps.publish("text", "1");
      const auto stream = [&](const std::string&) {
        steps.publish("text", "2");
        steps.publish("text", "3");
        return std::string{"null"};
      };
      steps.run("stream", stream, [&](const std::string&, const std::string&) { steps.publish("text", "5"); });
      if (goes_on)
        steps.publish("text", "4");
      return std::string{"null"};
    };
    durable_steps::execute({task,
                            payload,
                            {1, 2},
                            node.transport(),
                            [](milliseconds) { return false; },
                            [](log_level, const std::string&) {}},
                           handler);
  };
  run_attempt(false);
  run_attempt(true);
  task.further.set(rollback_of, {1, 1});
  run_attempt(true);
  std::vector<int64_t> published;
  for (const auto& write : node.writes())
    if (write.at("kind") == "value")
      published.push_back(write.at("result").as_int64());
  EXPECT_THAT(published, testing::ElementsAre(1, 2, 3, 4, 5));
}

} // namespace overwatch::test
