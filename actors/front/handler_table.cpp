#include "actors/front/handler_table.hpp"

#include <caf/make_counted.hpp>

#include <typeindex>
#include <unordered_map>

namespace overwatch {

namespace {

class handler_table final : public caf::detail::behavior_impl {
public:
  void add(handler_list& part) {
    for (auto& row : part.rows) {
      const std::type_index request{row->request()};
      rows_.emplace(request, std::move(row));
    }
    others_ = others_.or_else(part.others);
    if (part.on_change)
      on_change_ = std::move(part.on_change);
  }

  using behavior_impl::invoke;
  caf::match_case::result invoke(caf::detail::invoke_result_visitor& visitor,
                                 caf::type_erased_tuple& content) override {
    const auto* type = content.size() == 1 ? content.type(0).second : nullptr;
    const auto found = type != nullptr ? rows_.find(*type) : rows_.end();
    if (found == rows_.end())
      return others_(visitor, content);
    auto& row = *found->second;
    if (row.modifies() && content.shared()) {
      auto copy = caf::message::copy(content);
      row.run(visitor, copy.content(), on_change_);
    } else {
      row.run(visitor, content, on_change_);
    }
    return caf::match_case::match;
  }

private:
  std::unordered_map<std::type_index, std::unique_ptr<table_row>> rows_;
  caf::message_handler others_;
  std::function<void()> on_change_;
};

} // namespace

void handler_list::add(table_row* row) { rows.emplace_back(row); }

caf::behavior table_of(std::initializer_list<handler_list*> parts) {
  auto table = caf::make_counted<handler_table>();
  for (auto* part : parts)
    table->add(*part);
  return caf::behavior{caf::behavior::impl_ptr{std::move(table)}};
}

} // namespace overwatch
