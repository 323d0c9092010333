#include "http/routes.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

/// What a row of the route table can forget. What the routes return is checked by responses.mjs.
namespace overwatch::http {

TEST(DescriptionTest, EveryRouteHasANameATagAndAResponse) {
  std::set<std::string_view> ids;
  for (const auto& row : all_routes()) {
    const auto& x = row.described;
    EXPECT_TRUE(!x.id.empty() && ids.insert(x.id).second) << row.method << ' ' << row.pattern;
    EXPECT_FALSE(x.tag.empty() || x.summary.empty()) << x.id;
    EXPECT_TRUE(!x.messages.empty() && x.messages.back().status != 0) << x.id;
  }
}

TEST(DescriptionTest, EveryPlaceholderIsDescribedOnce) {
  const auto document = json::parse(openapi_document());
  for (const auto& path : document.at("paths").as_object()) {
    const std::string pattern{path.key()};
    std::multiset<std::string> placeholders;
    for (auto open = pattern.find('{'); open != std::string::npos; open = pattern.find('{', open + 1))
      placeholders.insert(pattern.substr(open + 1, pattern.find('}', open) - open - 1));
    std::multiset<std::string> described;
    if (const auto* parameters = member_of(&path.value(), "parameters"))
      for (const auto& parameter : parameters->as_array())
        described.insert(text_in(parameter, "name"));
    EXPECT_THAT(described, testing::ContainerEq(placeholders)) << pattern;
  }
}

TEST(DescriptionTest, HasTheVersionOfTheProgram) {
  EXPECT_EQ(text_in(json::parse(openapi_document()).at("info"), "version"), OVERWATCH_VERSION);
}

} // namespace overwatch::http
