#include "runtime/importers/crontab/crontab.hpp"

#include "actors/automation/cron.hpp"
#include "config/settings/loader.hpp"
#include "runtime/importers/crontab/crontab_files.hpp"
#include "runtime/cli/render/json_fields.hpp"
#include "tests/support/written_file.hpp"

#include <gmock/gmock.h>

#include <bitset>
#include <ctime>
#include <random>
#include <set>

namespace overwatch::cli {

namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

crontab_entry only_entry(const std::string& text, bool has_users = false) {
  auto parsed = parse_crontab(text, has_users);
  EXPECT_EQ(parsed.entries.size(), 1U) << text;
  return parsed.entries.empty() ? crontab_entry{} : parsed.entries.front();
}

std::vector<std::string> remark_lines(const std::vector<crontab_remark>& remarks) {
  std::vector<std::string> result;
  for (const auto& x : remarks)
    result.push_back(std::to_string(x.line) + ": " + x.message);
  return result;
}

crontab_files convert_for_ann(const std::string& text, bool has_users = false, const std::string& node_user = "ann") {
  crontab_target target;
  target.name = "tab";
  target.owner = "ann";
  target.node_user = node_user;
  target.time_zone = "Europe/Berlin";
  target.smtp_url = "smtp://localhost:25";
  target.environment = {{"FROM_PAM", "1"}, {"PATH", "/from/pam"}};
  target.find_home = [](const std::string& user) {
    return user == "ghost" ? std::nullopt : std::optional{"/home/" + user};
  };
  target.is_directory = [](const std::string& path) { return path != "/home/nobody"; };
  target.is_time_zone = [](const std::string& name) { return static_cast<bool>(time_zone::find(name)); };
  return convert_crontab(parse_crontab(text, has_users), target);
}

settings load_converted(const crontab_files& files) {
  const support::written_file file{files.config};
  auto loaded = load_settings(file.path(), {}, {{"node.config-dir", "/nonexistent"}});
  for (const auto& problem : loaded.problems)
    ADD_FAILURE() << problem.to_string() << '\n' << files.config;
  return loaded.values;
}

class crontab_generator {
public:
  crontab_generator() : seed_{static_cast<unsigned>(testing::UnitTest::GetInstance()->random_seed())}, random_{seed_} {}

  std::string replay() const { return "--gtest_random_seed=" + std::to_string(seed_); }

  unsigned between(unsigned low, unsigned high) { return std::uniform_int_distribution{low, high}(random_); }

  /// A valid time field. Sets its values in `values`.
  std::string field(unsigned low, unsigned high, std::bitset<64>& values) {
    std::string text;
    for (auto count = between(1, 2); count > 0; --count) {
      const auto form = between(0, 2); // *, a range, a value
      const auto first = form == 0 ? low : between(low, high);
      const auto last = form == 0 ? high : between(first, form == 1 ? high : first);
      const auto step = form == 2 || between(0, 1) == 0 ? 1 : between(1, high + 3);
      text += text.empty() ? "" : ",";
      text += form == 0 ? "*" : std::string(between(0, 1), '0') + std::to_string(first);
      text += form == 1 ? '-' + std::to_string(last) : "";
      text += step > 1 ? '/' + std::to_string(step) : "";
      for (auto i = first; i <= last; i += step)
        values.set(i);
    }
    return text;
  }

  std::string noise() {
    static const std::vector<std::string> parts{"* ", "* * * * * ", "@daily ", "0 ", "A=",  "_b = ", "HOME=", "\"", "'",
                                                "\\", "%",          "#",       ";",  "{",   "}",     " ",     "\t", "~",
                                                "-",  "/",          ",",       "x",  "5s ", "ä",     "$",     "="};
    std::string text;
    for (auto count = between(0, 8); count > 0; --count)
      text += parts[between(0, static_cast<unsigned>(parts.size()) - 1)];
    return text;
  }

private:
  unsigned seed_;
  std::mt19937 random_;
};

// The first minute after `after` at which cron runs a line, in UTC; 0 if there is none in 30 years.
std::time_t next_cron_run(const std::array<std::bitset<64>, 5>& values, bool needs_both_days, std::time_t after) {
  constexpr std::time_t day = 86'400;
  for (auto midnight = after / day * day; midnight < after + 30 * 366 * day; midnight += day) {
    std::tm date{};
    gmtime_r(&midnight, &date);
    const bool by_day = values[2][static_cast<size_t>(date.tm_mday)];
    const bool by_weekday = values[4][static_cast<size_t>(date.tm_wday)] || (date.tm_wday == 0 && values[4][7]);
    if (!values[3][static_cast<size_t>(date.tm_mon) + 1] ||
        !(needs_both_days ? by_day && by_weekday : by_day || by_weekday))
      continue;
    for (size_t minute = 0; minute < 24 * 60; ++minute)
      if (const auto time = midnight + static_cast<std::time_t>(minute) * 60;
          time > after && values[0][minute % 60] && values[1][minute / 60])
        return time;
  }
  return 0;
}

} // namespace

TEST(CrontabTest, VariablesAreLiteralAndApplyToLaterLines) {
  const auto parsed = parse_crontab("A = b c  \n B=\" x \"\nC='q' \nD=$HOME/x # c\nE=a\"b\"\nF=\n'G H'=1\n"
                                    "@daily one\nA=2\n@daily two",
                                    false);
  ASSERT_EQ(parsed.entries.size(), 2U);
  std::vector<std::string> variables;
  for (const auto& [name, variable] : parsed.entries[0].variables)
    variables.push_back(name + '=' + variable.value);
  EXPECT_THAT(variables, ElementsAre("A=b c", "B= x ", "C=q", "D=$HOME/x # c", "E=a\"b\"", "F=", "G H=1"));
  EXPECT_EQ(parsed.entries[1].variables.at("A").value, "2");
  EXPECT_THAT(remark_lines(parsed.notes), ElementsAre(HasSubstr("4: the # and the text after it")));
}

// The expected values are what Debian's cron 3.0pl1-162 passed to the shell.
TEST(CrontabTest, PercentSignsAndBackslashesAreReadAsCronReadsThem) {
  const auto with_input = only_entry(R"(* * * * * cat > out%a%b\%c\\%d\e)");
  EXPECT_EQ(with_input.command, "cat > out");
  EXPECT_EQ(with_input.input, "a\nb%c\\%d\\e\n");
  const auto without = only_entry(R"(* * * * * printf '\%s|' 'a\\b' 'c\d' 'e\\\%f' # x)");
  EXPECT_EQ(without.command, R"(printf '%s|' 'a\b' 'c\d' 'e\%f' # x)");
  EXPECT_EQ(without.input, "");
}

TEST(CrontabTest, SystemLinesHaveAUserAndCronieOptionsAreAccepted) {
  const auto entry = only_entry("-17 *\t* * *\twww-data\t-n A=1 run | tee x", true);
  EXPECT_EQ(entry.cron, "17 * * * *");
  EXPECT_EQ(entry.user, "www-data");
  EXPECT_EQ(entry.command, "A=1 run | tee x");
  EXPECT_EQ(only_entry("@reboot root x", true).cron, "@reboot");
  EXPECT_THAT(only_entry("10~12 4 * * * x").cron, testing::MatchesRegex("1[012] 4 \\* \\* \\*"));
}

TEST(CrontabTest, TimesKeepTheirSpellingUnlessItsMeaningDiffers) {
  for (const auto& [times, expected] : std::vector<std::pair<std::string, std::string>>{
         {"05 9-17/2 1,15 JAN-Mar Mon-Fri", "5 9-17/2 1,15 jan-mar mon-fri"},
         {"*/90 * */40 * fri-sun", "0 * */31 * fri-sun"},
         {"30 1-3 * * *", "30 1,2,3 * * *"},      // once each, also across a clock change
         {"*/15 2,5 * * *", "*/15 2-2,5 * * *"}}) // follows the clock
    EXPECT_EQ(only_entry(times + " x").cron, expected);
}

TEST(CrontabTest, EachBadLineIsNamedWithItsReason) {
  for (const auto& [line, reason] : std::vector<std::pair<std::string, std::string>>{
         {"60 * * * * x", "minute \"60\": expected numbers from 0 to 59"},
         {"0 22-2 * * * x", "runs backwards"},
         {"5/10 * * * * x", "such as 5-59/10"},
         {"*/0 * * * * x", "a step must be at least 1"},
         {"1,,2 * * * * x", "minute"},
         {"0 0 L * * x", "day of month"},
         {"0 0 * * 5#2 x", "day of week"},
         {"0 0 * * monday x", "three-letter names"},
         {"0 0 31 2 * x", "never runs"},
         {"* * * * * * x", "more than five"},
         {"* * * *", "five time fields"},
         {"* * * * *", "command is missing"},
         {"0\u00A00 * * * x y", "no-break space"},
         {"@daily\u00A0x", "no-break space"},
         {"MAILTO\u00A0ann", "no-break space"},
         {"@DAILY x", "unknown nickname"},
         {"@daily x \\", "does not continue"},
         {"export A=secret", "no `export`"},
         {"A=\"secret", "not closed"},
         {"A=\"secret\" # c", "after its closing quote"}}) {
    const auto parsed = parse_crontab("# café\n" + line + "\n@daily good\n", false);
    EXPECT_THAT(remark_lines(parsed.errors),
                ElementsAre(testing::AllOf(testing::StartsWith("2: "), HasSubstr(reason), Not(HasSubstr("secret")))));
    EXPECT_EQ(parsed.entries.size(), 1U) << line;
  }
}

TEST(CrontabTest, NoBreakSpaceAfterTheTimesIsNamed) {
  const auto parsed = parse_crontab("@daily root\u00A0backup\n@daily root backup\u00A0--all\n# a\u00A0b\n", true);
  EXPECT_THAT(remark_lines(parsed.errors), ElementsAre(HasSubstr("1: the line has a no-break space")));
  EXPECT_THAT(remark_lines(parsed.notes), ElementsAre(HasSubstr("2: the line has a no-break space")));
  EXPECT_EQ(parsed.entries.size(), 1U);
}

TEST(CrontabTest, CommandsGetTheEnvironmentOfCron) {
  const auto values = load_converted(convert_for_ann("@daily cd /srv && nice -n 5 python3 report.py%in\n"
                                                     "SHELL=/bin/bash\nHOME=/srv\nLOGNAME=x\nOVERWATCH_URL=u\n"
                                                     "@daily /opt/report.sh\n"));
  const auto& first = values.commands.at("tab-report");
  EXPECT_THAT(first.argv, ElementsAre("/bin/sh", "-c", "cd /srv && nice -n 5 python3 report.py"));
  EXPECT_EQ(first.environment, (std::map<std::string, std::string>{{"FROM_PAM", "1"},
                                                                   {"HOME", "/home/ann"},
                                                                   {"LANG", "C"},
                                                                   {"LOGNAME", "ann"},
                                                                   {"PATH", "/usr/bin:/bin"},
                                                                   {"SHELL", "/bin/sh"},
                                                                   {"USER", "ann"}}));
  EXPECT_EQ(first.directory, "/home/ann");
  EXPECT_EQ(first.input_text, "in\n");
  EXPECT_EQ(first.user, "");
  const auto& second = values.commands.at("tab-report-2");
  EXPECT_THAT(second.argv, ElementsAre("/usr/bin/env", "--", "OVERWATCH_URL=u", "/bin/bash", "-c", "/opt/report.sh"));
  EXPECT_EQ(second.directory, "/srv");
  EXPECT_EQ(second.environment.at("LOGNAME"), "ann");
}

TEST(CrontabTest, OnlyARootNodeTakesOtherUsersLines) {
  const std::string text = "@daily ann a\n@daily nobody b\n@daily ghost c\n";
  EXPECT_THAT(remark_lines(convert_for_ann(text, true).errors),
              ElementsAre(HasSubstr("2: it runs as nobody"), HasSubstr("3: there is no user")));
  const auto values = load_converted(convert_for_ann(text, true, "root"));
  EXPECT_EQ(values.commands.at("tab-a").user, "ann");
  EXPECT_EQ(values.commands.at("tab-b").directory, "/");
}

TEST(CrontabTest, MailtoAndCronTzApplyToTheLinesBelowThem) {
  const auto files = convert_for_ann("@daily a\nMAILTO=ops@example.org, ann\nCRON_TZ=Asia/Tokyo\n@daily b\n@daily c\n"
                                     "MAILTO=\"\"\nCRON_TZ=\"\"\n@daily d\nCRON_TZ=Mars\n@daily e\n");
  std::vector<std::string> seen;
  for (const auto& x : files.schedules)
    seen.push_back(text_of(x, "time_zone") + ' ' + text_of(*find_field(x, "task"), "tags"));
  EXPECT_THAT(seen, ElementsAre("Europe/Berlin ", R"(Asia/Tokyo ["tab-mail"])", R"(Asia/Tokyo ["tab-mail"])",
                                R"(Europe/Berlin ["no-alert"])"));
  EXPECT_THAT(files.config, testing::EndsWith(R"(receivers {
  tab-mail {
    kind = "email"
    url = "smtp://localhost:25"
    to = ["ops@example.org", "ann@localhost"]
    encryption = "none"
    tags = ["tab-mail"]
  }
}
)"));
  EXPECT_THAT(remark_lines(files.errors), ElementsAre(HasSubstr("10: CRON_TZ \"Mars\" in line 9")));
}

TEST(CrontabTest, RandomTimesRunWhenCronWouldRunThem) {
  crontab_generator generator;
  SCOPED_TRACE(generator.replay());
  const auto utc = *time_zone::find("UTC");
  for (int round = 0; round < 1000; ++round) {
    std::array<std::bitset<64>, 5> values;
    const std::array<std::string, 5> fields{generator.field(0, 59, values[0]), generator.field(0, 23, values[1]),
                                            generator.field(1, 31, values[2]), generator.field(1, 12, values[3]),
                                            generator.field(0, 7, values[4])};
    std::string line;
    for (const auto& field : fields)
      line += field + (generator.between(0, 1) == 0 ? " " : " \t");
    const bool needs_both_days = fields[2].front() == '*' || fields[4].front() == '*';
    const auto parsed = parse_crontab(line + "x", false);
    std::time_t time = generator.between(1'700'000'000, 1'900'000'000);
    ASSERT_EQ(parsed.entries.empty(), next_cron_run(values, needs_both_days, time) == 0) << line;
    if (parsed.entries.empty())
      continue;
    const auto schedule = cron_schedule::parse(parsed.entries[0].cron);
    ASSERT_TRUE(schedule) << line << "became " << parsed.entries[0].cron;
    for (int run = 0; run < 10 && time < 1'900'000'000; ++run) {
      const auto next = schedule->next(timestamp{std::chrono::seconds{time}}, utc);
      time = next_cron_run(values, needs_both_days, time);
      ASSERT_TRUE(next == timestamp{std::chrono::seconds{time}}) << line << "became " << parsed.entries[0].cron;
      time += generator.between(0, 1) * generator.between(0, 1'000'000);
    }
  }
}

TEST(CrontabTest, RandomLinesAreConvertedExactlyOrNamed) {
  crontab_generator generator;
  SCOPED_TRACE(generator.replay());
  size_t converted = 0;
  for (int round = 0; round < 100; ++round) {
    std::string text;
    std::set<unsigned> unaccounted; // lines that are neither blank, a comment nor a possible variable
    for (unsigned number = 1; number <= 20; ++number) {
      const auto line = (generator.between(0, 2) == 0 ? "@hourly " : "") + generator.noise();
      const auto first = line.find_first_not_of(" \t");
      if (first != std::string::npos && line[first] != '#' && !line.contains('='))
        unaccounted.insert(number);
      text += line + '\n';
    }
    const auto entries = parse_crontab(text, false).entries;
    const auto files = convert_for_ann(text);
    const auto values = load_converted(files);
    ASSERT_EQ(files.converted.size(), entries.size()) << text;
    for (size_t i = 0; i < entries.size(); ++i, ++converted) {
      const auto& command = values.commands.at(files.converted[i].name);
      EXPECT_EQ(command.argv.back(), entries[i].command);
      EXPECT_EQ(command.input_text, entries[i].input);
      EXPECT_TRUE(cron_schedule::parse(entries[i].cron)) << entries[i].cron;
      unaccounted.erase(entries[i].line);
    }
    for (const auto& error : files.errors)
      unaccounted.erase(error.line);
    ASSERT_THAT(unaccounted, IsEmpty()) << text;
  }
  EXPECT_GT(converted, 100U);
}

} // namespace overwatch::cli
