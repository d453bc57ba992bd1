// The workers' text messages. Their bytes are those of release 0.7.0, because the peer may run it.
#include "clusterd/programs/worker/peer/peer_messages.hpp"

#include "clusterd/core/model/cause.hpp"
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
        {PeerMessage::reads_seventh_format, "", "reads configuration format 7"},
        {PeerMessage::has_one_behaviour, "", "has one behaviour"},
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

class PeerRelease : public PeerChannel {
protected:
    std::vector<Finding> warnings() const {
        Status status;
        status.nodes[at(NodeIndex::b)].name = "beta";
        versions.add_warnings(status);
        return status.typed_warnings;
    }
    bool may_apply() const { return static_cast<bool>(versions.check_readable({}, "<cluster defaults='0.7'><group/></cluster>")); }

    MixedVersions versions{NodeIndex::a, peer};
};

TEST_F(PeerRelease, TheAnnouncementsEndWithLetsGo) {
    versions.peer_connected();
    EXPECT_THAT(sent, testing::ElementsAre("reads configuration format 7", "has one behaviour", "lets go"));
}

TEST_F(PeerRelease, IsKnownOnlyDuringTheSessionThatAnnouncedIt) {
    versions.peer_connected();
    versions.peer_reads(Release::v0_7);
    EXPECT_FALSE(versions.peer_has_one_behaviour());
    versions.peer_reads(Release::v0_8);
    versions.peer_reads(Release::v0_7);
    EXPECT_TRUE(versions.peer_has_one_behaviour());
    up = false;
    EXPECT_FALSE(versions.peer_has_one_behaviour());
    up = true;
    versions.peer_connected();
    EXPECT_FALSE(versions.peer_has_one_behaviour());
}

TEST_F(PeerRelease, APeerBefore070IsNamedAndGetsNoConfiguration) {
    versions.peer_connected();
    versions.peer_has_announced_all();
    ASSERT_EQ(warnings().size(), 1U);
    EXPECT_EQ(warnings()[0].cause, Cause::peer_too_old);
    EXPECT_THAT(warnings()[0].line(), testing::HasSubstr("Upgrade clusterd on beta too"));
    EXPECT_FALSE(may_apply());
    up = false;
    EXPECT_TRUE(warnings().empty());
    EXPECT_TRUE(may_apply());
}

TEST_F(PeerRelease, APeerOf070IsNeverCalledTooOld) {
    versions.peer_has_announced_all();  // The peer was too old in its last session.
    versions.peer_connected();
    EXPECT_TRUE(warnings().empty());
    EXPECT_TRUE(may_apply());
    versions.peer_reads(Release::v0_7);
    versions.peer_has_announced_all();
    EXPECT_TRUE(warnings().empty());
    EXPECT_TRUE(may_apply());
}

}  // namespace
}  // namespace clusterd
