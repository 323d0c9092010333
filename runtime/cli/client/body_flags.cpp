#include "runtime/cli/client/body_flags.hpp"

#include "config/text/comma_list.hpp"
#include "config/text/percent.hpp"
#include "config/text/strings.hpp"
#include "runtime/cli/client/list_options.hpp"
#include "runtime/cli/render/json_fields.hpp"

#include <boost/json.hpp>

namespace overwatch::cli {

std::pair<boost::json::object&, std::string_view> owner_of_field(boost::json::object& body, std::string_view field) {
  const auto dot = field.find('.');
  if (dot == std::string_view::npos)
    return {body, field};
  return owner_of_field(object_at(body, field.substr(0, dot)), field.substr(dot + 1));
}

boost::json::value& member_at(boost::json::object& body, std::string_view field) {
  const auto [owner, name] = owner_of_field(body, field);
  return owner[name];
}

body_flags::body_flags(CLI::App* command, const command_context& context)
  : command_{command}, in_{&context.console.in}, steps_{std::make_shared<decltype(steps_)::element_type>()} {}

CLI::Option* body_flags::text(const std::string& flag, std::string_view field, const std::string& meaning,
                              const char* type) {
  return value(flag, field, meaning, type, [](const std::string& x, const char*) { return x; });
}

CLI::Option* body_flags::duration(const std::string& flag, std::string_view field, const std::string& meaning) {
  return value(flag, field, meaning, "DURATION", seconds_of);
}

CLI::Option* body_flags::time(const std::string& flag, std::string_view field, const std::string& meaning) {
  return value(flag, field, meaning, "TIME|+DURATION", time_text);
}

CLI::Option* body_flags::source(const std::string& flag, std::string_view field, const std::string& meaning,
                                size_t max_bytes) {
  const auto load = [in = in_, max_bytes](const auto& x, auto name) { return text_argument(x, name, max_bytes, *in); };
  return value(flag, field, meaning, "TEXT|@FILE|-", load);
}

CLI::Option* body_flags::object_file(const std::string& flag, std::string_view field, const std::string& meaning,
                                     size_t max_bytes, const char* example) {
  return apply(flag, meaning, "FILE|-", [=, in = in_](boost::json::object& body, const std::string& file) {
    auto content = object_argument(read_text_source(file, flag.c_str(), max_bytes, *in), flag.c_str(),
                                   std::string{", such as "} + example);
    if (field.empty())
      body = std::move(content);
    else
      member_at(body, field) = std::move(content);
  });
}

CLI::Option* body_flags::count(const std::string& flag, std::string_view field, const std::string& meaning,
                               uint32_t usual, uint32_t max) {
  const auto given = std::make_shared<uint32_t>(usual);
  then([given, field](boost::json::object& body) { member_at(body, field) = *given; });
  return command_->add_option(flag, *given, meaning)->check(CLI::Range(1U, max))->capture_default_str();
}

CLI::Option* body_flags::apply(const std::string& flag, const std::string& meaning, const std::string& type,
                               effect change) {
  const auto given = std::make_shared<std::string>();
  then([given, change = std::move(change)](boost::json::object& body) {
    if (!given->empty())
      change(body, *given);
  });
  return command_->add_option(flag, *given, meaning)->type_name(type);
}

CLI::Option* body_flags::sets(const std::string& flag, std::string_view field, const std::string& meaning,
                              boost::json::value to) {
  const auto given = std::make_shared<bool>();
  then([given, field, to = std::move(to)](boost::json::object& body) {
    if (*given)
      member_at(body, field) = to;
  });
  return command_->add_flag(flag, *given, meaning);
}

CLI::Option* body_flags::list(const std::string& flag, std::string_view field, const std::string& meaning,
                              const char* type) {
  return list(flag, field, meaning, type, [](const std::string& x, const char*) { return x; });
}

CLI::Option* body_flags::comma_list(const std::string& flag, std::string_view field, const std::string& meaning,
                                    const char* type) {
  const auto given = std::make_shared<std::vector<std::string>>();
  then([given, field](boost::json::object& body) {
    if (!given->empty())
      member_at(body, field) = to_array(*given);
  });
  return add_comma_list_option(command_, flag, *given, meaning, type);
}

CLI::Option* body_flags::labels(std::string_view field, const std::string& meaning) {
  return apply_each("--label", meaning, "NAME=VALUE", [field](boost::json::object& body, const std::string& x) {
    const auto [name, label] = split_setting(x, "--label", "NAME=VALUE, such as disk=ssd");
    const auto [owner, member] = owner_of_field(body, field);
    object_at(owner, member)[name] = label;
  });
}

CLI::Option* body_flags::apply_each(const std::string& flag, const std::string& meaning, const char* type,
                                    effect change) {
  const auto given = std::make_shared<std::vector<std::string>>();
  then([given, change = std::move(change)](boost::json::object& body) {
    for (const auto& x : *given)
      change(body, x);
  });
  return add_list_option(command_, flag, *given, meaning, type);
}

void body_flags::then(std::function<void(boost::json::object&)> step) { steps_->push_back(std::move(step)); }

boost::json::object body_flags::read(boost::json::object body) const {
  for (const auto& step : *steps_)
    step(body);
  return body;
}

std::string query_text(const boost::json::object& fields) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : fields)
    if (const auto* entries = value.if_array())
      for (const auto& entry : *entries)
        parts.push_back(std::string{name} + '=' + percent_encode(escape_commas(text_of(entry))));
    else
      parts.push_back(std::string{name} + '=' + percent_encode(text_of(value)));
  return strings::join(parts, "&");
}

std::shared_ptr<const std::string> required_argument(CLI::App* command, const char* name, const char* meaning,
                                                     const char* type) {
  auto given = std::make_shared<std::string>();
  command->add_option(name, *given, meaning)->required()->type_name(type);
  return given;
}

} // namespace overwatch::cli
