#include "runtime/cli/commands/doctor/subject.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <gtest/gtest.h>

#include <filesystem>

namespace overwatch::cli::doctor {

namespace {

class SubjectTest : public testing::Test {
protected:
  void write(const std::string& path, const std::string& text) { machine_.write(path, text); }

  const support::scratch_directory machine_;
};

std::string with_zeros(std::string text) {
  for (auto& c : text)
    c = c == ' ' ? '\0' : c;
  return text + '\0';
}

} // namespace

TEST_F(SubjectTest, ARunningNodeIsKnownByItsCommandLine) {
  write("folder/node.conf", "http {\n  port = 9000\n}\n");
  write("proc/77/comm", "overwatch\n");
  write("proc/77/cmdline", with_zeros("overwatch start --daemon --config-file node.conf --data-dir data --no-color"));
  write("proc/77/environ", with_zeros("OVERWATCH_LOG_LEVEL=debug INVOCATION_ID=1"));
  std::filesystem::create_directory_symlink(machine_.path() + "/folder", machine_.path() + "/proc/77/cwd");
  const auto found = subject_of_process(77, machine_.path());
  ASSERT_TRUE(found);
  EXPECT_EQ(found->config.values.http.port, 9000);
  EXPECT_EQ(found->config.values.log.level, "debug");
  EXPECT_EQ(found->data_directory(), machine_.path() + "/folder/data");
  EXPECT_EQ(found->load().values.node.data_dir, machine_.path() + "/folder/data");
  EXPECT_EQ(found->process, 77);
  EXPECT_TRUE(found->is_service);
}

TEST_F(SubjectTest, OtherProgramsAreNoNodes) {
  write("proc/77/comm", "overwatch\n");
  write("proc/77/cmdline", with_zeros("overwatch watch"));
  write("proc/78/comm", "vi\n");
  write("proc/78/cmdline", with_zeros("vi start"));
  EXPECT_FALSE(subject_of_process(77, machine_.path()));
  EXPECT_FALSE(subject_of_process(78, machine_.path()));
  EXPECT_FALSE(subject_of_process(79, machine_.path()));
}

} // namespace overwatch::cli::doctor
