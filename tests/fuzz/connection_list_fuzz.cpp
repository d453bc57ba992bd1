// Any text as an update of the peer's list of connections. What is accepted must survive a round trip and keep the size limit.
#include "clusterd/adapters/connections/connection_list.hpp"
#include "clusterd/adapters/connections/held_syns.hpp"
#include "clusterd/wire/finishing.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::connections;
    if (auto const syn = read_held_syn({data, size}); syn && !read_held_syn(syn->packet)) std::abort();
    auto const message = clusterd::finishing::parse_message({reinterpret_cast<char const*>(data), size});
    if (message && !clusterd::finishing::parse_message(message_json(*message))) std::abort();
    auto const update = decode_list_update({reinterpret_cast<char const*>(data), size});
    if (!update) return 0;
    if (update->connections.size() > most_connections_per_update) std::abort();
    if (decode_list_update(encode_list_update(*update)) != update) std::abort();
    return 0;
}
