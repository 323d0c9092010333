#include "http/api/type_owners.hpp"

#include "config/text/strings.hpp"
#include "http/api/service.hpp"
#include "messages/front_bytes.hpp"
#include "messages/key_value.hpp"

#include <format>
#include <map>
#include <set>

namespace overwatch::http {

namespace {

constexpr uint32_t type_owner_page_keys = 1'000;
constexpr size_t named_conflicting_types = 10;

std::string type_owner_key(std::string_view task_type) { return std::string{type_owner_prefix}.append(task_type); }

// `overwatch keys put` may have read the name from standard input, with a line end.
std::string owner_named_by(const key_record& x) {
  return std::string{front_bytes(strings::trim(x.value), task_limits::type_bytes)};
}

// The owners of those types that have one, by type.
caf::expected<std::map<std::string, std::string>> read_type_owners(service& s, const std::set<std::string>& types) {
  std::map<std::string, std::string> owners;
  list_keys_request request{.prefix = std::string{type_owner_prefix}, .after = {}, .limit = type_owner_page_keys};
  for (;;) {
    const auto page = s.ask<key_page>(request);
    if (!page)
      return page.error();
    for (const auto& x : page->keys)
      if (auto task_type = x.key.substr(type_owner_prefix.size()); types.contains(task_type))
        owners.emplace(std::move(task_type), owner_named_by(x));
    if (!page->more || page->keys.empty())
      return owners;
    request.after = page->keys.back().key;
  }
}

// `foreign` has the other owners by type, and is not empty.
caf::error refuse_foreign_types(const std::string& app, const std::map<std::string, std::string>& foreign) {
  const auto& [task_type, owner] = *foreign.begin();
  auto message =
    app.empty()
      ? std::format(
          R"(the task type "{0}" belongs to the app "{1}", so an app without a name cannot serve it. If this is that app, )"
          R"(give it its name. If these are different tasks, rename the type. To free the type, stop the workers of "{1}" )"
          "that serve it, and run `overwatch keys delete {2}`",
          task_type, owner, type_owner_key(task_type))
      : std::format(
          R"(the task type "{0}" belongs to the app "{1}", so the app "{2}" cannot serve it. If these are different tasks, )"
          R"(rename the type in "{2}", for example to "{2}.{0}". To hand the type over, stop the workers of "{1}" that )"
          "serve it, and run `overwatch keys put {3} {2}`",
          task_type, owner, app, type_owner_key(task_type));
  std::vector<std::string> others;
  for (auto i = std::next(foreign.begin()); i != foreign.end() && others.size() < named_conflicting_types; ++i)
    others.push_back(i->first);
  if (!others.empty())
    message += std::format(". Further types that belong to another app ({}): {}", foreign.size() - 1,
                           strings::join(others, ", "));
  return make_error(ec::conflict, std::move(message));
}

// Returns the type's owner afterwards.
caf::expected<std::string> claim_unowned_type(service& s, const std::string& app, const std::string& task_type) {
  auto stored = s.ask<key_record>(put_key_request{.key = type_owner_key(task_type), .value = app, .expected = 0});
  if (!stored && describe(stored.error()).code == ec::conflict)
    stored = s.ask<key_record>(get_key_request{.key = type_owner_key(task_type)});
  if (!stored)
    return stored.error();
  return owner_named_by(*stored);
}

} // namespace

// All workers claim in the order of the names, so of two apps that start together one gets every shared type.
caf::error claim_task_types(service& s, const std::string& app, const std::vector<served_type>& types) {
  std::set<std::string> unowned;
  for (const auto& x : types)
    unowned.insert(x.task_type);
  const auto owners = read_type_owners(s, unowned);
  if (!owners)
    return owners.error();
  std::map<std::string, std::string> foreign;
  for (const auto& [task_type, owner] : *owners) {
    unowned.erase(task_type);
    if (owner != app)
      foreign.emplace(task_type, owner);
  }
  if (!foreign.empty())
    return refuse_foreign_types(app, foreign);
  if (app.empty())
    return {};
  for (const auto& task_type : unowned) {
    const auto owner = claim_unowned_type(s, app, task_type);
    if (!owner)
      return owner.error();
    if (*owner != app)
      return refuse_foreign_types(app, {{task_type, *owner}});
  }
  return {};
}

} // namespace overwatch::http
