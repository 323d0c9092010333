// What a real node keeps from viewers, from other users of its machine, and from its own commands.

#include "tests/cluster/node_fixture.hpp"
#include "tests/support/process/reserved_port.hpp"

#include <gmock/gmock.h>

#include <unistd.h>

#include <filesystem>

namespace overwatch {

class SecretsTest : public node_fixture {};

TEST_F(SecretsTest, ADatabasePasswordAppearsInNoOutput) {
  const support::scratch_directory backups;
  const support::reserved_port unused;
  // libpq repeats a URI that it cannot parse, as the third one, so that error shows the argument of pg_dump.
  options_.more_config = "backup { destination = \"" + std::filesystem::absolute(backups.path()).string() +
                         "/repository\", postgresql = [\"postgresql://app:hunter2@127.0.0.1:" + unused.text() +
                         "/shop\", \"host=127.0.0.1 port=" + unused.text() +
                         " password=hunter2 sslpassword=hunter2\", \"postgresql://app:hunter2@[::1/shop\"] }\n";
  start();
  const auto config = client_->get("/config").body;
  EXPECT_THAT(config, testing::HasSubstr("postgresql://***@127.0.0.1"));
  const auto id = client_->submit(typed_task("data_backup"));
  const auto task = boost::json::serialize(client_->ended(id));
  EXPECT_THAT(task, testing::HasSubstr("pg_dump"));
  EXPECT_THAT(config + task + client_->log_of(id) + node_->log_tail(), testing::Not(testing::HasSubstr("hunter2")));
}

TEST_F(SecretsTest, ACommandOfAnotherUserIsOperatorButNotAdmin) {
  if (::geteuid() != 0)
    GTEST_SKIP() << "only root can run a command as another user";
  options_.more_config = R"conf(commands { confined { user = "nobody", argv = ["python3", "-c",
    "import http.client, os; host = os.environ['OVERWATCH_API'].split('/')[2]\nfor path in 'access', 'stats':\n c = http.client.HTTPConnection(host); c.request('GET', '/api/overwatch/' + path); print(path, c.getresponse().status)"] } }
)conf";
  start();
  const auto id = client_->submit(command_task("confined"));
  ASSERT_EQ(text_at(client_->ended(id), "status"), "completed") << client_->log_of(id);
  EXPECT_THAT(client_->log_of(id), testing::AllOf(testing::HasSubstr("access 403"), testing::HasSubstr("stats 200")));
  EXPECT_EQ(client_->get("/access").status, 200) << "other users are still admin";
}

} // namespace overwatch
