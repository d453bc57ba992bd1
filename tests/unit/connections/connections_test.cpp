// The replicated list of connections and the tickle packet. tests/lab/scenarios/connections.py uses the real kernel.
#include "clusterd/adapters/connections/ledger.hpp"
#include "clusterd/adapters/connections/tickle.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::connections {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

IpAddress const web = *parse_address("10.0.0.100");
IpAddress const web6 = *parse_address("fd00::100");

Connection client(std::size_t number) {
    return {*parse_address("10.0.0.9"), static_cast<std::uint16_t>(number), 80};
}

std::set<Connection> clients(std::size_t first, std::size_t count) {
    std::set<Connection> all;
    for (std::size_t number = first; number < first + count; ++number) all.insert(client(number));
    return all;
}

// Sends rounds through the text form until the lists are complete, and returns the number of rounds.
int replicate(SentLists& owner, ReceivedLists& standby, ConnectionsByAddress const& current) {
    for (int rounds = 1;; ++rounds) {
        auto const round = owner.follow(current);
        std::size_t changes = 0;
        for (ListUpdate const& update : round.updates) {
            standby.apply(decode_list_update(encode_list_update(update)).value());
            changes += update.connections.size();
        }
        EXPECT_LE(changes, most_connections_per_update);
        if (round.complete) return rounds;
    }
}

TEST(ConnectionList, TheTextIsTheOneThatOtherVersionsRead) {
    EXPECT_EQ(encode_list_update({web, ListUpdate::Kind::add, {client(50000)}}), "10.0.0.100 add CgAACcNQAFA=");
    EXPECT_EQ(encode_list_update({web6, ListUpdate::Kind::replace, {}}), "fd00::100 replace");
    ListUpdate const update{web6, ListUpdate::Kind::remove, {{*parse_address("fd00::9"), 65535, 5432}}};
    EXPECT_EQ(decode_list_update(encode_list_update(update)), update);
}

TEST(ConnectionList, DamagedAndOversizedTextIsRefused) {
    for (char const* text : {"", "10.0.0.100", "web add", "10.0.0.100 keep", "10.0.0.100 add CgAA", "10.0.0.100 add ?"})
        EXPECT_FALSE(decode_list_update(text)) << text;
    std::vector<Connection> const too_many(most_connections_per_update + 1, client(1));
    EXPECT_FALSE(decode_list_update(encode_list_update({web, ListUpdate::Kind::add, too_many})));
}

TEST(ConnectionLedger, TheStandbyFollowsInBoundedRounds) {
    SentLists owner;
    ReceivedLists standby;
    owner.begin(web);
    EXPECT_EQ(replicate(owner, standby, {{web, clients(1, 5000)}}), 3);
    EXPECT_EQ(standby.of(web).size(), 5000U);
    EXPECT_THAT(owner.follow({{web, clients(1, 5000)}}).updates, IsEmpty());
    replicate(owner, standby, {{web, {client(7), client(6000)}}});
    EXPECT_THAT(standby.of(web), ElementsAre(client(7), client(6000)));
}

TEST(ConnectionLedger, ANewListReplacesWhatWasMissedWhileTheChannelWasDown) {
    SentLists owner;
    ReceivedLists standby;
    owner.begin(web);
    replicate(owner, standby, {{web, {client(1)}}});
    (void)owner.follow({{web, {client(2)}}});
    owner.begin_all_again();
    replicate(owner, standby, {{web, {client(2)}}});
    EXPECT_THAT(standby.of(web), ElementsAre(client(2)));
}

TEST(ConnectionLedger, ConnectionsThatCloseAfterTheAddressHasGoneAreKept) {
    SentLists owner;
    ReceivedLists standby;
    owner.begin(web);
    replicate(owner, standby, {{web, {client(1)}}});
    for (ListUpdate const& update : owner.end(web, {{web, {client(2)}}})) standby.apply(update);
    replicate(owner, standby, {});
    EXPECT_THAT(standby.of(web), ElementsAre(client(1), client(2)));
}

TEST(ConnectionLedger, TheLimitHoldsAndFreedRoomIsUsed) {
    SentLists owner;
    ReceivedLists standby;
    owner.begin(web);
    replicate(owner, standby, {{web, clients(1, most_connections + 10)}});
    EXPECT_EQ(standby.of(web).size(), most_connections);
    replicate(owner, standby, {{web, clients(11, most_connections)}});
    EXPECT_EQ(standby.of(web).front(), client(11));
    EXPECT_EQ(standby.of(web).back(), client(most_connections + 10));
    standby.apply({web6, ListUpdate::Kind::add, {{*parse_address("fd00::9"), 1, 80}}});
    EXPECT_THAT(standby.of(web6), IsEmpty());
}

TEST(Tickle, ThePacketIsABareAckWithACorrectChecksum) {
    auto const packet = tickle_packet(web, client(50000));
    ASSERT_EQ(packet.size(), 40U);
    EXPECT_EQ(packet[33], 0x10);
    unsigned sum = 6 + 20;
    for (std::size_t i = 12; i < packet.size(); i += 2) sum += static_cast<unsigned>(packet[i] << 8 | packet[i + 1]);
    EXPECT_EQ(sum % 0xffff, 0U);
}

}  // namespace
}  // namespace clusterd::connections
