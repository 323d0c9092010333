#pragma once

#include "config/text/ip_address.hpp"
#include "http/auth/audit_log.hpp"
#include "http/transport/bridge.hpp"
#include "http/auth/door_caller.hpp"
#include "http/auth/door_hosts.hpp"
#include "http/transport/door_visitor.hpp"
#include "http/auth/rate_limits.hpp"
#include "http/transport/response.hpp"
#include "http/auth/auth_options.hpp"
#include "http/auth/sessions.hpp"

#include <atomic>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace overwatch::http {

inline constexpr std::string_view session_path = "/api/overwatch/access/session";

/// Judges each request before its body is read: the name that it was sent to, the page that sent it, who asks, how
/// often, and whether the route is for them. Thread-safe.
class door {
public:
  /// Keys and sessions that were not known, which one address may send in a minute before it is told to wait. Known
  /// ones always pass: secrets are too long to be guessed, and a bad client must not lock out who shares its address.
  static constexpr uint32_t failures_per_minute = 10;

  door(const auth_options& options, bridge& gateway);

  struct admission {
    caller who;
    std::optional<response> answer; ///< the refusal, or all that a preflight wants to know
    std::string headers;            ///< that whatever is answered has
  };

  admission admit(const visitor& x, needs needed);

  /// The same for who is let in without a question: a program, no page, that is neither counted nor refused. Nothing
  /// for all others: ask `admit`. Never waits.
  std::optional<admission> admit_at_once(const visitor& x, needs needed);

  /// For a key that comes later than the request, in a message: makes `who` its owner (`secret` empty: none came).
  /// What it returns is why the client may not come in; empty: it may.
  std::string recognize_late(caller& who, std::string_view secret);

  /// Checks again a caller that was admitted earlier: 401 when its key was revoked or has expired, or when the cluster
  /// was closed; 503 when this node cannot confirm that its keys are current. Never waits.
  std::optional<problem> recheck(const caller& who, intent purpose) const;

  /// Counts a further operation within one request or connection against the caller's rate limit. 429 above it.
  std::optional<response> charge(const caller& who);

  /// Adds an answered request to the audit log: those that were refused here, and all that change something unless
  /// `is_traffic` (the work itself, which the tasks tell of).
  void record(const visitor& x, const caller& who, bool is_traffic, int status, std::string_view details = {});

  /// Starts a session for the key with this secret. The cookie to send, or the refusal.
  response sign_in(const caller& who, std::string_view secret);
  response sign_out(const caller& who);

  const audit_log& history() const { return audit_; }

private:
  bool is_trusted(const ip_address& x) const;
  std::string client_address(const visitor& x, bool proxied) const;
  bool keys_are_current() const;
  void find_key(const std::string& hash, caller& who) const;
  void confine(const visitor& x, caller& who) const;
  void recognize_key(const visitor& x, caller& who);
  void recognize_keyless(const visitor& x, bool is_trusted_account, caller& who) const;
  bool trusts_account(const visitor& x) const;
  std::optional<bool> trusts_account_at_once(const visitor& x) const;
  std::optional<response> refuse_host(const visitor& x, bool proxied, const std::string& address);
  std::optional<response> refuse_page(const visitor& x, bool proxied) const;
  std::optional<response> refuse_stranger(const visitor& x, const caller& who);
  std::optional<response> refuse_haste(const caller& who, std::string& headers);
  response refuse_secret(const std::string& address);
  void keep(const audit_log::entry& x);

  const auth_options& options_;
  std::vector<ip_range> proxies_;
  std::vector<std::string> origins_;
  known_hosts hosts_;
  rate_limits requests_;
  rate_limits failures_;
  rate_limits refusals_; // that are written to the audit log
  sessions sessions_;
  audit_log audit_;
  std::atomic<bool> audit_failed_{false};
};

} // namespace overwatch::http
