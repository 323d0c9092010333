#include "config/text/csv.hpp"

#include <gtest/gtest.h>

#include <string_view>

namespace overwatch {

namespace {

struct csv_case {
  std::string_view input;
  std::string_view text;
  bool quoted;
  csv_end end;
  std::string_view rest;
};

void expect_csv_cell(const csv_case& x, char separator = ',', csv_quotes quotes = csv_quotes::enclose) {
  SCOPED_TRACE(x.input);
  size_t at = 0;
  csv_cell cell;
  const auto next = [&] { return at < x.input.size() ? static_cast<unsigned char>(x.input[at++]) : -1; };
  EXPECT_EQ(read_csv_cell(next, separator, quotes, cell), x.end);
  EXPECT_EQ(cell.text, x.text);
  EXPECT_EQ(cell.quoted, x.quoted);
  EXPECT_EQ(x.input.substr(at), x.rest);
}

} // namespace

TEST(CsvTest, ACellWithoutQuotesIsTakenAsItIs) {
  expect_csv_cell({"a,b", "a", false, csv_end::separator, "b"});
  expect_csv_cell({"  ä\t ,b", "  ä\t ", false, csv_end::separator, "b"});
  expect_csv_cell({"5\" disk\r\nb", "5\" disk", false, csv_end::row, "\nb"});
  expect_csv_cell({" \nb", " ", false, csv_end::row, "b"});
  expect_csv_cell({" ", " ", false, csv_end::row, ""});
  expect_csv_cell({"a,b\tc", "a,b", false, csv_end::separator, "c"}, '\t');
}

TEST(CsvTest, NullDiffersFromAnEmptyString) {
  expect_csv_cell({",b", "", false, csv_end::separator, "b"});
  expect_csv_cell({"\t\tb", "", false, csv_end::separator, "\tb"}, '\t');
  expect_csv_cell({"\nb", "", false, csv_end::row, "b"});
  expect_csv_cell({"", "", false, csv_end::row, ""});
  expect_csv_cell({"\"\",b", "", true, csv_end::separator, "b"});
  expect_csv_cell({"\"\"", "", true, csv_end::row, ""});
}

TEST(CsvTest, QuotesEncloseSeparatorsAndLineEndings) {
  expect_csv_cell({" \" a,\"\"\r\n \" ,b", " a,\"\r\n ", true, csv_end::separator, "b"});
  expect_csv_cell({"\"a\"  ", "a", true, csv_end::row, ""});
}

TEST(CsvTest, MalformedQuotesDoNotSwallowLaterRows) {
  expect_csv_cell({"\"a\" bc,d\ne", "ab", true, csv_end::text_after_quote, "c,d\ne"});
  expect_csv_cell({"\"a,b\nc", "", true, csv_end::unclosed_quote, ""});
  expect_csv_cell({"\"a\" \"b,c", "\"a\" \"b", false, csv_end::separator, "c"}, ',', csv_quotes::literal);
}

} // namespace overwatch
