#pragma once

#include <boost/json/object.hpp>

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::cli {

/// The sections of a definition file, which are also the REST collections, in the order in which they are applied.
/// Gates and silences come before what they hold back.
inline constexpr std::array<std::string_view, 6> definition_sections{"gates",    "silences",  "receivers",
                                                                     "monitors", "schedules", "rules"};

/// A further section, which is applied first. Its entries have only a name, and are never deleted.
inline constexpr std::string_view task_types_section = "task_types";

/// `schedule nightly`, for messages.
std::string definition_label(std::string_view section, const std::string& name);

struct file_definition {
  std::string file;
  boost::json::object body; ///< of its PUT request
};

/// The content of one or more definition files.
struct definition_files {
  /// Section -> name -> definition. A section that no file has is absent; an empty one is present.
  std::map<std::string, std::map<std::string, file_definition>, std::less<>> sections;
  std::vector<std::string> errors; ///< each starts with its file's name

  /// Adds a file, given as UTF-8. Its fields are not validated: the node does that.
  void add(const std::string& file, std::string_view text);
};

} // namespace overwatch::cli
