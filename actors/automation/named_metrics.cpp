#include "actors/automation/named_metrics.hpp"

namespace overwatch {

std::set<std::string> named_metrics(const rule_definition& x) {
  std::set<std::string> result;
  for (const auto chunk : {std::string_view{x.condition}, std::string_view{x.make}})
    for (size_t begin = 0; begin < chunk.size(); ++begin) {
      auto quote = chunk[begin];
      if (quote != '"' && quote != '\'')
        continue;
      auto end = chunk.find(quote, begin + 1);
      if (end == std::string_view::npos)
        continue; // an apostrophe in a comment
      auto text = chunk.substr(begin + 1, end - begin - 1);
      if (text.find('\n') != std::string_view::npos)
        continue; // likewise
      if (is_resource_metric(text))
        result.emplace(text);
      begin = end;
    }
  return result;
}

} // namespace overwatch
