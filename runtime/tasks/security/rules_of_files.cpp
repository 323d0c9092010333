#include "runtime/tasks/security/rules.hpp"

#include <algorithm>

namespace overwatch::security {

std::vector<rule> rules_of_files() {
  return {
    {"world-writable-file", severity::medium, "World-writable file",
     "any account, including a compromised service account, can change what others read or run",
     "chmod o-w FILE; if several accounts need write access, use a shared group"},
    {"world-writable-directory", severity::medium, "World-writable directory without the sticky bit",
     "any account can replace or delete the files of other accounts",
     "chmod o-w DIRECTORY, or chmod +t DIRECTORY if all users must create files there"},
    {"unowned-file", severity::low, "File owner or group does not exist",
     "the next account that gets this ID will own the file", "chown it to an existing account, or remove it"},
    {"set-uid-unpackaged", severity::medium, "Set-uid program not owned by any package",
     "any user can run it with its owner's privileges, and it gets no security updates from Debian",
     "remove it, or chmod u-s FILE; if it is needed, keep it up to date and suppress this finding"},
    {"set-gid-unpackaged", severity::low, "Set-gid program not owned by any package",
     "any user can run it with its group's privileges, and it gets no security updates from Debian",
     "remove it, or chmod g-s FILE; if it is needed, suppress this finding"},
    {"set-uid-tool", severity::high, "Set-uid shell, interpreter or file tool",
     "it gives any user all privileges of its owner; this is a common backdoor",
     "chmod u-s FILE, and find out who set the bit"},
    {"private-key-readable", severity::high, "World-readable private key",
     "anyone with the key can impersonate its owner or decrypt their data",
     "chmod 600 FILE, then replace the key: it may be compromised"},
    {"secret-readable", severity::medium, "World-readable file with passwords or tokens",
     "any account can use these credentials", "chmod 600 FILE, then rotate the passwords and tokens in it"},
    {"password-hashes-readable", severity::high, "World-readable password hashes",
     "weak passwords can be cracked offline", "chown root:shadow FILE; chmod 640 FILE; then change the passwords"},
    {"account-without-password", severity::high, "Account without a password",
     "anyone who knows the user name can log in", "passwd NAME, or passwd --lock NAME"},
    {"second-root", severity::high, "Non-root account with uid 0",
     "it has full root privileges and is easily overlooked", "remove it with userdel, or give it a unique uid"},
    {"password-in-passwd", severity::medium, "Password hash in /etc/passwd",
     "the file is world-readable, so the password can be cracked offline", "pwconv, then change the password"},
    {"weak-password-hash", severity::medium, "Weak password hash (DES or MD5)",
     "these hashes are fast to crack by brute force", "passwd NAME, which stores a hash with the current algorithm"},
    {"stale-account", severity::low, "Inactive account", "misuse of the account would go unnoticed",
     "usermod --expiredate 1 NAME, or userdel NAME"},
    {"account-file-writable", severity::high, "Account file is writable by non-root users",
     "they can gain root privileges", "chown root FILE; chmod go-w FILE"},
    {"authorized-keys-writable", severity::high, "SSH authorized_keys is writable by other users",
     "they can add their own key and log in to the account",
     "make the account own the file, ~/.ssh and the home directory, and chmod go-w them"},
    {"cron-file-writable", severity::high, "Cron file is writable by other users",
     "they can run commands as the crontab's owner, often root",
     "chown root FILE; chmod go-w FILE and its parent directories"},
    {"cron-program-writable", severity::high, "Cron job program is writable by other users",
     "they can run code as the crontab's owner, often root",
     "chown root PROGRAM; chmod go-w PROGRAM and its parent directories"},
    {"unit-file-writable", severity::high, "systemd unit is writable by other users", "they can run commands as root",
     "chown root FILE; chmod go-w FILE and its parent directories"},
    {"unit-program-writable", severity::high, "Program of a systemd unit is writable by other users",
     "they can run code as the unit's user, often root",
     "chown root PROGRAM; chmod go-w PROGRAM and its parent directories"},
    {"vulnerable-package", severity::medium, "Installed package has known vulnerabilities that an update fixes",
     "the vulnerabilities are public and may be exploited", "apt-get update && apt-get install --only-upgrade PACKAGE"},
    {"vulnerabilities-without-fix", severity::info, "Installed packages have known vulnerabilities without a fix",
     "most are minor; those that affect you may need a workaround",
     "debsecan --format detail, and remove packages that are not needed"},
    {"baseline-changed", severity::medium, "File changed since the baseline", "the change may be unauthorized",
     "find out who changed it; if the change is legitimate: overwatch security baseline update"},
    {"baseline-added", severity::low, "File added since the baseline", "the file may be unauthorized",
     "find out who created it; if the file is legitimate: overwatch security baseline update"},
    {"baseline-removed", severity::low, "File removed since the baseline", "the removal may be unauthorized",
     "find out who removed it; if the removal is legitimate: overwatch security baseline update"},
    {"baseline-changed-by-package", severity::info, "File changed by a package update since the baseline",
     "its content matches the package's checksum", "overwatch security baseline update"},
    {"baseline-missing", severity::high, "No baseline to compare with", "changes so far cannot be detected",
     "scan the node that has the baseline (--on NODE), or inspect the directory tree and run: overwatch security "
     "baseline update PATH"},
    {"baseline-damaged", severity::medium, "Baseline is damaged or was modified",
     "changes in the directory tree cannot be detected",
     "inspect the directory tree, then run: overwatch security baseline update"},
  };
}

const std::vector<rule>& rules() {
  static const auto all = [] {
    auto result = rules_of_files();
    auto more = rules_of_services();
    result.insert(result.end(), more.begin(), more.end());
    std::sort(result.begin(), result.end(), [](const rule& x, const rule& y) { return x.name < y.name; });
    return result;
  }();
  return all;
}

} // namespace overwatch::security
