#include "runtime/tasks/backup/completeness.hpp"

#include "runtime/tasks/backup/listing.hpp"
#include "tests/tasks/backup/backup_fixture.hpp"

#include <boost/json.hpp>
#include <gmock/gmock.h>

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
  for (int day = 0; day < 365; ++day) {
    std::map<std::string, std::string> good;
    options.dumps.clear();
    for (size_t i = 0; i < parts.size(); ++i) {
      if (day > 0 && random() % 25 == 0)
        broken_until[i] = day + 1 + static_cast<int>(random() % 15);
      const auto content = day < broken_until[i] ? "" : parts[i] + " on day " + std::to_string(day);
      const auto directory = std::filesystem::path{parts[i]}.parent_path().string();
      if (i >= options.sources.size()) {
        options.dumps.push_back(dump_with(parts[i], content));
      } else if (content.empty()) {
        test::remove_all(directory);
      } else {
        make_directory(directory);
        write_file(parts[i], content);
      }
      if (!content.empty())
        good[parts[i]] = content;
    }
    const auto made = create_on(day, day >= 90);
    for (const auto& [part, content] : good)
      newest_good[part] = {made.id, content};
    if (good.size() == parts.size())
      complete.push_back(made.id);
    ASSERT_EQ(missing_in_newest().size(), parts.size() - good.size()) << "day " << day;

    ASSERT_LE(prune(rules).kept, 2 * (rules.last + rules.daily + rules.weekly) + parts.size()) << "day " << day;
    for (const auto& [part, x] : newest_good)
      ASSERT_EQ(restored_from(x.backup, part), x.content) << "day " << day;
    const auto newest_complete = complete.end() - std::min<ptrdiff_t>(rules.daily, complete.end() - complete.begin());
    ASSERT_THAT(open(false).backups(), testing::IsSupersetOf(newest_complete, complete.end())) << "day " << day;
  }
  EXPECT_LT(complete.size(), 250U) << "failures are frequent";
}

} // namespace overwatch::backup
