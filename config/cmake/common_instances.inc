#pragma once

#include "actors/interfaces/actors.hpp"
#include "messages/actors.hpp"

#include <boost/json.hpp>
#include <caf/expected.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/make_message.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

/// Uses the templates that most translation units use, so that the precompiled header contains their instances and no
/// unit compiles them again. Nothing calls these functions.
namespace overwatch::precompiled {

template <class T>
void use_value(T& x) {
  T empty{};
  T copy{std::as_const(x)};
  T moved{std::move(copy)};
  empty = std::as_const(x);
  x = std::move(moved);
}

template <class Container>
void use_container(Container& xs) {
  use_value(xs);
  for (auto& x : xs)
    static_cast<void>(x);
  for (const auto& x : std::as_const(xs))
    static_cast<void>(x);
  if (!xs.empty() && xs.size() > 1 && xs.begin() == xs.end())
    xs.erase(xs.begin());
  xs.clear();
}

template <class T>
void use_vector(std::vector<T>& xs, T& x) {
  use_container(xs);
  xs = std::vector<T>{x};
  xs.reserve(1);
  xs.push_back(x);
  xs.push_back(std::move(xs.front()));
  xs[0] = std::as_const(xs)[0];
  x = xs.back();
}

template <class T>
void use_optional(std::optional<T>& x, T& y) {
  use_value(x);
  x = std::optional<T>{y};
  x = std::optional<T>{T{}};
  x = y;
  x = T{};
  if (x && x.has_value())
    y = *x;
  y = *std::as_const(x);
  y = std::as_const(x).value_or(T{});
  x = std::nullopt;
  x.reset();
}

template <class Tree, class Key>
void use_tree(Tree& xs, const Key& key, const typename Tree::value_type& x) {
  use_container(xs);
  xs = Tree{x};
  xs.insert(x);
  if (xs.find(key) != xs.end() && std::as_const(xs).find(key) != xs.cend() && xs.count(key) > 0)
    xs.erase(key);
}

template <class Key, class T>
void use_map(std::map<Key, T>& xs, const Key& key) {
  use_tree(xs, key, *xs.begin());
  xs[key] = xs.at(key);
  xs[Key{}] = std::as_const(xs).at(key);
}

template <class T>
void use_shared(std::shared_ptr<const T>& x) {
  use_value(x);
  x = std::make_shared<T>();
  x = std::make_shared<T>(*x);
  x = std::make_shared<const T>(T{});
}

template <class T>
void use_message(T& x) {
  use_value(x);
  caf::make_message(std::move(x));
}

template <class T>
void use_reply(caf::expected<T>& x) {
  caf::expected<T> value{std::move(*x)};
  caf::expected<T> error{caf::error{}};
  x = caf::expected<T>{std::move(value)};
}

template <class T>
T& any();

template <class... Requests, class... Replies>
void use_interface(
  caf::detail::type_list<caf::typed_mpi<caf::detail::type_list<Requests>, caf::output_tuple<Replies>>...> /*all*/) {
  (use_value(any<Requests>()), ...);
  (caf::make_type_token<Requests>(), ...);
  (use_message(any<Replies>()), ...);
  (use_reply(any<caf::expected<Replies>>()), ...);
}

template <class... Ts>
void use_elements() {
  (use_vector(any<std::vector<Ts>>(), any<Ts>()), ...);
  (use_optional(any<std::optional<Ts>>(), any<Ts>()), ...);
}

template <class... Keys>
void use_keys() {
  (use_tree(any<std::set<Keys>>(), any<Keys>(), any<Keys>()), ...);
  (any<std::set<Keys>>().insert(Keys{}), ...);
}

template <class... Ts>
void use_named() {
  (use_map(any<std::map<std::string, Ts>>(), any<std::string>()), ...);
}

template <class... Ts>
void use_alternatives(std::variant<Ts...>& x) {
  ((x = std::variant<Ts...>{std::move(*std::get_if<Ts>(&x))}), ...);
  (use_value(any<Ts>()), ...);
}

/// Requests between actors, which several libraries send.
template <class... Ts>
void use_inner_requests() {
  (caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, any<const Ts>()), ...);
  (caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, Ts{}), ...);
}

inline void use_all(std::string& text, std::vector<std::string>& texts, boost::json::value& json) {
  use_interface(gateway_actor::signatures{});
  use_elements<std::string, std::string_view, uint16_t, uint32_t, uint64_t, int, int64_t, double, task_id, task_record,
               submission, milliseconds, timestamp, std::pair<std::string, std::string>>();
  use_alternatives(any<command>());
  use_vector(any<std::vector<command>>(), any<command>());
  use_inner_requests<propose_request, documents_request, scheduler_status_request, confirm_request, settle_request,
                     group_request, control_state_request>();
  use_value(any<write_batch>());
  use_keys<std::string, task_id, uint64_t>();
  use_named<std::string, uint32_t, uint64_t, double>();
  use_shared(any<std::shared_ptr<const std::string>>());
  use_shared(any<std::shared_ptr<const task_spec>>());
  use_value(any<std::function<void()>>());
  use_value(any<gateway_actor>());
  use_container(any<std::deque<std::string>>());
  std::sort(texts.begin(), texts.end());
  texts.insert(std::find(texts.begin(), texts.end(), std::as_const(text)), texts.begin(), texts.end());
  text = "" + text + "" + std::to_string(1) + text + ' ' + std::string{std::string_view{text}} + (text + text);
  json = boost::json::object{{"", text}, {"", 1}, {"", true}, {"", 1.0}, {"", json}, {"", ""}, {"", uint64_t{}}};
  caf::make_message(text);
}

} // namespace overwatch::precompiled
