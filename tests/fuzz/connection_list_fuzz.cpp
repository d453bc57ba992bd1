// Any text as an update of the peer's list of connections. What is accepted must survive a round trip and keep the size limit.
#include "clusterd/adapters/connections/connection_list.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::connections;
    auto const update = decode_list_update({reinterpret_cast<char const*>(data), size});
    if (!update) return 0;
    if (update->connections.size() > most_connections_per_update) std::abort();
    if (decode_list_update(encode_list_update(*update)) != update) std::abort();
    return 0;
}
