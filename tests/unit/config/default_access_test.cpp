#include "config/default_access.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/defaults_marker.hpp"
#include "config/edit/edits.hpp"
#include "files.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

class DefaultAccess : public testing::Test {
protected:
    static Spec spec_of_text(std::string const& xml, Standing standing = Standing::proposed) {
        ParseResult const parsed = parse_config(xml, "f.xml", standing);
        EXPECT_TRUE(parsed.spec) << test::told(parsed);
        return parsed.spec.value_or(Spec());
    }
    static std::string reach_in(Spec const& spec) {
        ResourceSpec const* const database = find_by_name(spec, "db").resource;
        return database != nullptr ? Attributes(database->attributes).text("reach", "all") : "";
    }
    static std::string reach_in(std::string const& xml) { return reach_in(spec_of_text(xml)); }
    // What both versions read in a stored text.
    static Spec stored_spec(std::string const& stored) {
        Spec spec = spec_of_text(stored, Standing::counts);
        reopen_former_access(spec, stored);
        return spec;
    }
    static std::string redis(std::string const& more = {}) { return "<redis name='db' data='/var/lib/redis' " + more + "/>"; }
    static std::string nfs(std::string const& more = {}) {
        return test::group("<file-share name='s' protocol='nfs' path='/srv' " + more + "/>");
    }

    std::string const address_ = "<ip-address name='ip' address='10.0.0.100/24'/>";
    std::string const application_ = "<service name='app' unit='app.service'/>";
    std::string const postgres_ = "<postgres name='db' cluster='15/main' password-file='/p'/>";
};

TEST_F(DefaultAccess, RedisIsPublishedOnlyBehindAPassword) {
    EXPECT_EQ(reach_in(test::group(redis() + address_)), "nodes");
    EXPECT_EQ(reach_in(test::group(redis("http-port='8008'") + address_)), "nodes");
    EXPECT_EQ(reach_in(test::group(redis("password-file='/p' password-for='clusterd'") + address_)), "nodes");
    EXPECT_EQ(reach_in(test::group(redis("password-file='/p'") + address_)), "all");
    EXPECT_EQ(reach_in(test::group(redis("reach='group'") + address_)), "group");
}

TEST_F(DefaultAccess, ADatabaseNeedsAnAddressOfItsOwn) {
    std::string const balanced = "<mariadb name='db' password-file='/p' http-port='8008'/>";
    std::string const readers = "<group name='r' follows-replica='db'>" + address_ + "</group>";
    EXPECT_EQ(reach_in(test::group(postgres_)), "nodes");
    EXPECT_EQ(reach_in(test::group(postgres_ + address_ + application_)), "nodes");
    EXPECT_EQ(reach_in(test::group(postgres_ + address_)), "all");
    EXPECT_EQ(reach_in(test::group(balanced)), "all");
    EXPECT_EQ(reach_in(test::cluster("<group name='g'>" + postgres_ + "</group>" + readers)), "all");
    EXPECT_EQ(reach_in(test::group(redis("password-file='/p' cluster-slots='0-16383'"))), "all");
}

TEST_F(DefaultAccess, AnExportNamesItsClients) {
    ParseResult const unnamed = parse_config(nfs(), "f.xml");
    EXPECT_FALSE(unnamed.spec);
    EXPECT_THAT(test::told(unnamed), testing::HasSubstr("needs the attribute 'clients'"));
    EXPECT_EQ(spec_of_text(nfs("clients='*'")), stored_spec(nfs()));
}

TEST_F(DefaultAccess, ARealServerSaysWhetherItsCertificateIsVerified) {
    auto const balancer = [this](std::string const& more) {
        return test::group(address_ + "<virtual-server name='lb' address='10.0.0.100' port='443'><real-server address='10.0.1.1' " +
                           more + "/></virtual-server>");
    };
    std::string const older = balancer("check='https'");
    EXPECT_THAT(test::told(parse_config(older, "f.xml")), testing::HasSubstr("needs the attribute 'tls-verify'"));
    EXPECT_FALSE(parse_config(older, "f.xml").spec);
    EXPECT_TRUE(parse_config(older, "f.xml", Standing::counts).spec);
    EXPECT_EQ(spec_of_text(users_text(older)), spec_of_text(balancer("check='https' tls-verify='no'")));
    EXPECT_EQ(undecided_access(stored_text(users_text(older), true)).size(), 1U);
    for (char const* const decided : {"check='http'", "check='https' tls-verify='no'", "check='https' tls-verify='yes'"})
        EXPECT_TRUE(undecided_access(balancer(decided)).empty()) << decided;
}

TEST_F(DefaultAccess, AStoredTextSaysThatADatabaseIsPrivate) {
    std::string const xml = test::cluster("<!-- <redis name='no'/> --><group name='g'>" + redis() +
                                          "</group><group name='h'><mariadb name='m' password-file='/p'\n></mariadb></group>");
    std::string const stored = stored_text(xml, true);
    EXPECT_TRUE(omitted_access(stored).empty()) << stored;
    EXPECT_TRUE(undecided_access(stored).empty());
    EXPECT_EQ(stored_spec(stored), spec_of_text(xml));
    EXPECT_EQ(users_text(stored), xml);
    EXPECT_EQ(stored_text(stored, true), stored);
}

TEST_F(DefaultAccess, AUsersOwnLimitIsNeverHidden) {
    std::string const xml = test::group(redis("password-file='/p' reach = 'nodes'") + address_);
    EXPECT_EQ(users_text(stored_text(xml, true)), xml);
}

TEST_F(DefaultAccess, AnOlderTextStaysOpenUntilSomebodyDecides) {
    for (std::string const& older : {test::group(redis()), test::group(postgres_ + address_ + application_), nfs()}) {
        std::string const shown = users_text(older), stored = stored_text(shown, false);
        EXPECT_EQ(spec_of_text(shown), stored_spec(older)) << shown;
        EXPECT_TRUE(omitted_access(stored).empty());
        EXPECT_EQ(undecided_access(older).size(), 1U);
        EXPECT_EQ(undecided_access(stored).size(), 1U);
    }
    EXPECT_EQ(reach_in(stored_spec(test::group(redis()))), "all");
    for (std::string const& decided :
         {test::group(redis("reach=\"all\"")), nfs("clients=\"*\""), test::group(postgres_ + address_)})
        EXPECT_TRUE(undecided_access(decided).empty()) << decided;
}

TEST_F(DefaultAccess, AnOmissionLocksNobodyOut) {
    auto const objection = [](std::string const& active, std::string const& file) {
        return objection_to_omission(stored_spec(test::group(active)), spec_of_text(test::group(file)), test::group(file));
    };
    EXPECT_THAT(objection(redis(), redis()).value_or(""), testing::HasSubstr("Write reach=\"all\""));
    EXPECT_THAT(objection(redis("reach='group'"), "<redis name='renamed' data='/r'/>").value_or(""),
                testing::HasSubstr("Write reach=\"group\""));
    EXPECT_TRUE(objection(postgres_ + address_, postgres_ + address_ + application_));
    EXPECT_FALSE(objection(redis(), redis("reach='nodes'")));
    EXPECT_FALSE(objection(redis("reach='nodes'"), redis()));
    EXPECT_FALSE(objection(postgres_ + address_, postgres_ + address_));
    EXPECT_FALSE(objection(address_, redis()));
}

TEST_F(DefaultAccess, OnlyANewAddressLetsACommandChangeTheReach) {
    auto const reach_after = [](std::string const& resources, editing::Addition::Kind kind, std::string const& subject) {
        editing::Addition addition;
        addition.kind = kind;
        addition.subject = subject;
        addition.group = "g";
        auto const edit = editing::with_addition(test::group(resources), spec_of_text(test::group(resources)), addition);
        return edit ? reach_in(edit->xml) : edit.error();
    };
    EXPECT_EQ(reach_after(postgres_ + address_, editing::Addition::Kind::service, "app"), "all");
    EXPECT_EQ(reach_after(postgres_, editing::Addition::Kind::address, "10.0.0.100/24"), "all");
    EXPECT_EQ(reach_after(redis(), editing::Addition::Kind::address, "10.0.0.100/24"), "nodes");
    auto const edit = editing::with_removal(test::group(postgres_ + address_ + application_), "app", editing::Dependents::refuse);
    ASSERT_TRUE(edit);
    EXPECT_EQ(reach_in(edit->xml), "nodes");
}

}  // namespace
}  // namespace clusterd
