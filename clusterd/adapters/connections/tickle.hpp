// Tickle ACKs. A client that waits for a reply sends nothing, so it never learns that its server has gone. A tickle is an ACK with
// a wrong sequence number. The client answers with the right number, and this node's kernel, which does not know the connection,
// answers that with a reset that the client accepts. A connection that is alive is not affected by a tickle.
#pragma once

#include "clusterd/adapters/connections/connection_list.hpp"
#include "clusterd/core/model/result.hpp"

#include <span>

namespace clusterd::connections {

// In host byte order. The segment's own checksum must be zero.
std::uint16_t tcp_checksum(IpAddress const& source, IpAddress const& destination, std::span<std::uint8_t const> segment);

// The complete IP packet.
std::vector<std::uint8_t> tickle_packet(IpAddress const& address, Connection const& connection);

// Blocks for about a millisecond for every 256 connections. The packets pass the address gate like any others.
Result<Done> send_tickles(IpAddress const& address, std::vector<Connection> const& connections);

}  // namespace clusterd::connections
