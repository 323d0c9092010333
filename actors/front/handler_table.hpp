#pragma once

#include "actors/front/answer.hpp"
#include "actors/front/request_checks.hpp"
#include "messages/request_traits.hpp"

#include <caf/behavior.hpp>
#include <caf/deduce_mpi.hpp>
#include <caf/detail/invoke_result_visitor.hpp>
#include <caf/message_handler.hpp>
#include <caf/result.hpp>

#include <functional>
#include <memory>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

/// A behavior that finds its handler by the type of the request. CAF's own behavior tries one handler after another,
/// and with a hundred of them it takes twice as long to compile.
namespace overwatch {

/// Handles messages that consist of one value of a type that is not built into CAF.
class table_row {
public:
  table_row(const std::type_info& request, bool modifies) : request_{request}, modifies_{modifies} {}
  virtual ~table_row() = default;
  table_row(const table_row&) = delete;
  table_row& operator=(const table_row&) = delete;

  const std::type_info& request() const { return request_; }
  bool modifies() const { return modifies_; } ///< the request, which therefore must not be shared

  /// `on_change` may be empty; see `handler_list`.
  virtual void run(caf::detail::invoke_result_visitor& visitor, caf::type_erased_tuple& content,
                   const std::function<void()>& on_change) = 0;

private:
  const std::type_info& request_;
  bool modifies_;
};

/// What CAF gets for the result of a handler.
template <class Result>
struct caf_result : std::type_identity<Result> {};
template <class Reply>
struct caf_result<answer<Reply>> : std::type_identity<caf::result<Reply>> {};

template <class Handler>
class handler_row final : public table_row {
  using traits = caf::detail::get_callable_trait<Handler>;
  using argument = caf::detail::tl_head_t<typename traits::arg_types>;
  using result_type = caf_result<typename traits::result_type>::type;
  using request_type = std::decay_t<argument>;
  static constexpr bool is_mutable = std::is_same_v<argument, request_type&>;

public:
  using signature = caf::detail::dmi<result_type(argument)>::type;

  explicit handler_row(Handler handler) : table_row{typeid(request_type), is_mutable}, handler_{std::move(handler)} {}

  void run(caf::detail::invoke_result_visitor& visitor, caf::type_erased_tuple& content,
           const std::function<void()>& on_change) override {
    if (const failure fault = check_request(content.get_as<request_type>(0))) {
      auto error = make_error(fault);
      visitor(error);
      return;
    }
    if (on_change && !is_read(content.get_as<request_type>(0)))
      on_change();
    result_type result = handler_(request_in(content));
    visitor.visit(result);
  }

private:
  static argument request_in(caf::type_erased_tuple& content) {
    if constexpr (is_mutable)
      return content.get_mutable_as<request_type>(0);
    else
      return content.get_as<request_type>(0);
  }

  Handler handler_;
};

/// A part of a behavior.
struct handler_list {
  std::vector<std::unique_ptr<table_row>> rows;
  caf::message_handler others;
  std::function<void()> on_change; ///< called before a row of any part handles a valid request that is not a read

  void add(table_row* row); ///< takes ownership
};

template <class... Signatures>
struct typed_handlers : handler_list {
  using signatures = caf::detail::type_list<Signatures...>;
};

/// Handlers that each take one request and return its response, or an `answer`. They get only requests that pass
/// `check_request`.
template <class... Handlers>
auto handle_requests(Handlers... handlers) {
  typed_handlers<typename handler_row<Handlers>::signature...> list;
  (list.add(new handler_row<Handlers>{std::move(handlers)}), ...);
  return list;
}

/// Handlers of any other messages. They are tried in order when the table has no row for a message.
template <class... Handlers>
typed_handlers<caf::deduce_mpi_t<Handlers>...> handle_others(Handlers... handlers) {
  typed_handlers<caf::deduce_mpi_t<Handlers>...> list;
  list.others.assign(std::move(handlers)...);
  return list;
}

/// A part without handlers that only sets `on_change`.
inline typed_handlers<> observe_changes(std::function<void()> on_change) {
  typed_handlers<> list;
  list.on_change = std::move(on_change);
  return list;
}

/// Moves from the parts.
caf::behavior table_of(std::initializer_list<handler_list*> parts);

/// The behavior that has all these handlers. It does not compile unless they match the interface, in its order.
template <class Behavior, class... Parts>
Behavior behavior_of(Parts... parts) {
  static_assert(
    std::is_same_v<typename caf::detail::tl_concat<typename Parts::signatures...>::type, typename Behavior::signatures>,
    "each request of the interface has a handler, in the same order");
  return {typename Behavior::unsafe_init{}, table_of({&parts...})};
}

} // namespace overwatch
