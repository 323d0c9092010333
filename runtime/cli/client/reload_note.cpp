#include "runtime/cli/client/reload_note.hpp"

#include "config/fs/durable_files.hpp"
#include "config/text/json.hpp"
#include "runtime/cli/client/arguments.hpp"

#include <boost/json.hpp>

#include <fstream>
#include <sstream>

namespace overwatch::cli {

namespace {

namespace json = boost::json;

std::string path_of(const std::string& data_dir) { return data_dir + "/node.reload"; }

std::vector<std::string> texts_in(const json::object& from, const char* name) {
  std::vector<std::string> result;
  if (const auto* list = from.if_contains(name); list != nullptr && list->is_array())
    for (const auto& one : list->get_array())
      if (one.is_string())
        result.emplace_back(one.get_string().data(), one.get_string().size());
  return result;
}

int64_t number_in(const json::object& from, const char* name) {
  const auto* value = from.if_contains(name);
  return value != nullptr && value->is_int64() ? value->get_int64() : 0;
}

} // namespace

bool leave_reload_note(const std::string& data_dir, const reload_note& x) {
  const auto text = json_of(json::object{{"pid", x.pid},
                                         {"times", static_cast<int64_t>(x.times)},
                                         {"problems", to_array(x.problems)},
                                         {"warnings", to_array(x.warnings)},
                                         {"changed", to_array(x.changed)},
                                         {"need_restart", to_array(x.need_restart)}});
  return write_atomically(path_of(data_dir), text + '\n');
}

std::optional<reload_note> find_reload_note(const std::string& data_dir) {
  std::ifstream file{path_of(data_dir)};
  std::ostringstream text;
  text << file.rdbuf();
  json::error_code error;
  const auto value = json::parse(text.str(), error);
  if (error || !value.is_object())
    return std::nullopt;
  const auto& from = value.get_object();
  reload_note x;
  x.pid = static_cast<pid_t>(number_in(from, "pid"));
  x.times = static_cast<uint64_t>(number_in(from, "times"));
  x.problems = texts_in(from, "problems");
  x.warnings = texts_in(from, "warnings");
  x.changed = texts_in(from, "changed");
  x.need_restart = texts_in(from, "need_restart");
  return x;
}

} // namespace overwatch::cli
