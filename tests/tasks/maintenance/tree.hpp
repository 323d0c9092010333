#pragma once

#include "runtime/tasks/maintenance/action.hpp"
#include "runtime/tasks/maintenance/details_file.hpp"
#include "tests/handlers/attempt.hpp"
#include "tests/support/temporary_directory.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

namespace overwatch::maintenance {

/// Actions look from so much later: no program can make the time old at which a file came.
inline constexpr std::chrono::hours later{1000};

/// A directory of its own, removed afterwards.
class tree {
public:
  std::string at(const std::string& below) const { return (path_ / below).string(); }

  /// Makes a file that is `age` old when `later` has come.
  void write(const std::string& below, const std::string& content, std::chrono::hours age = {}) const {
    std::filesystem::last_write_time(support::write_file(at(below), content),
                                     std::filesystem::file_time_type::clock::now() + later - age);
  }

  void make_directory(const std::string& below, std::chrono::hours age = {}) const {
    std::filesystem::create_directories(path_ / below);
    std::filesystem::last_write_time(path_ / below, std::filesystem::file_time_type::clock::now() + later - age);
  }

  bool has(const std::string& below) const {
    return std::filesystem::exists(std::filesystem::symlink_status(path_ / below));
  }

  std::string read(const std::string& below) const { return support::file_content(at(below)); }

private:
  test::temporary_directory temporary_;
  std::filesystem::path path_ = std::filesystem::canonical(temporary_.path());
};

/// An action at work, with what it needs around it.
struct work {
  explicit work(const std::string& action, bool dry_run = false) : result{action}, dry_run{dry_run} {}

  action_environment environment() {
    return {*task.context, dry_run, lines, [](double, const std::string&) {}, time};
  }

  tree reports;
  attempt task{"{}"};
  details_file lines{reports.at("reports"), "task.jsonl"};
  action_result result;
  bool dry_run;
  timestamp time = now() + later;
};

/// Why `what` was left; empty when it was not.
inline std::string why_left(const action_result& result, const std::string& what) {
  auto json = result.to_json();
  for (const auto& x : json["left"].as_array())
    if (x.as_object().at("what").as_string().find(what) != std::string::npos)
      return std::string{x.as_object().at("why").as_string()};
  return {};
}

} // namespace overwatch::maintenance
