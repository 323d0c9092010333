#pragma once

#include "http/transport/bridge.hpp"

namespace overwatch::http {

/// Follows the pages of a list of KV keys until it has `x.limit` keys, or all. Blocks for up to `timeout` per page.
inline caf::expected<key_page> read_key_pages(bridge& gateway, list_keys_request x, milliseconds timeout) {
  key_page all;
  for (;;) {
    auto page = gateway.ask<key_page>(x, timeout);
    if (!page)
      return page;
    const auto count = page->keys.size();
    all.more = page->more;
    all.keys.insert(all.keys.end(), std::move_iterator{page->keys.begin()}, std::move_iterator{page->keys.end()});
    if (!all.more || count == 0 || count >= x.limit)
      return all;
    x.after = all.keys.back().key;
    x.limit -= static_cast<uint32_t>(count);
  }
}

} // namespace overwatch::http
