#include "messages/fields/field.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <print>

namespace overwatch::fields {

namespace {

bool are_equal_values(const value_access& access, const any_table* parts, const void* x, const void* y) {
  if (access.type == value_type::map)
    return *static_cast<const text_map*>(x) == *static_cast<const text_map*>(y);
  if (access.type == value_type::object)
    return std::ranges::all_of(parts->rows,
                               [&](const row& part) { return part.has_equal(part.member.in(x), part.member.in(y)); });
  if (access.type == value_type::list) {
    auto is_equal = access.size(x) == access.size(y);
    for (size_t i = 0; is_equal && i < access.size(x); ++i)
      is_equal = are_equal_values(*access.entries, parts, access.entry(x, i), access.entry(y, i));
    return is_equal;
  }
  const auto a = access.get(x);
  const auto b = access.get(y);
  return a.is_set == b.is_set && a.integer == b.integer && a.number == b.number && a.text == b.text && a.id == b.id;
}

} // namespace

row& row::between(double low, double high) {
  min = low;
  max = high;
  return *this;
}

row& row::between(milliseconds low, milliseconds high) {
  return between(static_cast<double>(low.count()), static_cast<double>(high.count()));
}

row& row::entries(size_t low, size_t high) {
  min_entries = low;
  max_entries = high;
  return *this;
}

row& row::spelled_as(notation x) {
  spelling = x;
  return *this;
}

row& row::of(const any_table& x) {
  parts = &x;
  return *this;
}

row& row::known_in_cpp_as(std::string_view x) {
  cpp_name = x;
  return *this;
}

row& row::with(unsigned more) {
  traits |= more;
  return *this;
}

size_t row::min_bytes() const { return static_cast<size_t>(std::max(min, 0.0)); }
size_t row::max_bytes() const { return static_cast<size_t>(std::min<double>(max, UINT32_MAX)); }

bool row::has_equal(const void* x, const void* y) const { return are_equal_values(*access, parts, x, y); }

bool row::is_absent(const void* x) const {
  if (access->type != value_type::object)
    return has_equal(x, usual);
  const auto& first = parts->rows.front();
  const auto decides = first.is(trait::required) || first.access->type == value_type::task;
  return decides ? first.is_absent(first.member.in(x)) : has_equal(x, usual);
}

any_table::any_table(std::string_view table_name, std::vector<row> all, const void* defaults,
                     const std::type_info& owner)
  : name{table_name}, rows{std::move(all)} {
  for (auto& x : rows) {
    if (*x.member.owner != owner) {
      std::println(stderr, "the field {} is in the table of another type", x.name);
      std::abort();
    }
    x.usual = x.member.in(defaults);
  }
}

const row* any_table::find(std::string_view field) const {
  const auto found = std::ranges::find_if(rows, [&](const row& x) { return x.name == field; });
  return found == rows.end() ? nullptr : &*found;
}

bool any_table::applies(const row& x, const void* owner) const {
  if (!x.kind)
    return true;
  const auto& kind = *find("kind");
  return kind.access->get(kind.member.in(owner)).integer == *x.kind;
}

faults any_table::broken_rules(const void* owner) const {
  faults out;
  if (rules)
    rules(owner, out);
  return out;
}

std::string any_table::why_not_applicable(const row& x) const {
  const auto kind = find("kind")->choices.at(static_cast<size_t>(x.kind.value_or(0)));
  return "only " + std::string{name} + "s of kind " + std::string{kind} +
         " have this field; omit it or change the kind";
}

} // namespace overwatch::fields
