// The examples of the manual and of --help are taken as they stand there: whoever types them gets no "usage".

#include "config/settings/loader.hpp"
#include "config/vehicles/vehicle_adapter.hpp"
#include "runtime/cli/client/arguments.hpp"
#include "tests/cli/command_run.hpp"
#include "tests/cli/stub_node.hpp"
#include "tests/support/file_content.hpp"
#include "tests/support/temporary_directory.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

namespace overwatch::cli {

namespace {

using command_line = std::vector<std::string>;

// The commands between `|`, `;` and `&&`, as a shell sees them: with quotes, without comments and redirections. What
// `$(...)` would give is one word.
std::vector<command_line> commands_in(const std::string& text) {
  std::vector<command_line> result(1);
  std::string word;
  bool has_word = false;
  const auto end_word = [&] {
    if (has_word)
      result.back().push_back(word);
    word.clear();
    has_word = false;
  };
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '\'' || c == '"') {
      has_word = true;
      for (++i; i < text.size() && text[i] != c; ++i)
        word += text[i];
    } else if (c == '$' && text.compare(i, 2, "$(") == 0) {
      has_word = true;
      word += "OUTPUT";
      i = std::min(text.find(')', i), text.size());
    } else if ((c == '#' && !has_word) || c == '<' || c == '>') {
      break;
    } else if (c == ' ') {
      end_word();
    } else if (c == '|' || c == ';' || c == '&') {
      end_word();
      result.emplace_back();
    } else {
      has_word = true;
      word += c;
    }
  }
  end_word();
  return result;
}

// The lines of `text` that a reader would type, those that end in a backslash or a pipe joined with the next.
std::vector<std::string> typed_lines(const std::string& text) {
  std::vector<std::string> result;
  std::stringstream lines{text};
  for (std::string line; std::getline(lines, line);) {
    const auto is_code = line.rfind("  ", 0) == 0 || line.rfind("$ ", 0) == 0;
    auto first = line.find_first_not_of(" $");
    if (!is_code || first == std::string::npos ||
        (line.compare(first, 10, "overwatch ") != 0 && line.compare(first, 5, "echo ") != 0))
      continue;
    line.erase(0, first);
    while (line.back() == '\\' || line.back() == '|' || std::count(line.begin(), line.end(), '\'') % 2 == 1) {
      std::string next;
      if (!std::getline(lines, next))
        break;
      if (line.back() == '\\')
        line.pop_back();
      line += ' ' + next;
    }
    result.push_back(std::move(line));
  }
  return result;
}

class ManualTest : public testing::Test {
protected:
  ManualTest() {
    before_ = std::filesystem::current_path();
    for (const auto* name : {"config", "examples"})
      std::filesystem::create_directory_symlink(std::filesystem::path{PROJECT_DIRECTORY} / name,
                                                directory_.inside(name));
    std::filesystem::current_path(directory_.path());
    for (const auto* name : {"node.conf", "$name.conf", "failures.lua", "tasks.lua"}) // that a reader has written
      std::ofstream{name} << '\n';
    for (const auto* name : {"heady.json", "tasks.csv", "task_logs.csv", "dump.sql"}) // that another system has saved
      std::ofstream{name} << "{\"id\":\"task_1_1760000000000\"}\n";
    std::ofstream{"FILE"} << "State of Charge,SOC,220101,E/2,0,100,%,7E4\n"; // of `--pids FILE`
    std::ofstream{"kuma.json"} << "{\"monitors\": []}\n";
    std::ofstream{"overwatch.key"} << "secret\n";
  }
  ~ManualTest() override { std::filesystem::current_path(before_); }

  /// Nothing is started and nothing is changed: a node that knows nothing answers. A command that is only `named` may
  /// lack its arguments.
  void expect_understood(const std::string& text, bool named = false) {
    run_options options;
    options.environment = {{"OVERWATCH_URL", node_.url()}};
    options.hooks.health_monitor = [](auto&&...) { return 0; };
    options.hooks.list_node_backups = [](const std::string&) { return std::vector<node_backup>{}; };
    options.hooks.restore_node_backup = [](auto&&...) { return node_backup{}; };
    options.hooks.compact_store = [](auto&&...) { return compacted_store{}; };
    options.hooks.recover_store = [](auto&&...) { return surviving_store{}; };
    for (auto arguments : commands_in(text)) {
      if (!arguments.empty() && arguments[0] == "echo")
        options.input = arguments.at(1);
      if (arguments.size() < 2 || arguments[0] != "overwatch" || arguments[1] == "stop" || arguments[1] == "--help")
        continue;
      arguments.erase(arguments.begin());
      if (arguments[0] == "vehicles" && !leaves_vehicles_alone(arguments, named))
        continue;
      if (arguments[0] == "start") { // its settings are judged, and no node begins
        arguments.erase(std::remove(arguments.begin(), arguments.end(), "--daemon"), arguments.end());
        arguments.erase(arguments.begin());
        arguments.insert(arguments.begin(), {"config", "show"});
      }
      const auto run = run_command(arguments, options);
      if (named && std::regex_search(run.err, std::regex{"(--[a-z]+|[A-Z]+) is required"}))
        continue;
      EXPECT_NE(run.code, static_cast<int>(exit_code::usage)) << text << '\n' << run.err;
    }
  }

  /// Adapters of the manual are judged, and none is opened: they are other people's. False: it would go on for ever.
  static bool leaves_vehicles_alone(command_line& arguments, bool named) {
    const auto option = std::find(arguments.begin(), arguments.end(), "--adapter");
    if (option != arguments.end() && option + 1 != arguments.end()) {
      EXPECT_TRUE(named || vehicles::fault_of_adapter(option[1]).empty()) << option[1];
      option[1] = "serial:/nonexistent/adapter";
    }
    return arguments.size() < 2 || arguments[1] != "play";
  }

  stub_node node_;
  test::temporary_directory directory_;
  std::filesystem::path before_;
};

/// README and all pages of the manual, one after the other.
std::string manual() {
  const std::filesystem::path project = PROJECT_DIRECTORY;
  auto text = support::file_content(project / "README.md");
  for (const auto& page : std::filesystem::directory_iterator{project / "docs"})
    text += '\n' + support::file_content(page.path());
  return text;
}

} // namespace

TEST_F(ManualTest, TheExamplesOfTheManualAreUnderstood) {
  const auto text = manual();
  const auto is_installed = [](const std::string& line) {
    return std::regex_search(line, std::regex{"/etc/overwatch|/opt/uptime-kuma"});
  };
  const auto lines = typed_lines(text);
  EXPECT_GT(lines.size(), 60u);
  for (const auto& line : lines)
    if (!is_installed(line))
      expect_understood(line);
  const std::regex in_a_sentence{"`(overwatch [^`]+)`"};
  for (std::sregex_iterator i{text.begin(), text.end(), in_a_sentence}; i != std::sregex_iterator{}; ++i)
    if (!is_installed((*i)[1]))
      expect_understood((*i)[1], true);
}

TEST_F(ManualTest, TheExamplesOfTheHelpAreUnderstood) {
  size_t count = 0;
  for (const auto& command : {"create-task", "list-tasks", "show", "logs", "why", "cancel", "retry", "delete",
                              "approve", "rollback", "snapshot", "patch", "events", "pause", "resume", "set-slots"})
    for (const auto& line : typed_lines(run_command({command, "--help"}).out)) {
      expect_understood(line);
      ++count;
    }
  for (const auto& [group, names] :
       std::vector<std::pair<std::string, command_line>>{{"gates", {"open", "close", "set"}},
                                                         {"schedules", {"set", "next"}},
                                                         {"rules", {"set", "test"}},
                                                         {"workflow", {"submit"}},
                                                         {"keys", {"put", "get"}},
                                                         {"backup", {"create", "restore"}},
                                                         {"monitors", {"add", "set", "test", "push"}},
                                                         {"alerts", {"ack", "history"}},
                                                         {"silence", {"add"}},
                                                         {"security", {"scan"}},
                                                         {"vehicles", {"diagnose", "live", "clear", "raw"}}})
    for (const auto& name : names)
      for (const auto& line : typed_lines(run_command({group, name, "--help"}).out)) {
        expect_understood(line);
        ++count;
      }
  EXPECT_GT(count, 40u);
}

TEST_F(ManualTest, TheConfigurationsOfTheManualAreGood) {
  std::stringstream lines{manual()};
  size_t count = 0;
  bool is_fenced = false; // a fenced block is a program, in which `try {` is no section
  for (std::string line; std::getline(lines, line);) {
    if (line.rfind("```", 0) == 0)
      is_fenced = !is_fenced;
    if (is_fenced || !std::regex_match(line, std::regex{"    [a-z]+ \\{.*"}))
      continue;
    std::string text = line + '\n';
    while (std::getline(lines, line) && !line.empty())
      text += line + '\n';
    std::ofstream{"node.conf"} << text;
    const auto loaded = load_settings("node.conf", {{"HOME", "/home/ann"}}, {});
    for (const auto& problem : loaded.problems)
      if (!std::regex_search(problem.to_string(), std::regex{"/etc/overwatch|/run/credentials"})) // of an installation
        ADD_FAILURE() << problem.to_string() << '\n' << text;
    ++count;
  }
  EXPECT_EQ(count, 22u);
}

} // namespace overwatch::cli
