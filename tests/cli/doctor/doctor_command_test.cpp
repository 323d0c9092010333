#include "runtime/cli/render/json_fields.hpp"
#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/process/reserved_port.hpp"
#include "tests/support/process/scratch_directory.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

#include <filesystem>

namespace overwatch::cli {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

namespace {

constexpr const char* health = R"({"node":"n1","version":")" OVERWATCH_VERSION R"(","ready":true,"dispatching":true})";

} // namespace

TEST(DoctorCommandTest, ANodeElsewhereIsAskedAlone) {
  stub_node node;
  node.on("GET /health", {200, health});
  const auto run = run_command({"doctor", "--url", node.url()});
  EXPECT_EQ(run.code, 0) << run.out << run.err;
  EXPECT_THAT(run.out, AllOf(HasSubstr("n1 responds at " + node.url()), HasSubstr("also run `overwatch doctor` there"),
                             HasSubstr("\nno problems found\n"), Not(HasSubstr("disk: "))));
  for (const auto& request : node.requests())
    EXPECT_EQ(request.method, "GET");
}

TEST(DoctorCommandTest, WarningsCountWhenTheyShall) {
  stub_node node;
  node.on("GET /health", {200, R"({"node":"n1","version":"0.0.1","ready":true,"dispatching":true})"});
  EXPECT_EQ(run_command({"doctor", "--url", node.url()}).code, 0);
  EXPECT_EQ(run_command({"doctor", "--strict", "--url", node.url()}).code, 1);
}

TEST(DoctorCommandTest, ANodeThatWantsAKeySaysSo) {
  stub_node node;
  node.on("GET /health", {401, R"({"error":{"code":"unauthorized","message":"a key is needed"}})"});
  const auto run = run_command({"doctor", "--url", node.url()});
  EXPECT_EQ(run.code, 4);
  EXPECT_THAT(run.out, HasSubstr("a key is needed"));
}

TEST(DoctorCommandTest, WithoutANodeTheMachineIsLookedAt) {
  const support::scratch_directory place;
  const support::reserved_port port;
  const auto run = run_command({"doctor", "--json", "--data-dir", place.path(), "--http", "127.0.0.1:" + port.text()});
  EXPECT_EQ(run.code, 3) << run.out << run.err;
  const auto result = parse_json(run.out);
  ASSERT_TRUE(result);
  EXPECT_FALSE(is_true(*result, "ok"));
  EXPECT_THAT(texts_of(list_of(*result, "findings"), "check"),
              AllOf(testing::Contains("node"), testing::Contains("configuration"), testing::Contains("ports"),
                    testing::Contains("data"), testing::Contains("disk"), testing::Contains("clock")));
  EXPECT_TRUE(std::filesystem::is_empty(place.path()));
}

TEST(DoctorCommandTest, AnotherNodeAtItsAddressIsNotTakenForIt) {
  const support::scratch_directory place;
  stub_node other;
  other.on("GET /health", {200, health});
  other.on("GET /status", {200, R"({"node":{"data_dir":"/elsewhere"}})"});
  const auto run =
    run_command({"doctor", "--data-dir", place.path(), "--http", "127.0.0.1:" + std::to_string(other.port())});
  EXPECT_EQ(run.code, 3) << run.out;
  EXPECT_THAT(run.out, AllOf(HasSubstr("and no node is running with the data directory " + place.path()),
                             HasSubstr("is in use by ")));
}

TEST(DoctorCommandTest, AWrongConfigurationComesFirst) {
  const support::scratch_directory place;
  const support::reserved_port port;
  const support::written_file file{"http {\n  threads = 0\n}\n"};
  const auto run = run_command(
    {"doctor", "--config-file", file.path(), "--data-dir", place.path(), "--http", "127.0.0.1:" + port.text()});
  EXPECT_EQ(run.code, 2) << run.out << run.err;
  EXPECT_THAT(run.out, HasSubstr(file.path() + ":2:"));
}

} // namespace overwatch::cli
