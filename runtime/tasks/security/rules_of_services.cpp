#include "runtime/tasks/security/rules.hpp"

namespace overwatch::security {

namespace {

std::vector<rule> of_kernel() {
  return {
    {"kernel-address-randomization", severity::medium, "Address space layout randomization (ASLR) is not fully enabled",
     "memory bugs are much easier to exploit", "sysctl kernel.randomize_va_space=2; persist it in /etc/sysctl.d"},
    {"kernel-addresses-shown", severity::info, "Kernel addresses are not restricted",
     "they help to exploit kernel bugs (Debian's default)",
     "sysctl kernel.kptr_restrict=1; persist it in /etc/sysctl.d"},
    {"kernel-log-shown", severity::low, "Kernel log is readable by all users",
     "it reveals addresses and other details that help attackers",
     "sysctl kernel.dmesg_restrict=1; persist it in /etc/sysctl.d"},
    {"kernel-bpf-for-all", severity::medium, "Unprivileged users can load BPF programs",
     "bugs in the BPF verifier have repeatedly allowed privilege escalation",
     "sysctl kernel.unprivileged_bpf_disabled=2; persist it in /etc/sysctl.d"},
    {"kernel-ptrace", severity::info, "ptrace is unrestricted between processes of the same user",
     "a compromised process can read the secrets of the others (Debian's default)",
     "sysctl kernel.yama.ptrace_scope=1; persist it in /etc/sysctl.d"},
    {"kernel-links-unprotected", severity::medium, "Symbolic link or hard link protection is disabled",
     "a program that writes to /tmp can be tricked into writing elsewhere",
     "sysctl fs.protected_symlinks=1 fs.protected_hardlinks=1; persist them in /etc/sysctl.d"},
    {"kernel-set-uid-dumps", severity::medium, "Set-uid programs can dump core",
     "the core dumps can contain privileged data", "sysctl fs.suid_dumpable=0; persist it in /etc/sysctl.d"},
    {"kernel-syn-floods", severity::low, "SYN cookies are disabled", "a SYN flood can make all services unavailable",
     "sysctl net.ipv4.tcp_syncookies=1; persist it in /etc/sysctl.d"},
    {"kernel-source-route", severity::medium, "Source-routed packets are accepted",
     "they can bypass filters and spoof their source address", "sysctl NAME=0; persist it in /etc/sysctl.d"},
    {"kernel-redirects", severity::info, "ICMP redirects are accepted",
     "a host on the same network can redirect traffic to itself (Debian's default)",
     "sysctl NAME=0 for the interface, for all and for default; persist them in /etc/sysctl.d"},
    {"kernel-broadcast-pings", severity::low, "Broadcast pings are answered",
     "they can be used for amplification attacks",
     "sysctl net.ipv4.icmp_echo_ignore_broadcasts=1; persist it in /etc/sysctl.d"},
    {"kernel-null-page", severity::low, "Programs can map the null page",
     "it makes null pointer bugs in the kernel exploitable",
     "sysctl vm.mmap_min_addr=65536; persist it in /etc/sysctl.d"},
    {"kernel-program-writable", severity::high, "Kernel helper program is writable by other users",
     "they can run code as root", "chown root PROGRAM; chmod go-w PROGRAM and its parent directories"},
  };
}

std::vector<rule> of_network() {
  return {
    {"exposed-service", severity::high, "Service without authentication or encryption is exposed to the network",
     "anyone who can connect can use it or read its data, unless a firewall blocks the port (firewalls are not "
     "checked)",
     "bind it to 127.0.0.1, stop it, or block its port"},
    {"exposed-plain-service", severity::medium, "Database or file service is exposed to the network",
     "passwords can be guessed and traffic may be intercepted, unless a firewall blocks the port (firewalls are not "
     "checked)",
     "bind it to 127.0.0.1 or a private address, or block its port"},
    {"listening", severity::info, "Program listens on a network address", "every open port adds attack surface",
     "stop it if it is not needed, or bind it to 127.0.0.1; otherwise suppress this finding"},
    {"node-api-exposed", severity::high, "This node's API is exposed to the network",
     "authentication is disabled, so anyone who can connect can run the configured commands",
     "enable authentication by creating the first access key with `overwatch access create`, or set http.address = "
     "\"127.0.0.1\""},
    {"node-caf-exposed", severity::high, "This node's CAF port is exposed to the network",
     "anyone who can connect has full API access", "caf.address = \"127.0.0.1\""},
    {"node-data-readable", severity::medium, "This node's data directory is world-readable",
     "it contains the payloads and results of all tasks", "chmod 700 DIRECTORY"},
    {"node-data-writable", severity::high, "This node's data directory is writable by other users",
     "they can modify tasks and so control what the node runs",
     "chown it to the node's account; chmod go-w it and its parent directories"},
    {"node-command-writable", severity::high, "Task program of this node is writable by other users",
     "they can run code with the node's privileges",
     "chown root PROGRAM; chmod go-w PROGRAM and its parent directories"},
    {"certificate-expired", severity::high, "Certificate has expired",
     "clients reject it, or users learn to ignore warnings", "renew it"},
    {"certificate-ends-soon", severity::low, "Certificate expires soon", "clients will reject it", "renew it"},
  };
}

std::vector<rule> of_logins() {
  return {
    {"sshd-root-login", severity::high, "SSH root login is permitted",
     "the user name is known, so an attacker only has to guess the password",
     "PermitRootLogin prohibit-password (or no) in /etc/ssh/sshd_config"},
    {"sshd-empty-passwords", severity::high, "SSH permits empty passwords",
     "anyone who knows the name of an account without a password can log in", "PermitEmptyPasswords no"},
    {"sshd-passwords", severity::low, "SSH password authentication is enabled",
     "unlike keys, passwords can be guessed remotely",
     "PasswordAuthentication no and KbdInteractiveAuthentication no, once all users have keys"},
    {"sshd-strict-modes-off", severity::medium, "sshd does not check the permissions of users' key files",
     "anyone who can write to a user's ~/.ssh can log in as that user", "StrictModes yes"},
    {"sshd-trusts-hosts", severity::medium, "SSH host-based authentication is enabled",
     "anyone who controls a trusted host or its address can log in", "HostbasedAuthentication no, IgnoreRhosts yes"},
    {"sshd-user-environment", severity::medium, "SSH users can set environment variables at login",
     "LD_PRELOAD lets them bypass the restrictions of their account", "PermitUserEnvironment no"},
    {"sshd-x11-forwarding", severity::info, "SSH X11 forwarding is enabled",
     "a compromised server can capture the keystrokes of connected users (Debian's default)",
     "X11Forwarding no, unless it is used"},
    {"sshd-many-tries", severity::low, "sshd allows many authentication attempts per connection",
     "brute-force attacks are faster", "MaxAuthTries 6"},
    {"sshd-weak-algorithms", severity::medium, "sshd offers weak algorithms",
     "connections that use them can be decrypted or modified", "remove them from the list, or remove the setting"},
    {"sshd-config-writable", severity::high, "sshd configuration is writable by non-root users",
     "they can grant themselves access", "chown root FILE; chmod go-w FILE and its parent directories"},
    {"sudo-everything-without-password", severity::high, "sudo allows all commands without a password",
     "anyone with access to the account's session can become root",
     "remove NOPASSWD, or list only the required commands"},
    {"sudo-gives-a-shell", severity::medium, "Passwordless sudo command allows a shell escape or arbitrary file access",
     "this is equivalent to root access", "allow a restricted wrapper program instead, or remove NOPASSWD"},
    {"sudo-never-asks", severity::medium, "sudo authentication is disabled",
     "anyone with access to a permitted account's session can become root", "remove !authenticate from Defaults"},
    {"sudo-pattern", severity::low, "sudo rule contains a wildcard",
     "`*` also matches spaces and slashes, so it allows more arguments than intended", "list the arguments explicitly"},
    {"sudo-program-writable", severity::high, "Program that sudo runs as root is writable by other users",
     "they can run code as root", "chown root PROGRAM; chmod go-w PROGRAM and its parent directories"},
    {"sudo-file-writable", severity::high, "sudoers file is writable by non-root users",
     "they can gain root privileges", "chown root FILE; chmod 440 FILE"},
  };
}

} // namespace

std::vector<rule> rules_of_services() {
  auto result = of_kernel();
  for (auto&& more : {of_network(), of_logins()})
    result.insert(result.end(), more.begin(), more.end());
  return result;
}

} // namespace overwatch::security
