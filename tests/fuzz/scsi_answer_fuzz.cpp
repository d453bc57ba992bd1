// Any bytes as a disk's answers about its reservations: some or none, never a crash.
#include "resources/storage/scsi_reservation.hpp"

#include <algorithm>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const all(reinterpret_cast<char const*>(data), size);
    std::size_t const keys = size == 0 ? 0 : std::min<std::size_t>(data[0], size);
    auto const found = clusterd::scsi::parse_reservations(all.substr(0, keys), all.substr(keys));
    if (found.keys.size() > size / 8) std::abort();
    return 0;
}
