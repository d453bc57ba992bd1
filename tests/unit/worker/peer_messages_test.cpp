// The workers' text messages. Their bytes are those of release 0.1.0, because the peer may run it.
#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include "clusterd/programs/worker/peer/mixed_versions.hpp"
#include "clusterd/wire/key_news.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace clusterd {
namespace {

PeerMessage type_of_line(std::string const& line) {
    return read_peer_line(line).type;
}

TEST(PeerMessages, EveryTypeKeepsItsBytes) {
    struct Case {
        PeerMessage type;
        std::string payload;
        std::string line;
    };
    std::vector<Case> const cases{
        {PeerMessage::has_old_agent_hosts, "", "has old agent hosts"},
        {PeerMessage::has_third_format_hosts, "", "has agent hosts of format 3"},
        {PeerMessage::reads_fourth_format, "", "reads configuration format 4"},
        {PeerMessage::reads_fifth_format, "", "reads configuration format 5"},
        {PeerMessage::has_fifth_format_hosts, "", "has agent hosts of format 5"},
        {PeerMessage::reads_sixth_format, "", "reads configuration format 6"},
        {PeerMessage::has_seventh_defaults, "", "reads configuration format 7"},
        {PeerMessage::reads_second_format, "", "reads configuration format 2"},
        {PeerMessage::lets_go, "", "lets go"},
        {PeerMessage::do_you_store, "", "do you store"},
        {PeerMessage::this_is_stored, "", "this is stored"},
        {PeerMessage::macs, "02:00:00:00:00:01 02:00:00:00:00:02", "macs 02:00:00:00:00:01 02:00:00:00:00:02"},
        {PeerMessage::own_addresses, "{}", "own-addresses {}"},
        {PeerMessage::readiness_request, "", "ready?"},
        {PeerMessage::readiness, "{}", "ready {}"},
        {PeerMessage::key_news, "0 ab", "keys 0 ab"},
        {PeerMessage::new_key, "ab", "new-key ab"},
        {PeerMessage::quorum_disk_request, "{}", "quorum-disk? {}"},
        {PeerMessage::quorum_disk_result, "{}", "quorum-disk {}"},
        {PeerMessage::client_answer, "F-alpha-1 3 40", "client-answer F-alpha-1 3 40"},
        {PeerMessage::revisions_known, "", "revisions-known"},
        {PeerMessage::revisions_known, "1:ab 2:cd", "revisions-known 1:ab 2:cd"},
        {PeerMessage::revisions_more, "", "revisions-more"},
        {PeerMessage::revision, "{}", "revision {}"},
        {PeerMessage::event, R"({"id":"alpha-1"})", R"({"id":"alpha-1"})"},
    };
    for (Case const& each : cases) {
        SCOPED_TRACE(each.line);
        EXPECT_EQ(peer_line(each.type, each.payload), each.line);
        EXPECT_EQ(read_peer_line(each.line).type, each.type);
        EXPECT_EQ(read_peer_line(each.line).payload, each.payload);
    }
}

TEST(PeerMessages, TheLinesOfKeyRotationAreRecognized) {
    EXPECT_EQ(type_of_line(key_news_line({})), PeerMessage::key_news);
    EXPECT_EQ(type_of_line(new_key_line(random_key(), new_key_box().open)), PeerMessage::new_key);
}

TEST(PeerMessages, ALineOfANewerVersionIsNotMistakenForAKnownOne) {
    for (std::string const line : {"", "lets go now", "macsec on", "ready?!", "revisions", "something new"})
        EXPECT_EQ(type_of_line(line), PeerMessage::event) << line;
}

class PeerChannel : public testing::Test {
protected:
    bool up = true;
    std::vector<std::string> sent;
    PeerMessages peer{{.is_up = [this] { return up; }, .send = [this](std::string_view line) { sent.emplace_back(line); }}};
};

TEST_F(PeerChannel, ALineReachesOnlyTheHandlerOfItsType) {
    std::vector<std::string> reports;
    peer.on(PeerMessage::readiness, [&](PeerLine const& line) { reports.emplace_back(line.payload); });
    peer.receive("ready?");
    peer.receive("ready {}");
    peer.receive("lets go");
    EXPECT_THAT(reports, testing::ElementsAre("{}"));
}

TEST_F(PeerChannel, OldAgentHostsAreAnnouncedInEverySession) {
    MixedVersions versions(NodeIndex::a, peer);
    up = false;
    versions.found_agent_hosts(NodeIndex::a, Release::v0_1);
    EXPECT_THAT(sent, testing::IsEmpty());
    up = true;
    versions.peer_connected();
    EXPECT_THAT(sent, testing::ElementsAre("has old agent hosts", "reads configuration format 2", "reads configuration format 4",
                                           "reads configuration format 5", "reads configuration format 6",
                                           "reads configuration format 7", "lets go"));
}

TEST_F(PeerChannel, TheAttributesOfTheFifthFormatWaitForThePeer) {
    for (std::string const element :
         {"<group storage-timeout='1min'/>", "<redis reach='any'/>", "<data options='noexec'/>", "<data path='/a b'/>"}) {
        MixedVersions versions(NodeIndex::a, peer);
        versions.peer_reads(Release::v0_4);
        EXPECT_TRUE(versions.check_readable({}, "<cluster><filesystem options='noexec'/></cluster>"));
        EXPECT_FALSE(versions.check_readable({}, "<cluster>" + element + "</cluster>")) << element;
        versions.peer_reads(Release::v0_5);
        EXPECT_TRUE(versions.check_readable({}, "<cluster>" + element + "</cluster>")) << element;
    }
}

TEST_F(PeerChannel, NewDefaultsWaitUntilBothNodesRunOnlyTheNewVersion) {
    std::string const xml = "<cluster defaults='0.6'></cluster>";
    Spec newer;
    newer.defaults = Defaults::v0_6;
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        up = true;
        MixedVersions versions(NodeIndex::a, peer);
        versions.peer_reads(Release::v0_5);
        EXPECT_FALSE(versions.check_readable({}, xml));
        versions.peer_reads(Release::v0_6);
        EXPECT_TRUE(versions.check_readable({}, xml));
        versions.found_agent_hosts(node, Release::v0_5);
        EXPECT_FALSE(versions.check_readable({}, xml));
        EXPECT_TRUE(versions.check_readable({}, "<cluster description='defaults'></cluster>"));
        up = false;
        EXPECT_FALSE(versions.check_live_change({}, newer, false));
        EXPECT_TRUE(versions.check_live_change(newer, newer, false));
    }
}

TEST_F(PeerChannel, SeventhDefaultsWaitForThePeer) {
    up = true;
    MixedVersions versions(NodeIndex::a, peer);
    versions.peer_reads(Release::v0_6);
    EXPECT_FALSE(versions.check_readable({}, "<cluster defaults='0.7'/>"));
    versions.peer_reads(Release::v0_7);
    EXPECT_TRUE(versions.check_readable({}, "<cluster defaults='0.7'/>"));
}

TEST_F(PeerChannel, DataWaitsForThePeerAndForTheAgentHostsOfBothNodes) {
    std::string const plain = "<cluster><group><redis/></group></cluster>";
    std::string const with_data = "<cluster><group><redis/><data/></group></cluster>";
    std::string const with_mirror = "<cluster><group><redis/><mirror/></group></cluster>";
    for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
        MixedVersions versions(NodeIndex::a, peer);
        versions.peer_reads(Release::v0_3);
        EXPECT_TRUE(versions.check_readable({}, plain));
        EXPECT_FALSE(versions.check_readable({}, with_data));
        EXPECT_FALSE(versions.check_readable({}, with_mirror));
        versions.peer_reads(Release::v0_4);
        versions.peer_reads(Release::v0_3);
        EXPECT_TRUE(versions.check_readable({}, with_data));
        versions.found_agent_hosts(node, Release::v0_3);
        EXPECT_FALSE(versions.check_readable({}, with_data));
        EXPECT_TRUE(versions.check_readable({}, "<cluster><group><files/></group></cluster>"));
    }
    EXPECT_THAT(sent, testing::ElementsAre("has agent hosts of format 3"));
}

TEST_F(PeerChannel, UdpPortsAndAServicesProcessCheckWaitForTheUpgrade) {
    for (std::string const resource : {"<process udp-ports='1194'/>", "<service><health type='process'/></service>",
                                       "<container former-unit='a.service'/>", "<container former-restart='always'/>"}) {
        std::string const xml = "<cluster><group>" + resource + "</group></cluster>";
        MixedVersions versions(NodeIndex::a, peer);
        versions.peer_reads(Release::v0_3);
        EXPECT_FALSE(versions.check_readable({}, xml));
        versions.peer_reads(Release::v0_4);
        EXPECT_TRUE(versions.check_readable({}, xml));
    }
}

TEST_F(PeerChannel, ThePeersOldAgentHostsAreForgottenWhenItReconnects) {
    MixedVersions versions(NodeIndex::a, peer);
    versions.found_agent_hosts(NodeIndex::b, Release::v0_1);
    EXPECT_THAT(sent, testing::IsEmpty());
    Status before;
    versions.add_warnings(before);
    EXPECT_EQ(before.warnings.size(), 1U);
    versions.peer_connected();
    Status after;
    versions.add_warnings(after);
    EXPECT_THAT(after.warnings, testing::IsEmpty());
}

}  // namespace
}  // namespace clusterd
