// Any bytes as the first ones of a disk: a UUID or none, never a crash.
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/disk_position.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    auto const is = clusterd::identify_disk({reinterpret_cast<char const*>(data), size});
    if (is.kind.empty() != is.uuid.empty()) std::abort();
    if (!is.uuid.empty() && is.uuid.size() != 36) std::abort();
    if (clusterd::filesystem_size(is.kind, {reinterpret_cast<char const*>(data), size}) != 0 && is.kind.empty()) std::abort();
    if (auto const position = clusterd::DiskPosition::parse({reinterpret_cast<char const*>(data), size}); position && position->number < 0) std::abort();
    return 0;
}
