#include "http/auth/door_caller.hpp"

namespace overwatch::http {

std::string_view name_of(needs x) {
  switch (x) {
  case needs::nothing:
    return "";
  case needs::any_role:
    return "any";
  case needs::viewer:
    return overwatch::name_of(access_role::viewer);
  case needs::worker:
    return overwatch::name_of(access_role::worker);
  case needs::task_operator:
  case needs::operator_:
    return overwatch::name_of(access_role::operator_);
  case needs::admin:
    return overwatch::name_of(access_role::admin);
  }
  return "";
}

bool permits(access_role has, needs needed) {
  switch (needed) {
  case needs::nothing:
  case needs::any_role:
    return true;
  case needs::viewer:
    return overwatch::permits(has, access_role::viewer);
  case needs::worker:
    return overwatch::permits(has, access_role::worker);
  case needs::task_operator:
  case needs::operator_:
    return overwatch::permits(has, access_role::operator_);
  case needs::admin:
    return has == access_role::admin;
  }
  return false;
}

std::string signed_reason(const caller& x, std::string reason) {
  if (!x.key)
    return reason;
  return reason.empty() ? "by " + x.key->name : reason + " (by " + x.key->name + ')';
}

} // namespace overwatch::http
