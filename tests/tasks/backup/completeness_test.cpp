#include "runtime/tasks/backup/completeness.hpp"

#include "runtime/tasks/backup/listing.hpp"
#include "tests/tasks/backup/backup_fixture.hpp"
#include "tests/tasks/backup/ordinary_permissions.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <random>

namespace overwatch::backup {

namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr const char* shop_dump = "/@postgresql/shop.dump";
constexpr const char* wiki_dump = "/@postgresql/wiki.dump";

/// It fails if there is no `content`.
dump dump_with(const std::string& path, const std::string& content) {
  return {path, [content](const auto& out) {
            out(content);
            return std::string{content.empty() ? "connection refused" : ""};
          }};
}

class CompletenessTest : public BackupFixture {
protected:
  CompletenessTest() {
    make_directory(tree("/site"));
    write_file(tree("/site/page"), "page");
    options.sources = {tree("/site")};
    options.check_space = false;
  }

  /// Makes a backup that began on this day of a year in the past. Releases up to 0.5.0 stored no parts.
  manifest create_on(int day, bool has_parts = true) {
    auto made = create();
    made.started = timestamp{std::chrono::hours{24 * (19'000 + day)}};
    if (!has_parts)
      made.parts.clear();
    open().write_backup(made);
    return made;
  }

  std::vector<std::string> missing_in_newest() { return missing_parts(read_evaluated_backups(open(false), {}).back()); }

  std::string restored_from(const std::string& id, const std::string& path) {
    test::remove_all(target());
    restoring.paths = {path};
    restore(id);
    return file_content(target() + path);
  }
};

} // namespace

TEST_F(CompletenessTest, AMissingSourceAFailedDumpAndADanglingLinkAreMissingParts) {
  ASSERT_EQ(::symlink("unmounted", tree("/link").c_str()), 0);
  options.sources = {tree("/{site,gone}"), tree("/site/inner"), tree("/link")};
  options.dumps = {dump_with(shop_dump, ""), dump_with(wiki_dump, "pages")};
  EXPECT_THAT(missing_parts(create()), ElementsAre(tree("/gone"), tree("/link"), tree("/site/inner"), shop_dump));
}

TEST_F(CompletenessTest, AnUnreadableSourceIsAMissingPartButAnUnreadableFileIsNot) {
  namespace fs = std::filesystem;
  make_directory(tree("/secret"));
  write_file(tree("/secret/key"), "key");
  write_file(tree("/site/private"), "private");
  for (const auto& path : {at.path(), at.data(), tree(), tree("/site"), tree("/site/page")})
    fs::permissions(path, fs::perms::all);
  for (const auto& path : {tree("/secret"), tree("/site/private")})
    fs::permissions(path, fs::perms::none);
  options.sources.push_back(tree("/secret"));
  const auto missing = test::run_as_nobody([this] {
    const auto made = create();
    return std::to_string(made.counts.unreadable) + " " + testing::PrintToString(missing_parts(made));
  });
  fs::permissions(tree("/secret"), fs::perms::owner_all);
  EXPECT_EQ(missing, "2 { \"" + tree("/secret") + "\" }");
}

TEST_F(CompletenessTest, WhateverCannotBeReadMakesABackupIncompleteUntilItIsExcluded) {
  const test::ordinary_permissions permissions;
  for (const auto* directory : {"/site/a", "/site/b"}) {
    make_directory(tree(directory));
    write_file(tree(directory) + "/file", "content");
  }
  struct obstacle {
    const char* source;
    const char* path;
    mode_t mode;
    const char* reported;
  };
  for (const auto& x :
       {obstacle{"/site", "/site/a/file", 0, "/site/a/file"}, obstacle{"/site", "/site/a", 0, "/site/a"},
        obstacle{"/site", "/site/a", 0400, "/site/a"}, obstacle{"/site/*", "/site/a", 0, "/site/a"},
        obstacle{"/site/*/file", "/site/a", 0, "/site/a"}, obstacle{"/site/*/f*", "/site/a", 0100, "/site/a"}}) {
    SCOPED_TRACE(std::string{x.source} + " with " + x.path + " in mode " + std::to_string(x.mode));
    options.sources = {tree(x.source)};
    options.excludes.clear();
    ASSERT_EQ(::chmod(tree(x.path).c_str(), x.mode), 0);
    EXPECT_FALSE(is_complete(create()));
    EXPECT_THAT(problems, testing::Contains(
                            testing::Field(&problem::fix, testing::HasSubstr("--exclude '" + tree(x.reported) + "'"))));
    options.excludes = {tree(x.reported)};
    EXPECT_TRUE(is_complete(create())) << problems_text();
    ASSERT_EQ(::chmod(tree(x.path).c_str(), 0700), 0);
  }
}

TEST_F(CompletenessTest, ASourceThatHasBecomeEmptyKeepsItsLastCopy) {
  const auto last_copy = create_on(0);
  test::remove_all(tree("/site/page"));
  create_on(1);
  const auto newest = create_on(2);
  EXPECT_THAT(missing_parts(newest), IsEmpty());
  prune({1, 0, 0, 0});
  EXPECT_THAT(open(false).backups(), ElementsAre(last_copy.id, newest.id));
}

TEST_F(CompletenessTest, TheBackupsOfOneDatabaseDoNotDisplaceThoseOfAnother) {
  for (int day = 0; day < 6; ++day) {
    options.dumps = {dump_with(day % 2 == 0 ? shop_dump : wiki_dump, "rows")};
    create_on(day);
  }
  EXPECT_EQ(prune({2, 0, 0, 0}).kept, 4U);
}

TEST_F(CompletenessTest, BackupsOfEarlierReleasesAreEvaluatedByTheirFileLists) {
  options.dumps = {dump_with(shop_dump, "")};
  create_on(0, false);
  EXPECT_THAT(missing_in_newest(), ElementsAre("/@postgresql"));
  options.dumps = {dump_with(shop_dump, "orders"), dump_with(wiki_dump, "pages")};
  create_on(1, false);
  EXPECT_THAT(missing_in_newest(), IsEmpty());
  options.dumps.back() = dump_with(wiki_dump, "");
  test::remove_all(tree("/site"));
  create_on(2, false);
  EXPECT_THAT(missing_in_newest(), ElementsAre(tree("/site"), wiki_dump));
}

// Evaluating a backup of an earlier release reads its file list, and that checks for a stop.
TEST_F(CompletenessTest, AListEvaluatesTheRepositoryOnlyForABackupThatItShows) {
  options.dumps = {dump_with(shop_dump, "")};
  create_on(0, false);
  options.dumps = {dump_with(shop_dump, "orders")};
  create_on(1);
  auto has_evaluated = false;
  const auto oldest_of = [&](size_t limit) {
    const auto stop = [&] {
      has_evaluated = true;
      return false;
    };
    const auto which = open(false);
    problem_list found{which, "list"};
    boost::json::object result;
    list_backups(which, limit, stop, found, result);
    return boost::json::serialize(result.at("backups").as_array().back());
  };
  oldest_of(1);
  EXPECT_FALSE(has_evaluated);
  EXPECT_THAT(oldest_of(2), testing::HasSubstr("/@postgresql"));
  EXPECT_TRUE(has_evaluated);
}

// The first months are those of an earlier release. It also prunes after failed runs, as a separate schedule would.
// Later, a source that fails still has a readable file: its data is unreadable, or its file system is not mounted.
TEST_F(CompletenessTest, AYearOfFailuresNeverCostsTheNewestGoodCopyOfAPart) {
  struct copy {
    std::string backup;
    std::string content;
  };
  const keep_rules rules{1, 2, 1, 0};
  const std::vector<std::string> parts{tree("/site/page"), tree("/mail/box"), shop_dump, wiki_dump};
  options.sources = {tree("/site"), tree("/mail")};
  std::mt19937 random{86};
  std::vector<int> broken_until(parts.size(), 0);
  std::map<std::string, copy> newest_good;
  std::vector<std::string> complete;
  enum failure_kind : uint8_t { missing, unreadable, unmounted };
  std::map<failure_kind, int> failures;
  const test::ordinary_permissions permissions;
  for (int day = 0; day < 365; ++day) {
    std::map<std::string, std::string> good;
    expected_mounts::mount_table table{{"8:0", "/", "/", "ext4", {}, {}, false}};
    size_t partial = 0;
    options.dumps.clear();
    for (size_t i = 0; i < parts.size(); ++i) {
      if (day > 0 && random() % 25 == 0)
        broken_until[i] = day + 1 + static_cast<int>(random() % 15);
      const auto content = day < broken_until[i] ? "" : parts[i] + " on day " + std::to_string(day);
      const auto directory = std::filesystem::path{parts[i]}.parent_path().string();
      if (i >= options.sources.size()) {
        options.dumps.push_back(dump_with(parts[i], content));
      } else {
        const auto kind = day < 90 ? missing : static_cast<failure_kind>(broken_until[i] % 3);
        test::remove_all(directory);
        if (!content.empty() || kind != missing) {
          make_directory(directory);
          write_file(directory + "/lock", "");
        }
        if (!content.empty() || kind == unreadable) {
          write_file(parts[i], content);
          ::chmod(parts[i].c_str(), content.empty() ? 0 : 0600);
        }
        if (!content.empty() || kind != unmounted)
          table.push_back({"8:" + std::to_string(i + 1), "/", directory, "ext4", {}, {}, false});
        failures[kind] += content.empty() ? 1 : 0;
        partial += content.empty() && kind != missing ? 1 : 0;
      }
      if (!content.empty())
        good[parts[i]] = content;
    }
    expected_mounts mounts{at.path() + "/mounts", destination(), {}, [&] { return table; }};
    options.mounts = &mounts;
    const auto made = create_on(day, day >= 90);
    ASSERT_EQ(mounts.save(is_complete(made)), "");
    ASSERT_EQ(is_complete(made), good.size() == parts.size()) << "day " << day;
    for (const auto& [part, content] : good)
      newest_good[part] = {made.id, content};
    if (good.size() == parts.size())
      complete.push_back(made.id);
    ASSERT_EQ(missing_in_newest().size(), parts.size() - good.size() - partial) << "day " << day;

    ASSERT_LE(prune(rules).kept, 2 * (rules.last + rules.daily + rules.weekly) + 2 * parts.size()) << "day " << day;
    for (const auto& [part, x] : newest_good)
      ASSERT_EQ(restored_from(x.backup, part), x.content) << "day " << day;
    const auto newest_complete = complete.end() - std::min<ptrdiff_t>(rules.daily, complete.end() - complete.begin());
    ASSERT_THAT(open(false).backups(), testing::IsSupersetOf(newest_complete, complete.end())) << "day " << day;
  }
  EXPECT_LT(complete.size(), 250U) << "failures are frequent";
  for (const auto kind : {missing, unreadable, unmounted})
    EXPECT_GT(failures[kind], 5);
}

} // namespace overwatch::backup
