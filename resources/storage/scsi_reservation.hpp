// SCSI's PERSISTENT RESERVE IN and OUT, for what reservation_device.cpp can't ask the kernel for. The commands go through sg3-utils' library (SG_IO), whose
// headers only scsi_reservation.cpp includes; the answers are read by a pure function.
#pragma once

#include "resources/storage/reservation_device.hpp"

#include <optional>
#include <string_view>

namespace clusterd::scsi {

bool answers(int fd);  // TEST UNIT READY
std::optional<Reservations> read_reservations(int fd);  // nothing: it is no SCSI disk, or can't tell
// From one key to another, 0 being none; `ignore`: whatever it was. `outlasts`: a loss of the target's power (APTPL), which it does for all registrations or none.
std::optional<ReservationDevice::Answer> change_key(int fd, ReservationKey from, ReservationKey to, bool ignore, bool outlasts);

// The answers to READ KEYS and READ RESERVATION (SPC-4, "PERSISTENT RESERVE IN"). Any bytes give some reservations or none.
Reservations parse_reservations(std::string_view keys, std::string_view reservation);

}  // namespace clusterd::scsi
