// The keys by which a shared disk tells this pair's claims from each other and from strangers'. The worker makes one for its node
// (clusterd/adapters/hosts), the disk driver one of that for each claim; what `sg_persist --read-keys` prints can be read by eye. Pure.
//
//   0x 5f3a91 0a 77c2 01e4
//      |      |  |    a claim's own number: no two claims share a key, so an order that was given for one can't hit the next
//      |      |  the first digits of the node's incarnation, as status shows it
//      |      0a: the first node of the configuration, 0b: the second
//      of the names of cluster and nodes
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <cstdint>

namespace clusterd {

using ReservationKey = std::uint64_t;

inline ReservationKey reservation_key(Spec const& spec, NodeIndex node, Incarnation incarnation) {
    std::uint32_t hash = 2166136261u;  // FNV-1a
    for (std::string const* text : {&spec.cluster, &spec.nodes[0].name, &spec.nodes[1].name})
        for (std::size_t i = 0; i <= text->size(); ++i) hash = (hash ^ static_cast<unsigned char>(text->c_str()[i])) * 16777619u;
    return (std::uint64_t{hash ^ hash >> 24} & 0xffffff) << 40 | (node == NodeIndex::a ? 0x0aull : 0x0bull) << 32 | incarnation >> 48 << 16;
}

inline ReservationKey key_of_claim(ReservationKey of_node, std::uint16_t claim) { return (of_node & ~0xffffull) | claim; }

inline bool same_cluster(ReservationKey a, ReservationKey b) {
    auto const node = [](ReservationKey key) { return key >> 32 & 0xff; };
    return a >> 40 == b >> 40 && (node(b) == 0x0a || node(b) == 0x0b);
}
inline bool same_node(ReservationKey a, ReservationKey b) { return a >> 32 == b >> 32; }

}  // namespace clusterd
