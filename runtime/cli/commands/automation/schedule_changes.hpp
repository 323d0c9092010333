#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <vector>

/// Compares and merges the bodies of `PUT /schedules/{name}`. `stored` is a schedule as `GET` returns it.
namespace overwatch::cli {

/// The settings of `stored` that `body` omits and that are not defaults, as `name = value`.
std::vector<std::string> dropped_settings(const boost::json::value& stored, const boost::json::object& body);

/// The body that keeps every setting of `stored` that `changes` omits. A payload or a list is replaced as a whole.
boost::json::object updated_schedule(const boost::json::value& stored, const boost::json::object& changes);

} // namespace overwatch::cli
