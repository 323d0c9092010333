#include "config/text/path_text.hpp"
#include "runtime/tasks/backup/data_backup.hpp"
#include "tests/tasks/backup/backup_fixture.hpp"
#include "tests/tasks/backup/ordinary_permissions.hpp"
#include "tests/handlers/attempt.hpp"

#include <boost/json.hpp>

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <future>

namespace overwatch::backup {

namespace {

namespace json = boost::json;

} // namespace

/// The handler, as a task reaches it.
class DataBackupTest : public BackupFixture {
protected:
  DataBackupTest() {
    make_directory(tree());
    write_file(tree("/a.txt"), "hello");
    config.backup.roots = {at.path()};
    config.node.data_dir = at.path();
  }

  /// Runs a task with this payload; its result as JSON goes into `result`.
  outcome run(json::object payload) {
    attempt task{json::serialize(payload)};
    auto ended = run_data_backup(*task.context, config);
    content = task.report->take();
    result = ended.result.empty() ? json::value{} : json::parse(ended.result);
    return ended;
  }

  json::object on_destination(std::string_view action) const {
    return {{"action", action}, {"destination", destination()}};
  }

  outcome create_one() { return run({{"sources", json::array{tree()}}, {"destination", destination()}}); }

  std::string refusal(json::object payload) {
    auto ended = run(std::move(payload));
    EXPECT_EQ(ended.kind, violation::exception);
    EXPECT_FALSE(ended.retryable) << ended.message;
    return ended.message;
  }

  settings config;
  json::value result;
  attempt_report::content content;
};

TEST_F(DataBackupTest, ListNamesALostMountUnlessTheRepositoryIsThere) {
  const auto remember_mount = [&] {
    const auto mounted = [&] {
      return expected_mounts::mount_table{{"8:1", "/", destination(), "ext4", {}, {}, false}};
    };
    return expected_mounts{expected_mounts_file(at.path()), destination(), {}, mounted}.save(true);
  };
  ASSERT_EQ(create_one().kind, violation::none);
  ASSERT_EQ(remember_mount(), "");
  EXPECT_EQ(run(on_destination("list")).kind, violation::none);
  test::remove_all(destination());
  EXPECT_NE(refusal(on_destination("list")).find("nothing is mounted at '" + destination()), std::string::npos);
}

TEST_F(DataBackupTest, AnUnreadableFileFailsTheTaskNamesTheFixAndRemovesNothing) {
  const test::ordinary_permissions permissions;
  write_file(tree("/key"), "key");
  json::object nightly{{"sources", json::array{tree()}}, {"destination", destination()}};
  nightly["keep"] = json::object{{"last", 1}};
  ASSERT_EQ(run(nightly).kind, violation::none);
  ASSERT_EQ(::chmod(tree("/key").c_str(), 0), 0);
  const auto error = refusal(nightly);
  for (const auto& part :
       {"INCOMPLETE: 1 path could not be read (" + tree("/key") + ": Permission denied)",
        "--exclude '" + tree("/key") + "'", std::string{"exclude in its payload"}, std::string{"CAP_DAC_READ_SEARCH"}})
    EXPECT_NE(error.find(part), std::string::npos) << error;
  EXPECT_FALSE(result.at("complete").as_bool());
  EXPECT_NE(error.find(result.at("fix").as_string().c_str()), std::string::npos);
  EXPECT_EQ(open(false).backups().size(), 2U);
}

TEST_F(DataBackupTest, ServesEveryAction) {
  auto made = create_one();
  ASSERT_EQ(made.kind, violation::none) << made.message;
  EXPECT_EQ(result.at("files").to_number<int>(), 1);
  EXPECT_EQ(content.percent, 100);
  auto id = std::string{result.at("backup").as_string()};

  ASSERT_EQ(run(on_destination("list")).kind, violation::none);
  EXPECT_EQ(result.at("backups").at(0).at("backup").as_string(), id);
  EXPECT_EQ(result.at("backups").at(0).at("sources").at(0).as_string(), tree());

  auto listing = on_destination("list");
  listing["backup"] = "latest";
  listing["paths"] = json::array{"*.txt"};
  ASSERT_EQ(run(listing).kind, violation::none);
  EXPECT_EQ(result.at("total").to_number<int>(), 1);
  EXPECT_EQ(result.at("entries").at(0).at("path").as_string(), tree("/a.txt"));

  ASSERT_EQ(run(on_destination("verify")).kind, violation::none);
  EXPECT_TRUE(result.at("whole").as_bool());

  auto restoring_all = on_destination("restore");
  restoring_all["target"] = target();
  ASSERT_EQ(run(restoring_all).kind, violation::none);
  EXPECT_EQ(difference(image_of(tree()), image_of(restored())), "");

  auto pruning = on_destination("prune");
  pruning["keep"] = json::object{{"last", 1}};
  ASSERT_EQ(run(pruning).kind, violation::none);
  EXPECT_EQ(result.at("pruned").at("kept_backups").to_number<int>(), 1);
}

TEST_F(DataBackupTest, AnEmptyPayloadTakesWhatIsConfigured) {
  config.backup.roots.clear();
  config.backup.sources = {tree()};
  config.backup.destination = destination();
  config.backup.keep_last = 2;
  for (int i = 0; i < 4; ++i)
    ASSERT_EQ(run({}).kind, violation::none);
  EXPECT_EQ(result.at("pruned").at("kept_backups").to_number<int>(), 2);
  ASSERT_EQ(run({{"action", "list"}}).kind, violation::none);
  EXPECT_EQ(result.at("total").to_number<int>(), 2);
}

TEST_F(DataBackupTest, WhatIsNotConfiguredIsSaidWithTheWayOut) {
  EXPECT_NE(refusal({}).find("overwatch start --backup-sources"), std::string::npos);
  EXPECT_NE(refusal({{"destination", destination()}}).find("backup.sources is not configured"), std::string::npos);
}

TEST_F(DataBackupTest, RootThatDoesNotExistIsNamed) {
  const auto root = at.path() + "/unmounted";
  config.backup.roots = {at.data(), root};
  const json::object payload{{"sources", json::array{tree()}}, {"destination", root}};
  EXPECT_NE(refusal(payload).find("the root '" + root + "' does not exist"), std::string::npos);
  ASSERT_EQ(::mkdir(root.c_str(), 0700), 0);
  EXPECT_EQ(run(payload).kind, violation::none);
}

TEST_F(DataBackupTest, PayloadsReachOnlyWhatTheOperatorAllows) {
  config.backup.roots = {at.data()};
  json::array sources{tree()};
  EXPECT_NE(refusal({{"sources", sources}, {"destination", destination()}}).find("--backup-roots"), std::string::npos);
  config.backup.destination = destination(); // always allowed
  ASSERT_EQ(run({{"sources", sources}}).kind, violation::none);
  EXPECT_NE(refusal({{"sources", json::array{"/etc"}}}).find("payload.sources resolves to '/etc'"), std::string::npos);
  ASSERT_EQ(::symlink("/etc", tree("/link").c_str()), 0);
  EXPECT_NE(refusal({{"sources", json::array{tree("/link/*")}}}).find("payload.sources resolves to '/etc"),
            std::string::npos);
  EXPECT_NE(refusal({{"action", "restore"}, {"target", target()}}).find("payload.target"), std::string::npos);
}

TEST_F(DataBackupTest, WrongFieldsAreNamedWithTheirValue) {
  auto wrong = [&](const char* name, json::value value) {
    json::object payload{{"sources", json::array{tree()}}, {"destination", destination()}};
    payload[name] = std::move(value);
    return refusal(payload);
  };
  EXPECT_EQ(wrong("action", "shred"), "payload.action is \"shred\": it must be create, list, verify, restore or prune");
  EXPECT_EQ(wrong("level", 40), "payload.level is 40: it must be an integer from 1 to 19");
  EXPECT_EQ(wrong("sqlite", 1), "payload.sqlite is 1: it must be true or false");
  EXPECT_EQ(wrong("sources", json::array{"etc"}),
            "payload.sources is [\"etc\"]: it must be a list of at most 1000 absolute paths");
  EXPECT_EQ(wrong("keep", json::object{{"last", -1}}),
            "payload.keep.last is -1: it must be an integer from 0 to 100000");
  EXPECT_EQ(wrong("sauces", true).substr(0, 40), "payload.sauces is unknown; valid fields:");
  EXPECT_NE(wrong("postgresql", json::array{"a b; c"}).find("letters, digits"), std::string::npos);
  EXPECT_NE(wrong("postgresql", json::array{"-f/etc/x"}).find("letters, digits"), std::string::npos);
}

TEST_F(DataBackupTest, AKeyFileSealsAndMustBePrivate) {
  auto key = at.path() + "/key";
  write_file(key, random_text(32, 1));
  json::object payload{{"sources", json::array{tree()}}, {"destination", destination()}, {"key_file", key}};
  ::chmod(key.c_str(), 0644);
  EXPECT_NE(refusal(payload).find("chmod 600"), std::string::npos);
  ::chmod(key.c_str(), 0600);
  ASSERT_EQ(run(payload).kind, violation::none);
  EXPECT_NE(refusal(on_destination("verify")).find("set key_file to its key file"), std::string::npos);
  payload = on_destination("verify");
  payload["key_file"] = key;
  ASSERT_EQ(run(payload).kind, violation::none);
}

TEST_F(DataBackupTest, DamageFailsAVerifyAndStaysInItsResult) {
  create_one();
  write_file(packs().front(), "nonsense");
  auto ended = run(on_destination("verify"));
  EXPECT_EQ(ended.kind, violation::exception);
  EXPECT_NE(ended.message.find("DAMAGED"), std::string::npos);
  EXPECT_FALSE(result.at("whole").as_bool());
  EXPECT_EQ(lines_at(content, log_level::error), ended.message + "\n");
}

TEST_F(DataBackupTest, ARunWithoutASourceFailsRemovesNothingAndIsMarked) {
  const auto uploads = at.data("/uploads");
  make_directory(uploads);
  write_file(uploads + "/photo", "photo");
  const json::object nightly{
    {"sources", json::array{tree(), uploads}}, {"destination", destination()}, {"keep", json::object{{"last", 1}}}};
  ASSERT_EQ(run(nightly).kind, violation::none);
  const auto complete = std::string{result.at("backup").as_string()};
  test::remove_all(uploads);
  for (int night = 0; night < 2; ++night)
    EXPECT_NE(refusal(nightly).find("INCOMPLETE: it lacks " + uploads + " (no such file"), std::string::npos);

  ASSERT_EQ(run(on_destination("list")).kind, violation::none);
  ASSERT_EQ(result.at("total").to_number<int>(), 3);
  EXPECT_EQ(result.at("backups").at(0).at("missing").at(0).as_string(), uploads);
  EXPECT_TRUE(result.at("backups").at(2).at("complete").as_bool());
  ASSERT_EQ(run(on_destination("verify")).kind, violation::none);
  EXPECT_EQ(result.at("incomplete_backups").to_number<int>(), 2);
  auto restoring_latest = on_destination("restore");
  restoring_latest["target"] = target();
  EXPECT_NE(refusal(restoring_latest).find(complete), std::string::npos);
  restoring_latest["backup"] = open(false).backups().back();
  ASSERT_EQ(run(restoring_latest).kind, violation::none);
  EXPECT_NE(result.at("summary").as_string().find("the newest complete backup is " + complete), std::string::npos);
  EXPECT_FALSE(result.at("complete").as_bool());
  EXPECT_EQ(result.at("problems").at("first").at(0).at("kind").as_string(), "incomplete");
  restoring_latest["paths"] = json::array{uploads + "/photo"};
  EXPECT_NE(refusal(restoring_latest).find("the newest complete backup is " + complete), std::string::npos);
}

TEST_F(DataBackupTest, ABusyRepositoryIsTriedAgainLater) {
  create_one();
  auto held = open();
  auto ended = create_one();
  EXPECT_EQ(ended.kind, violation::exception);
  EXPECT_TRUE(ended.retryable);
  EXPECT_NE(ended.message.find("in use by a test"), std::string::npos);
  EXPECT_EQ(run(on_destination("list")).kind, violation::none) << "looking is always possible";
}

TEST_F(DataBackupTest, CancelStopsInTheMiddleOfAFile) {
  write_file(tree("/large"), random_text(400'000'000, 1));
  attempt task{json::serialize(json::object{{"sources", json::array{tree()}}, {"destination", destination()}})};
  auto ended = std::async(std::launch::async, [&] { return run_data_backup(*task.context, config); });
  while (!exists(destination() + "/packs") || packs().empty())
    ASSERT_NE(ended.wait_for(milliseconds{1}), std::future_status::ready) << "it was too quick to be stopped";
  task.stop->request(cancellation::cause::cancelled);
  const auto packs_at_cancel = packs().size();
  EXPECT_EQ(ended.get().kind, violation::exception);
  // The whole file fills 12 packs. Three may follow: the one being synced, the open one, and one of queued chunks.
  EXPECT_LE(packs().size(), packs_at_cancel + 3);
  EXPECT_TRUE(open(false).backups().empty());
}

TEST_F(DataBackupTest, NamesThatAreNoTextDoNotBreakTheResult) {
  write_file(tree("/odd \xff\n"), "x");
  ASSERT_EQ(create_one().kind, violation::none);
  auto listing = on_destination("list");
  listing["backup"] = "latest";
  ASSERT_EQ(run(listing).kind, violation::none);
  EXPECT_EQ(result.at("entries").as_array().back().at("path").as_string(), path_to_text(tree("/odd \xff\n")));
}

} // namespace overwatch::backup
