#include "tests/monitoring/monitors/looking.hpp"
#include "tests/monitoring/monitors/unprivileged.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include "runtime/monitoring/monitors/file_content.hpp"
#include "config/fs/owned_fd.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace overwatch::test {

using testing::HasSubstr;

class FileProbeTest : public testing::Test {
protected:
  static constexpr const char* sum_of_abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";

  static void append(const std::string& file, const std::string& text) { std::ofstream{file, std::ios::app} << text; }
  static std::string problem_of(probe& x) { return only(x.look(usual_limit)).problem; }

  std::unique_ptr<probe> probe_with(option_map options) const {
    return make(definition_of(monitor_kind::file, path, std::move(options)));
  }

  /// Has seen the file with an old error.
  std::unique_ptr<probe> log_probe() const {
    std::ofstream{path} << "an old ERROR\n";
    auto result = probe_with({{"absent-text", "ERROR"}});
    EXPECT_EQ(problem_of(*result), "");
    return result;
  }

  support::scratch_directory here;
  const std::string path = here.path() + "/app.log";
};

TEST_F(FileProbeTest, AgeAndSizeAreMetrics) {
  const auto probe = probe_with({});
  EXPECT_EQ(problem_of(*probe), path + " does not exist");
  append(path, std::string(512 * 1024, 'x'));
  std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) - std::chrono::hours{2});
  const auto found = only(probe->look(usual_limit));
  EXPECT_EQ(found.problem, "");
  EXPECT_EQ(number(found, "size_mb"), 0.5);
  EXPECT_NEAR(number(found, "age_s"), 7200, 100);
}

TEST_F(FileProbeTest, APatternNeedsAMatch) {
  const auto probe = make(definition_of(monitor_kind::file, here.path() + "/*.log"));
  const auto none = only(probe->look(usual_limit));
  EXPECT_THAT(none.problem, HasSubstr("no file"));
  EXPECT_FALSE(none.unreachable);
  append(path, "a");
  append(here.path() + "/other.log", "b");
  EXPECT_EQ(probe->look(usual_limit).size(), 2U);
}

TEST_F(FileProbeTest, ModeOwnerAndGroupMustMatch) {
  append(path, "a");
  ASSERT_EQ(::chmod(path.c_str(), 0640), 0);
  const auto user = std::to_string(::getuid());
  EXPECT_EQ(problem_of(*probe_with({{"mode", "640"}, {"owner", user}, {"group", std::to_string(::getgid())}})), "");
  EXPECT_EQ(problem_of(*make(definition_of(monitor_kind::file, "/", {{"owner", "root"}, {"group", "root"}}))), "");
  EXPECT_THAT(
    problem_of(*probe_with({{"mode", "0600"}, {"owner", "ann"}, {"group", "staff9"}})),
    testing::AllOf(HasSubstr("the mode 0640, expected 0600"), HasSubstr("expected ann"), HasSubstr("expected staff9")));
  for (const auto* option : {"mode", "sha256"})
    EXPECT_THAT(refusal(definition_of(monitor_kind::file, path, {{option, "689"}})), HasSubstr(option));
}

TEST_F(FileProbeTest, AChangeOfTheSameSizeAndTimeIsNoticed) {
  append(path, "abc");
  const auto probe = probe_with({{"sha256", sum_of_abc}});
  EXPECT_EQ(problem_of(*probe), "");
  const auto time = std::filesystem::last_write_time(path);
  std::ofstream{path} << "abd";
  std::filesystem::last_write_time(path, time);
  EXPECT_THAT(problem_of(*probe), HasSubstr("checksum"));
}

TEST_F(FileProbeTest, ContentThatCannotBeReadIsNotHealthy) {
  ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
  EXPECT_THAT(problem_of(*probe_with({{"sha256", sum_of_abc}})), HasSubstr("not a regular file"));
  std::filesystem::remove(path);
  append(path, "abc");
  ASSERT_EQ(::chmod(path.c_str(), 0), 0);
  run_unprivileged([&] { EXPECT_TRUE(only(probe_with({{"absent-text", "x"}})->look(usual_limit)).unreachable); });
}

TEST_F(FileProbeTest, ANewLineCountsBeyondItsCheckAndIsNotQuoted) {
  const auto probe = log_probe();
  append(path, "private ER");
  EXPECT_EQ(problem_of(*probe), "");
  append(path, "ROR\n");
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(problem_of(*probe), path + " has a new line that contains \"ERROR\"");
}

TEST_F(FileProbeTest, NoLineIsLostOrRepeatedByARotation) {
  for (const auto copies : {false, true})
    for (const std::string error_is : {"nowhere", "before", "after"}) {
      std::filesystem::remove(path + ".1");
      const auto probe = log_probe();
      append(path, error_is == "before" ? "ERROR\n" : "fine\n");
      if (copies)
        std::filesystem::copy_file(path, path + ".1");
      else
        std::filesystem::rename(path, path + ".1");
      std::ofstream{path} << (error_is == "after" ? "ERROR" : "") << std::string(100, '\n');
      EXPECT_EQ(problem_of(*probe).empty(), error_is == "nowhere") << error_is << copies;
    }
}

TEST_F(FileProbeTest, ANewMatchOfAPatternIsSearchedFromItsStart) {
  const auto probe = make(definition_of(monitor_kind::file, here.path() + "/*.log", {{"absent-text", "ERROR"}}));
  probe->look(usual_limit);
  append(path, "ERROR\n");
  EXPECT_THAT(problem_of(*probe), HasSubstr("has a new line"));
}

TEST_F(FileProbeTest, ASearchContinuesAfterItsDeadline) {
  append(path, std::string((1 << 20) - 2, '\n') + "ERROR");
  const owned_fd fd{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  struct stat status {};
  ASSERT_EQ(::fstat(fd.get(), &status), 0);
  monitors::appended_text_search search{"ERROR", true};
  int calls = 1;
  for (; !search.read(path, fd.get(), status, {}).is_complete; ++calls)
    ASSERT_FALSE(search.take_match());
  EXPECT_GT(calls, 1);
  EXPECT_TRUE(search.take_match());
}

} // namespace overwatch::test
