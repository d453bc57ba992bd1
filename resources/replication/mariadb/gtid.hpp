// MariaDB's global transaction ids (GTIDs), and the log position that clusterd derives from them. Pure.
//
// Each promotion has a server id of its own, and begins by writing one event to domain 0. So the server id of the last event
// in domain 0 names the history, on the primary and on the replica alike.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/result.hpp"

#include <string_view>
#include <vector>

namespace clusterd::mariadb {

inline constexpr std::size_t max_gtid_text = 1U << 20;

struct Gtid {
    std::uint32_t domain = 0;
    std::uint32_t server = 0;
    std::uint64_t sequence = 0;
    bool operator==(Gtid const&) const = default;
};
// A position has one entry for each domain. A state has one entry for each pair of domain and server.
using GtidList = std::vector<Gtid>;

// Reads text such as "0-1-100,2-1-7" of at most max_gtid_text bytes.
Result<GtidList> parse_gtids(std::string_view text);
std::string format_gtids(GtidList const& list);

// For each domain, the entry with the higher sequence number. The first list wins a tie.
GtidList later_of(GtidList first, GtidList const& second);
// The offset counts transactions.
LogPosition log_position(GtidList const& position);
// Whether a server with this state has every transaction up to the position.
bool includes(GtidList const& state, GtidList const& position);
bool has_server(GtidList const& list, std::uint32_t server);

}  // namespace clusterd::mariadb
