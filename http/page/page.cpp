#include "http/page/page.hpp"

#include "http/transport/door_visitor.hpp"
#include "http/transport/packing.hpp"

#include <algorithm>
#include <array>

namespace overwatch::http {

namespace {

struct page_file {
  std::string_view name; ///< below `http/page/files`
  std::string_view hash; ///< of its text
  std::string_view text;
  std::string packed = {};
};

constexpr std::string_view first_file = "index.html";
constexpr std::string_view first_path = "/page/index.html";

// What the page may do: load its own files and ask its own node. Text that slips into it as code stays dead.
constexpr std::string_view page_policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'; "
  "worker-src 'self'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'";

constexpr std::array<std::pair<std::string_view, std::string_view>, 4> page_types{{
  {".html", "text/html; charset=utf-8"},
  {".js", "text/javascript; charset=utf-8"},
  {".css", "text/css; charset=utf-8"},
  {".svg", "image/svg+xml"},
}};

std::string_view type_of_page_file(std::string_view name) {
  for (auto [end, type] : page_types)
    if (name.size() > end.size() && name.substr(name.size() - end.size()) == end)
      return type;
  return "application/octet-stream";
}

// Packed once, when somebody wants the first of them.
const std::vector<page_file>& page_files() {
  static const auto files = [] {
    std::vector<page_file> out{
// The build lists the files here.
#include "http/page_files.inc"
    };
    for (auto& x : out)
      x.packed = pack(x.text);
    return out;
  }();
  return files;
}

bool takes_packed(const request& x) {
  auto packings = entries_of(x.accept_encoding);
  return std::find(packings.begin(), packings.end(), "gzip") != packings.end();
}

response send_page_file(service&, const request& x) {
  const auto& files = page_files();
  auto file = std::find_if(files.begin(), files.end(), [&](const auto& f) { return f.name == x.values.front(); });
  // The addresses in the first file are right at `/` only.
  if (file == files.end() || (file->name == first_file) != (x.path == "/"))
    return error_response(404, "not_found", "the web UI has no such file");
  response out;
  out.cache = "no-cache"; // it is kept, and asked for again: after an upgrade the next look shows the new page
  out.header("ETag", "W/\"" + std::string{file->hash} + '"')
    .header("Vary", "Accept, Accept-Encoding")
    .header("Content-Security-Policy", page_policy)
    .header("X-Content-Type-Options", "nosniff")
    .header("Referrer-Policy", "no-referrer");
  if (x.if_none_match.find(file->hash) != std::string_view::npos) {
    out.status = 304;
    return out;
  }
  out.content_type = type_of_page_file(file->name);
  if (takes_packed(x))
    out.header("Content-Encoding", "gzip").body = file->packed;
  else
    out.body = file->text;
  return out;
}

} // namespace

std::string_view page_path(std::string_view path, std::string_view accept) {
  return path == "/" && accept.find("text/html") != std::string_view::npos ? first_path : path;
}

std::vector<route> page_routes() {
  return {
    route{"GET", "/page/{file}", needs::nothing, send_page_file}.with_slashes(),
  };
}

} // namespace overwatch::http
