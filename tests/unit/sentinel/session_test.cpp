// What clusterd-sentinel answers, and above all when it names no primary.
#include "clusterd/programs/sentinel/session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::sentinel {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

constexpr char const* ask_address = "SENTINEL get-master-addr-by-name cache\r\n";
constexpr char const* address_of_beta = "*2\r\n$8\r\n10.0.0.2\r\n$4\r\n6379\r\n";

// The client has connected to alpha's second link. The primary is on beta.
class Sentinel : public ::testing::Test {
protected:
    Sentinel() {
        status.role = Role::joined;
        status.permit = PermitSource::joined;
        status.permit_remaining_ms = 900;
        status.nodes[0] = {"alpha", NodeState::up, 1, {{"192.168.0.1"}, {"10.0.0.1"}}};
        status.nodes[1] = {"beta", NodeState::up, 2, {{"192.168.0.2"}, {"10.0.0.2"}}};
        ResourceStatus& resource = status.groups.emplace_back().resources.emplace_back();
        resource.name = "cache";
        resource.type = "redis";
        resource.report.state = ResourceState::online;
        place_primary(NodeIndex::b);
        update();
        EXPECT_EQ(say("AUTH secret\r\n"), "+OK\r\n");
    }

    CopyStatus& copy(NodeIndex node) { return status.replicated["cache"].copies[at(node)]; }

    void place_primary(NodeIndex owner) {
        status.groups[0].owner = owner;
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            copy(node).current = true;
            copy(node).state.role = node == owner ? CopyRole::primary : CopyRole::replica;
            copy(node).state.streaming = node != owner;
            copy(node).state.port = 6379;
        }
    }

    void update() {
        directory.update(status, now);
        for (News const& news : directory.take_news(now)) session.announce(news, now);
    }

    std::string say(std::string_view request, Session* client = nullptr) {
        Session& used = client == nullptr ? session : *client;
        used.receive(request, now);
        return used.take_output();
    }

    void expect_no_primary() {
        EXPECT_EQ(say(ask_address), "*-1\r\n");
        EXPECT_THAT(say("SENTINEL masters\r\nSENTINEL master cache\r\nSENTINEL replicas cache\r\nINFO\r\n"),
                    Not(HasSubstr("10.0.0.")));
    }

    Status status;
    Instant now = Instant{} + 1h;
    Directory directory{{.aliases = {{"mymaster", "cache"}}, .addresses = {}}};
    Password password{"secret"};
    Session session{directory, password, {"10.0.0.1", 26379}};
};

TEST_F(Sentinel, NamesTheServersOnTheClientsNetwork) {
    EXPECT_EQ(say(ask_address), address_of_beta);
    EXPECT_EQ(say("sentinel GET-MASTER-ADDR-BY-NAME mymaster\n"), address_of_beta);
    EXPECT_THAT(say("SENTINEL replicas cache\r\n"), HasSubstr("10.0.0.1:6379"));
    EXPECT_EQ(say("SENTINEL get-master-addr-by-name other\r\n"), "*-1\r\n");
    EXPECT_EQ(directory.address_of(NodeIndex::b, "127.0.0.1"), "192.168.0.2");
}

TEST_F(Sentinel, AnnouncedAddressesComeFirst) {
    Directory named({.aliases = {{"old", "gone"}}, .addresses = {{"beta", "beta.example.com"}, {"gamma", "10.0.0.3"}}});
    named.update(status, now);
    EXPECT_EQ(named.address_of(NodeIndex::b, "10.0.0.1"), "beta.example.com");
    EXPECT_EQ(named.unknown_names().size(), 2U);
}

TEST_F(Sentinel, NoPrimaryWithoutQuorum) {
    place_primary(NodeIndex::a);
    status.permit = PermitSource::none;
    update();
    expect_no_primary();
}

TEST_F(Sentinel, NoPrimaryOnAPeerWithoutQuorum) {
    status.permit = PermitSource::alone;
    update();
    expect_no_primary();
    status.permit = PermitSource::joined;
    status.nodes[1].state = NodeState::seeking;
    update();
    expect_no_primary();
}

TEST_F(Sentinel, StatusExpiresWithThePermit) {
    now = now + 899ms;
    EXPECT_EQ(say(ask_address), address_of_beta);
    now = now + 1ms;
    expect_no_primary();
}

TEST_F(Sentinel, NoPrimaryDuringADemotion) {
    status.groups[0].resources[0].report.state = ResourceState::offline_pending;
    update();
    expect_no_primary();
}

TEST_F(Sentinel, OutdatedReplicaIsFlagged) {
    EXPECT_THAT(say("SENTINEL slaves cache\r\n"), Not(HasSubstr("s_down")));
    copy(NodeIndex::a).current = false;
    update();
    EXPECT_THAT(say("SENTINEL slaves cache\r\n"), HasSubstr("s_down"));
}

TEST_F(Sentinel, SubscriberLearnsOfEachSwitchOnce) {
    EXPECT_EQ(say("SUBSCRIBE +switch-master\r\n"), "*3\r\n$9\r\nsubscribe\r\n$14\r\n+switch-master\r\n:1\r\n");
    update();
    EXPECT_EQ(session.take_output(), "");
    place_primary(NodeIndex::a);
    update();
    EXPECT_THAT(session.take_output(),
                StartsWith("*3\r\n$7\r\nmessage\r\n$14\r\n+switch-master\r\n$33\r\ncache 10.0.0.2 6379 10.0.0.1 6379\r\n"));
    update();
    EXPECT_EQ(session.take_output(), "");
}

TEST_F(Sentinel, PublishesWhatNodeRedisListensFor) {
    say("PSUBSCRIBE [-+]sdown +slave\r\n");
    status.groups[0].owner.reset();
    update();
    EXPECT_EQ(session.take_output(), "");
    now = now + 3s;
    update();
    EXPECT_THAT(session.take_output(), HasSubstr("+sdown\r\n$26\r\nmaster cache 10.0.0.2 6379\r\n"));
    place_primary(NodeIndex::a);
    copy(NodeIndex::b).current = false;
    update();
    EXPECT_THAT(session.take_output(), HasSubstr("+slave\r\n$55\r\nslave 10.0.0.2:6379 10.0.0.2 6379 @ cache 10.0.0.1 6379\r\n"));
    copy(NodeIndex::b).current = true;
    update();
    EXPECT_THAT(session.take_output(), HasSubstr("-sdown\r\n$55\r\nslave 10.0.0.2:6379"));
}

TEST_F(Sentinel, IoredisHearsOfAMoveOnlyAfterItHasHadTimeToReconnect) {
    say("CLIENT SETINFO LIB-NAME ioredis\r\nSUBSCRIBE +switch-master\r\n");
    place_primary(NodeIndex::a);
    update();
    EXPECT_EQ(session.take_output(), "");
    session.announce_held(now + 3s);
    EXPECT_THAT(session.take_output(), HasSubstr("+switch-master"));
}

TEST_F(Sentinel, ThePasswordCanBeSwitchedOff) {
    Password const none("");
    Session client(directory, none, {"10.0.0.1", 26379});
    EXPECT_EQ(say(ask_address, &client), address_of_beta);
}

TEST_F(Sentinel, StrangerLearnsNothingAndHasThreeGuesses) {
    Session stranger(directory, password, {});
    for (char const* request : {ask_address, "INFO\r\n", "PSUBSCRIBE *\r\n", "HELLO 3\r\n"})
        EXPECT_THAT(say(request, &stranger), StartsWith("-NOAUTH"));
    EXPECT_THAT(say("AUTH secre\r\nAUTH admin secret\r\nHELLO 3 AUTH default x\r\nAUTH secret\r\n", &stranger),
                Not(HasSubstr("+OK")));
    EXPECT_TRUE(stranger.has_ended());
    EXPECT_FALSE(stranger.is_authenticated());
}

TEST_F(Sentinel, SpeaksTheThirdProtocolVersion) {
    Session client(directory, password, {});
    EXPECT_THAT(say("HELLO 3 AUTH default secret SETNAME app\r\n", &client), StartsWith("%6\r\n"));
    EXPECT_THAT(say("SENTINEL master cache\r\n", &client), StartsWith("%"));
    EXPECT_THAT(say("PSUBSCRIBE *\r\n", &client), StartsWith(">3\r\n"));
}

TEST_F(Sentinel, ClientsWordsCannotForgeAReply) {
    EXPECT_EQ(say("*1\r\n$6\r\nx\r\n+ok\r\n"), "-ERR unknown command 'x  +ok'\r\n");
}

TEST(SentinelRequest, IncompleteRequestsWaitAndOversizedOnesFail) {
    std::string const whole = "*2\r\n$4\r\nPING\r\n$0\r\n\r\n";
    for (std::size_t size = 0; size < whole.size(); ++size) EXPECT_EQ(parse_request(whole.substr(0, size))->length, 0U) << size;
    EXPECT_THAT(parse_request(whole + "*1")->words, ::testing::ElementsAre("PING", ""));
    for (std::string const& bad : std::vector<std::string>{"*65\r\n", "*-1\r\n", "*1\r\n$4097\r\n", "*1\r\n:1\r\n", "*1\r\n\r\n",
                                                           "*1\r\n$1\r\nabc\r\n", std::string(largest_request, 'a')})
        EXPECT_FALSE(parse_request(bad)) << bad;
}

}  // namespace
}  // namespace clusterd::sentinel
