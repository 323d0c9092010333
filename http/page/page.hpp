#pragma once

#include "http/api/router.hpp"

#include <string_view>
#include <vector>

/// The page for people: the files of `http/page/files`, which are part of the binary.
namespace overwatch::http {

/// The path that a request means: who names HTML among what it accepts finds the page at `/`, and others the links of
/// the API, which were there first.
std::string_view page_path(std::string_view path, std::string_view accept);

/// No part of the API, as those of Socket.IO. They need no key: whoever signs in has the page already.
std::vector<route> page_routes();

} // namespace overwatch::http
