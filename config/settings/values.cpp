#include "config/settings/values.hpp"

#include "config/text/duration_text.hpp"
#include "config/text/address.hpp"
#include "config/text/number.hpp"
#include "config/text/strings.hpp"
#include "config/text/text_file.hpp"
#include "config/settings/value_lists.hpp"

#include <algorithm>
#include <numeric>

namespace overwatch {

namespace {

using std::chrono::seconds;

constexpr size_t task_type_bytes = 64;
constexpr std::string_view task_type_rule = "1 to 64 characters of a-z, 0-9, '_', '.', '-'";

std::string in_quotes(std::string_view value) {
  constexpr size_t shown = 80;
  const auto text = with_hidden_secrets(value);
  return "\"" + text.substr(0, shown) + (text.size() > shown ? "...\"" : "\"");
}

std::string trimmed(std::string_view text) { return std::string{trim_whitespace(text)}; }

/// What a value is, for "must be a number, not ...".
std::string kind_text(const config_value& value) {
  struct {
    std::string operator()(const std::string& x) const { return "the string " + in_quotes(x); }
    std::string operator()(int64_t x) const { return std::to_string(x); }
    std::string operator()(double) const { return "a decimal number"; }
    std::string operator()(bool x) const { return x ? "true" : "false"; }
    std::string operator()(caf::timespan) const { return "a duration"; }
    std::string operator()(const config_value::list&) const { return "a list"; }
    std::string operator()(const config_value::map&) const { return "a map in braces"; }
    std::string operator()(const config_value::unusable& x) const { return "an invalid value: " + x.reason; }
  } kind;
  return std::visit(kind, value.data);
}

std::string whole_seconds(caf::timespan span, int64_t& result) {
  if (span.count() % 1'000'000'000 != 0)
    return "must be a whole number of seconds";
  result = span.count() / 1'000'000'000;
  return {};
}

std::optional<std::chrono::milliseconds> duration_in_text(const config_value& value) {
  auto* text = std::get_if<std::string>(&value.data);
  return text == nullptr ? std::nullopt : parse_duration(*text);
}

/// One reader per type; each says what is wrong, or nothing.
struct assigner {
  const value_rules& rules;
  const config_value& value;
  std::string expected;

  std::string refuse() const {
    return rules.secret ? "must be " + expected + " in double quotes"
                        : "must be " + expected + ", not " + kind_text(value);
  }

  std::string entry_text(const config_value& entry) const {
    return rules.secret ? "a value without double quotes" : kind_text(entry);
  }

  template <class Number>
  std::string number(const config_value& source, Number& target) const {
    auto* number = std::get_if<int64_t>(&source.data);
    if (number == nullptr || *number < rules.minimum || *number > rules.maximum)
      return refuse();
    target = static_cast<Number>(*number);
    return {};
  }

  std::string operator()(uint16_t* place) const { return number(value, *place); }
  std::string operator()(uint32_t* place) const { return number(value, *place); }

  std::string operator()(double* place) const {
    auto* whole = std::get_if<int64_t>(&value.data);
    auto* fraction = std::get_if<double>(&value.data);
    if (whole == nullptr && fraction == nullptr)
      return refuse();
    auto number = whole != nullptr ? static_cast<double>(*whole) : *fraction;
    if (!(number >= static_cast<double>(rules.minimum) && number <= static_cast<double>(rules.maximum)))
      return "must be " + expected;
    *place = number;
    return {};
  }

  std::string operator()(seconds* place) const {
    int64_t count = 0;
    if (auto* span = std::get_if<caf::timespan>(&value.data)) {
      if (auto wrong = whole_seconds(*span, count); !wrong.empty())
        return wrong + ": " + expected;
    } else if (auto* number = std::get_if<int64_t>(&value.data)) {
      count = *number;
    } else if (auto duration = duration_in_text(value)) {
      if (auto wrong = whole_seconds(*duration, count); !wrong.empty())
        return wrong + ": " + expected;
    } else {
      return refuse();
    }
    if (count < rules.minimum || count > rules.maximum)
      return "must be " + expected;
    *place = seconds{count};
    return {};
  }

  bool allows(std::string_view text) const {
    return std::find(rules.allowed.begin(), rules.allowed.end(), text) != rules.allowed.end();
  }

  std::string operator()(std::string* place) const {
    if (auto* flag = std::get_if<bool>(&value.data); flag != nullptr && allows("true")) {
      *place = *flag ? "true" : "false";
      return {};
    }
    auto* text = std::get_if<std::string>(&value.data);
    if (text == nullptr)
      return refuse();
    auto known = strings::lower(trim_whitespace(*text));
    if (rules.allowed.empty())
      *place = *text;
    else if (allows(known))
      *place = known;
    else
      return refuse();
    return {};
  }

  std::string operator()(std::vector<std::string>* place) const {
    auto* list = std::get_if<config_value::list>(&value.data);
    if (list == nullptr)
      return refuse();
    std::vector<std::string> result;
    for (auto& item : list->items) {
      auto* text = std::get_if<std::string>(&item.data);
      if (text == nullptr)
        return "must be " + expected + "; one entry is " + entry_text(item);
      if (rules.task_types && !names_task_type(*text))
        return in_quotes(*text) + " is not a valid task type: " + std::string{task_type_rule};
      result.push_back(*text);
    }
    *place = std::move(result);
    return {};
  }

  std::string operator()(std::map<std::string, uint32_t>* place) const {
    return map(*place, [this](const config_entry& entry, uint32_t& target) {
      if (rules.task_types && !names_task_type(entry.key))
        return in_quotes(entry.key) + " is not a valid task type: " + std::string{task_type_rule};
      if (number(entry.value, target).empty())
        return std::string{};
      return "must be " + expected + "; " + in_quotes(entry.key) + " has " + kind_text(entry.value);
    });
  }

  std::string operator()(std::map<std::string, std::string>* place) const {
    return map(*place, [this](const config_entry& entry, std::string& target) {
      auto* text = std::get_if<std::string>(&entry.value.data);
      if (text == nullptr)
        return "must be " + expected + "; " + in_quotes(entry.key) + " has " + entry_text(entry.value);
      target = *text;
      return std::string{};
    });
  }

  template <class Map, class Read>
  std::string map(Map& place, Read read) const {
    auto* source = std::get_if<config_value::map>(&value.data);
    if (source == nullptr)
      return refuse();
    Map result;
    for (auto& entry : source->entries) {
      auto [at, fresh] = result.emplace(entry.key, typename Map::mapped_type{});
      if (!fresh)
        return in_quotes(entry.key) + " occurs twice";
      if (auto wrong = read(entry, at->second); !wrong.empty())
        return wrong;
    }
    place = std::move(result);
    return {};
  }
};

/// The value that a text of the environment or command line stands for, by the type of its place.
struct text_reader {
  std::string text;
  const value_rules& rules;

  config_value operator()(std::string*) const { return {{}, text}; }
  config_value operator()(uint16_t*) const { return scalar(text); }
  config_value operator()(uint32_t*) const { return scalar(text); }
  config_value operator()(double*) const { return scalar(text); }
  config_value operator()(seconds*) const { return scalar(text); }

  config_value operator()(std::vector<std::string>*) const {
    if (auto value = bracketed_list(text))
      return std::move(*value);
    config_value::list list;
    for (auto& entry : comma_entries(text, rules.paths))
      list.items.push_back({{}, std::move(entry)});
    return {{}, std::move(list)};
  }

  config_value operator()(std::map<std::string, uint32_t>*) const { return map(true); }
  config_value operator()(std::map<std::string, std::string>*) const { return map(false); }

  static config_value scalar(const std::string& text) {
    auto value = parse_value(text);
    return std::holds_alternative<config_value::unusable>(value.data) ? config_value{{}, text} : value;
  }

  config_value map(bool numbers) const {
    if (auto value = bracketed_map(text))
      return std::move(*value);
    config_value::map map;
    for (std::string_view entry : comma_entries(text, false)) {
      auto equals = std::min(entry.find('='), entry.size());
      auto value = trimmed(entry.substr(std::min(equals + 1, entry.size())));
      map.entries.push_back({trimmed(entry.substr(0, equals)), {}, numbers ? scalar(value) : config_value{{}, value}});
    }
    return {{}, std::move(map)};
  }
};

} // namespace

bool names_task_type(std::string_view text) {
  return !text.empty() && text.size() <= task_type_bytes &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string_view::npos;
}

std::string assign(value_ref place, const value_rules& rules, const config_value& value) {
  if (auto* unusable = std::get_if<config_value::unusable>(&value.data))
    return "must be " + describe_values(place, rules) + ": " + unusable->reason;
  // The short form of a map is legal in a file, too: keys there cannot have dots, task types can.
  auto* text = std::get_if<std::string>(&value.data);
  if (text != nullptr && std::holds_alternative<std::map<std::string, uint32_t>*>(place))
    return assign_text(place, rules, *text);
  return std::visit(assigner{rules, value, describe_values(place, rules)}, place);
}

std::string assign_text(value_ref place, const value_rules& rules, std::string_view text) {
  auto value = std::visit(text_reader{trimmed(text), rules}, place);
  return std::visit(assigner{rules, value, describe_values(place, rules)}, place);
}

bool is_collection(value_ref place) {
  struct {
    bool operator()(std::vector<std::string>*) const { return true; }
    bool operator()(std::map<std::string, uint32_t>*) const { return true; }
    bool operator()(std::map<std::string, std::string>*) const { return true; }
    bool operator()(const void*) const { return false; }
  } judge;
  return std::visit(judge, place);
}

void append(value_ref to, value_ref more) {
  auto append_map = [&](auto* all) {
    for (auto& [key, value] : *std::get<decltype(all)>(more))
      all->insert_or_assign(key, value);
  };
  if (auto* texts = std::get_if<std::vector<std::string>*>(&to)) {
    auto& entries = *std::get<std::vector<std::string>*>(more);
    (*texts)->insert((*texts)->end(), entries.begin(), entries.end());
  } else if (auto* numbers = std::get_if<std::map<std::string, uint32_t>*>(&to)) {
    append_map(*numbers);
  } else {
    append_map(std::get<std::map<std::string, std::string>*>(to));
  }
}

std::string duration_text(seconds duration) {
  auto count = duration.count();
  if (count != 0 && count % 3600 == 0)
    return std::to_string(count / 3600) + "h";
  if (count != 0 && count % 60 == 0)
    return std::to_string(count / 60) + "min";
  return std::to_string(count) + "s";
}

std::string value_text(value_ref place) {
  struct {
    std::string operator()(const std::string* x) const { return *x; }
    std::string operator()(const uint16_t* x) const { return std::to_string(*x); }
    std::string operator()(const uint32_t* x) const { return std::to_string(*x); }
    std::string operator()(const double* x) const { return short_number(*x); }
    std::string operator()(const seconds* x) const { return duration_text(*x); }
    std::string operator()(const std::vector<std::string>* x) const { return list_text(*x); }
    std::string operator()(const std::map<std::string, std::string>* x) const { return map_text(*x); }
    std::string operator()(const std::map<std::string, uint32_t>* x) const {
      std::map<std::string, std::string> texts;
      for (auto& [key, number] : *x)
        texts[key] = std::to_string(number);
      return map_text(texts);
    }
  } render;
  return std::visit(render, place);
}

std::string describe_values(value_ref place, const value_rules& rules) {
  struct {
    const value_rules& rules;
    std::string range() const { return std::to_string(rules.minimum) + " to " + std::to_string(rules.maximum); }
    std::string operator()(std::string*) const {
      return rules.allowed.empty() ? "text" : "one of " + strings::join(rules.allowed, ", ");
    }
    std::string operator()(uint16_t*) const { return "an integer from " + range(); }
    std::string operator()(uint32_t*) const { return "an integer from " + range(); }
    std::string operator()(double*) const { return "a number from " + range(); }
    std::string operator()(seconds*) const {
      return "a duration from " + duration_text(seconds{rules.minimum}) + " to " +
             duration_text(seconds{rules.maximum});
    }
    std::string operator()(std::vector<std::string>*) const {
      return rules.task_types ? "a list of task types" : rules.paths ? "a list of paths" : "a list of strings";
    }
    std::string operator()(std::map<std::string, uint32_t>*) const {
      return (rules.task_types ? "a map of task types to integers from " : "a map of names to integers from ") +
             range();
    }
    std::string operator()(std::map<std::string, std::string>*) const { return "a map of names to strings"; }
  } describe{rules};
  return std::visit(describe, place);
}

std::optional<std::string> nearest_name(std::string_view name, const std::vector<std::string>& known) {
  constexpr size_t longest = 256;
  if (name.size() > longest)
    return std::nullopt;
  std::optional<std::string> best;
  auto least = std::max<size_t>(2, name.size() / 3) + 1;
  std::vector<size_t> row;
  for (auto& candidate : known) {
    // Levenshtein's distance, one row at a time.
    row.resize(candidate.size() + 1);
    std::iota(row.begin(), row.end(), size_t{0});
    for (size_t i = 0; i < name.size(); ++i) {
      auto diagonal = row[0];
      row[0] = i + 1;
      for (size_t j = 0; j < candidate.size(); ++j) {
        auto replaced = diagonal + (name[i] == candidate[j] ? 0 : 1);
        diagonal = row[j + 1];
        row[j + 1] = std::min({replaced, diagonal + 1, row[j] + 1});
      }
    }
    if (row.back() < least && row.back() < std::max(name.size(), candidate.size())) {
      least = row.back();
      best = candidate;
    }
  }
  return best;
}

} // namespace overwatch
