// What drbdsetup and drbdadm (drbd-utils 9.22, module 8.4.11) really wrote, and what is made of it.
#include "resources/storage/mirror_words.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

using ::testing::HasSubstr;

std::string events(std::string const& resource, std::string const& connection, std::string const& disk, std::string const& peer) {
    return "exists resource name:r0 " + resource + " write-ordering:flush\nexists connection name:r0 peer-node-id:0 conn-name:peer " + connection + " congested:no\nexists device name:r0 volume:0 minor:0 disk:" + disk +
           " size:16344 read:0 written:0\nexists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 " + peer + " resync-suspended:no received:0 sent:0 out-of-sync:16344 pending:0 unacked:0\nexists -\n";
}

TEST(MirrorWords, Mirrored) {
    MirrorState const s = read_mirror_state(events("role:Primary suspended:no", "connection:Connected role:Secondary", "UpToDate", "replication:Established peer-disk:UpToDate"));
    EXPECT_TRUE(s.there && s.primary && s.mirrored());
    EXPECT_FALSE(s.peer_primary || s.frozen);
    EXPECT_EQ(mirror_trouble(s, "r0", 0), "");
    EXPECT_FALSE(read_mirror_state("exists -\n").there);
}

TEST(MirrorWords, APrimaryWithoutADiskLeavesOnlyForACurrentPeer) {
    auto const obstacle = [](std::string const& disk, std::string const& peer) {
        return mirror_obstacle(read_mirror_state(events("role:Primary suspended:no", "connection:Connected", disk, "peer-disk:" + peer)), "r0");
    };
    EXPECT_THAT(obstacle("Diskless", "UpToDate"), HasSubstr("has lost its disk"));
    EXPECT_EQ(obstacle("Diskless", "Inconsistent"), "");
    EXPECT_EQ(obstacle("UpToDate", "Diskless"), "");
}

TEST(MirrorWords, OnlyAWholeHalfWithoutItsPeerMayBePromotedWithoutTheHandler) {
    auto const may = [](std::string const& connection, std::string const& disk, std::string const& peer) {
        return read_mirror_state(events("role:Secondary suspended:no", "connection:" + connection, disk, "peer-disk:" + peer)).is_whole_and_alone();
    };
    EXPECT_TRUE(may("Connecting", "UpToDate", "DUnknown"));
    EXPECT_TRUE(may("StandAlone", "Consistent", "DUnknown"));
    for (char const* const disk : {"Outdated", "Inconsistent", "Diskless"}) EXPECT_FALSE(may("Connecting", disk, "DUnknown")) << disk;
    EXPECT_FALSE(may("Connected", "Consistent", "DUnknown"));
    EXPECT_FALSE(may("Connecting", "UpToDate", "Outdated"));
}

TEST(MirrorWords, TroubleIsTold) {
    auto const told = [](std::string const& resource, std::string const& connection, std::string const& peer, double speed = 0) {
        MirrorState const s = read_mirror_state(events(resource, connection, "UpToDate", peer));
        EXPECT_FALSE(s.mirrored());
        return mirror_trouble(s, "r0", speed);
    };
    EXPECT_THAT(told("role:Primary suspended:fencing", "connection:Connecting role:Unknown", "replication:Off peer-disk:DUnknown"), HasSubstr("permission to continue alone"));
    EXPECT_THAT(told("role:Primary suspended:no", "connection:Connecting role:Unknown", "replication:Off peer-disk:Outdated"), HasSubstr("cannot reach the other node (Connecting)"));
    EXPECT_THAT(told("role:Primary suspended:no", "connection:StandAlone role:Unknown", "replication:Off peer-disk:DUnknown"), HasSubstr("r0 is disconnected"));
    EXPECT_THAT(told("role:Primary suspended:no", "connection:Connected role:Secondary", "replication:SyncSource peer-disk:Inconsistent", 1634.4), HasSubstr(": 0% done, 16.0 MiB left, about 10 s"));
}

constexpr char const* dump = R"(# resource r0 on alpha: not ignored, not stacked
resource r0 {
    net {
        protocol           C;
    }
    disk {
        fencing          resource-and-stonith;
    }
    handlers {
        fence-peer       "/usr/bin/clusterctl mirror fence-peer";
    }
}
)";

std::string changed(std::string const& from, std::string const& to) {
    std::string text = dump;
    return text.replace(text.find(from), from.size(), to);
}

TEST(MirrorWords, WhatItsConfigurationMustHave) {
    EXPECT_TRUE(what_mirror_lacks(dump).empty());
    for (auto const& wrong : {changed("resource-and-stonith", "resource-only"), changed("fencing          resource-and-stonith;", ""), changed("clusterctl mirror", "crm"), changed("C;", "A;"), changed("C;", "C;\n        allow-two-primaries yes;"),
                              changed("C;", "C;\n        allow-two-primaries;"), changed("C;", "C;\n        after-sb-1pri discard-secondary;")})
        EXPECT_EQ(what_mirror_lacks(wrong).size(), 1u) << wrong;
    EXPECT_TRUE(what_mirror_lacks(changed("C;", "C;\n        after-sb-0pri discard-zero-changes;")).empty());
}

}  // namespace
}  // namespace clusterd
