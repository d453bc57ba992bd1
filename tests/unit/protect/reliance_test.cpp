#include "clusterd/features/protect/machine/answer_rules.hpp"
#include "clusterd/features/standby/model/common_causes.hpp"
#include "clusterd/wire/actions/service_states.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

using procedures::falls_short;
using procedures::mail_entry;

std::string kept_of(std::string const& question, std::string const& pattern, std::string const& type, std::string const& value) {
    return travelling_answers("wiki\t" + question + "\t" + pattern + "\t" + type + "\t" + value + "\n", {"alpha", "10.0.0.11"});
}

TEST(InstallationAnswers, ThoseThatNameTheMachineStay) {
    for (char const* const value : {"alpha", "alpha.example.org", "http://alpha/wws", "localhost, alpha", "10.0.0.11:80"})
        EXPECT_EQ(kept_of("wiki/url", "wiki/url", "string", value), "") << value;
    for (char const* const value : {"alphabet", "wiki.example.org", "10.0.0.110", "a\tb"})
        EXPECT_EQ(kept_of("wiki/url", "wiki/url", "string", value), "wiki wiki/url string " + std::string(value) + "\n");
    EXPECT_EQ(kept_of("wiki/password", "wiki/password", "password", "alpha"), "wiki wiki/password password alpha\n");
}

TEST(InstallationAnswers, NoneCreatesOrPurgesADatabase) {
    EXPECT_EQ(kept_of("wiki/dbconfig-install", "dbconfig-common/dbconfig-install", "boolean", "true"), "");
    EXPECT_EQ(kept_of("wiki/remote/host", "dbconfig-common/remote/host", "select", "db.example.org"), "");
    EXPECT_EQ(kept_of("wiki/purge_database", "wiki/purge_database", "boolean", "true"), "");
    EXPECT_NE(kept_of("wiki/dbconfig-install", "dbconfig-common/dbconfig-install", "boolean", "false"), "");
    EXPECT_NE(kept_of("wiki/database-type", "dbconfig-common/database-type", "select", "sqlite3"), "");
}

TEST(ServiceStates, OnlyAKnownLackCounts) {
    EXPECT_FALSE(falls_short("setting:unit:vpn.service", "running", ""));
    EXPECT_FALSE(falls_short("setting:unit:vpn.service", "running", "running"));
    EXPECT_TRUE(falls_short("setting:unit:vpn.service", "running", "stopped"));
    EXPECT_FALSE(falls_short(mail_entry, "relay mx", ""));
}

TEST(ServiceStates, TheOtherNodesMailMustReachAsFar) {
    for (auto const& [own, peers] :
         {std::pair("local", "direct"), std::pair("direct", "relay mx"), std::pair("relay mx", "relay mx")})
        EXPECT_FALSE(falls_short(mail_entry, own, peers)) << own << ", " << peers;
    for (auto const& [own, peers] : {std::pair("local", "missing"), std::pair("local", "stopped"), std::pair("direct", "local"),
                                     std::pair("relay mx", "direct"), std::pair("relay mx", "relay old")})
        EXPECT_TRUE(falls_short(mail_entry, own, peers)) << own << ", " << peers;
}

TEST(CommonCauses, StatesWithOneCommandShareAWarning) {
    std::string const command = "clusterctl protect apache2";
    auto const steps = by_next_step({{.group = "web", .name = "/var/lib/wiki", .command = command},
                                     {.group = "web", .name = "/srv/old", .command = command + " --with /srv/old"},
                                     {.group = "web", .name = "setting:sync", .command = command},
                                     {.group = "web", .reason = "the package wiki", .command = command, .is_part = true},
                                     {.group = "web", .command = command, .is_part = true, .remedy = "add it"},
                                     {.group = "mail", .name = "/var/mail", .command = command}});
    ASSERT_EQ(steps.size(), 5U);
    EXPECT_EQ(sentences_about(steps[0], "alpha", "beta"),
              "The group web has state in /var/lib/wiki on alpha, which would not follow it. On beta, the group web would lack the "
              "package wiki.");
}

}  // namespace
}  // namespace clusterd::applications
