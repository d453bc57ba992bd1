// What a SCSI disk answers about its reservations. See scsi_reservation.hpp.
#include "resources/storage/scsi_reservation.hpp"

#include <algorithm>

namespace clusterd::scsi {
namespace {

// Big endian; `at` + `size` bytes are there.
std::uint64_t number(std::string_view bytes, std::size_t at, std::size_t size) {
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < size; ++i) value = value << 8 | static_cast<unsigned char>(bytes[at + i]);
    return value;
}

constexpr std::size_t header = 8;  // generation, and the length of what follows
constexpr unsigned write_exclusive_registrants_only = 5;

std::string_view body(std::string_view answer) {
    if (answer.size() < header) return {};
    return answer.substr(header, number(answer, 4, 4));
}

}  // namespace

Reservations parse_reservations(std::string_view keys, std::string_view reservation) {
    Reservations found;
    std::string_view const registered = body(keys), held = body(reservation);
    for (std::size_t at = 0; at + 8 <= registered.size(); at += 8) {  // one for each path of a node
        ReservationKey const key = number(registered, at, 8);
        if (std::find(found.keys.begin(), found.keys.end(), key) == found.keys.end()) found.keys.push_back(key);
    }
    if (held.size() < 14) return found;
    found.holder = number(held, 0, 8);
    found.registrants_only = (number(held, 13, 1) & 0x0f) == write_exclusive_registrants_only;
    return found;
}

}  // namespace clusterd::scsi
