#pragma once

#include "tests/support/process/background_program.hpp"
#include "tests/support/process/eventually.hpp"
#include "tests/support/process/scratch_directory.hpp"

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

namespace overwatch {

/// A server on loopback that a test starts (`outside.py` says how), and what it was told.
class outside {
public:
  explicit outside(std::vector<std::string> arguments) : program_{command_line(std::move(arguments)), output_file()} {
    EXPECT_TRUE(support::eventually([this] { return program_.output().find('\n') != std::string::npos; }));
    auto first = program_.output();
    port_ = static_cast<uint16_t>(std::strtoul(first.c_str(), nullptr, 10));
    EXPECT_NE(port_, 0) << first;
  }

  uint16_t port() const { return port_; }
  std::string url(const std::string& scheme = "http") const { return scheme + "://127.0.0.1:" + std::to_string(port_); }

  std::vector<boost::json::object> told() const {
    std::vector<boost::json::object> result;
    auto text = program_.output();
    for (auto begin = text.find('\n') + 1; begin < text.size();) {
      auto end = text.find('\n', begin);
      if (end == std::string::npos)
        break; // it is still written
      result.push_back(boost::json::parse(text.substr(begin, end - begin)).as_object());
      begin = end + 1;
    }
    return result;
  }

  /// Waits for so many.
  std::vector<boost::json::object> told(size_t count) const {
    EXPECT_TRUE(support::eventually([&] { return told().size() >= count; })) << program_.output();
    return told();
  }

private:
  static std::vector<std::string> command_line(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"python3", OUTSIDE_PROGRAM});
    return arguments;
  }
  std::string output_file() const { return directory_.path() + "/output"; }

  support::scratch_directory directory_;
  support::background_program program_;
  uint16_t port_ = 0;
};

} // namespace overwatch
