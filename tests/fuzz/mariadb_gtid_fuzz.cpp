// Any bytes as a list of GTIDs. A list that is accepted must survive formatting, and must include itself.
#include "resources/replication/mariadb/gtid.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    using namespace clusterd::mariadb;
    auto const list = parse_gtids({reinterpret_cast<char const*>(data), size});
    if (!list) return 0;
    auto const again = parse_gtids(format_gtids(*list));
    if (!again || *again != *list || !includes(*list, later_of({}, *list))) std::abort();
    log_position(*list);
    return 0;
}
