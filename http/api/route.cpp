#include "http/api/route.hpp"

namespace overwatch::http {

namespace {

constexpr std::string_view json_media_type = "application/json";

template <class Member, class Value>
parameter changed_parameter(parameter x, Member parameter::*member, Value value) {
  x.*member = value;
  return x;
}

template <class Member>
route& set_and_return(route& x, Member& member, Member value) {
  member = std::move(value);
  return x;
}

} // namespace

parameter parameter::at_least(int64_t low) const { return changed_parameter(*this, &parameter::min, low); }
parameter parameter::at_most(int64_t high) const { return changed_parameter(*this, &parameter::max, high); }
parameter parameter::by_default(std::string_view json) const {
  return changed_parameter(*this, &parameter::usual, json);
}
parameter parameter::example(std::string_view json) const { return changed_parameter(*this, &parameter::sample, json); }
parameter parameter::required() const { return changed_parameter(*this, &parameter::is_required, true); }

parameter parameter::grouped_as(std::string_view object) const {
  return changed_parameter(*this, &parameter::group, object);
}

parameter in_path(std::string_view name, std::string_view schema, std::string_view text) {
  return parameter{"path", name, schema, text}.required();
}

parameter in_query(std::string_view name, std::string_view schema, std::string_view text) {
  return {"query", name, schema, text};
}

parameter in_header(std::string_view name, std::string_view schema, std::string_view text) {
  return {"header", name, schema, text};
}

route& route::with_body_size(body_size size) { return set_and_return(*this, body, size); }
route& route::with_slashes() { return set_and_return(*this, takes_rest, true); }
route& route::unaudited() { return set_and_return(*this, is_audited, false); }
route& route::with_fast_path(handler fast) { return set_and_return(*this, prompt, fast); }
route& route::untimed() { return set_and_return(*this, is_timed, false); }
route& route::ignores_reply_fields() { return set_and_return(*this, takes_own_reply, true); }
route& route::tagged(std::string_view tag) { return set_and_return(*this, described.tag, tag); }
route& route::details(std::string_view text) { return set_and_return(*this, described.details, text); }

route& route::fails_with(std::vector<int> statuses) {
  return set_and_return(*this, described.errors, std::move(statuses));
}

route& route::never_returns(std::vector<int> statuses) {
  return set_and_return(*this, described.impossible_errors, std::move(statuses));
}

route& route::named(std::string_view id, std::string_view summary) {
  described.id = id;
  described.summary = summary;
  return *this;
}

route& route::takes(const parameter& x) {
  described.parameters.push_back(x);
  if (x.location == "query")
    query.append(query.empty() ? "" : " ").append(x.name);
  return *this;
}

route& route::takes(const std::vector<parameter>& xs) {
  for (const auto& x : xs)
    takes(x);
  return *this;
}

route& route::ignores_unknown_parameters() {
  return takes(in_query("*", "string", "This route ignores unknown parameters."));
}

route& route::needs_body(std::string_view schema) {
  described.needs_body = true;
  return allows_body(schema);
}

route& route::allows_body(std::string_view schema) { return returns(0, schema, {}); }

route& route::returns(int status, std::string_view text) {
  described.messages.push_back({status, text});
  return *this;
}

route& route::returns(int status, std::string_view schema, std::string_view text) {
  return returns(status, text).as(json_media_type, schema);
}

route& route::as(std::string_view media_type, std::string_view schema) {
  described.messages.back().formats.push_back({media_type, schema});
  return *this;
}

route& route::example(std::string_view name, std::string_view json) {
  described.messages.back().formats.back().examples.emplace_back(name, json);
  return *this;
}

route& route::with_header(const parameter& header) {
  described.messages.back().headers.push_back(header);
  return *this;
}

std::vector<route> tagged(std::string_view tag, std::vector<route> rows) {
  for (auto& row : rows)
    if (row.described.tag.empty())
      row.tagged(tag);
  return rows;
}

} // namespace overwatch::http
