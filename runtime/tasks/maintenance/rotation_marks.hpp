#pragma once

#include <set>
#include <string>

/// How rotation knows its own files: a name such as `site.log.2` says nothing, as other programs use it too. Each file
/// that rotation makes has an extended attribute, which goes with it wherever it is moved.
namespace overwatch::maintenance {

/// True when the file `name` in an open directory has the mark.
bool is_marked(int directory, const std::string& name);

/// True when a mark can be put on the file: the file system has attributes, and this process may set them.
bool can_be_marked(int directory, const std::string& name);

/// 0, or an errno.
int mark(int file);
int mark(int directory, const std::string& name);

/// Log files, with their whole paths, that earlier versions rotated, which made no marks: as the reports in `directory`
/// have it.
std::set<std::string> rotated_without_marks(const std::string& directory);

} // namespace overwatch::maintenance
