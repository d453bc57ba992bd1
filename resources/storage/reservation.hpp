// A shared disk belongs to the node that has reserved it: the disk itself refuses all others' writes. How a node comes to have it, sees that it still
// has it, and lets it go. Called by the disk driver.
//
// The promises:
//   * After claim_disk() succeeded, this node alone is registered and holds the reservation: whatever the other node still has under way is refused.
//   * A claim takes a disk from the other node only while `wanted` says yes *after* the disk was read: so by keys that were there while this node's permit
//     held. No two claims have one key, so an order that comes late (its node was frozen, its path hung) finds no claim of a successor's to end.
//   * A disk with the key of a stranger (another cluster, somebody's hand) is left alone.
// All may block for as long as the disk likes.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "config/resource_types/reservation_key.hpp"
#include "resources/storage/multipath.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

namespace clusterd {

struct ClaimOf {
    ReservationKey key = 0;
    std::string peer;  // the other node's name
};

// An error says who has it, or what is wrong with it, and what to do.
Result<Done> claim_disk(std::string const& path, ClaimOf const& mine, std::function<bool()> const& wanted);

struct ReservationStanding {
    enum class Kind : std::uint8_t {
        holds,
        taken,      // somebody else's now: it is over here
        forgotten,  // nobody's: the disk has lost its reservations, or they were cleared. It can be claimed anew
        unreadable,
    };
    Kind kind = Kind::holds;
    std::string why = {};
};
// `wanted`: as above; then a registration of the other node's that came beside this one's is ended.
ReservationStanding look_at_claim(std::string const& path, ClaimOf const& mine, std::function<bool()> const& wanted);

// A disk that multipath maps: by a path that has come since the claim nothing can be written until it is registered, too. That is done only while the disk
// is mine, `wanted` says yes, and the path answers. What is left: a node that freezes, or whose path dies, in the moment between that answer and the request,
// and goes on after it was taken over from, could write by this path until the new owner's next look.
class NewPaths {
public:
    explicit NewPaths(std::string device) : device_(std::move(device)) {}
    void claims();  // called before a claim, which registers by all that answer
    void look(ReservationKey mine, std::function<bool()> const& wanted);  // never blocks; called again and again

private:
    struct Known {
        std::mutex mutex;
        std::set<DiskPath> registered, under_way;
    };
    std::string const device_;
    std::shared_ptr<Known> const known_ = std::make_shared<Known>();  // shared with threads that may hang
};

// Of a claim that is over already there is nothing to let go.
Result<Done> release_disk(std::string const& path, ReservationKey key);

}  // namespace clusterd
