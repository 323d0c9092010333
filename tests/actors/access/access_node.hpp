#pragma once

#include "actors/state/documents/access_setting.hpp"
#include "tests/support/deterministic_node.hpp"

namespace overwatch::test {

/// A node with access keys, on virtual time.
class access_node : public deterministic_node {
protected:
  /// It has the newest format then, which keys need.
  void begin() {
    start();
    advance(std::chrono::seconds{1});
  }

  static access_key key(const std::string& name, char digit = 'a') {
    access_key x;
    x.name = name;
    x.role = access_role::operator_;
    x.hash = std::string(64, digit);
    return x;
  }

  access_key create(const access_key& x, failure* fault = nullptr) {
    return ask<access_key>(gateway_handle, create_access_key_request{x}, fault);
  }

  access_key revoke(const std::string& name, failure* fault = nullptr) {
    return ask<access_key>(gateway_handle, revoke_access_key_request{name, "ann"}, fault);
  }

  access_reply all() { return ask<access_reply>(gateway_handle, access_request{}); }

  void set_mode(access_mode mode) { ask<access_reply>(gateway_handle, set_access_mode_request{mode, "ann"}); }

  /// As a log is that was written before there were keys.
  void forget_mode() {
    propose_request x;
    x.commands.emplace_back(setting_command{std::string{access_setting}, {}});
    ask<propose_reply>(links.scheduler, x);
  }
};

} // namespace overwatch::test
