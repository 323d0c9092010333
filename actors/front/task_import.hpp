#pragma once

#include "actors/front/task_intake.hpp"

namespace overwatch {

/// Takes tasks of another system for the partition of a gateway: checks them, and makes of what is said of each what
/// may be stored.
class task_import {
public:
  task_import(gateway_context& gateway, task_intake& intake) : gateway_{gateway}, intake_{intake} {}

  answer<import_reply> import(import_request x);

private:
  failure check(const imported_task& x) const;

  gateway_context& gateway_;
  task_intake& intake_;
};

} // namespace overwatch
