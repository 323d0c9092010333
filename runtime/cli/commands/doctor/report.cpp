#include "runtime/cli/commands/doctor/report.hpp"

#include "runtime/cli/render/json_fields.hpp"
#include "runtime/cli/render/text.hpp"

#include <boost/json.hpp>

#include <algorithm>
#include <array>

namespace overwatch::cli::doctor {

namespace {

constexpr std::array grade_names{"good", "note", "warning", "problem"};

} // namespace

std::string name_of(grade x) { return grade_names[static_cast<size_t>(x)]; }

bool report::is_well() const {
  return std::all_of(findings_.begin(), findings_.end(), [](const auto& x) { return x.how < grade::warning; });
}

std::string counted(uint64_t count, const std::string& noun) {
  return format_count(count) + ' ' + noun + (count == 1 ? "" : "s");
}

boost::json::value to_json(const std::vector<finding>& findings) {
  boost::json::array result;
  for (const auto& x : findings)
    result.push_back(boost::json::object{{"check", x.check}, {"grade", name_of(x.how)}, {"message", x.message}});
  return result;
}

std::optional<std::vector<finding>> findings_in(const boost::json::value& list) {
  if (!list.is_array())
    return std::nullopt;
  std::vector<finding> result;
  for (const auto& x : list.get_array()) {
    const auto found = std::find(grade_names.begin(), grade_names.end(), text_of(x, "grade"));
    if (found == grade_names.end())
      return std::nullopt;
    result.push_back({static_cast<grade>(found - grade_names.begin()), text_of(x, "check"), text_of(x, "message")});
  }
  return result;
}

} // namespace overwatch::cli::doctor
