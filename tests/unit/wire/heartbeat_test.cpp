// Sealed heartbeats, and the key they are sealed with.
#include "clusterd/wire/heartbeat.hpp"

#include <gtest/gtest.h>
#include <set>

namespace clusterd {
namespace {

Heartbeat full_heartbeat() {
    Heartbeat h;
    h.from = NodeIndex::b;
    h.incarnation = 0x1122334455667788;
    h.sent = Instant{123456789012};
    h.role = Role::joined;
    h.highest = 8;
    h.own = 6;
    h.echo = {77, Instant{-5}};
    h.greeting = {78, long_ago};
    h.offer = {10, 79};
    h.newest = {6, 1234};
    h.store = 0xfedcba9876543210;
    h.store_listed = true;
    h.disk_fresh = true;
    h.cluster[0] = 1;
    h.cluster[15] = 2;
    h.fitness = {3, 4};
    h.scheduling_delay_us = 5;
    h.disk_latency_us = 6;
    h.networks = 0x80000001;
    return h;
}

Key key_of(std::uint8_t seed) {
    Key key;
    key.bytes.fill(seed);
    return key;
}

ClusterTag const cluster = cluster_tag("shop");

TEST(Heartbeat, ComesBackAsItWasSealed) {
    Heartbeat const h = full_heartbeat();
    std::string const packet = seal_heartbeat(h, cluster, 3, 99, key_of(1));
    EXPECT_LE(packet.size(), max_heartbeat_packet);
    auto const opened = open_heartbeat(packet, key_of(1));
    ASSERT_TRUE(opened) << opened.error();
    EXPECT_EQ(*opened, h);
    auto const header = read_heartbeat_header(packet);
    ASSERT_TRUE(header) << header.error();
    EXPECT_EQ(*header, (HeartbeatHeader{cluster, NodeIndex::b, 3, h.incarnation, 99}));
    Heartbeat const empty;
    auto const opened_empty = open_heartbeat(seal_heartbeat(empty, cluster, 0, 0, key_of(1)), key_of(1));
    ASSERT_TRUE(opened_empty);
    EXPECT_EQ(*opened_empty, empty);
}

TEST(Heartbeat, EveryChangedBitIsRefused) {
    std::string const packet = seal_heartbeat(full_heartbeat(), cluster, 0, 1, key_of(1));
    for (std::size_t i = 0; i < packet.size(); ++i) {
        for (int bit = 0; bit < 8; ++bit) {
            std::string changed = packet;
            changed[i] = static_cast<char>(changed[i] ^ (1 << bit));
            EXPECT_FALSE(open_heartbeat(changed, key_of(1))) << "byte " << i << " bit " << bit;
        }
    }
}

TEST(Heartbeat, EveryOtherLengthIsRefused) {
    std::string const packet = seal_heartbeat(full_heartbeat(), cluster, 0, 1, key_of(1));
    for (std::size_t n = 0; n < packet.size(); ++n) EXPECT_FALSE(open_heartbeat(packet.substr(0, n), key_of(1))) << n;
    EXPECT_FALSE(open_heartbeat(packet + '\0', key_of(1)));
    EXPECT_FALSE(open_heartbeat(packet + packet, key_of(1)));
}

TEST(Heartbeat, AnotherKeyDoesNotOpenIt) {
    std::string const packet = seal_heartbeat(full_heartbeat(), cluster, 0, 1, key_of(1));
    auto const opened = open_heartbeat(packet, key_of(2));
    ASSERT_FALSE(opened);
    EXPECT_NE(opened.error().find("same key file"), std::string::npos);
}

TEST(Heartbeat, TheSameTwiceLooksDifferent) {
    std::set<std::string> seen;
    for (int i = 0; i < 100; ++i) seen.insert(seal_heartbeat(full_heartbeat(), cluster, 0, 1, key_of(1)));
    EXPECT_EQ(seen.size(), 100U);
}

TEST(Key, EachPurposeHasItsOwn) {
    Key const key = key_of(7);
    EXPECT_NE(subkey(key, Purpose::heartbeat), subkey(key, Purpose::sync));
    EXPECT_NE(subkey(key, Purpose::heartbeat), subkey(key, Purpose::quorum_disk));
    EXPECT_NE(subkey(key, Purpose::heartbeat), key);
    EXPECT_EQ(subkey(key, Purpose::sync), subkey(key, Purpose::sync));
    EXPECT_NE(subkey(key, Purpose::sync), subkey(key_of(8), Purpose::sync));
}

}  // namespace
}  // namespace clusterd
