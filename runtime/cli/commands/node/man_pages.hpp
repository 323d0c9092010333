#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

/// The manual pages, made from what `--help` shows and from the table of settings.
namespace overwatch::cli {

struct man_page {
  std::string name;     ///< `overwatch-gates`
  unsigned section = 1; ///< 5: of a file
  std::string text;

  std::string file_name() const { return name + "." + std::to_string(section); }
};

/// One of the program, one of each command with all that is below it, and one of the configuration file.
std::vector<man_page> man_pages(const CLI::App& app);

} // namespace overwatch::cli
