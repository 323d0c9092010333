#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"

#include <gmock/gmock.h>

namespace overwatch::cli {

using testing::HasSubstr;

TEST(NotifyTest, ReceiversAreListed) {
  stub_node node;
  node.on("GET /receivers", {200, R"({"receivers":[{"name":"ops","kind":"email","status":"ok"},
    {"name":"pager","kind":"ntfy","status":"failing","failing_since":"2026-11-22T05:06:00Z","error":"HTTP 404"}]})"});
  for (const auto& arguments : {std::vector<std::string>{"notify"}, {"notify", "list"}}) {
    auto line = arguments;
    line.insert(line.end(), {"--url", node.url()});
    const auto run = run_command(line);
    EXPECT_EQ(run.code, 0);
    EXPECT_EQ(run.out, "RECEIVER  KIND   STATUS\nops       email  ok\n"
                       "pager     ntfy   failing since 2026-11-22 05:06:00 UTC: HTTP 404\n");
  }
}

TEST(NotifyTest, WithoutReceiversTheWayOutIsShown) {
  stub_node node;
  node.on("GET /receivers", {200, R"({"receivers":[]})"});
  EXPECT_THAT(run_command({"notify", "--url", node.url()}).out, HasSubstr("receivers { ops {"));
}

TEST(NotifyTest, TrialShowsTheAnswerAndWhetherItWasTaken) {
  stub_node node;
  node.on("POST /receivers/my%20pager/test", {200, R"({"receiver":"my pager","taken":true,"answer":"200 ok"})"});
  node.on("POST /receivers/ops/test",
          {200, R"({"receiver":"ops","taken":false,"answer":"it answered 403: \u001b[2J"})"});
  const auto good = run_command({"notify", "test", "my pager", "--url", node.url()});
  EXPECT_EQ(good.code, 0);
  EXPECT_EQ(good.out, "my pager  accepted the test notification\n  200 ok\n");
  const auto bad = run_command({"notify", "test", "ops", "--url", node.url()});
  EXPECT_EQ(bad.code, 1);
  EXPECT_EQ(bad.out, "ops  did not accept the test notification\n  it answered 403: \\x1b[2J\n");
}

TEST(NotifyTest, EachCommandHasHelpWithAnExample) {
  for (const auto* command : {"list", "test"})
    EXPECT_THAT(run_command({"notify", command, "--help"}).out, HasSubstr("overwatch notify " + std::string{command}));
}

} // namespace overwatch::cli
