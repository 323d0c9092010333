#include "config/text/digits.hpp"
#include "config/text/strings.hpp"
#include "runtime/tasks/security/guard.hpp"
#include "runtime/tasks/security/lines.hpp"
#include "runtime/tasks/security/scan.hpp"

#include <array>
#include <string>
#include <vector>

namespace overwatch::security {

namespace {

struct kernel_setting {
  const char* name; ///< as sysctl says it
  int64_t bad_first, bad_last;
  const char* rule;
};

constexpr std::array<kernel_setting, 11> settings_to_judge{{
  {"kernel.randomize_va_space", 0, 1, "kernel-address-randomization"},
  {"kernel.kptr_restrict", 0, 0, "kernel-addresses-shown"},
  {"kernel.dmesg_restrict", 0, 0, "kernel-log-shown"},
  {"kernel.unprivileged_bpf_disabled", 0, 0, "kernel-bpf-for-all"},
  {"kernel.yama.ptrace_scope", 0, 0, "kernel-ptrace"},
  {"fs.protected_hardlinks", 0, 0, "kernel-links-unprotected"},
  {"fs.protected_symlinks", 0, 0, "kernel-links-unprotected"},
  {"fs.suid_dumpable", 1, 1, "kernel-set-uid-dumps"},
  {"net.ipv4.tcp_syncookies", 0, 0, "kernel-syn-floods"},
  {"net.ipv4.icmp_echo_ignore_broadcasts", 0, 0, "kernel-broadcast-pings"},
  {"vm.mmap_min_addr", 0, 4095, "kernel-null-page"},
}};

std::string path_of(std::string_view name) {
  std::string path = "/proc/sys/" + std::string{name};
  for (auto& c : path)
    if (c == '.')
      c = '/';
  return path;
}

/// A setting of network interfaces that is on for one by its own value and that of `all`. (Source routes of IPv6 are
/// not here: the kernel ignores those that choose a way.)
struct interface_setting {
  const char* family;
  const char* name;
  const char* rule;
  bool (*is_on)(bool all, bool own, bool forwards);
};

constexpr std::array<interface_setting, 3> settings_of_interfaces{{
  {"ipv4", "accept_redirects", "kernel-redirects",
   [](bool all, bool own, bool forwards) { return forwards ? all && own : all || own; }},
  {"ipv6", "accept_redirects", "kernel-redirects", [](bool, bool own, bool forwards) { return own && !forwards; }},
  {"ipv4", "accept_source_route", "kernel-source-route", [](bool all, bool own, bool) { return all && own; }},
}};

void judge_interfaces(scan& s, const interface_setting& one) {
  const auto place = std::string{"/proc/sys/net/"} + one.family + "/conf/";
  const auto is_set = [&](const std::string& name, const char* setting, bool otherwise) {
    const auto value = strings::parse_number<int64_t>(strings::trim(s.root.read(place + name + "/" + setting).text));
    return value ? *value > 0 : otherwise;
  };
  const auto all = is_set("all", one.name, false);
  std::vector<std::string> names;
  for (const auto& name : s.root.list(place).names)
    if (name != "all" && name != "default" && name != "lo")
      names.push_back(name);
  if (names.empty())
    names.emplace_back("default"); // what an interface that comes gets
  std::vector<std::string> on;
  for (const auto& name : names)
    if (one.is_on(all, is_set(name, one.name, all), is_set(name, "forwarding", false)))
      on.push_back(name);
  if (all && on.size() == names.size())
    on = {"all"};
  for (const auto& name : on)
    s.found.add(one.rule, std::string{"net."} + one.family + ".conf." + name + "." + one.name, "is on");
}

// What the kernel starts as root: for crashes, and to load modules.
void check_started_programs(scan& s) {
  for (const auto* name : {"kernel.core_pattern", "kernel.modprobe", "kernel.hotplug"}) {
    auto text = s.root.read(path_of(name)).text;
    auto words = words_of(text);
    if (words.empty())
      continue;
    auto program = words[0];
    if (program.front() == '|')
      program.remove_prefix(1);
    else if (std::string_view{name} == "kernel.core_pattern")
      continue; // a file name
    if (program.empty() || program.front() != '/')
      continue;
    if (auto weakness = changeable_by_others(s.root, s.accounts, program); !weakness.empty())
      s.found.add("kernel-program-writable", name, weakness);
  }
}

} // namespace

void check_kernel(scan& s) {
  if (!s.root.exists("/proc/sys/kernel"))
    return s.found.cannot_look("kernel settings", "there is no /proc/sys under " + s.root.root());
  std::string unreadable;
  for (const auto& one : settings_to_judge) {
    auto text = s.root.read(path_of(one.name));
    auto value = strings::parse_number<int64_t>(strings::trim(text.text));
    if (text.error != 0 && text.error != ENOENT)
      unreadable += (unreadable.empty() ? "" : ", ") + std::string{one.name};
    if (value && *value >= one.bad_first && *value <= one.bad_last)
      s.found.add(one.rule, one.name, "is " + std::to_string(*value));
  }
  for (const auto& one : settings_of_interfaces)
    judge_interfaces(s, one);
  if (!unreadable.empty())
    s.found.partly_blind("kernel settings " + unreadable, error_sentence(EACCES));
  check_started_programs(s);
}

} // namespace overwatch::security
