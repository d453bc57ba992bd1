// Carries calls of any size to the other node in small parcels. Each parcel waits for the answer to the one before, so that a
// decision on the same connection never waits behind a transfer.
#pragma once

#include "clusterd/features/data/machine/files/exchange/calls.hpp"

namespace clusterd::files {

enum class ParcelKind : std::uint8_t { hello, changed, request, answer, failure, interruption };

struct Parcel {
    Hash set = {};
    ParcelKind kind = {};
    std::uint64_t id = 0;
    bool is_first = false, is_last = false;
    std::string bytes = {};
};
BOOST_DESCRIBE_STRUCT(Parcel, (), (set, kind, id, is_first, is_last, bytes))

std::string text_of_parcel(Parcel const& parcel);
std::optional<Parcel> parcel_of_text(std::string_view text);

// `round_trip` sends a parcel, and returns the one that answers it.
std::string call_in_parcels(std::string_view request, std::function<Parcel(Parcel)> const& round_trip);

class ParcelServer {
public:
    Parcel answer(Parcel const& parcel, CallLine const& serve);

private:
    std::uint64_t next_id_ = 0;
    std::string request_, answer_;
    std::size_t sent_ = 0;
};

}  // namespace clusterd::files
