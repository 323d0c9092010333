#include "config/settings/loader.hpp"
#include "config/settings/options.hpp"
#include "tests/support/file_content.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <sstream>

using namespace overwatch;

namespace {

std::string sample() { return support::file_content(SAMPLE_CONFIG); }

} // namespace

TEST(OptionsTest, EveryNameIsThereOnce) {
  std::set<std::string> seen;
  for (auto& one : options()) {
    EXPECT_TRUE(seen.insert(std::string{one.name}).second) << one.name;
    EXPECT_TRUE(seen.insert(flag_name(one)).second) << flag_name(one);
    EXPECT_TRUE(seen.insert(environment_name(one)).second) << environment_name(one);
    EXPECT_FALSE(one.meaning.empty());
    EXPECT_EQ(one.name.find('_'), std::string::npos) << one.name;
  }
}

TEST(OptionsTest, EveryOptionHasAFieldOfItsOwn) {
  settings values;
  std::set<void*> places;
  for (auto& one : options())
    EXPECT_TRUE(places.insert(std::visit([](auto* place) -> void* { return place; }, one.field(values))).second)
      << one.name;
}

TEST(OptionsTest, EveryDefaultIsAllowed) {
  for (auto& one : options()) {
    settings values;
    EXPECT_EQ(set_option(one, values, default_text(one)), "") << one.name;
    EXPECT_EQ(option_text(one, values), default_text(one)) << one.name;
  }
}

TEST(OptionsTest, TheReferenceNamesEveryOption) {
  auto reference = options_reference();
  for (auto& one : options()) {
    auto key = one.name.substr(one.name.find('.') + 1);
    EXPECT_NE(reference.find("| `" + std::string{key} + "` |"), std::string::npos) << one.name;
    EXPECT_NE(reference.find(one.rules.secret ? environment_name(one) : flag_name(one)), std::string::npos) << one.name;
  }
  for (auto& one : command_options())
    EXPECT_NE(reference.find("| `" + std::string{one.name} + "` |"), std::string::npos) << one.name;
}

TEST(OptionsTest, RestartOnlyAreThoseThatAreNotLive) {
  auto names = restart_only_options();
  std::set<std::string> restart{names.begin(), names.end()};
  EXPECT_EQ(restart.count("http.port"), 1u);
  EXPECT_EQ(restart.count("tasks.max-concurrent-tasks"), 0u);
  EXPECT_EQ(restart.count("log.level"), 0u);
}

TEST(OptionsTest, TextsOfARepeatedFlagAreJoined) {
  auto values_of = [](const char* name, const std::vector<std::string>& texts) {
    settings values;
    const auto& which = *find_option(name);
    EXPECT_EQ(set_option(which, values, joined_texts(which, texts)), "");
    return option_text(which, values);
  };
  EXPECT_EQ(values_of("backup.roots", {"/a", "/b"}), "/a,/b");
  EXPECT_EQ(values_of("backup.roots", {"/a,b", "[\"/c\"]"}), "[\"/a,b\", \"/c\"]");
  EXPECT_EQ(values_of("node.labels", {"a=1", "b=2"}), "a=1,b=2");
  EXPECT_EQ(joined_texts(*find_option("tasks.slots"), {"a=1", "b=x"}), "b=x") << "the one that is wrong";
  EXPECT_EQ(joined_texts(*find_option("tasks.slots"), {"a=1,b=1", "a=2"}), "a=2,b=1");
}

TEST(OptionsTest, TheSampleFileLoadsAndChangesNoDefault) {
  auto result = load_settings(SAMPLE_CONFIG, {}, {});
  for (auto& problem : result.problems)
    ADD_FAILURE() << problem.to_string();
  for (auto& one : options()) {
    if (one.name != "node.data-dir" && one.name != "node.config-dir") { // the loader fills in an empty one
      EXPECT_EQ(option_text(one, result.values), default_text(one)) << one.name;
    }
    EXPECT_NE(result.sources[std::string{one.name}], "default") << one.name << " is missing in the sample";
  }
  EXPECT_EQ(result.values.commands.count("hello"), 1u);
  EXPECT_EQ(result.values.commands.count("disk_report"), 1u);
}

TEST(OptionsTest, TheSampleFileSaysWhatEachOptionMeans) {
  auto text = sample();
  text.erase(std::remove(text.begin(), text.end(), ';'), text.end());
  std::stringstream words{text};
  std::string joined;
  for (std::string word; words >> word;)
    joined += word + " ";
  for (auto& one : options()) {
    std::string meaning{one.meaning.substr(1)};
    meaning.erase(std::remove(meaning.begin(), meaning.end(), ';'), meaning.end());
    EXPECT_NE(joined.find(meaning), std::string::npos) << one.name;
  }
}

TEST(OptionsTest, TheManualHasTheReferenceAsItIs) {
  auto page = support::file_content(REFERENCE);
  std::string begin = "<!-- options:begin -->\n";
  auto first = page.find(begin);
  auto last = page.find("<!-- options:end -->");
  ASSERT_NE(first, std::string::npos);
  ASSERT_NE(last, std::string::npos);
  first += begin.size();
  EXPECT_EQ(page.substr(first, last - first), options_reference())
    << "put the output of `overwatch config reference` between the markers of docs/configuration.md";
}
