// Durable steps in C++: an attached worker against a real node, and the class alone with requests that fail.

#include "tests/cluster/node_fixture.hpp"

#include "messages/client/client.hpp"
#include "tests/support/process/eventually.hpp"

#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>
#include <cctype>
#include <fstream>
#include <iterator>
#include <map>
#include <mutex>
#include <tuple>

namespace overwatch {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::ThrowsMessage;

submission step_test_task(std::string type, std::string payload = "{}") {
  auto spec = std::make_shared<task_spec>();
  spec->name = type;
  spec->task_type = std::move(type);
  return {std::move(spec), std::make_shared<const std::string>(std::move(payload))};
}

class AttachedStepsTest : public node_fixture {
protected:
  void SetUp() override {
    options_.caf = true;
    start();
    client_options options;
    options.addresses = {"127.0.0.1:" + std::to_string(node_->caf_port())};
    cluster_ = std::make_unique<client>(options);
  }

  task_id submit(const durable_steps::handler& handler, uint32_t max_attempts = 1) {
    cluster_->serve("flow", 1, [handler](remote_attempt& attempt) { return attempt.with_steps(handler); });
    auto spec = *step_test_task("flow").spec;
    spec.retry = {max_attempts, backoff_kind::fixed, milliseconds{1}};
    return cluster_->submit(spec, R"({"order":7})").id;
  }

  task_record ended(const task_id& id) { return cluster_->wait(id, std::chrono::minutes{1}); }

  // Returns how many effects there are.
  size_t record(std::string effect) {
    const std::lock_guard lock{mutex_};
    effects_.push_back(std::move(effect));
    return effects_.size();
  }

  std::vector<std::string> effects() {
    const std::lock_guard lock{mutex_};
    return effects_;
  }

  std::mutex mutex_;
  std::vector<std::string> effects_;
  std::unique_ptr<client> cluster_;
};

TEST_F(AttachedStepsTest, StepsRunOnceAcrossAFailureSuspensionsAndAKilledNode) {
  const auto id = submit(
    [this](durable_steps& steps) {
      const auto first = steps.run("count", [this](const auto& key) { return std::to_string(record(key)); });
      const auto second = steps.run("count again", [this](const auto& key) {
        const auto number = record(key);
        if (number == 2)
          throw std::runtime_error{"bad luck"};
        return std::to_string(number);
      });
      steps.sleep("nap", milliseconds{20});
      const auto late = steps.wait_for_signal("never", milliseconds{20}).value_or("null");
      return '[' + first + ',' + second + ',' + late + ',' + *steps.wait_for_signal("go") + ']';
    },
    2);
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(id).state.waits_for == "signal:go"; }));
  node_->kill();
  start();
  cluster_->signal(id, "never", "0");
  cluster_->signal(id, "go", "true", "event-17");
  EXPECT_TRUE(cluster_->signal(id, "go", "false", "event-17").existing);
  const auto task = ended(id);
  EXPECT_EQ(task.result, "[1,3,null,true]") << task.state.error.message;
  EXPECT_EQ(task.state.failures, 1U);
  const auto key = to_string(id) + ":count";
  EXPECT_THAT(effects(), ElementsAre(key, key + " again", key + " again"));
  EXPECT_EQ(cluster_->steps(id, 4).steps.at(0).status, step_status::timed_out);
}

TEST_F(AttachedStepsTest, APinnedTaskFinishesOnTheVersionThatBeganIt) {
  const auto serve_as = [this](const std::string& version) {
    client_options options;
    options.addresses = {"127.0.0.1:" + std::to_string(node_->caf_port())};
    options.version = version;
    auto worker = std::make_unique<client>(options);
    const auto handler = [version](durable_steps& steps) {
      steps.wait_for_signal("go");
      return '"' + version + '"';
    };
    worker->serve(
      "flow", 1, [handler](remote_attempt& attempt) { return attempt.with_steps(handler); }, {}, pinning::on);
    return worker;
  };
  EXPECT_THAT([&] { serve_as("v 1"); }, ThrowsMessage<client_error>(HasSubstr("is not a valid version")));
  const auto old = serve_as("v1");
  const auto first = cluster_->submit(*step_test_task("flow").spec).id;
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(first).spec.further.get(pinned_version) == "v1"; }));
  const auto next = serve_as("v2");
  ASSERT_TRUE(
    support::eventually([&] { return !cluster_->request(retire_version_request{"v1"}).retired_types.empty(); }));
  const auto second = cluster_->submit(*step_test_task("flow").spec).id;
  for (const auto& id : {first, second})
    cluster_->signal(id, "go");
  EXPECT_EQ(ended(first).result, R"("v1")");
  EXPECT_EQ(ended(second).result, R"("v2")");
}

TEST_F(AttachedStepsTest, ARepeatedChildHoldsTheTaskUntilItsAdviceIsFollowed) {
  cluster_->serve("pay", 1, [this](remote_attempt& attempt) { return std::to_string(record(attempt.payload())); });
  auto is_fixed = std::make_shared<std::atomic<bool>>(false);
  const auto id = submit([=](durable_steps& steps) {
    for (const std::string payee : {"1", "2", "3"})
      steps.run_children(*is_fixed && payee != "1" ? "pay-" + payee : "pay",
                         {step_test_task("pay", R"({"to":)" + payee + '}')});
    return "true";
  });
  ASSERT_TRUE(support::eventually([&] { return is_held(cluster_->get(id).spec); }));
  EXPECT_THAT(cluster_->get(id).state.error.message, HasSubstr("child \"pay\" is called twice"));
  *is_fixed = true;
  cluster_->retry(id);
  EXPECT_EQ(ended(id).state.status, task_status::completed);
  EXPECT_THAT(effects(), ElementsAre(R"({"to":1})", R"({"to":2})", R"({"to":3})"));
}

TEST_F(AttachedStepsTest, EqualSignalsAllArriveButAStepThatRunsTwiceSendsThemOnce) {
  cluster_->serve("cart", 1, [](remote_attempt& attempt) {
    return attempt.with_steps([](durable_steps& steps) { return steps.wait_for_signal("end").value(); });
  });
  const auto cart = cluster_->submit(*step_test_task("cart").spec, "{}").id;
  const auto add_twice = [this, cart](const std::string& key) {
    cluster_->signal(cart, "add", "1");
    cluster_->signal(cart, "add", "1");
    if (record(key) == 2)
      throw std::runtime_error{"the step runs again"};
    return "true";
  };
  add_twice("outside");
  ended(submit([=](durable_steps& steps) { return steps.run("add", add_twice); }, 2));
  EXPECT_EQ(effects().size(), 3U);
  EXPECT_EQ(std::ranges::count(cluster_->steps(cart).steps, step_kind::signal, &step_record::kind), 4);
}

TEST_F(AttachedStepsTest, AReplayReturnsAResultThatIsNotJsonUnchanged) {
  const auto id = submit([](durable_steps& steps) {
    const std::string bytes{"R-4711 \xFF"};
    const auto receipt = steps.run("charge", [&](const auto&) { return std::string{bytes}; });
    steps.wait_for_signal("go");
    return std::string{receipt == bytes ? "true" : "false"};
  });
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(id).state.waits_for == "signal:go"; }));
  cluster_->signal(id, "go", "true");
  EXPECT_EQ(ended(id).result, "true");
}

TEST_F(AttachedStepsTest, AnEntityPublishesAndItsCancelUndoesAChildAndRunsTheCleanup) {
  const auto handler = [this](durable_steps& steps) -> std::string {
    if (steps.payload() == "{}")
      return steps.run(
        "book", [](const auto&) { return "1"; }, [this](const auto&, const auto&) { record("unbook"); });
    steps.defer("session", [this](const auto&) { record("close"); });
    steps.publish("stage", "1");
    steps.run_children("flight", {step_test_task("flow")}, {true});
    auto later = *step_test_task("noop").spec;
    later.scheduled_at = timestamp{std::chrono::hours{24 * 365 * 100}};
    const auto loser = steps.start_child("loser", {std::make_shared<task_spec>(later), step_test_task("noop").payload});
    steps.cancel_child(loser);
    steps.publish("stage", "2");
    steps.wait_for_first("stopped", {step_event::child(loser)});
    steps.publish("echo", *steps.wait_for_signal("message"));
    return *steps.wait_for_signal("never");
  };
  cluster_->serve("flow", 1, [handler](remote_attempt& attempt) { return attempt.with_steps(handler); });
  auto spec = *step_test_task("flow").spec;
  spec.unique_key = "trip";
  const auto id = cluster_->submit_or_signal(spec, R"({"trip":7})", {"message", "5"}).id;
  EXPECT_EQ(cluster_->published(id, "echo", std::chrono::minutes{1}).values.at(0).value, "5");
  EXPECT_EQ(cluster_->published(id, "stage").values.at(0).version, 2U);
  cluster_->cancel(id, "changed plans");
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(id).state.rollback == rollback_status::done; }));
  EXPECT_THAT(effects(), ElementsAre("unbook", "close"));
}

TEST_F(AttachedStepsTest, AParentWithOneSlotAwaitsMoreChildrenThanARequestHolds) {
  const auto id = submit([](durable_steps& steps) -> std::string {
    if (steps.payload() == "{}")
      throw attempt_failed{"no order"};
    const auto detached = steps.start_child("detached", step_test_task("noop"));
    std::vector<submission> tasks(step_limits::writes + 1, step_test_task("noop"));
    tasks.push_back(step_test_task("flow"));
    const auto children = steps.run_children("part", std::move(tasks));
    const auto completed =
      std::count_if(children.begin(), children.end(), [](const auto& x) { return x.status == step_status::completed; });
    return '"' + std::to_string(completed) + ' ' + children.back().error + ' ' + to_string(detached) + '"';
  });
  const auto task = ended(id);
  const auto page = cluster_->steps(id);
  EXPECT_EQ(task.result, "\"1001 no order " + to_string(page.steps.at(1).child) + '"') << task.state.error.message;
  EXPECT_EQ(page.total, 1004U) << "with the mark";
}

TEST_F(AttachedStepsTest, ARollbackReplaysTheHandlerAndUndoesNewestFirst) {
  const auto id = submit([this](durable_steps& steps) {
    steps.define_undo("release", [this](const auto& result, const auto&) { record("release " + result); });
    const auto charge = [this](const auto&) { return std::to_string(record("charge")); };
    steps.run("charge", charge, [this, payload = steps.payload()](const auto& result, const auto& key) {
      record("refund " + result + ' ' + payload + ' ' + key);
    });
    try { // the replay has both undos by now, so it ends here
      steps.run("coupon", [](const auto&) -> std::string { throw std::out_of_range{"expired"}; });
    } catch (const std::out_of_range&) {
      record("no coupon");
    }
    const auto reserve = [](const auto&) { return "5"; };
    steps.run("reserve", reserve, "release");
    return steps.run("ship", [](const auto&) -> std::string { throw attempt_failed{"no courier"}; });
  });
  EXPECT_EQ(ended(id).state.error.message, "no courier");
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(id).state.rollback == rollback_status::done; }));
  EXPECT_THAT(effects(), ElementsAre("charge", "no coupon", "release 5",
                                     R"(refund 1 {"order":7} )" + to_string(id) + ":charge:undo"));
}

struct card_declined : std::runtime_error {
  using std::runtime_error::runtime_error;
};

TEST_F(AttachedStepsTest, ACaughtErrorIsFinalAndOneThatEndsTheAttemptIsNot) {
  const auto id = submit(
    [this](durable_steps& steps) {
      steps.define_error<card_declined>();
      try {
        steps.run("card", [this](const auto&) { return record("card") == 1 ? throw card_declined{"no"} : "1"; });
      } catch (const card_declined&) {
        steps.run("wallet", [this](const auto&) { return std::to_string(record("wallet")); });
      }
      steps.sleep("nap", milliseconds{20});
      try {
        return steps.run(
          "ship", [this](const auto&) { return record("ship") == 3 ? throw std::out_of_range{"no van"} : "true"; });
      } catch (const std::out_of_range&) {
        steps.run("apologize", [this](const auto&) { return std::to_string(record("apologize")); });
        throw;
      }
    },
    2);
  EXPECT_EQ(ended(id).result, "true");
  EXPECT_THAT(effects(), ElementsAre("card", "wallet", "ship", "apologize", "ship"));
}

TEST_F(AttachedStepsTest, AStepIsTriedAgainAndALongBackoffSuspends) {
  const auto id = submit([this](durable_steps& steps) {
    const step_options options{{3, backoff_kind::exponential, milliseconds{510}, milliseconds{1'100}, 0}};
    return steps.run_with("flaky", options, [this](const auto&) -> std::string {
      throw std::runtime_error{"try " + std::to_string(record("try"))};
    });
  });
  const auto task = ended(id);
  EXPECT_EQ(task.state.error.message, "the handler threw an exception: try 3");
  EXPECT_EQ(task.state.fence.attempt, 2U);
  EXPECT_EQ(task.state.failures, 1U);
}

TEST_F(AttachedStepsTest, ATimedOutStepIsUndoneBehindAStepThatADeployAdded) {
  const auto id = submit([this](durable_steps& steps) {
    if (!effects().empty())
      steps.run("added", [this](const auto&) { return std::to_string(record("added")); });
    const auto charge = [this](const auto&) -> std::string {
      record("charge");
      support::eventually([] { return durable_steps::time_left() == milliseconds{0}; });
      throw std::runtime_error{"no reply"};
    };
    return steps.run_with("charge", {{}, milliseconds{5}}, charge,
                          [this](const auto& result, const auto&) { record("refund" + result); });
  });
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(id).state.rollback == rollback_status::done; }));
  EXPECT_THAT(effects(), ElementsAre("charge", "refund"));
}

TEST_F(AttachedStepsTest, ARaceKeepsItsWinnerAndTheOtherSignals) {
  const auto id = submit([](durable_steps& steps) {
    const auto child = steps.start_child("child", step_test_task("noop"));
    const auto first =
      steps.wait_for_first("start", {step_event::sleep(std::chrono::hours{1}), step_event::child(child)});
    steps.wait_for_signal("ready");
    auto seen = '[' + std::to_string(first.index);
    for (int i = 0; i < 3; ++i) {
      seen += ',' + steps.wait_for_first("vote", {step_event::signal("yes"), step_event::signal("no")}).step.result;
      steps.sleep("nap", milliseconds{10});
    }
    return seen + ']';
  });
  cluster_->signal(id, "yes", "1");
  cluster_->signal(id, "yes", "1", "again");
  cluster_->signal(id, "no", "2");
  cluster_->signal(id, "ready");
  const auto task = ended(id);
  EXPECT_EQ(task.result, "[1,1,1,2]") << task.state.error.message;
}

std::string without_spaces(std::string text) {
  std::erase_if(text, [](unsigned char c) { return std::isspace(c) != 0; });
  return text;
}

std::string read_source_without_spaces(const std::string& path) {
  std::ifstream file{SOURCE_DIRECTORY "/" + path};
  return without_spaces({std::istreambuf_iterator<char>{file}, {}});
}

// The example of `docs/cpp.md`, under a kill at each write of a step, a cancel and a retry.
class ManualStepsTest : public AttachedStepsTest {
protected:
  void TearDown() override {
    cluster_.reset(); // its handler uses `writes_`
    AttachedStepsTest::TearDown();
  }

  std::string order(overwatch::durable_steps& steps) {
    steps.run(
      "charge", [&](const std::string& key) { return charge(steps.payload(), key); },
      [&](const std::string& receipt, const std::string& key) { refund(receipt, key); });
    steps.sleep("cooling-off", std::chrono::hours{1});
    return steps.wait_for_signal("shipped", std::chrono::hours{48}).value_or("null");
  }

  std::string charge(const std::string& /*payload*/, const std::string& key) {
    record("charge " + key);
    return "17";
  }
  void refund(const std::string& receipt, const std::string& key) { record("refund " + receipt + ' ' + key); }

  // Ends the attempt at each new write, once before and once after that is stored, and sends nothing more for it.
  std::string run_until_killed(remote_attempt& attempt) {
    auto is_killed = false;
    step_transport transport;
    transport.read = [this](const steps_request& x) { return cluster_->request(x); };
    transport.write = [&](write_steps_request x) -> caf::expected<step_page> {
      auto& step = x.steps.back();
      if (step.kind == step_kind::sleep)
        step.duration = milliseconds{1};
      if (!is_killed) {
        const auto times = writes_[{x.id, step.kind, step.name, step.operation}]++;
        auto page = times > 0 ? cluster_->request(x) : step_page{};
        if (times > 1)
          return page;
      }
      is_killed = true;
      return make_error(ec::conflict, "killed");
    };
    try {
      return durable_steps::execute({attempt.task(), attempt.payload(), attempt.fence(), transport,
                                     [&](milliseconds x) { return attempt.wait_for(x); },
                                     [](log_level, const auto&) {}},
                                    [this](durable_steps& steps) { return order(steps); });
    } catch (const attempt_failed&) {
      if (is_killed)
        throw attempt_released{"killed"};
      throw;
    }
  }

  std::map<std::tuple<task_id, step_kind, std::string, step_operation>, int> writes_; // of the only slot
};

TEST_F(ManualStepsTest, TheOrderIsChargedUnderOneKeyThatWasNotRefunded) {
  const auto manual = read_source_without_spaces("docs/cpp.md");
  const auto begin = manual.find("std::stringorder(");
  EXPECT_THAT(read_source_without_spaces("tests/cluster/durable_steps_test.cpp"),
              testing::HasSubstr(manual.substr(begin, manual.find("cluster.serve(", begin) - begin)));

  cluster_->serve("order", 1, [this](remote_attempt& attempt) { return run_until_killed(attempt); });
  task_spec spec;
  spec.name = spec.task_type = "order";
  const auto first = cluster_->submit(spec).id;
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(first).state.waits_for == "signal:shipped"; }));
  cluster_->cancel(first, "changed plans");
  ASSERT_TRUE(support::eventually([&] { return cluster_->get(first).state.rollback == rollback_status::done; }));
  const auto second = cluster_->retry(first).id;
  cluster_->signal(second, "shipped", "true");
  EXPECT_EQ(cluster_->wait(second, std::chrono::minutes{1}).result, "true");

  // An effect runs again only after the kill that comes before its record.
  const auto charged = "charge " + to_string(first) + ":charge";
  const auto refunded = "refund 17 " + to_string(first) + ":charge:undo";
  const auto charged_anew = "charge " + to_string(second) + ":charge";
  EXPECT_THAT(effects(), ElementsAre(charged, charged, refunded, refunded, charged_anew, charged_anew));
}

// The node has the steps in `stored_`, and responds to writes with `errors_` first.
class DurableStepsTest : public testing::Test {
protected:
  std::string execute(const durable_steps::handler& handler) {
    step_transport transport;
    transport.read = [this](const steps_request&) { return step_page{stored_}; };
    transport.write = [this](const write_steps_request& request) -> caf::expected<step_page> {
      const auto& step = writes_.emplace_back(request.steps.back()); // a mark may precede it
      if (writes_.size() <= errors_.size())
        return make_error(errors_[writes_.size() - 1], "refused");
      step_record stored;
      stored.result = step.result;
      if (step.kind == step_kind::run)
        stored.status = step.error.empty() ? step_status::completed : step_status::failed;
      return step_page{std::vector(request.steps.size(), stored)};
    };
    return durable_steps::execute(
      {task_, payload_, {1, 1}, transport, [this](milliseconds) { return stopping_; }, [](log_level, const auto&) {}},
      handler);
  }

  std::string count(durable_steps& steps, const std::string& name = "count") {
    return steps.run(name, [this](const auto&) { return std::to_string(++runs_); });
  }

  task_spec task_;
  std::string payload_ = "{}";
  std::vector<step_record> stored_;
  std::vector<ec> errors_;
  std::vector<step_write> writes_;
  bool stopping_ = false;
  int runs_ = 0;
};

TEST_F(DurableStepsTest, AWriteIsRetriedWithoutRunningTheStepAgain) {
  errors_ = {ec::unavailable, ec::timed_out, ec::overloaded, ec::no_space};
  EXPECT_EQ(execute([this](durable_steps& steps) { return count(steps); }), "1");
  EXPECT_EQ(writes_.size(), 5U);
}

TEST_F(DurableStepsTest, AFailureThatAnOlderWorkerMovedPastIsFinal) {
  stored_.resize(2);
  stored_[0].name = "count";
  stored_[0].status = step_status::failed;
  stored_[0].finished_at = stored_[1].started_at;
  execute([this](durable_steps& steps) {
    EXPECT_THROW(count(steps), attempt_failed);
    return "true";
  });
  EXPECT_EQ(runs_, 0);
  EXPECT_EQ(writes_.at(0).is_final, true);
}

TEST_F(DurableStepsTest, AHandlerCannotSwallowTheRefusalOfARepeatedName) {
  const auto handler = [this](durable_steps& steps) {
    count(steps);
    EXPECT_THROW(count(steps), durable_steps::interrupted);
    EXPECT_THROW(count(steps, "next"), durable_steps::interrupted);
    return "true";
  };
  EXPECT_THAT([&] { execute(handler); }, ThrowsMessage<attempt_failed>(HasSubstr("step \"count\" is called twice")));
  EXPECT_EQ(writes_.back().kind, step_kind::hold);
  EXPECT_EQ(runs_, 1);
}

TEST_F(DurableStepsTest, ATaskThatBeganWithNumberedNamesFinishesWithThem) {
  const auto thrice = [this](durable_steps& steps) {
    count(steps);
    count(steps);
    return count(steps);
  };
  const auto store = [this](step_kind kind, const char* name) {
    auto& record = stored_.emplace_back();
    std::tie(record.kind, record.name, record.status) = std::tuple{kind, name, step_status::completed};
  };
  store(step_kind::run, "count");
  EXPECT_EQ(execute(thrice), "2");
  EXPECT_EQ(writes_.back().name, "count#3");
  store(step_kind::mark, "distinct names");
  store(step_kind::run, "count#2"); // by a node that was not yet upgraded
  EXPECT_EQ(execute(thrice), "3");
}

TEST_F(DurableStepsTest, AHandlerCannotSwallowASuspensionOrAStaleAttempt) {
  const auto handler = [this](durable_steps& steps) {
    EXPECT_THROW(steps.sleep("nap", milliseconds{1}), durable_steps::interrupted);
    EXPECT_THROW(count(steps), durable_steps::interrupted);
    return "true";
  };
  errors_ = {ec::conflict};
  EXPECT_THROW(execute(handler), attempt_failed);
  EXPECT_THROW(execute(handler), attempt_released);
  EXPECT_EQ(runs_, 0);
}

TEST_F(DurableStepsTest, AfterAStopTheRunningStepIsStoredAndNoOtherBegins) {
  const auto handler = [this](durable_steps& steps) {
    steps.run("last", [this](const auto&) {
      stopping_ = true;
      return "1";
    });
    return count(steps);
  };
  EXPECT_THAT([&] { execute(handler); }, ThrowsMessage<attempt_failed>(HasSubstr("stopped before step \"count\"")));
  EXPECT_EQ(writes_.at(0).result, "1");
  EXPECT_EQ(runs_, 0);
}

TEST_F(DurableStepsTest, ExceededLimitsFailTheTaskForGood) {
  const auto refusal = [this](const durable_steps::handler& handler) -> std::string {
    try {
      return execute(handler);
    } catch (const attempt_failed& error) {
      return error.retryable() ? "retryable" : error.what();
    }
  };
  EXPECT_THAT(refusal([this](auto& steps) { return count(steps, std::string(257, 'n')); }), HasSubstr("has 257 bytes"));
  EXPECT_EQ(runs_, 0);
  const auto large = [](const auto&) { return std::string(task_limits::result_bytes + 1, '1'); };
  EXPECT_THAT(refusal([&](auto& steps) { return steps.run("large", large); }), HasSubstr("has 1048577 bytes"));
  EXPECT_THAT(refusal([&](auto& steps) { return steps.run("s", large, "nope"); }), HasSubstr("call define_undo"));
  errors_.assign(2, ec::too_large);
  EXPECT_EQ(refusal([this](auto& steps) { return count(steps); }), "refused");
}

} // namespace

} // namespace overwatch
