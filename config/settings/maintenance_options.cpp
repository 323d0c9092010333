#include "config/settings/options.hpp"

/// Options of the named rules of `maintenance`.
namespace overwatch {

const std::vector<cleanup_option>& cleanup_options() {
  constexpr int64_t ten_years = 10 * 365 * 86'400LL;
  static const std::vector<cleanup_option> table{
    {"path", "", [](cleanup_rule& r) -> value_ref { return &r.path; }, any_text,
     "absolute path of a directory under maintenance.roots; the directory itself is never removed"},
    {"glob", "", [](cleanup_rule& r) -> value_ref { return &r.glob; }, any_text,
     "pattern with * ? [a-z] {a,b}. Without a slash it matches file names at any depth; with one it matches relative "
     "paths, and **/ matches any directories"},
    {"older-than", "", [](cleanup_rule& r) -> value_ref { return &r.older_than; }, between(0, ten_years),
     "minimum file age, measured from the later of mtime and ctime; 0: any age"},
    {"larger-than-mb", "MiB", [](cleanup_rule& r) -> value_ref { return &r.larger_than_mb; }, between(0, 1'073'741'824),
     "delete only files larger than this; 0: any size"},
    {"keep-newest", "files", [](cleanup_rule& r) -> value_ref { return &r.keep_newest; }, between(0, 100'000),
     "always keep this many files that match glob: the most recently arrived, and those with the newest content; 0: "
     "none"},
    {"directories", "", [](cleanup_rule& r) -> value_ref { return &r.directories; }, one_of({"keep", "remove-empty"}),
     "whether to also remove empty directories that meet older-than"},
  };
  return table;
}

const std::vector<rotation_option>& rotation_options() {
  static const std::vector<rotation_option> table{
    {"path", "", [](rotation_rule& r) -> value_ref { return &r.path; }, any_text,
     "absolute path of a directory under maintenance.roots"},
    {"glob", "", [](rotation_rule& r) -> value_ref { return &r.glob; }, any_text,
     "pattern with * ? [a-z] {a,b} for file names directly in the directory"},
    {"max-mb", "MiB", [](rotation_rule& r) -> value_ref { return &r.max_mb; }, between(0, 1'048'576),
     "size at which a file is rotated, not counting sparse holes; 0: every non-empty file"},
    {"max-files", "files", [](rotation_rule& r) -> value_ref { return &r.max_files; }, between(1, 1000),
     "number of rotated files to keep per log; files rotated by other programs are neither counted nor changed"},
    {"compress", "", [](rotation_rule& r) -> value_ref { return &r.compress; }, one_of({"zstd", "gzip", "none"}),
     "compression of rotated files; with rename, the newest stays uncompressed because it may still be written"},
    {"method", "", [](rotation_rule& r) -> value_ref { return &r.method; }, one_of({"rename", "copytruncate"}),
     "use copytruncate if the writer never reopens its file; lines written between the copy and the truncation are "
     "lost"},
  };
  return table;
}

} // namespace overwatch
