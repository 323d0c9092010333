#include "runtime/cli/render/text.hpp"
#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;
using testing::Not;

namespace {

const std::string tasks = R"([
  {"id":"019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64","name":"first","task_type":"noop","priority":"high","status":"completed",
   "created_at":"2020-01-01T00:00:00.000000Z","execution_time":0.012},
  {"id":"019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a65","name":"evil \u001b[2J","task_type":"user_task","priority":"low",
   "status":"failed","created_at":"2020-01-01T00:00:00.000000Z","execution_time":null}])";

} // namespace

TEST(ListTasksTest, SendsAllFilters) {
  stub_node node;
  const auto run = run_command({"list-tasks",
                                "--url",
                                node.url(),
                                "--limit",
                                "5",
                                "--status",
                                "failed,queued",
                                "--type",
                                "noop",
                                "--priority",
                                "high",
                                "--tag",
                                "a b",
                                "--tag",
                                "c",
                                "--assigned-to",
                                "me",
                                "--subsystem",
                                "core",
                                "--context",
                                "user=1 7",
                                "--origin",
                                "rule",
                                "--origin-id",
                                "r/1",
                                "--workflow",
                                "w1",
                                "--from",
                                "2026-01-01T00:00:00Z",
                                "--to",
                                "2026-01-02T00:00:00Z",
                                "--text",
                                "x&y",
                                "--cursor",
                                "c1"});
  EXPECT_EQ(run.code, 4);
  EXPECT_EQ(node.last("GET /tasks").target,
            "/tasks?limit=5&status=failed&status=queued&task_type=noop&priority=high&tags=a%20b&tags=c&assigned_to=me"
            "&subsystem=core"
            "&context.user=1%207&origin=rule&origin_id=r%2F1&workflow=w1&created_from=2026-01-01T00%3A00%3A00Z"
            "&created_to=2026-01-02T00%3A00%3A00Z&q=x%26y&cursor=c1");
}

TEST(ListTasksTest, AListAndABulkActionSelectTheSameNames) {
  stub_node node;
  const auto run = [&](std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--url", node.url(), "--tag", R"(a\,b,c)", "--tag", R"(["d,e"])", "--status",
                                       R"(["failed","queued"])", "--text", "f,g"});
    run_command(arguments);
  };
  run({"list-tasks"});
  EXPECT_EQ(node.last("GET /tasks").target,
            "/tasks?limit=20&status=failed&status=queued&tags=a%5C%2Cb&tags=c&tags=d%5C%2Ce&q=f%2Cg");
  run({"bulk", "cancel", "--dry-run"});
  EXPECT_THAT(node.last("POST /tasks/bulk").body,
              testing::HasSubstr(R"({"status":["failed","queued"],"tags":["a,b","c","d,e"],"q":["f,g"]})"));
  EXPECT_THAT(run_command({"list-tasks", "--url", node.url(), "--status", "failed,lost"}).err,
              testing::HasSubstr("lost"));
}

TEST(ListTasksTest, PrintsATable) {
  stub_node node;
  node.on("GET /tasks?limit=20", {200, tasks, "Overwatch-Next-Cursor: c2\r\nOverwatch-Cut-Short: true\r\n"});
  const auto run = run_command({"list-tasks", "--url", node.url()});
  EXPECT_EQ(run.code, 0);
  EXPECT_THAT(run.out, HasSubstr("ID                                    STATUS     PRIORITY  TYPE       NAME "));
  EXPECT_THAT(run.out, HasSubstr("019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64  completed  high      noop       first "));
  EXPECT_THAT(run.out, HasSubstr("  12 ms\n"));
  EXPECT_THAT(run.out, HasSubstr("evil \\x1b[2J"));
  EXPECT_EQ(run.err, "the search reached its time limit, so the list may be incomplete\nmore: --cursor c2\n");
}

TEST(ListTasksTest, NotesStandBesideWhatHasThem) {
  stub_node node;
  node.on("GET /tasks?limit=20", {200, R"([{"id":"t1","status":"pending","waits_for":"gate:deploy","rollback":"none"},
    {"id":"t2","status":"failed","waits_for":null,"rollback":"done"},
    {"id":"t3","status":"completed","rollback":"none","cached":true},
    {"id":"t4","status":"queued","rollback":"none"}])"});
  EXPECT_EQ(run_command({"list-tasks", "--url", node.url()}).out,
            "ID  STATUS     PRIORITY  TYPE  NAME  AGE  TOOK  NOTE\n"
            "t1  pending                                     waits for gate:deploy\n"
            "t2  failed                                      rollback done\n"
            "t3  completed                                   cached\n"
            "t4  queued\n");
}

TEST(ListTasksTest, ANarrowTerminalGetsTheImportantColumns) {
  stub_node node;
  node.on("GET /tasks?limit=20", {200, R"([
    {"id":"019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64","name":"check this machine every day","task_type":"performance_check",
     "priority":"normal","status":"completed","created_at":"2020-01-01T00:00:00.000000Z","execution_time":0.012},
    {"id":"019ab3d2-8f41-7c06-a3e1-5d0c9f2b7a65","name":"n","task_type":"noop","priority":"normal","status":"queued",
     "waits_for":"gate:deploy","created_at":"2020-01-01T00:00:00.000000Z"}])"});
  run_options options;
  options.terminal = true;
  options.width = 80;
  const auto run = run_command({"list-tasks", "--url", node.url(), "--no-color"}, options);
  EXPECT_THAT(run.out, HasSubstr("019ab3d2-8f41-7c05  completed"));
  EXPECT_THAT(run.out, HasSubstr("  check this"));
  EXPECT_THAT(run.out, HasSubstr("AGE"));
  EXPECT_THAT(run.out, Not(HasSubstr("PRIORITY")));
  EXPECT_THAT(run.out, Not(HasSubstr("\x1b")));
  for (size_t begin = 0; begin < run.out.size(); begin = run.out.find('\n', begin) + 1)
    EXPECT_LE(display_width(std::string_view{run.out}.substr(begin, run.out.find('\n', begin) - begin)), 80u);
}

TEST(ListTasksTest, AnEmptyListSaysSo) {
  stub_node node;
  node.on("GET /tasks?limit=20", {200, "[]"});
  EXPECT_EQ(run_command({"list-tasks", "--url", node.url()}).out, "no tasks\n");
  EXPECT_EQ(run_command({"list-tasks", "--json", "--url", node.url()}).out, "[]\n");
}

TEST(ShowTest, PrintsWhatIsSet) {
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1","name":"n","status":"running","subsystem":"core","tags":["a","b"],
    "context":{"user":"17"},"progress":{"percent":40.0,"message":"half"},"origin":{"kind":"task","id":"t0"},"attempt":2,
    "started_at":"2026-11-22T05:06:16.000001Z","payload":{},"error":null,"rollback":"none"})"});
  EXPECT_EQ(run_command({"show", "t1", "--url", node.url()}).out,
            "id        t1\nname      n\nstatus    running\nprogress  40 %  half\ntags      a, b\ncontext   user=17\n"
            "origin    kind=task, id=t0\nattempt   2\nstarted   2026-11-22 05:06:16 UTC\n");
}

TEST(ShowTest, PrintsWhatControlsATask) {
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1","status":"failed","waits_for":"gate:deploy","rollback":"failed",
    "rollback_message":"disk full","required_gates":["deploy"],"workflow":"w1","parents_left":2,
    "approvals":[{"gate":"eyes","by":"ann","reason":"seen","time":"2026-11-22T05:06:16.000000Z"}],
    "concurrency":{"key":"db","limit":2},"rate":{"key":"mail","limit":10,"per":60},"cache":{"key":"report","ttl":3600},
    "fairness_key":"user:1","cached":true,"cached_from":"t0","snapshot":{"keys":["app/"],"files":["/srv/a","/srv/b"]},
    "snapshot_until":"2026-11-23T05:06:16.000000Z",
    "resources":{"cpu":0.5,"memory_mb":512,"io":0,"exclusive":["can0"]},
    "usage":{"cpu_seconds":1.5,"peak_memory_bytes":1048576,"read_bytes":0,"written_bytes":2048}})"});
  EXPECT_EQ(
    run_command({"show", "t1", "--url", node.url()}).out,
    "id              t1\nstatus          failed\nwaits for       gate:deploy\n"
    "rollback        failed: disk full\ngates           deploy\n"
    "approved        eyes by ann: seen (2026-11-22 05:06:16 UTC)\nworkflow        w1\n"
    "parents left    2\nconcurrency     db: 2\nrate            mail: 10 in 1m 00s\nfairness key    user:1\n"
    "cache           report: 1h 00m\ncached from     t0\nsnapshot of     keys app/; files /srv/a, /srv/b\n"
    "snapshot until  2026-11-23 05:06:16 UTC\nrequested       0.5 of the cores, 512 MiB memory, exclusive can0\n"
    "used            1.50 s CPU, 1.0 MiB peak memory, 0 B read, 2.0 KiB written\n");
}

TEST(ShowTest, PrintsTheAttemptsOfATaskThatWasTriedAgain) {
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1","status":"completed","attempts":[
    {"attempt":1,"node":"a","worker":"w","started_at":"2026-11-22T05:06:16.000000Z","execution_time":2.0,
     "error":{"kind":"exception","message":"bad luck"},"log_lines":3},
    {"attempt":2,"node":"b","worker":"w","started_at":"2026-11-22T05:06:20.000000Z","execution_time":1.0,
     "error":null,"log_lines":0}],
    "changes":[{"time":"2026-11-22T05:06:18.000000Z","status":"retrying","attempt":1}]})"});
  const auto run = run_command({"show", "t1", "--url", node.url()});
  EXPECT_THAT(run.out, HasSubstr("exception: bad luck"));
  EXPECT_THAT(run.out, HasSubstr("2026-11-22 05:06:18 UTC  retrying"));
}

TEST(ShowTest, PrintsTheFirstAndLastOfManySteps) {
  const auto page = [](int first, int last) {
    std::string steps;
    for (auto number = first; number <= last; ++number)
      steps += (steps.empty() ? "" : ",") + (R"({"name":"\u001b#)" + std::to_string(number)) + R"(","number":)" +
               std::to_string(number) + R"(,"kind":"child","status":"completed","attempt":1,
               "started_at":"2026-11-22T05:06:16.000000Z","finished_at":"2026-11-22T05:06:18.000000Z"})";
    return R"({"total":10000,"rollback_task":"t2","steps":[)" + steps + "]}";
  };
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1","parent":"t0"})"});
  node.on("GET /tasks/t1/steps", {200, page(1, 1000)});
  node.on("GET /tasks/t1/steps?after=9975", {200, page(9976, 10'000)});
  const auto out = run_command({"show", "t1", "--url", node.url()}).out;
  EXPECT_THAT(out, HasSubstr("parent  t0\n"));
  EXPECT_THAT(out, testing::ContainsRegex("x1b#25 +child +completed +1 +2026-11-22 05:06:16 UTC +2.00 s\n +9976 "));
  EXPECT_THAT(out, HasSubstr("50 of 10,000 steps; GET /api/overwatch/tasks/t1/steps lists all\nrollback task  t2\n"));
  EXPECT_THAT(out, Not(HasSubstr("\x1b")));
}

TEST(ShowTest, WarnsOfUnreadableStepsButNotOfANodeWithoutSteps) {
  stub_node node;
  node.on("GET /tasks/t1", {200, R"({"id":"t1"})"});
  EXPECT_EQ(run_command({"show", "t1", "--url", node.url()}).err, "");
  node.on("GET /tasks/t1/steps", {503, "{}"});
  const auto run = run_command({"show", "t1", "--url", node.url()});
  EXPECT_EQ(run.code, 0);
  EXPECT_EQ(run.out, "id  t1\n");
  EXPECT_THAT(run.err, HasSubstr("the steps cannot be read"));
}

TEST(ShowTest, TheFrontOfAnIdIsEnough) {
  stub_node node;
  node.on("GET /tasks?cursor=019ab3d2-ffff-ffff-ffff-ffffffffffff&limit=11", {200, tasks});
  node.on("GET /tasks?cursor=019ab3d1-ffff-ffff-ffff-ffffffffffff&limit=11",
          {200, R"([{"id":"019ab3d1-8f41-7c05-a3e1-5d0c9f2b7a64"},{"id":"019ab3d0-8f41-7c05-a3e1-5d0c9f2b7a64"}])"});
  node.on("GET /tasks/019ab3d1-8f41-7c05-a3e1-5d0c9f2b7a64", {200, R"({"name":"the one"})"});
  EXPECT_EQ(run_command({"show", "019AB3D1", "--url", node.url()}).out, "name  the one\n");
  const auto several = run_command({"show", "019ab3d2", "--url", node.url()});
  EXPECT_EQ(several.code, 2);
  EXPECT_THAT(several.err, HasSubstr("019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a64  completed  first\n"));
  EXPECT_THAT(several.err, HasSubstr("019ab3d2-8f41-7c05-a3e1-5d0c9f2b7a65  failed     evil \\x1b[2J\n"));
  node.on("GET /tasks?cursor=feedffff-ffff-ffff-ffff-ffffffffffff&limit=11", {200, "[]"});
  const auto none = run_command({"cancel", "feed", "--url", node.url()});
  EXPECT_EQ(none.code, 4);
  EXPECT_THAT(none.err, HasSubstr("none of the tasks has an id that starts with feed"));
}

TEST(ShowTest, AnIdCannotLeaveItsPlaceInTheUrl) {
  stub_node node;
  EXPECT_EQ(run_command({"show", "../status?x", "--url", node.url()}).code, 4);
  EXPECT_EQ(node.last("GET ").target, "/tasks/..%2Fstatus%3Fx");
}

TEST(LogsTest, PrintsLines) {
  stub_node node;
  node.on("GET /tasks/t1/logs?after=0",
          {200,
           R"({"entries":[{"sequence":1,"time":"2026-11-22T05:06:16.5Z","level":"warning","message":"a\nb",
      "data":null}],"next":1})"});
  EXPECT_EQ(run_command({"logs", "t1", "--url", node.url()}).out, "2026-11-22 05:06:16 UTC  warning  a\n    b\n");
}

TEST(LogsTest, FollowEndsWithTheTask) {
  stub_node node;
  node.on("GET /tasks/t1?wait=1", {200, R"({"status":"cancelled"})"});
  node.on("GET /tasks/t1/logs?after=0", {200, R"({"entries":[{"sequence":1,"level":"info","message":"x"}]})"});
  const auto run = run_command({"logs", "-f", "t1", "--url", node.url(), "--json"});
  EXPECT_EQ(run.code, 1);
  EXPECT_EQ(run.out, "{\"sequence\":1,\"level\":\"info\",\"message\":\"x\"}\n");
}

TEST(WhyTest, PrintsTheSentenceAndTheFacts) {
  stub_node node;
  node.on("GET /tasks/t1/why",
          {200, R"({"sentence":"It waits for a slot.","kind":"slot","data":{"slots":"2","busy":"2"}})"});
  EXPECT_EQ(run_command({"why", "t1", "--url", node.url()}).out, "It waits for a slot.\n  slots  2\n  busy   2\n");
}

TEST(CancelTest, GoesOnAfterARefusal) {
  stub_node node;
  node.on("POST /tasks/t1/cancel", {200, R"({"status":"cancelled"})"});
  node.on("POST /tasks/t2/cancel", {409, R"({"error":{"code":"conflict","message":"it is completed"}})"});
  node.on("POST /tasks/t3/cancel", {200, R"({"status":"running"})"});
  const auto run = run_command({"cancel", "t1", "t2", "t3", "--reason", "wrong \"input\"", "--url", node.url()});
  EXPECT_EQ(run.code, 4);
  EXPECT_EQ(run.out, "t1  cancelled\nt3  running, cancelling\n");
  EXPECT_EQ(run.err, "overwatch: t2: the node refused: it is completed\n");
  EXPECT_EQ(node.last("POST /tasks/t3").body, R"({"reason":"wrong \"input\""})");
}

TEST(CancelTest, JsonIsAnArrayOfAnswers) {
  stub_node node;
  node.on("POST /tasks/t1/cancel", {200, R"({"status":"cancelled"})"});
  node.on("POST /tasks/t2/cancel", {200, R"({"status":"running"})"});
  EXPECT_EQ(run_command({"cancel", "t1", "t2", "--json", "--url", node.url()}).out,
            "[{\"status\":\"cancelled\"},{\"status\":\"running\"}]\n");
}

TEST(RetryTest, NamesTheNewTask) {
  stub_node node;
  node.on("POST /tasks/t1/retry", {200, R"({"id":"t2","status":"queued"})"});
  EXPECT_EQ(run_command({"retry", "t1", "--url", node.url()}).out, "task t2  tries t1 again\n");
}

TEST(DeleteTest, DeletesEach) {
  stub_node node;
  node.on("DELETE /tasks/t1", {204, ""});
  node.on("DELETE /tasks/t2", {204, ""});
  const auto run = run_command({"delete", "t1", "t2", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.err;
  EXPECT_EQ(run.out, "t1  deleted\nt2  deleted\n");
}

} // namespace overwatch::cli
