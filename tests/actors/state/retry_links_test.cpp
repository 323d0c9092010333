#include "actors/state/values/keys.hpp"
#include "messages/compensation.hpp"
#include "messages/failure_groups.hpp"
#include "tests/actors/state/played_partition.hpp"

#include <gmock/gmock.h>

using namespace std::chrono_literals;

/// Retries of tasks and workflows in the state machine.
namespace overwatch::test {

class RetryLinksTest : public ::testing::Test, public played_partition {
protected:
  using names = std::vector<std::string>;

  RetryLinksTest() { apply({setting_command{std::string{format_setting}, std::to_string(retry_format)}}); }

  task_spec spec(const task_id& id) const { return state->find(id).value().spec; }
  retry_link link(const task_id& id) const { return spec(id).further.get(retried_by).value_or(retry_link{}); }

  command_result retry(const task_id& id, retry_mode mode = retry_mode::single, const task_id& known = {}) {
    return result(retry_command{id, id_of(++newest_), {false, mode}, known});
  }

  /// Runs one attempt, whose result is the task's name. Returns the results of its parents.
  names run(const task_id& id, violation kind = violation::none) {
    time += 1ms;
    auto started = apply({start_command{id, "here", "noop"}});
    names parents;
    for (const auto& parent : started.changes.at(0).parents)
      parents.push_back(parent.result ? *parent.result : "");
    finish_command end;
    end.id = id;
    end.fence = started.changes.at(0).state.fence;
    end.kind = kind;
    end.result = std::make_shared<const std::string>(spec(id).name);
    EXPECT_EQ(code(end), ec::none);
    return parents;
  }

  void add_failed(uint64_t n, const spec_change& change = {}) {
    apply({submit(n, change)});
    run(id_of(n), violation::exception);
  }

  /// Submits a workflow. A task's name is its first letter, followed by those of its parents.
  void add_workflow(const names& graph, bool compensate = false, const spec_change& change = {}) {
    workflow_command x;
    x.record.id = workflow_id;
    x.record.compensation = compensate ? compensation_status::ready : compensation_status::off;
    for (const auto& text : graph) {
      workflow_member member{text.substr(0, 1), id_of(static_cast<uint64_t>(text[0])), {}, {}, {}};
      x.tasks.push_back(test::task(static_cast<uint64_t>(text[0]), [&](task_spec& y) {
        y.name = member.name;
        y.workflow = workflow_id;
        for (auto parent : text.substr(1)) {
          member.depends_on.emplace_back(1, parent);
          y.depends_on.push_back(id_of(static_cast<uint64_t>(parent)));
        }
        if (change)
          change(y);
      }));
      x.record.tasks.push_back(member);
    }
    EXPECT_EQ(code(x), ec::none);
  }

  workflow_record workflow() const { return state->workflows().find(workflow_id).value(); }
  task_id step(char name) const { return workflow().tasks.at(static_cast<size_t>(name - 'a')).id; }

  failure resume(const retry_options& options = {}) {
    return result(retry_workflow_command{workflow_id, id_of(++newest_), options}).error;
  }

  std::string unfinished() const {
    std::string out;
    for (const auto& member : workflow().tasks)
      out += is_terminal(member.status) ? "" : member.name;
    return out;
  }

  /// a and b have compensating tasks and complete; c fails.
  void fail_compensated_workflow() {
    add_workflow({"a", "ba", "cb"}, true, [](task_spec& x) {
      x.cache = {x.name, 1h};
      x.further.set(compensating_task, test::task(0));
    });
    run(step('a'));
    run(step('b'));
    run(step('c'), violation::exception);
  }

  task_id compensate(char name, violation kind = violation::none) {
    EXPECT_EQ(result(compensate_command{step(name)}).status, task_status::running);
    auto id = spec(step(name)).further.get(compensated_by).value();
    EXPECT_EQ(run(id, kind), names{std::string(1, name)});
    return id;
  }

  const task_id workflow_id = id_of(1000);

private:
  uint64_t newest_ = 2000;
};

TEST_F(RetryLinksTest, TwoRetriesCreateOneTaskWhateverHappensBetweenThem) {
  add_failed(1);
  auto both = apply({retry_command{id_of(1), id_of(2)}, retry_command{id_of(1), id_of(3)}}).results;
  EXPECT_FALSE(both[0].existing);
  EXPECT_TRUE(both[1].existing);
  EXPECT_EQ(both[1].id, id_of(2));
  EXPECT_EQ(state->find(id_of(2))->payload, state->find(id_of(1))->payload);
  restart();
  run(id_of(2));
  ASSERT_EQ(code(remove_command{id_of(2)}), ec::none);
  restart();
  EXPECT_EQ(status(1), task_status::failed);
  EXPECT_EQ(link(id_of(1)).status, task_status::completed);
  EXPECT_TRUE(retry(id_of(1)).existing);
  EXPECT_FALSE(retry(id_of(1), retry_mode::force).existing);
}

TEST_F(RetryLinksTest, ACompletedTaskRunsAgainOnRequestButNotInBulk) {
  apply({submit(1)});
  EXPECT_EQ(retry(id_of(1)).error.code, ec::conflict);
  run(id_of(1));
  auto first = retry(id_of(1)).id;
  run(first);
  EXPECT_TRUE(retry(id_of(1), retry_mode::bulk, first).existing);
  EXPECT_FALSE(retry(id_of(1)).existing);
}

TEST_F(RetryLinksTest, ALongChainHasOneOpenFailureAndContinuesFromItsNewestTask) {
  add_failed(1);
  std::vector<task_id> chain{id_of(1)};
  for (size_t i = 0; i < 40; ++i) {
    auto id = retry(chain[i / 3]).id;
    EXPECT_EQ(spec(id).further.get(retry_of)->id, chain.back());
    run(id, violation::exception);
    chain.push_back(id);
  }
  auto open = [&] {
    return std::count_if(chain.begin(), chain.end(), [&](auto id) { return is_open_failure(spec(id)); });
  };
  EXPECT_EQ(open(), 1);
  EXPECT_TRUE(retry(id_of(1), retry_mode::bulk, chain[39]).existing) << "it was retried since the caller read it";
  auto last = retry(chain.back()).id;
  for (const auto& id : chain)
    EXPECT_EQ(retry(id).id, last);
  run(last);
  EXPECT_EQ(open(), 0);
  EXPECT_EQ(link(id_of(1)).id, last);
}

TEST_F(RetryLinksTest, ARetryTakesOverTheUniqueKeyButNotTheParent) {
  add_failed(1, [&](task_spec& x) {
    x.unique_key = "mail";
    x.unique_for = 1h;
    x.further.set(parent_task, id_of(9));
  });
  ASSERT_FALSE(result(retry_command{id_of(1), id_of(2), {true}}).existing);
  EXPECT_FALSE(spec(id_of(2)).further.get(parent_task));
  EXPECT_FALSE(spec(id_of(2)).further.get(retry_of)->keep_steps);
  EXPECT_EQ(result(submit(3, [](task_spec& x) { x.unique_key = "mail"; })).id, id_of(2));
}

TEST_F(RetryLinksTest, AChildDependsOnTheRetryOfItsParent) {
  add_failed(1);
  apply({submit(2, [](task_spec& x) { x.depends_on = {id_of(1)}; })});
  auto parent = retry(id_of(1)).id;
  auto child = retry(id_of(2)).id;
  run(parent);
  EXPECT_EQ(run(child), names{"task 1"});
}

TEST_F(RetryLinksTest, AWorkflowRerunsWhatFailedAndWhatFollows) {
  add_workflow({"a", "ba", "ca", "dbc"});
  EXPECT_EQ(resume().code, ec::conflict);
  run(step('a'));
  run(step('b'), violation::exception);
  run(step('c'));
  auto failed = step('b');
  restart();
  ASSERT_FALSE(resume());
  EXPECT_EQ(resume().code, ec::conflict);
  restart();
  EXPECT_EQ(unfinished(), "bd");
  EXPECT_EQ(workflow().status, workflow_status::running);
  EXPECT_EQ(link(failed).id, step('b'));
  EXPECT_TRUE(spec(step('b')).further.get(retry_of)->keep_steps);
  EXPECT_EQ(code(remove_command{step('a')}), ec::conflict);
  EXPECT_EQ(run(step('b')), names{"a"});
  EXPECT_EQ(run(step('d')), (names{"b", "c"}));
  EXPECT_EQ(workflow().status, workflow_status::completed);
  EXPECT_EQ(workflow().failed_task, "");
  for (const auto& id : {step('a'), step('b'), step('c'), step('d'), failed, id_of('d')})
    EXPECT_EQ(code(remove_command{id}), ec::none);
  EXPECT_FALSE(state->workflows().find(workflow_id));
}

TEST_F(RetryLinksTest, ATaskOfAWorkflowRerunsOnlyItsOwnBranch) {
  add_workflow({"a", "b", "ca", "dcb"});
  run(step('a'), violation::exception);
  run(step('b'), violation::exception);
  auto retried = retry(step('c'));
  EXPECT_EQ(retried.id, step('c'));
  EXPECT_EQ(unfinished(), "ac") << "b still blocks d";
  retry(step('b'));
  EXPECT_EQ(unfinished(), "abcd");
}

TEST_F(RetryLinksTest, AWorkflowThatCannotBeRerunStaysAsItIs) {
  add_workflow({"a", "ba", "cb"}, false, [](task_spec& x) { x.task_type = x.name; });
  run(step('a'));
  run(step('b'), violation::exception);
  EXPECT_EQ(resume({false, retry_mode::single, {{"b"}, {}, {}}}).field, retry_limits_field);
  apply({remove_command{step('a')}});
  EXPECT_THAT(resume().message, testing::HasSubstr("task a has been deleted"));
  EXPECT_EQ(workflow().status, workflow_status::failed);
  EXPECT_TRUE(link(step('b')).id.is_nil());
}

TEST_F(RetryLinksTest, RetentionOfAFailedWorkflowCountsFromItsEnd) {
  add_workflow({"a", "ba"});
  run(step('a'));
  restart();
  time += 48h;
  run(step('b'), violation::exception);
  flush();
  EXPECT_FALSE(db.scan(key_space::state, keys::finished_at(0, beginning), keys::finished_at(0, time))->valid());
  EXPECT_TRUE(db.get(key_space::state, keys::finished(0, step('a'), time)));
}

TEST_F(RetryLinksTest, ACompensatedWorkflowRerunsWhatWasUndone) {
  fail_compensated_workflow();
  EXPECT_THAT(resume().message, testing::HasSubstr("compensation has not ended"));
  compensate('b');
  restart();
  EXPECT_EQ(result(compensate_command{step('b')}).status, task_status::completed);
  compensate('a');
  apply({compensated_command{workflow_id}});
  ASSERT_FALSE(retry(step('c')).error);
  EXPECT_EQ(unfinished(), "abc") << "and not from the cache";
  EXPECT_EQ(workflow().compensation, compensation_status::ready);
  EXPECT_FALSE(spec(step('a')).further.get(retry_of)->keep_steps);
  EXPECT_TRUE(has_compensating_task(spec(step('a'))));
}

TEST_F(RetryLinksTest, AFailedCompensationBlocksTheRetryUntilItIsRepaired) {
  fail_compensated_workflow();
  auto refund = compensate('b', violation::exception);
  compensate('a');
  apply({compensated_command{workflow_id, false}});
  EXPECT_EQ(workflow().compensation, compensation_status::failed);
  EXPECT_THAT(resume().message, testing::HasSubstr("task b could not be undone"));
  auto again = retry(refund).id;
  EXPECT_EQ(resume({false, retry_mode::force}).code, ec::conflict);
  EXPECT_EQ(run(again), names{"b"});
  EXPECT_EQ(workflow().compensation, compensation_status::done);
  EXPECT_FALSE(resume());
}

TEST_F(RetryLinksTest, ACancelledWorkflowCompensatesAgainAfterItsRetry) {
  add_workflow({"a"}, true);
  apply({cancel_workflow_command{workflow_id, "no"}});
  EXPECT_EQ(workflow().compensation, compensation_status::off);
  restart();
  ASSERT_FALSE(resume());
  EXPECT_EQ(workflow().compensation, compensation_status::ready);
}

} // namespace overwatch::test
