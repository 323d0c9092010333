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

caf::result<key_record> key_answers::get(const get_key_request& x) {
  auto promise = gateway_.self->make_response_promise<key_record>();
  auto find = [this, promise, key = x.key]() mutable {
    gateway_.ask(
      gateway_.links.replica, document_request{document_kind::key, key},
      [promise](const document& found) mutable { promise.deliver(record_of(found)); }, promise);
  };
  gateway_.when_current(x.level, find, promise);
  return promise;
}

caf::result<key_record> key_answers::put(put_key_request& x) {
  if (auto fault = check_key_name(x.key))
    return make_error(fault);
  if (x.value.size() > key_limits::value_bytes)
    return make_error(ec::too_large,
                      "a value can have at most " + std::to_string(key_limits::value_bytes) + " bytes, not " +
                        std::to_string(x.value.size()),
                      "/value");
  if (auto fault = intake_.cannot_take(1, x.value.size()))
    return make_error(fault);
  auto promise = gateway_.self->make_response_promise<key_record>();
  key_record result{x.key, x.value, 0, {}};
  gateway_.change(
    put_command{document_kind::key, x.key, std::move(x.value), x.expected},
    [this, promise, result](const command_result& stored) mutable {
      result.version = stored.version;
      result.changed_at = gateway_.options.clock();
      promise.deliver(std::move(result));
    },
    promise);
  return promise;
}

caf::result<key_record> key_answers::remove(const remove_key_request& x) {
  auto promise = gateway_.self->make_response_promise<key_record>();
  gateway_.look_up(
    gateway_.links.replica, document_request{document_kind::key, x.key},
    [this, promise, x](const document& found) mutable {
      gateway_.change(
        put_command{document_kind::key, x.key, {}, x.expected},
        [promise, result = record_of(found)](const command_result&) mutable { promise.deliver(std::move(result)); },
        promise);
    },
    promise);
  return promise;
}

caf::result<key_page> key_answers::list(const list_keys_request& x) {
  auto promise = gateway_.self->make_response_promise<key_page>();
  auto answer = [promise, values = x.values](const document_page& found) mutable {
    key_page page;
    page.more = found.more;
    size_t bytes = 0;
    for (const auto& one : found.documents) {
      bytes += one.name.size() + (values ? one.value->size() : 0);
      if (bytes > key_limits::page_bytes && !page.keys.empty()) {
        page.more = true;
        break;
      }
      page.keys.push_back(values ? record_of(one) : key_record{one.name, {}, one.version, one.changed_at});
    }
    promise.deliver(std::move(page));
  };
  auto find = [this, promise, x, answer]() mutable {
    gateway_.ask(gateway_.links.replica, documents_request{document_kind::key, x.prefix, x.after, x.limit}, answer,
                 promise);
  };
  gateway_.when_current(x.level, find, promise);
  return promise;
}

} // namespace overwatch
