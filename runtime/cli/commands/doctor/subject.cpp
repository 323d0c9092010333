#include "runtime/cli/commands/doctor/subject.hpp"

#include "config/settings/cluster_nodes.hpp"
#include "config/settings/http_addresses.hpp"
#include "config/settings/checks.hpp"
#include "config/settings/url_host.hpp"
#include "config/text/strings.hpp"
#include "config/url/url.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "runtime/platform/system/procfs.hpp"

#include <algorithm>
#include <filesystem>
#include <sys/timex.h>
#include <unistd.h>

namespace overwatch::cli::doctor {

namespace {

namespace fs = std::filesystem;

constexpr const char* service_file = "/etc/overwatch/overwatch.conf";
constexpr const char* service_data = "/var/lib/overwatch";
constexpr const char* service_user = "overwatch";

std::string proc_path(const std::string& root, pid_t process, const char* file) {
  return root + "/proc/" + std::to_string(process) + "/" + file;
}

// As /proc writes command lines and environments: a zero byte behind each.
std::vector<std::string> texts_before_zeros(const std::string& bytes) {
  auto result = strings::split(bytes, {"\0", 1});
  if (result.back().empty())
    result.pop_back();
  return result;
}

std::map<std::string, std::string> environment_of(const std::string& root, pid_t process) {
  std::map<std::string, std::string> result;
  for (const auto& text : texts_before_zeros(procfs::read_file(proc_path(root, process, "environ")).value_or("")))
    if (const auto equals = text.find('='); equals != std::string::npos)
      result.emplace(text.substr(0, equals), text.substr(equals + 1));
  return result;
}

bool are_one_directory(const std::string& x, const std::string& y) {
  std::error_code fault;
  return x == y || fs::equivalent(x, y, fault);
}

// The running node that `is_meant`, by its command line: nothing is read from its directory, which may hang, or belong
// to another user. What a node starts programs with is a copy of it, and younger.
std::optional<subject> find_running(const std::function<bool(const subject&)>& is_meant) {
  std::optional<subject> result;
  uint64_t begun = 0;
  for (const auto process : procfs::process_ids()) {
    const auto stat = procfs::read_process_stat(process);
    if (!stat || stat->name != "overwatch" || (result && stat->start_ticks >= begun))
      continue;
    if (auto found = subject_of_process(process); found && is_meant(*found)) {
      result = std::move(found);
      begun = stat->start_ticks;
    }
  }
  return result;
}

std::optional<subject> running_in(const std::string& directory) {
  return find_running([&](const subject& x) { return are_one_directory(x.data_directory(), directory); });
}

// By its port, as a node without a leader does not name its directory.
std::optional<subject> running_at(const std::string& url) {
  const auto port = parse_url(url).port;
  return find_running([&](const subject& x) {
    const auto all = http_addresses(x.config.values);
    return port != 0 && std::any_of(all.begin(), all.end(), [&](const auto& one) { return one.second == port; });
  });
}

// Where a node with these settings is asked from its own machine.
std::string own_url(const settings& values) {
  const auto all = http_addresses(values);
  const auto is_near = [](const auto& x) {
    return x.first == "0.0.0.0" || x.first == "::" || is_loopback(x.first).value_or(false);
  };
  return std::any_of(all.begin(), all.end(), is_near) ? local_api_url(values)
                                                      : shown_api_url(values, node_name(values));
}

std::string data_directory_in(const node_answers& answers) {
  const auto* node = find_field(answers.at("/status"), "node");
  return node == nullptr ? std::string{} : text_of(*node, "data_dir");
}

// What `start` would run with these flags.
subject planned(const setting_options& given) {
  subject result;
  result.config_file = given.config_file;
  result.environment = process_environment();
  result.flags = given.values;
  result.config = result.load();
  result.owner = account_of(geteuid(), getegid());
  return result;
}

std::optional<subject> installed_service() {
  if (::access(service_file, F_OK) != 0)
    return std::nullopt;
  subject result;
  result.is_service = true;
  result.config_file = service_file;
  result.flags["node.data-dir"] = service_data;
  result.environment[service_variable] = service_data;
  result.config = result.load();
  result.owner = account_named(service_user).value_or(account_of(geteuid(), getegid()));
  return result;
}

// Without flags: the node at --url, or else the one that runs here, or else the installed service.
subject found_without_flags(const command_context& context) {
  const auto& options = context.options;
  auto plan = planned({});
  if (!options.url_given)
    if (auto running = running_in(plan.data_directory()))
      return *running;
  auto answers = ask_node(options, options.url_given ? options.url : own_url(plan.config.values));
  const auto is_far = options.url_given && !is_local_url(options.url);
  auto running = is_far ? std::nullopt : running_at(answers.url);
  if (is_far || running || answers.good()) {
    auto result = running ? std::move(*running) : std::move(plan);
    result.here = running.has_value(); // else behind a forwarded port, or in a container
    result.answers = std::move(answers);
    return result;
  }
  auto result = std::move(plan);
  running = running_in(result.data_directory());
  if (running) {
    result = std::move(*running);
  } else if (auto service = installed_service()) {
    running = running_in(service_data);
    result = running ? std::move(*running) : std::move(*service);
  }
  if (options.url_given)
    result.answers = std::move(answers); // else its own address is another one
  return result;
}

// Another node may have its port. What that one says is not about it.
void drop_answers_of_another(subject& x) {
  const auto directory = data_directory_in(x.answers);
  if (!x.here || directory.empty() || are_one_directory(directory, x.data_directory()))
    return;
  const auto url = x.answers.url;
  x.answers = {};
  x.answers.url = url;
  x.answers.code = exit_code::unreachable;
  x.answers.other_directory = directory;
  x.answers.problem = "the node at " + url + " is a different node, with the data directory " + directory;
}

bool is_synchronised(const timex& clock, int state) { return state != TIME_ERROR && (clock.status & STA_UNSYNC) == 0; }

} // namespace

std::string subject::data_directory() const {
  std::error_code fault;
  return fs::absolute(config.values.node.data_dir, fault).lexically_normal().string();
}

std::string subject::process_text() const { return process ? "process " + std::to_string(*process) : "no process"; }

std::optional<subject> subject_of_process(pid_t process, const std::string& root) {
  auto words = texts_before_zeros(procfs::read_file(proc_path(root, process, "cmdline")).value_or(""));
  const auto start = std::find(words.begin(), words.end(), "start");
  const auto name = procfs::read_file(proc_path(root, process, "comm"), 64).value_or("");
  if (start == words.end() || name != "overwatch\n")
    return std::nullopt;
  std::vector<std::string> arguments{words.rbegin(), std::make_reverse_iterator(start + 1)}; // as CLI11 wants them
  CLI::App command;
  command.allow_extras();
  const auto given = add_setting_options(&command);
  try {
    command.parse(arguments);
  } catch (const CLI::ParseError&) {
    return std::nullopt; // of another version
  }
  std::error_code fault;
  const auto folder = fs::read_symlink(proc_path(root, process, "cwd"), fault); // empty: of another user
  const auto absolute = [&folder](std::string& path) {
    if (!path.empty() && !folder.empty())
      path = (folder / path).lexically_normal().string();
  };
  subject result;
  result.process = process;
  result.config_file = given->config_file;
  absolute(result.config_file);
  result.environment = environment_of(root, process);
  result.flags = given->values;
  if (const auto env_file = result.flags.find("env-file"); env_file != result.flags.end())
    absolute(env_file->second);
  result.config = result.load();
  absolute(result.config.values.node.data_dir);
  result.flags["node.data-dir"] = result.config.values.node.data_dir;
  result.is_service = result.environment.count("INVOCATION_ID") != 0 || result.config_file == service_file;
  result.owner = owner_of(proc_path(root, process, "")).value_or(account{});
  result.root = root;
  return result;
}

subject find_subject(const command_context& context, const setting_options& given) {
  subject result;
  if (given.config_file.empty() && given.values.empty()) {
    result = found_without_flags(context);
  } else {
    result = planned(given);
    if (auto running = running_in(result.data_directory())) {
      result.process = running->process;
      result.is_service = running->is_service;
      result.owner = running->owner;
    }
  }
  if (result.answers.url.empty())
    result.answers =
      ask_node(context.options, context.options.url_given ? context.options.url : own_url(result.config.values));
  drop_answers_of_another(result);
  if (result.here && !result.process && !result.is_service && geteuid() == 0)
    result.owner = owner_of(result.data_directory()).value_or(result.owner);
  timex clock{};
  const auto state = ::adjtimex(&clock); // reads: `modes` is 0
  if (state >= 0)
    result.clock_synchronised = is_synchronised(clock, state);
  result.read_storage_version = context.hooks.read_storage_version;
  return result;
}

} // namespace overwatch::cli::doctor
