#include "config/settings/cluster_nodes.hpp"
#include "runtime/tasks/backup/data_backup.hpp"
#include "tests/handlers/attempt.hpp"
#include "tests/tasks/backup/backup_fixture.hpp"
#include "tests/tasks/backup/ordinary_permissions.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

namespace overwatch::backup {

using testing::ElementsAre;
using testing::HasSubstr;

/// Several backup sets, hosts and keys, as tasks use them.
class SharedRepositoryTest : public BackupFixture {
protected:
  using object = boost::json::object;
  using paths = std::vector<std::string>;

  SharedRepositoryTest() {
    for (const auto* name : {"/site", "/mail"}) {
      make_directory(tree(name));
      write_file(tree(name) + "/file", name);
    }
    config.backup.roots = {at.path()};
    config.node.data_dir = at.path();
  }

  static boost::json::array list_of(const paths& all) { return boost::json::value_from(all).as_array(); }

  /// Returns the task's error, and stores its `result`.
  std::string run(object payload) {
    payload.emplace("destination", destination());
    const attempt task{boost::json::serialize(payload)};
    const auto ended = run_data_backup(*task.context, config);
    result = ended.result.empty() ? boost::json::value{} : boost::json::parse(ended.result);
    return ended.kind == violation::none ? std::string{} : ended.message;
  }

  std::string text(std::string_view field) const { return std::string{result.at(field).as_string()}; }

  /// Returns the id, also of an incomplete backup.
  std::string back_up(const paths& sources, object payload = {}) {
    payload["sources"] = list_of(sources);
    run(std::move(payload));
    return text("backup");
  }

  std::string back_up_on(const std::string& host, const paths& sources) {
    options.host = host;
    options.sources = sources;
    return create().id;
  }

  /// Restores without an id. Returns the id of the backup that it took, or else the error.
  std::string restore_latest(const paths& wanted = {}, const std::string& to = {}) {
    test::remove_all(target());
    const auto error = run({{"action", "restore"}, {"target", to.empty() ? target() : to}, {"paths", list_of(wanted)}});
    return error.empty() ? text("backup") : error;
  }

  paths candidates() const {
    paths ids;
    for (const auto& x : result.at("candidates").as_array())
      ids.emplace_back(x.at("backup").as_string());
    return ids;
  }

  /// Makes a backup of the site with a new file, and damages that file's content.
  std::string back_up_damaged() {
    const auto before = packs();
    write_file(tree("/site/large"), random_text(200'000, 1));
    const auto id = back_up({tree("/site")});
    for (const auto& pack : packs())
      if (!std::ranges::contains(before, pack))
        std::fstream{pack, std::ios::in | std::ios::out}.seekp(100'000) << "damage";
    EXPECT_THAT(run({{"action", "verify"}}), HasSubstr("DAMAGED"));
    return id;
  }

  void configure_key() {
    config.backup.key_file = at.path() + "/key";
    write_file(config.backup.key_file, random_text(32, 1));
    std::filesystem::permissions(config.backup.key_file, std::filesystem::perms::owner_read);
  }

  const object keep_one{{"keep", object{{"last", 1}}}};
  settings config;
  boost::json::value result;
};

TEST_F(SharedRepositoryTest, ARunPrunesOnlyItsOwnSet) {
  paths others;
  for (int i = 0; i < 2; ++i) {
    others.push_back(back_up({tree("/mail")}));
    others.push_back(back_up_on("other", {tree("/site")}));
    options.dumps = {{"/@postgresql/shop.dump", [](const auto&) { return std::string{}; }}};
    others.push_back(back_up_on(host_name(), {tree("/site")}));
    options.dumps.clear();
  }
  back_up({tree("/site")});
  others.push_back(back_up({tree("/site")}, keep_one));
  EXPECT_EQ(open(false).backups(), others);
  ASSERT_EQ(run({{"action", "prune"}, {"keep", object{{"last", 1}}}}), "");
  EXPECT_EQ(open(false).backups().size(), 4U);
}

TEST_F(SharedRepositoryTest, OtherExclusionsOrAnotherScheduleMakeAnotherHistory) {
  paths kept;
  for (int i = 0; i < 2; ++i) {
    kept.push_back(back_up({tree("/site")}, {{"exclude", list_of({"*.mp4"})}}));
    options.schedule = "nightly";
    kept.push_back(back_up_on(host_name(), {tree("/site")}));
  }
  const auto id = back_up({tree("/site")});
  auto of_earlier_release = open(false).read_backup(id);
  of_earlier_release.schedule.reset();
  open().write_backup(of_earlier_release);
  kept.push_back(back_up({tree("/site")}, keep_one));
  EXPECT_EQ(open(false).backups(), kept);
  ASSERT_EQ(run({{"action", "prune"}, {"keep", object{{"last", 1}}}}), "");
  EXPECT_EQ(open(false).backups().size(), 3U);
}

TEST_F(SharedRepositoryTest, RemovingABackupAppliesNoConfiguredRule) {
  const paths all{back_up({tree("/site")}), back_up({tree("/site")}), back_up({tree("/mail")})};
  config.backup.destination = destination();
  config.backup.keep_last = 1;
  ASSERT_EQ(run({{"action", "prune"}, {"remove", list_of({all[2]})}}), "");
  EXPECT_THAT(open(false).backups(), ElementsAre(all[0], all[1]));
}

TEST_F(SharedRepositoryTest, ARestoreRefusesARequestedSourceThatHasLostAllItsFiles) {
  const auto full = back_up({tree("/site"), tree("/mail")});
  test::remove_all(tree("/site/file"));
  const auto emptied = back_up({tree("/site"), tree("/mail")});
  for (const auto& wanted : {paths{}, paths{tree("/site/file")}})
    EXPECT_THAT(restore_latest(wanted), testing::AllOf(HasSubstr("back, run `overwatch backup restore " + full),
                                                       HasSubstr("same, run `overwatch backup restore " + emptied)));
  EXPECT_EQ(restore_latest({tree("/mail")}), emptied);
}

TEST_F(SharedRepositoryTest, ARestoreTakesThisHostsBackupAndNamesIt) {
  const auto own = back_up({tree("/site")});
  write_file(tree("/site/file"), "staging");
  back_up_on("staging", {tree("/site"), tree("/mail")});
  EXPECT_EQ(restore_latest(), own);
  EXPECT_EQ(file_content(restored("/site/file")), "/site");
  EXPECT_EQ(text("host"), host_name());
  EXPECT_THAT(text("summary"), HasSubstr("(host " + host_name() + ", " + text("started") + ", " + tree("/site") + ")"));
  ASSERT_EQ(run({{"action", "list"}, {"backup", "latest"}}), "");
  EXPECT_EQ(text("backup"), own);
  EXPECT_THAT(restore_latest({tree("/mail")}), testing::AllOf(HasSubstr("no backup of host"), HasSubstr("staging")));
}

TEST_F(SharedRepositoryTest, ANewMachineTakesOnlyTheOnlyHost) {
  const auto first = back_up_on("old", {tree("/site")});
  EXPECT_EQ(restore_latest(), first);
  const auto second = back_up_on("staging", {tree("/site")});
  EXPECT_THAT(restore_latest(), HasSubstr("several hosts"));
  EXPECT_THAT(candidates(), ElementsAre(second, first));
  EXPECT_FALSE(exists(target()));
}

TEST_F(SharedRepositoryTest, ThePathsChooseTheSet) {
  const auto site = back_up({tree("/si*")});
  const auto mail = back_up({tree("/mail")});
  EXPECT_EQ(restore_latest({tree("/site/file")}), site);
  EXPECT_EQ(restore_latest({tree("/{site,none}/f*")}), site);
  EXPECT_EQ(restore_latest({tree("/mail/")}), mail);
  for (const auto& wanted : {paths{}, paths{tree()}, paths{"file"}, paths{tree("/site"), tree("/mail")}}) {
    EXPECT_THAT(restore_latest(wanted), HasSubstr("several backup sets"));
    EXPECT_THAT(candidates(), ElementsAre(mail, site));
  }
}

TEST_F(SharedRepositoryTest, APathMayBeSpelledWithOrWithoutItsLink) {
  std::filesystem::create_symlink("site", tree("/current"));
  const auto site = back_up({tree("/current")});
  back_up({tree("/mail")});
  std::filesystem::remove(tree("/current"));
  EXPECT_EQ(restore_latest({tree("/current/file")}), site);
  EXPECT_EQ(restore_latest({tree("/site/file")}), site);
}

TEST_F(SharedRepositoryTest, ADeletedFileDoesNotLeadToAnOlderBackup) {
  write_file(tree("/site/other"), "stays");
  back_up({tree("/site")});
  std::filesystem::remove(tree("/site/file"));
  const auto newest = back_up({tree("/site")});
  EXPECT_THAT(restore_latest({tree("/site/file")}), HasSubstr(newest + " has nothing that matches"));
}

TEST_F(SharedRepositoryTest, ASetThatHasGainedASourceIsStillOneSet) {
  back_up({tree("/site/")});
  const auto both = back_up({tree("/mail"), tree("/site")});
  EXPECT_EQ(restore_latest(), both);
  EXPECT_EQ(restore_latest({tree("/site")}), both);
  back_up({tree("/site")});
  EXPECT_THAT(restore_latest(), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, ASetThatHasDroppedOrNarrowedASourceServesWhatItStillHas) {
  const auto both = back_up({tree("/mail"), tree("/site")});
  const auto dropped = back_up({tree("/site")});
  EXPECT_EQ(restore_latest({tree("/site")}), dropped);
  EXPECT_EQ(restore_latest({tree("/mail")}), both);
  EXPECT_THAT(restore_latest(), HasSubstr("several backup sets"));
  const auto narrowed = back_up({tree("/site/f*")});
  EXPECT_EQ(restore_latest({tree("/site/file")}), narrowed);
  EXPECT_THAT(restore_latest({tree("/site")}), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, AWidenedSourceIsOneSetUnlessBothGoOn) {
  back_up({tree("/site")});
  const auto widened = back_up({tree()});
  EXPECT_EQ(restore_latest(), widened);
  EXPECT_EQ(restore_latest({tree("/site/file")}), widened);
  back_up({tree("/site")});
  EXPECT_THAT(restore_latest({tree("/site/file")}), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, ALaterSetWithAnotherExclusionReplacesNone) {
  back_up({tree("/site")});
  back_up({tree()}, {{"exclude", list_of({"file"})}});
  EXPECT_THAT(restore_latest({tree("/site")}), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, ALaterSetThatHasSkippedMoreReplacesNone) {
  back_up({tree("/site")});
  const auto id = back_up({tree()});
  auto stored = open(false).read_backup(id);
  ++stored.counts.notes;
  open().write_backup(stored);
  EXPECT_THAT(restore_latest({tree("/site")}), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, ALaterSetThatHasOnlyTheLinkReplacesNone) {
  std::filesystem::create_symlink("../mail", tree("/site/inbox"));
  back_up({tree("/site/inbox")});
  back_up({tree("/site")});
  EXPECT_THAT(restore_latest({tree("/site/inbox")}), HasSubstr("several backup sets"));
}

TEST_F(SharedRepositoryTest, AnIncompleteBackupServesOnlyThePathsThatItHasInFull) {
  const test::ordinary_permissions permissions;
  write_file(tree("/site/key"), "key");
  const auto complete = back_up({tree("/site")});
  std::filesystem::permissions(tree("/site/key"), std::filesystem::perms::none);
  const auto incomplete = back_up({tree("/site")});
  EXPECT_EQ(restore_latest({tree("/site/file")}), incomplete);
  for (const auto& wanted : {paths{}, paths{tree("/site")}, paths{tree("/site/k*")}}) {
    EXPECT_THAT(restore_latest(wanted), HasSubstr(incomplete + " is INCOMPLETE"));
    EXPECT_THAT(candidates(), ElementsAre(incomplete, complete));
  }
}

TEST_F(SharedRepositoryTest, WithoutItsFailedPathsABackupIsIncompleteForTheWholeSource) {
  const test::ordinary_permissions permissions;
  write_file(tree("/site/key"), "key");
  std::filesystem::permissions(tree("/site/key"), std::filesystem::perms::none);
  const auto id = back_up({tree("/site"), tree("/mail")});
  auto stored = open(false).read_backup(id);
  stored.failures.clear();
  open().write_backup(stored);
  EXPECT_EQ(restore_latest({tree("/mail/file")}), stored.id);
  EXPECT_THAT(restore_latest({tree("/site/file")}), HasSubstr("INCOMPLETE"));
}

TEST_F(SharedRepositoryTest, ADamagedBackupIsListedAndNeitherChosenNorCounted) {
  const auto good = back_up({tree("/site")});
  const auto damaged = back_up_damaged();
  ASSERT_EQ(run({{"action", "list"}}), "");
  EXPECT_TRUE(result.at("backups").at(0).at("damaged").as_bool());
  EXPECT_FALSE(result.at("backups").at(1).as_object().contains("damaged"));
  EXPECT_THAT(restore_latest(), HasSubstr(damaged + ", is DAMAGED"));
  EXPECT_THAT(restore_latest({tree("/site/file")}), HasSubstr("`overwatch backup restore " + damaged + "`"));
  EXPECT_THAT(candidates(), ElementsAre(damaged, good));
  ASSERT_EQ(run({{"action", "prune"}, {"keep", object{{"last", 1}}}}), "");
  EXPECT_THAT(open(false).backups(), ElementsAre(good, damaged));
}

TEST_F(SharedRepositoryTest, TheNextBackupDoesNotShareKnownDamage) {
  back_up({tree("/site")});
  back_up_damaged();
  const auto next = back_up({tree("/site")});
  EXPECT_EQ(restore_latest(), next);
  EXPECT_EQ(file_content(restored("/site/large")), random_text(200'000, 1));
  run({{"action", "verify"}, {"mend", true}});
  ASSERT_EQ(run({{"action", "verify"}}), "");
  EXPECT_TRUE(open(false).known_damage().empty());
}

TEST_F(SharedRepositoryTest, AnUnreadableManifestMattersWhileItIsTheNewest) {
  back_up({tree("/site")});
  const auto broken = back_up({tree("/site")});
  write_file(destination() + "/backups/" + broken + ".manifest", "nonsense");
  EXPECT_THAT(restore_latest(), HasSubstr("the manifest of backup " + broken));
  const auto next = back_up({tree("/site")});
  EXPECT_EQ(restore_latest(), next);
}

TEST_F(SharedRepositoryTest, TheConfiguredKeyEncryptsANewRepositoryAnywhere) {
  configure_key();
  const auto id = back_up({tree("/site")});
  EXPECT_TRUE(result.at("encrypted").as_bool());
  EXPECT_EQ(restore_latest(), id);
  config.backup.key_file.clear();
  EXPECT_THAT(restore_latest(), HasSubstr("is encrypted"));
}

TEST_F(SharedRepositoryTest, AnUnencryptedRepositoryOpensAsItIs) {
  back_up({tree("/site")});
  configure_key();
  const auto id = back_up({tree("/site")});
  EXPECT_THAT(text("summary"), HasSubstr("NOT ENCRYPTED"));
  config.backup.destination = destination() + "/";
  EXPECT_EQ(restore_latest(), id);
  EXPECT_THAT(run({{"sources", list_of({tree("/site")})}}), HasSubstr("backup.key-file is set"));
}

TEST_F(SharedRepositoryTest, AnExclusionMatchesItsSourcesSpelling) {
  std::filesystem::create_symlink("tree", at.data("/link"));
  write_file(tree("/site/key"), "key");
  for (const auto* pattern : {"/link/site/key", "/link/*/k?y", "/link//site/./key", "/link/**/key", "/tree/site/key"})
    for (const auto* source : {"/link/site", "/link/s*", "/link/"}) {
      const auto id = back_up({at.data(source)}, {{"exclude", list_of({at.data(pattern)})}});
      test::remove_all(target());
      restore(id);
      EXPECT_TRUE(exists(restored("/site/file"))) << source << " without " << pattern;
      EXPECT_FALSE(exists(restored("/site/key"))) << source << " without " << pattern;
    }
}

TEST_F(SharedRepositoryTest, ExcludingALinkKeepsItsTarget) {
  std::filesystem::create_symlink("site", tree("/current"));
  restore(back_up({tree(), tree("/current")}, {{"exclude", list_of({tree("/current")})}}));
  EXPECT_TRUE(exists(restored("/site/file")));
}

TEST_F(SharedRepositoryTest, ARestoreInPlaceNeedsOnlyItsOwnPathsInTheRoots) {
  std::filesystem::create_symlink("tree", at.data("/link"));
  const auto id = back_up({at.data("/link")});
  for (const auto& path : {at.data("/link"), tree("/site/file"), tree("/mail/file")})
    std::filesystem::remove(path);
  config.backup.roots = {tree("/site"), destination()};
  EXPECT_THAT(restore_latest({tree("/site"), tree("/mail/file")}, "/"), HasSubstr("outside backup.roots"));
  EXPECT_FALSE(exists(tree("/site/file")));
  EXPECT_EQ(restore_latest({at.data("/link/site")}, "/"), id);
  EXPECT_EQ(file_content(tree("/site/file")), "/site");
  EXPECT_FALSE(exists(tree("/mail/file")));
  EXPECT_FALSE(std::filesystem::is_symlink(at.data("/link")));
}

} // namespace overwatch::backup
