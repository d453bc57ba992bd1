// One disk's persistent reservations, request by request: what the kernel offers for SCSI, NVMe and multipath (IOC_PR_*), and SCSI's own commands
// (scsi_reservation.hpp) for what it can't do: before Linux 7.0 there is no request to read keys, and it insists on registrations that outlast a loss of
// the target's power (APTPL), which some targets refuse.
//
// Called by reservation.cpp alone. Every call may block for as long as the disk likes.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "config/resource_types/reservation_key.hpp"

#include <string>
#include <vector>

namespace clusterd {

struct Reservations {
    std::vector<ReservationKey> keys;  // who is registered, each once
    ReservationKey holder = 0;         // 0: nobody has reserved it
    bool registrants_only = false;     // write exclusive, registrants only: the kind that is made here
};

class ReservationDevice {
public:
    enum class Answer : std::uint8_t { done, conflict };  // conflict: the disk refuses it, for somebody else's claim stands, or this one doesn't

    static Result<ReservationDevice> open(std::string const& path);
    ReservationDevice(ReservationDevice&& other) noexcept;
    ReservationDevice& operator=(ReservationDevice&&) = delete;
    ~ReservationDevice();

    Result<Reservations> read() const;
    Result<Answer> register_key(ReservationKey key) const;  // instead of whatever this node has registered before
    Result<Answer> register_here(ReservationKey key) const;  // only where nothing is registered; asked once, and never again by the kernel itself
    Result<Answer> unregister(ReservationKey key) const;    // what was reserved with it is released
    Result<Answer> reserve(ReservationKey key) const;       // for registrants only; where it holds it already: done
    // The other one's registration is gone and its reservation mine; then what it had under way is aborted or, where the disk can't do that, given two seconds.
    Result<Answer> preempt(ReservationKey mine, ReservationKey other) const;

private:
    ReservationDevice(std::string path, int fd) : path_(std::move(path)), fd_(fd) {}
    static Result<ReservationDevice> open_here(std::string const& path, std::string const& name);
    Result<Answer> change_key(ReservationKey from, ReservationKey to, bool ignore) const;
    Result<Answer> change_key_here(ReservationKey from, ReservationKey to, bool ignore) const;
    Error refused(char const* what, int returned) const;

    std::string path_;
    int fd_;
};

}  // namespace clusterd
