#include "runtime/tasks/security/sshd_config.hpp"

#include "config/text/strings.hpp"
#include "runtime/tasks/security/lines.hpp"

#include <algorithm>
#include <array>

namespace overwatch::security {

namespace {

// `Keyword value`, `Keyword=value`, `Keyword "a value"`.
sshd_line parse_line(std::string_view line) {
  sshd_line result;
  while (!line.empty()) {
    auto first = line.find_first_not_of(" \t\f=");
    if (first == std::string_view::npos || line[first] == '#')
      break;
    line.remove_prefix(first);
    auto quoted = line.front() == '"';
    if (quoted)
      line.remove_prefix(1);
    auto end =
      std::min(quoted ? line.find('"') : line.find_first_of(result.keyword.empty() ? " \t\f=" : " \t\f"), line.size());
    if (result.keyword.empty())
      result.keyword = strings::lower(line.substr(0, end));
    else
      result.arguments.emplace_back(line.substr(0, end));
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  return result;
}

constexpr std::string_view everybody = "all";

// Keywords that earlier versions of OpenSSH had, and that it still takes.
std::string present_name(std::string keyword) {
  if (keyword == "challengeresponseauthentication" || keyword == "skeyauthentication")
    return "kbdinteractiveauthentication";
  if (keyword == "pubkeyacceptedkeytypes")
    return "pubkeyacceptedalgorithms";
  return keyword;
}

class sshd_reader {
public:
  sshd_reader(const sshd_files& files, sshd_settings& result) : files_{files}, result_{result} {}

  // A Match block ends with its file at the latest; a file that is included in one counts for those whom it fits.
  void read(const std::string& path, std::string match, size_t depth) {
    const auto outer = match == everybody ? std::string{} : match;
    std::string text;
    if (depth > sshd_settings::max_depth || result_.files.size() >= max_files) {
      result_.cut = true;
      return;
    }
    if (!files_.read(path, text)) {
      result_.unreadable.push_back(path);
      return;
    }
    result_.files.push_back(path);
    for (auto& line : parse_sshd_config(text)) {
      if (++lines_ > sshd_settings::max_lines) {
        result_.cut = true;
        return;
      }
      if (line.keyword == "match")
        match = strings::lower(strings::join(line.arguments, " ")) != everybody ? strings::join(line.arguments, " ")
                : outer.empty()                                                 ? std::string{everybody}
                                                                                : outer;
      else if (line.keyword == "include")
        for (const auto& pattern : line.arguments)
          for (const auto& file : files_.matching(pattern.front() == '/' ? pattern : "/etc/ssh/" + pattern))
            read(file, match, depth + 1);
      else if (!line.arguments.empty())
        result_.values.emplace_back(present_name(std::move(line.keyword)),
                                    sshd_setting{strings::join(line.arguments, " "), match});
    }
  }

private:
  static constexpr size_t max_files = 1000;

  const sshd_files& files_;
  sshd_settings& result_;
  size_t lines_ = 0;
};

} // namespace

std::vector<sshd_line> parse_sshd_config(std::string_view text) {
  std::vector<sshd_line> result;
  for_each_line(text, [&](std::string_view line) {
    auto one = parse_line(line);
    one.arguments.erase(std::remove(one.arguments.begin(), one.arguments.end(), std::string{}), one.arguments.end());
    if (!one.keyword.empty())
      result.push_back(std::move(one));
  });
  return result;
}

sshd_settings read_sshd_settings(const std::string& path, const sshd_files& files) {
  sshd_settings result;
  sshd_reader{files, result}.read(path, {}, 0);
  return result;
}

std::string sshd_settings::value_of(std::string_view keyword, std::string_view preset) const {
  return value_in({}, keyword, preset);
}

std::string sshd_settings::value_in(const std::string& match, std::string_view keyword, std::string_view preset) const {
  const std::string* before_blocks = nullptr;
  for (const auto& [name, setting] : values) {
    if (name != keyword)
      continue;
    if (setting.match == everybody || (!match.empty() && setting.match == match))
      return setting.value;
    if (setting.match.empty() && before_blocks == nullptr)
      before_blocks = &setting.value;
  }
  return before_blocks != nullptr ? *before_blocks : std::string{preset};
}

std::vector<sshd_setting> sshd_settings::all_of(std::string_view keyword, std::string_view preset) const {
  std::vector<sshd_setting> result{{value_of(keyword, preset), {}}};
  for (const auto& match : matches_with(*this, {keyword}))
    result.push_back({value_in(match, keyword, preset), match});
  return result;
}

std::vector<std::string> matches_with(const sshd_settings& settings, const std::vector<std::string_view>& keywords) {
  std::vector<std::string> result;
  for (const auto& [name, setting] : settings.values)
    if (result.size() < sshd_settings::max_matches && !setting.match.empty() && setting.match != everybody &&
        std::find(keywords.begin(), keywords.end(), name) != keywords.end() &&
        std::find(result.begin(), result.end(), setting.match) == result.end())
      result.push_back(setting.match);
  return result;
}

std::vector<std::string> weak_algorithms(std::string_view list) {
  static constexpr std::array weak{"3des-cbc",
                                   "blowfish-cbc",
                                   "cast128-cbc",
                                   "arcfour",
                                   "arcfour128",
                                   "arcfour256",
                                   "rijndael-cbc@lysator.liu.se",
                                   "hmac-md5",
                                   "hmac-md5-96",
                                   "hmac-sha1-96",
                                   "hmac-md5-etm@openssh.com",
                                   "hmac-md5-96-etm@openssh.com",
                                   "none",
                                   "hmac-sha1-96-etm@openssh.com",
                                   "diffie-hellman-group1-sha1",
                                   "diffie-hellman-group-exchange-sha1",
                                   "ssh-dss",
                                   "ssh-dss-cert-v01@openssh.com"};
  std::vector<std::string> result;
  list = strings::trim(list);
  if (list.starts_with("-"))
    return result;
  if (list.starts_with("+") || list.starts_with("^"))
    list.remove_prefix(1);
  for (auto name : split(list, ','))
    if (std::find(weak.begin(), weak.end(), strings::trim(name)) != weak.end())
      result.emplace_back(strings::trim(name));
  return result;
}

} // namespace overwatch::security
