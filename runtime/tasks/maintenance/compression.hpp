#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace overwatch::maintenance {

enum class packing : uint8_t { none, gzip, zstd };

packing packing_of(const std::string& name);

/// `.gz`, `.zst` or nothing.
const char* ending_of(packing x);

/// Compresses `from`, from its position up to the offset `end` or the end of the file, into `to`, and syncs `to`.
/// Memory does not depend on the size. `go_on` is called between blocks. Returns 0 or an errno; ECANCELED when `go_on`
/// returned false.
int pack(int from, uint64_t end, int to, packing how, const std::function<bool()>& go_on);

} // namespace overwatch::maintenance
