#pragma once

#include "runtime/cli/commands/doctor/report.hpp"
#include "runtime/cli/commands/doctor/subject.hpp"

#include <array>

namespace overwatch::cli::doctor {

/// What a check needs.
enum class sight : uint8_t {
  answers, ///< what the node says; works from everywhere
  machine, ///< the node's
  owner    ///< likewise, with the rights of who runs the node
};

struct check {
  const char* name;
  sight needs;
  void (*look)(const subject& x, report& out);
};

void check_node(const subject& x, report& out);
void check_actors(const subject& x, report& out); ///< a part of `check_node`
void check_configuration(const subject& x, report& out);
void check_ports(const subject& x, report& out);
void check_data(const subject& x, report& out);
void check_disk(const subject& x, report& out);
void check_clock(const subject& x, report& out);
void check_limits(const subject& x, report& out);
void check_certificates(const subject& x, report& out);
void check_secrets(const subject& x, report& out);
void check_cluster(const subject& x, report& out);
void check_work(const subject& x, report& out);

/// In the order in which they are shown.
inline constexpr std::array checks{
  check{"node", sight::answers, check_node},     check{"configuration", sight::owner, check_configuration},
  check{"ports", sight::machine, check_ports},   check{"data", sight::owner, check_data},
  check{"disk", sight::owner, check_disk},       check{"clock", sight::answers, check_clock},
  check{"limits", sight::machine, check_limits}, check{"certificates", sight::owner, check_certificates},
  check{"secrets", sight::owner, check_secrets}, check{"cluster", sight::answers, check_cluster},
  check{"work", sight::answers, check_work},
};

} // namespace overwatch::cli::doctor
