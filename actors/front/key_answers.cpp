#include "actors/front/key_answers.hpp"

#include "actors/front/gateway_requests.hpp"

namespace overwatch {

namespace {

failure check_key_name(const std::string& key) {
  if (key.empty() || key.size() > key_limits::key_bytes)
    return {ec::invalid, "/key",
            "a key must have 1 to " + std::to_string(key_limits::key_bytes) + " bytes, not " +
              std::to_string(key.size())};
  return {};
}

key_record record_of(const document& x) {
  return {x.name, x.value ? *x.value : std::string{}, x.version, x.changed_at};
}

} // namespace

answer<key_record> key_answers::get(get_key_request x) {
  co_return record_of(
    co_await gateway_.read(gateway_.links.replica, document_request{document_kind::key, x.key}, x.level));
}

answer<key_record> key_answers::put(put_key_request x) {
  if (auto fault = check_key_name(x.key))
    co_return make_error(fault);
  if (x.value.size() > key_limits::value_bytes)
    co_return make_error(ec::too_large,
                         "a value can have at most " + std::to_string(key_limits::value_bytes) + " bytes, not " +
                           std::to_string(x.value.size()),
                         "/value");
  if (auto fault = intake_.cannot_take(1, x.value.size()))
    co_return make_error(fault);
  const auto stored = co_await gateway_.change(put_command{document_kind::key, x.key, x.value, x.expected});
  co_return key_record{x.key, std::move(x.value), stored.version, gateway_.options.clock()};
}

answer<key_record> key_answers::remove(remove_key_request x) {
  const auto found = co_await gateway_.read(gateway_.links.replica, document_request{document_kind::key, x.key});
  co_await gateway_.change(put_command{document_kind::key, x.key, {}, x.expected});
  co_return record_of(found);
}

answer<key_page> key_answers::list(list_keys_request x) {
  const documents_request wanted{document_kind::key, x.prefix, x.after, x.limit};
  const auto found = co_await gateway_.read(gateway_.links.replica, wanted, x.level);
  key_page page;
  page.more = found.more;
  size_t bytes = 0;
  for (const auto& one : found.documents) {
    bytes += one.name.size() + (x.values ? one.value->size() : 0);
    if (bytes > key_limits::page_bytes && !page.keys.empty()) {
      page.more = true;
      break;
    }
    page.keys.push_back(x.values ? record_of(one) : key_record{one.name, {}, one.version, one.changed_at});
  }
  co_return page;
}

} // namespace overwatch
