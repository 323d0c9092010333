#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// `overwatch doctor`: what a person would look at when something is odd.
namespace overwatch::cli::doctor {

enum class grade : uint8_t {
  good,
  note,    ///< nothing is wrong, or nobody could look
  warning, ///< works, and will not for long, or not as it should
  problem
};

std::string name_of(grade x);

/// One thing that was found.
struct finding {
  grade how = grade::good;
  std::string check;   ///< that found it
  std::string message; ///< what is so, and the way out: one sentence without a full stop
};

/// What one check found.
class report {
public:
  explicit report(std::string check) : check_{std::move(check)} {}

  void good(std::string message) { add(grade::good, std::move(message)); }
  void note(std::string message) { add(grade::note, std::move(message)); }
  void warn(std::string message) { add(grade::warning, std::move(message)); }
  void fail(std::string message) { add(grade::problem, std::move(message)); }
  void add(grade how, std::string message) { findings_.push_back({how, check_, std::move(message)}); }

  /// Neither a warning nor a problem so far.
  bool is_well() const;

  const std::vector<finding>& findings() const { return findings_; }

private:
  std::string check_;
  std::vector<finding> findings_;
};

/// `1 task`, `2 tasks`
std::string counted(uint64_t count, const std::string& noun);

/// `[{"check": ..., "grade": ..., "message": ...}, ...]`, and back; nothing when it is something else.
boost::json::value to_json(const std::vector<finding>& findings);
std::optional<std::vector<finding>> findings_in(const boost::json::value& list);

} // namespace overwatch::cli::doctor
