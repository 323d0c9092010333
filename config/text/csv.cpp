#include "config/text/csv.hpp"

#include <csv.h>

#include <memory>
#include <new>
#include <optional>

namespace overwatch {

namespace {

constexpr size_t csv_growth_bytes = 4096; // of libcsv's buffer

struct csv_events {
  std::string field;
  std::optional<csv_end> end;
};

void on_csv_field(void* text, size_t size, void* events) {
  *static_cast<csv_events*>(events) = {{static_cast<const char*>(text), size}, csv_end::separator};
}

void on_csv_row(int /*terminator*/, void* events) { static_cast<csv_events*>(events)->end = csv_end::row; }

} // namespace

csv_end read_csv_cell(const std::function<int()>& next, char separator, csv_quotes quotes, csv_cell& cell) {
  csv_parser parser{};
  csv_init(&parser, CSV_REPALL_NL);
  const std::unique_ptr<csv_parser, decltype(&csv_free)> owner{&parser, csv_free};
  csv_set_blk_size(&parser, csv_growth_bytes);
  csv_set_delim(&parser, static_cast<unsigned char>(separator));
  csv_set_quote(&parser, quotes == csv_quotes::enclose ? CSV_QUOTE : 0);
  csv_set_space_func(&parser, [](unsigned char c) { return c == ' ' ? 1 : 0; });

  csv_events events;
  std::string unquoted; // libcsv would trim it
  while (!events.end) {
    const int c = next();
    const auto byte = static_cast<char>(c);
    if (c >= 0 && csv_parse(&parser, &byte, 1, on_csv_field, on_csv_row, &events) == 1) {
      if (parser.quoted != 0) { // if it were not strict, a stray quote would swallow the following rows
        cell.quoted = true;
        csv_set_opts(&parser, CSV_STRICT | CSV_STRICT_FINI);
      } else if (!events.end) {
        unquoted += byte;
      }
      continue;
    }
    if (csv_error(&parser) > CSV_EPARSE)
      throw std::bad_alloc{};
    if (csv_fini(&parser, on_csv_field, nullptr, &events) != 0)
      return csv_end::unclosed_quote;
    if (c >= 0)
      events.field += byte;
    events.end = c >= 0 ? csv_end::text_after_quote : csv_end::row;
  }
  cell.text += cell.quoted && quotes == csv_quotes::enclose ? events.field : unquoted;
  return *events.end;
}

} // namespace overwatch
