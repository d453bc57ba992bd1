// See scsi_reservation.hpp.
#include "resources/storage/scsi_reservation.hpp"

#include "clusterd/platform/os/lazy_library.hpp"

#include <scsi/sg_cmds_basic.h>
#include <scsi/sg_cmds_extra.h>
#include <scsi/sg_lib.h>
#include <scsi/sg_unaligned.h>

#include <array>

namespace clusterd::scsi {
namespace {

CLUSTERD_LAZY_FUNCTION(CLUSTERD_SGUTILS_FILE, sg_ll_test_unit_ready);
CLUSTERD_LAZY_FUNCTION(CLUSTERD_SGUTILS_FILE, sg_ll_persistent_reserve_in);
CLUSTERD_LAZY_FUNCTION(CLUSTERD_SGUTILS_FILE, sg_ll_persistent_reserve_out);

enum In : int { read_keys = 0, read_reservation = 1 };
enum Out : int { register_from_key = 0, register_whatever_was = 6 };
constexpr int tries = 3;  // after a reset, or a preemption, the first command brings the news of that and is not done

template <class Command>
int repeated(Command const& command) {
    int result = 0;
    for (int i = 0; i < tries; ++i)
        if (result = command(); result != SG_LIB_CAT_UNIT_ATTENTION) break;
    return result;
}

}  // namespace

bool answers(int fd) {
    return repeated([fd] { return sg_ll_test_unit_ready(fd, 0, false, 0); }) == 0;
}

std::optional<Reservations> read_reservations(int fd) {
    std::array<char, 8192> keys{};  // a thousand of them
    std::array<char, 64> reservation{};
    auto const ask = [fd](In what, auto& answer) {
        return repeated([&] { return sg_ll_persistent_reserve_in(fd, what, answer.data(), static_cast<int>(answer.size()), false, 0); }) == 0;
    };
    if (!ask(read_keys, keys) || !ask(read_reservation, reservation)) return {};
    return parse_reservations({keys.data(), keys.size()}, {reservation.data(), reservation.size()});
}

std::optional<ReservationDevice::Answer> change_key(int fd, ReservationKey from, ReservationKey to, bool ignore, bool outlasts) {
    std::array<unsigned char, 24> parameters{};
    sg_put_unaligned_be64(from, parameters.data());
    sg_put_unaligned_be64(to, parameters.data() + 8);
    parameters[20] = outlasts ? 1 : 0;
    int const result = repeated([&] {
        return sg_ll_persistent_reserve_out(fd, ignore ? register_whatever_was : register_from_key, 0, 0, parameters.data(), static_cast<int>(parameters.size()), false, 0);
    });
    if (result == 0) return ReservationDevice::Answer::done;
    if (result == SG_LIB_CAT_RES_CONFLICT) return ReservationDevice::Answer::conflict;
    return {};
}

}  // namespace clusterd::scsi
