#include "clusterd/programs/console/access/login_throttle.hpp"
#include "clusterd/programs/console/access/password_request.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/cluster/direct_cluster.hpp"
#include "clusterd/programs/console/local/gatekeeper.hpp"
#include "fake_cluster.hpp"

#include <gtest/gtest.h>

namespace clusterd::console {
namespace {

using namespace std::chrono_literals;

Clock::time_point const start{};

TEST(ConsoleHost, OnlyAddressesAndOwnNamesAreAccepted) {
    for (char const* const host : {"localhost", "LOCALHOST:1", "10.0.0.1:7782", "[fd00::1]:80", "Alpha:7782"})
        EXPECT_TRUE(is_own_host({.host = host}, {"alpha"})) << host;
    for (char const* const host : {"", "alpha.evil", "localhost:80@evil", "evil/localhost", "[::1", "[::1]evil", "10.0.0.1.evil"})
        EXPECT_FALSE(is_own_host({.host = host}, {"alpha"})) << host;
}

TEST(ConsoleOrigin, SchemeHostAndPortMustMatch) {
    EXPECT_FALSE(is_cross_site({.host = "alpha:7781", .origin = "https://alpha:7781", .tls = true}));
    EXPECT_FALSE(is_cross_site({.host = "alpha:7781"}));
    EXPECT_TRUE(is_cross_site({.host = "alpha:7781", .origin = "http://alpha:7781", .tls = true}));
    EXPECT_TRUE(is_cross_site({.host = "alpha:7781", .origin = "https://alpha", .tls = true}));
    EXPECT_TRUE(is_cross_site({.host = "alpha:7781", .fetch_site = "cross-site"}));
}

TEST(ConsoleRequest, ReadsEncodingsAndParameters) {
    EXPECT_TRUE(accepts_encoding("deflate, gzip;q=0.5", "gzip"));
    EXPECT_FALSE(accepts_encoding("gzip; q=0.0, br", "gzip"));
    EXPECT_EQ(query_parameter("/why?a=1&name=web%2dip", "name"), "web-ip");
    EXPECT_EQ(query_parameter("/why", "name"), "");
    for (char const* const broken : {"/?name=%", "/?name=%4", "/?name=%zz", "/?name=%00", "/?name=%0a"})
        EXPECT_EQ(query_parameter(broken, "name"), std::nullopt) << broken;
}

TEST(ConsoleSessions, EndWhenIdleAndAfterTheirLifetime) {
    Sessions sessions;
    std::string const idle = sessions.open({"ann"}, start);
    std::string const busy = sessions.open({"ann"}, start);
    EXPECT_FALSE(sessions.find(idle, start + 30min));
    for (auto time = 0min; time < 12h; time += 20min) ASSERT_TRUE(sessions.find(busy, start + time));
    EXPECT_FALSE(sessions.find(busy, start + 12h));
    EXPECT_FALSE(sessions.find("", start));
}

TEST(ConsoleSessions, OneUserCannotPushOutAnother) {
    Sessions sessions({.per_user = 2, .total = 4});
    std::string const other = sessions.open({"bob"}, start);
    std::string const first = sessions.open({"ann"}, start + 1s);
    for (int count = 0; count < 10; ++count) sessions.open({"ann"}, start + 2s);
    EXPECT_TRUE(sessions.find(other, start + 3s));
    EXPECT_FALSE(sessions.find(first, start + 3s));
}

TEST(ConsoleThrottle, CountsFailuresForAMinute) {
    LoginThrottle throttle;
    for (int count = 0; count < 5; ++count) EXPECT_TRUE(throttle.admit("fd00::" + std::to_string(count + 1), "ann", start));
    EXPECT_FALSE(throttle.admit("fd00::99", "bob", start + 59s)) << "one /64 network is one client";
    EXPECT_TRUE(throttle.admit("fd00::99", "bob", start + 60s));
}

TEST(ConsoleThrottle, ASuccessDoesNotEraseEarlierFailures) {
    LoginThrottle throttle;
    for (int count = 0; count < 4; ++count) throttle.admit("10.0.0.1", "victim", start);
    for (int count = 0; count < 20; ++count) {
        ASSERT_TRUE(throttle.admit("10.0.0.1", "own", start));
        throttle.succeeded("10.0.0.1", "own");
    }
    EXPECT_TRUE(throttle.admit("10.0.0.1", "victim", start));
    EXPECT_FALSE(throttle.admit("10.0.0.1", "victim", start));
}

TEST(ConsoleThrottle, LimitsOneUserAcrossClients) {
    LoginThrottle throttle;
    for (int count = 0; count < 10; ++count) EXPECT_TRUE(throttle.admit("::ffff:10.0.0." + std::to_string(count), "ann", start));
    EXPECT_FALSE(throttle.admit("10.0.1.1", "ann", start));
    EXPECT_TRUE(throttle.admit("10.0.1.1", "bob", start));
}

TEST(ConsoleThrottle, StrangersDoNotLockAnAdministratorOut) {
    LoginThrottle throttle;
    throttle.succeeded("10.9.9.9", "ann");
    for (int count = 0; count < 10; ++count) throttle.admit("10.0.1." + std::to_string(count), "ann", start);
    for (int count = 0; count < 5; ++count) throttle.admit("10.9.9.9", "stranger", start);
    for (int count = 0; count < 1000; ++count)
        throttle.admit("10.0.0." + std::to_string(count % 200), std::to_string(count), start);
    EXPECT_FALSE(throttle.admit("10.0.0.199", "bob", start));
    EXPECT_TRUE(throttle.admit("10.8.8.8", "bob", start));
    for (int count = 0; count < 5; ++count) EXPECT_TRUE(throttle.admit("10.9.9.9", "ann", start));
    EXPECT_FALSE(throttle.admit("10.9.9.9", "ann", start));
}

TEST(ConsoleThrottle, LogsEachRefusedClientOnceAMinute) {
    LoginThrottle throttle;
    EXPECT_TRUE(throttle.is_worth_logging("10.0.0.1", start));
    EXPECT_FALSE(throttle.is_worth_logging("10.0.0.1", start + 59s));
    EXPECT_TRUE(throttle.is_worth_logging("10.0.0.1", start + 60s));
}

TEST(ConsolePasswordRequest, RefusesFieldsThatWouldShift) {
    using namespace std::string_literals;
    PasswordRequest const good{"ann", "pass wörd\n", "::1"};
    EXPECT_EQ(parse_password_request(encode_password_request(good)), good);
    for (PasswordRequest const& bad : {PasswordRequest{"ann\0x"s, "p", "::1"}, PasswordRequest{"ann", "", "::1"},
                                       PasswordRequest{"a\nn", "p", "::1"}, PasswordRequest{"ann", std::string(2000, 'p'), "::1"}})
        EXPECT_FALSE(parse_password_request(encode_password_request(bad)));
}

class ConsoleGatekeeper : public ::testing::Test {
protected:
    Answer log_in(std::string const& token, Clock::time_point now) {
        return gatekeeper.answer({"", {Call::Kind::login, token}}, now);
    }
    unsigned apply(std::string const& credential, Clock::time_point now) {
        return gatekeeper.answer({credential, {Call::Kind::apply}}, now).status;
    }
    std::string credential() { return text_member(parse_json(log_in(gatekeeper.new_token(start), start).body), "credential"); }

    FakeCluster cluster;
    Gatekeeper gatekeeper{cluster, {"ann", Role::apply}};
};

TEST_F(ConsoleGatekeeper, PerformsNothingWithoutACredential) {
    std::string const token = gatekeeper.new_token(start);
    for (std::string const& wrong : {std::string(), token, random_secret()}) EXPECT_EQ(apply(wrong, start), 401U);
    EXPECT_TRUE(cluster.calls.empty());
    EXPECT_EQ(apply(credential(), start), 200U);
    EXPECT_EQ(cluster.last_user, "ann");
}

TEST_F(ConsoleGatekeeper, ATokenWorksOnceAndExpires) {
    std::string const token = gatekeeper.new_token(start);
    EXPECT_TRUE(log_in(token, start + 14min).ok());
    EXPECT_FALSE(log_in(token, start + 14min).ok());
    EXPECT_FALSE(log_in(gatekeeper.new_token(start), start + 15min).ok());
}

TEST_F(ConsoleGatekeeper, ACredentialEndsWithLogoutAndWithTime) {
    std::string const left = credential();
    gatekeeper.answer({left, {Call::Kind::logout}}, start);
    EXPECT_EQ(apply(left, start), 401U);
    EXPECT_EQ(apply(credential(), start + 12h), 401U);
}

TEST(ConsoleDirectCluster, EnforcesRolesAndTargetsItself) {
    DirectCluster cluster({.socket = "/nonexistent", .clusterctl = "/nonexistent"});
    for (auto const kind : {Call::Kind::apply, Call::Kind::confirm, Call::Kind::preflight})
        EXPECT_EQ(cluster.call({"ann", Role::operate}, {kind}).status, 403U);
    for (auto const kind : {Call::Kind::restart, Call::Kind::drill})
        EXPECT_EQ(cluster.call({"ann", Role::look}, {kind}).status, 403U);
    EXPECT_EQ(cluster.call({"ann", Role::apply}, {Call::Kind::fleet_status, "https://unlisted"}).status, 403U);
    EXPECT_EQ(cluster.get({"ann"}, "/v1/config HTTP/1.1\r\n\r\n").status, 400U);
    EXPECT_EQ(cluster.get({"ann"}, "/v1/config").status, 502U);
}

}  // namespace
}  // namespace clusterd::console
