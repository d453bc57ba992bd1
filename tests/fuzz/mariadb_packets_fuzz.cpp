// Any bytes as a MariaDB server's response. No packet may be longer than its input.
#include "agents/mariadb_packets.hpp"
#include "agents/mariadb_password.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    std::string_view bytes(reinterpret_cast<char const*>(data), size);
    while (auto const packet = clusterd::read_mariadb_packet(bytes)) {
        if (packet->size == 0) break;
        if (clusterd::write_mariadb_packet(packet->sequence, packet->body) != bytes.substr(0, packet->size)) std::abort();
        clusterd::read_mariadb_error(packet->body);
        clusterd::read_mariadb_first_value(packet->body);
        clusterd::read_mariadb_greeting(packet->body);
        if (auto const next = clusterd::read_mariadb_plugin_switch(packet->body)) clusterd::mariadb_password_proof(*next, "secret");
        bytes.remove_prefix(packet->size);
    }
    return 0;
}
