#include "config/settings/loader.hpp"
#include "tests/support/temporary_directory.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <map>
#include <string>
#include <vector>

/// Users run `config check` before an upgrade, so it must name each file that a node would refuse at any time.
namespace overwatch {

namespace {

using testing::AllOf;
using testing::Contains;
using testing::Each;
using testing::HasSubstr;
using testing::Not;

std::vector<std::string> findings_about(const std::string& file, const std::map<std::string, std::string>& flags = {}) {
  const auto loaded = load_settings(file, {}, flags);
  std::vector<std::string> result;
  for (const auto* list : {&loaded.problems, &loaded.warnings})
    for (const auto& problem : *list)
      result.push_back(problem.file + ": " + problem.message);
  return result;
}

auto refuses_file(const std::string& path, int line) {
  const auto error = "is not UTF-8 text at line " + std::to_string(line) + ": save it as UTF-8";
  return AllOf(Contains(AllOf(HasSubstr(path), HasSubstr(error))), Each(Not(HasSubstr("hunter2"))));
}

} // namespace

TEST(RefusedFilesTest, AConfigurationMayHaveAByteOrderMarkAndAnyLineEnding) {
  const test::temporary_directory directory;
  for (const auto* text : {"\uFEFFhttp {\r\n  port = 1234\r\n}\r\n", "# our node\rhttp {\r  port = 1234 ; one\r}\r"}) {
    const auto loaded = load_settings(directory.write("node.conf", text), {}, {});
    EXPECT_TRUE(loaded.problems.empty()) << text;
    EXPECT_EQ(loaded.values.http.port, 1234) << text;
  }
}

TEST(RefusedFilesTest, ConfigurationAndEnvFilesMustBeUtf8) {
  const test::temporary_directory directory;
  for (const auto& text : {std::string{"\n# hunter2 B\xFCro\n"}, std::string{"\n\0 hunter2", 10}}) {
    const auto file = directory.write("bad.conf", text);
    EXPECT_THAT(findings_about(file), refuses_file(file, 2));
    EXPECT_THAT(findings_about("", {{"env-file", file}}), refuses_file(file, 2));
    EXPECT_THAT(findings_about("", {{"node.config-dir", directory.path()}}), refuses_file(file, 2));
  }
}

TEST(RefusedFilesTest, EachFileThatTheConfigurationNamesIsChecked) {
  const test::temporary_directory directory;
  const auto file = directory.write("saved.csv", "\xFF\xFEhunter2");
  std::filesystem::permissions(file, std::filesystem::perms::owner_all);
  const auto bad = '"' + file + '"';
  const auto folder = '"' + directory.path() + '"';
  const auto refers_to_sibling = '"' + directory.write("car.csv", "Raw,,2101,A\nPower,,,val{Current}\n") + '"';
  const std::string hook = R"(receivers { r { kind = "webhook", url = "https://example.org/", )";
  const std::string mcp = R"(mcp { m { url = "https://example.org/", )";
  const std::string car = R"(vehicles { v { adapter = "tcp:127.0.0.1:35000", pid-files = [)";
  for (const auto& text : {
         "commands { c { argv = [" + bad + "] } }",
         R"(commands { c { argv = ["/bin/true"], environment-file = )" + bad + " } }",
         "heady { api-key-file = " + bad + " }",
         "edge { join-file = " + bad + " }",
         "notify { heartbeat-url-file = " + bad + " }",
         "notify { secrets-dir = " + folder + " }",
         R"(receivers { r { kind = "webhook", url-file = )" + bad + " } }",
         hook + "token-file = " + bad + " } }",
         hook + R"(user = "ann", password-file = )" + bad + " } }",
         hook + "ca-file = " + bad + " } }",
         mcp + "token-file = " + bad + " } }",
         mcp + "ca-file = " + bad + " } }",
         car + bad + "] } }",
         car + refers_to_sibling + "] } }",
         "http { certificate = " + bad + ", key = " + bad + " }",
         "cluster { certificate = " + bad + ", key = " + bad + ", ca = " + bad + " }",
       })
    EXPECT_THAT(findings_about(directory.write("node.conf", text)), refuses_file(file, 1)) << text;
}

TEST(RefusedFilesTest, ABackupKeyStaysBytes) {
  const test::temporary_directory directory;
  const auto text = "backup { key-file = \"" + directory.write("key", "\xFF\xFE") + "\" }";
  EXPECT_THAT(findings_about(directory.write("node.conf", text)), Each(Not(HasSubstr("UTF-8"))));
}

} // namespace overwatch
