#include "http/compat/heady/json.hpp"
#include "http/compat/heady/live_tasks.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

using namespace overwatch;
using namespace overwatch::http::heady;
using testing::ElementsAre;

namespace {

class HeadyLiveTasksTest : public testing::Test {
protected:
  static constexpr timestamp start{std::chrono::seconds{1'800'000'000}};

  static constexpr size_t max_log = 20;

  task_id create(const std::string& payload = "{}") {
    auto spec = std::make_shared<task_spec>();
    spec->id = ids.next(start + milliseconds{++created}, 0);
    spec->task_type = "code_generation";
    spec->description = "Generate a component";
    spec->importance = priority::high;
    specs[spec->id] = spec;
    found[spec->id].task = task_record{*spec, {}, payload, {}};
    return spec->id;
  }

  event make(const task_id& id, event_kind kind, task_status status, uint32_t attempt = 0) {
    event x;
    x.kind = kind;
    x.spec = specs.at(id);
    x.status = status;
    x.attempt = attempt;
    x.time = start + std::chrono::seconds{++told};
    return x;
  }

  // The answer of the node to a question about a task that has ended.
  void end(const task_id& id, task_status status, const std::string& result) {
    auto& task = *found[id].task;
    task.state.status = status;
    task.state.fence.attempt = 1;
    task.state.finished_at = start;
    task.result = result;
  }

  struct message {
    std::string event;
    boost::json::value content;
  };
  std::vector<message> tell(const std::vector<event>& events) {
    std::vector<message> out;
    for (const auto& x : tasks.tell(events, found))
      out.push_back({x.event, boost::json::parse(x.content)});
    return out;
  }

  static std::vector<std::string> names(const std::vector<message>& messages) {
    std::vector<std::string> out;
    for (const auto& x : messages)
      out.push_back(x.event);
    return out;
  }

  boost::json::array newest() const { return boost::json::parse(tasks.newest()).as_array(); }

  task_id_generator ids{7};
  int created = 0;
  int told = 0;
  std::map<task_id, std::shared_ptr<task_spec>> specs;
  live_tasks::answers found;
  live_tasks tasks{max_log};
};

} // namespace

TEST_F(HeadyLiveTasksTest, ATaskBeginsPendingAndIsQueued) {
  auto id = create(R"({"framework":"React"})");
  auto all = tell({make(id, event_kind::task_created, task_status::queued)});
  ASSERT_THAT(names(all), ElementsAre("task:created", "task:status"));
  const auto& execution = all[0].content;
  EXPECT_EQ(execution.at("id").as_string(), to_string(id));
  EXPECT_EQ(execution.at("status").as_string(), "pending");
  EXPECT_EQ(execution.at("progress").to_number<double>(), 0);
  EXPECT_TRUE(execution.at("logs").as_array().empty());
  EXPECT_EQ(execution.at("task").at("type").as_string(), "code_generation");
  EXPECT_EQ(execution.at("task").at("priority").to_number<int>(), 2);
  EXPECT_EQ(execution.at("task").at("context").at("framework").as_string(), "React");
  const auto& status = all[1].content;
  EXPECT_EQ(status.at("taskId").as_string(), to_string(id));
  EXPECT_EQ(status.at("status").as_string(), "queued");
  EXPECT_EQ(status.at("oldStatus").as_string(), "pending");
  EXPECT_EQ(status.at("execution").at("status").as_string(), "queued");
}

TEST_F(HeadyLiveTasksTest, ATaskOfAHeadyClientIsQueuedWhenTheClientSaysSo) {
  auto id = create();
  specs[id]->context[http::heady::created_entry] = http::heady::created_pending;
  EXPECT_THAT(names(tell({make(id, event_kind::task_created, task_status::queued)})), ElementsAre("task:created"));
  specs[id]->tags = {http::heady::queued_tag};
  auto all = tell(
    {make(id, event_kind::task_changed, task_status::queued), make(id, event_kind::task_changed, task_status::queued)});
  ASSERT_THAT(names(all), ElementsAre("task:status"));
  EXPECT_EQ(all[0].content.at("status").as_string(), "queued");
  EXPECT_EQ(all[0].content.at("oldStatus").as_string(), "pending");
}

TEST_F(HeadyLiveTasksTest, EachStepCarriesTheExecutionAsItWasThen) {
  auto id = create();
  auto progress = make(id, event_kind::task_progress, task_status::running, 1);
  progress.percent = 40;
  progress.message = "halfway";
  std::vector<event> events{make(id, event_kind::task_created, task_status::queued),
                            make(id, event_kind::task_started, task_status::running, 1), progress,
                            make(id, event_kind::task_completed, task_status::completed, 1)};
  end(id, task_status::completed, R"({"files":3})");
  auto all = tell(events);
  ASSERT_THAT(names(all), ElementsAre("task:created", "task:status", "task:status", "task:progress", "task:status"));
  EXPECT_EQ(all[2].content.at("oldStatus").as_string(), "queued");
  EXPECT_EQ(all[2].content.at("execution").at("startedAt").as_int64(),
            std::chrono::duration_cast<milliseconds>(events[1].time.time_since_epoch()).count());
  EXPECT_FALSE(all[2].content.at("execution").as_object().contains("result"));
  EXPECT_EQ(all[3].content.at("progress").to_number<double>(), 40);
  EXPECT_EQ(all[3].content.at("message").as_string(), "halfway");
  EXPECT_EQ(all[3].content.at("execution").at("progress").to_number<double>(), 40);
  EXPECT_EQ(all[4].content.at("oldStatus").as_string(), "running");
  EXPECT_EQ(all[4].content.at("execution").at("progress").to_number<double>(), 100);
  EXPECT_EQ(all[4].content.at("execution").at("result").at("files").to_number<int>(), 3);
}

TEST_F(HeadyLiveTasksTest, ProgressMayComeBeforeTheStartAndBehindTheEnd) {
  auto id = create();
  tell({make(id, event_kind::task_created, task_status::queued)});
  auto progress = make(id, event_kind::task_progress, task_status::running, 1);
  progress.percent = 40;
  EXPECT_THAT(names(tell({progress})), ElementsAre("task:progress"));
  auto started = tell({make(id, event_kind::task_started, task_status::running, 1)});
  ASSERT_THAT(names(started), ElementsAre("task:status"));
  EXPECT_EQ(started[0].content.at("status").as_string(), "running");
  tell({make(id, event_kind::task_completed, task_status::completed, 1)});
  EXPECT_THAT(names(tell({progress})), ElementsAre());
  EXPECT_THAT(names(tell({make(id, event_kind::task_log, task_status::running, 1)})), ElementsAre("task:log"));
  EXPECT_EQ(newest().at(0).at("status").as_string(), "completed");
}

TEST_F(HeadyLiveTasksTest, ACancelledTaskChangesItsStatusToo) {
  auto id = create();
  tell({make(id, event_kind::task_created, task_status::queued)});
  auto cancelled = make(id, event_kind::task_cancelled, task_status::cancelled);
  cancelled.message = "not needed";
  auto all = tell({cancelled});
  ASSERT_THAT(names(all), ElementsAre("task:status", "task:cancelled"));
  EXPECT_EQ(all[1].content.at("taskId").as_string(), to_string(id));
  EXPECT_EQ(all[1].content.at("reason").as_string(), "not needed");
  EXPECT_EQ(all[1].content.at("execution").at("status").as_string(), "cancelled");
  EXPECT_EQ(all[1].content.at("execution").at("error").as_string(), "not needed");
}

TEST_F(HeadyLiveTasksTest, LinesHaveTheDataOfTheLog) {
  auto id = create();
  auto line = make(id, event_kind::task_log, task_status::running, 1);
  line.level = log_level::warning;
  line.message = "slow";
  found[id].log = {{line.time, line.level, 1, 1, line.message, R"({"ms":900})"}};
  auto all = tell({make(id, event_kind::task_created, task_status::queued),
                   make(id, event_kind::task_started, task_status::running, 1), line});
  ASSERT_EQ(all.back().event, "task:log");
  const auto& log = all.back().content.at("log");
  EXPECT_EQ(log.at("level").as_string(), "warn");
  EXPECT_EQ(log.at("message").as_string(), "slow");
  EXPECT_EQ(log.at("data").at("ms").to_number<int>(), 900);
  EXPECT_EQ(all.back().content.at("execution").at("logs").as_array(), boost::json::array{log});
}

TEST_F(HeadyLiveTasksTest, TheNewestLinesAreKept) {
  auto id = create();
  tell({make(id, event_kind::task_created, task_status::queued),
        make(id, event_kind::task_started, task_status::running, 1)});
  std::vector<event> lines;
  for (size_t i = 0; i < max_log + 5; ++i) {
    lines.push_back(make(id, event_kind::task_log, task_status::running, 1));
    lines.back().message = std::to_string(i);
  }
  auto all = tell(lines);
  const auto& logs = all.back().content.at("execution").at("logs").as_array();
  ASSERT_EQ(logs.size(), max_log);
  EXPECT_EQ(logs.front().at("message").as_string(), "5");
}

TEST_F(HeadyLiveTasksTest, WhatWasKnownWhenItBeganIsNotToldAgain) {
  auto id = create();
  std::vector<event> events{make(id, event_kind::task_created, task_status::queued),
                            make(id, event_kind::task_started, task_status::running, 1),
                            make(id, event_kind::task_completed, task_status::completed, 1)};
  auto task = *found[id].task;
  task.state.status = task_status::running;
  task.state.fence.attempt = 1;
  tasks.begin({{task, {}}});
  auto all = tell(events);
  ASSERT_THAT(names(all), ElementsAre("task:status"));
  EXPECT_EQ(all[0].content.at("status").as_string(), "completed");
}

TEST_F(HeadyLiveTasksTest, ATaskThatIsTriedAgainIsQueued) {
  auto id = create();
  auto all = tell({make(id, event_kind::task_created, task_status::queued),
                   make(id, event_kind::task_started, task_status::running, 1),
                   make(id, event_kind::task_retrying, task_status::retrying, 1),
                   make(id, event_kind::task_queued, task_status::queued, 1),
                   make(id, event_kind::task_started, task_status::running, 2)});
  ASSERT_EQ(all.size(), 5u); // the fourth changes nothing for these clients
  EXPECT_EQ(all[3].content.at("status").as_string(), "queued");
  EXPECT_EQ(all[3].content.at("oldStatus").as_string(), "running");
  EXPECT_EQ(all[4].content.at("status").as_string(), "running");
}

TEST_F(HeadyLiveTasksTest, OnlyWhatEventsDoNotSayIsAskedFor) {
  auto known = create();
  tell({make(known, event_kind::task_created, task_status::queued)});
  auto older = create();
  auto asked = tasks.ask_about({make(known, event_kind::task_started, task_status::running, 1),
                                make(older, event_kind::task_progress, task_status::running, 1)});
  EXPECT_EQ(asked.count(known), 0u);
  ASSERT_EQ(asked.count(older), 1u);
  EXPECT_TRUE(asked[older].task && asked[older].log);
  asked = tasks.ask_about({make(known, event_kind::task_completed, task_status::completed, 1)});
  EXPECT_TRUE(asked[known].task);
  EXPECT_FALSE(asked[known].log);
}

TEST_F(HeadyLiveTasksTest, TheNewestTasksComeOldestFirst) {
  std::vector<task_id> all;
  for (size_t i = 0; i < live_tasks::max_newest + 3; ++i) {
    all.push_back(create());
    tell({make(all.back(), event_kind::task_created, task_status::queued)});
  }
  auto shown = newest();
  ASSERT_EQ(shown.size(), live_tasks::max_newest);
  EXPECT_EQ(shown.front().at("id").as_string(), to_string(all[3]));
  EXPECT_EQ(shown.back().at("id").as_string(), to_string(all.back()));
  auto gone = tell({make(all.back(), event_kind::task_deleted, task_status::completed)});
  ASSERT_THAT(names(gone), ElementsAre("task:deleted"));
  EXPECT_EQ(gone[0].content, (boost::json::object{{"taskId", to_string(all.back())}}));
  EXPECT_EQ(newest().size(), live_tasks::max_newest - 1);
}

TEST_F(HeadyLiveTasksTest, LargeValuesAreLeftOut) {
  auto large = R"({"text":")" + std::string(live_tasks::max_shown_bytes, 'x') + "\"}";
  auto id = create(large);
  end(id, task_status::completed, large);
  auto all = tell({make(id, event_kind::task_created, task_status::queued),
                   make(id, event_kind::task_completed, task_status::completed, 1)});
  EXPECT_FALSE(all.front().content.at("task").as_object().contains("context"));
  EXPECT_FALSE(all.back().content.at("execution").as_object().contains("result"));
}
