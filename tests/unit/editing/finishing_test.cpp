// Additions to a group whose connections finish on the old owner, as setup writes it for a web server.
#include "config/edit/finishing.hpp"
#include "config/edit/edits.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

namespace clusterd::editing {
namespace {

using Kind = Addition::Kind;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

constexpr char web_pair[] = R"(<cluster name="site">
  <node name="alpha"><link address="10.0.0.11"/></node>
  <node name="beta"><link address="10.0.0.12"/></node>
  <quorum disk="/dev/disk/by-id/scsi-1"/>
  <group name="web" finish-connections="60s">
    <ip-address name="ip" address="10.0.0.100/24"/>
    <service name="server" unit="nginx.service" depends="ip" warm="yes"/>
  </group>
</cluster>
)";

Edit edit_adding(Kind kind, std::string const& subject, std::string const& group, Attributes const& attributes = {}) {
    Addition addition;
    addition.kind = kind;
    addition.subject = subject;
    addition.group = group;
    addition.attributes = attributes;
    return *with_addition(web_pair, parse_config(web_pair, "").spec.value(), addition);
}

Duration finishing_time_in(Edit const& edit) {
    return parse_config(edit.xml, "").spec.value().groups.at(0).finish_connections;
}

TEST(FinishingEdits, AResourceThatRunsOnOneNodeEndsTheFinishing) {
    for (Edit const& edit : {edit_adding(Kind::service, "shop", "web"), edit_adding(Kind::database, "redis", "web")}) {
        EXPECT_EQ(finishing_time_in(edit), Duration{0});
        EXPECT_THAT(edit.xml, Not(HasSubstr("warm")));
        EXPECT_THAT(edit.notes, Contains(end_of_finishing_note));
    }
}

TEST(FinishingEdits, DataEndsTheFinishing) {
    Edit const edit = *with_data(web_pair, "web", {{"name", "pages"}, {"path", "/srv/pages"}, {"storage", "copy"}});
    EXPECT_EQ(finishing_time_in(edit), Duration{0});
    EXPECT_THAT(edit.xml, Not(HasSubstr("warm")));
}

TEST(FinishingEdits, OtherAdditionsKeepTheFinishing) {
    for (Edit const& edit : {edit_adding(Kind::address, "10.0.0.101", "web"), edit_adding(Kind::service, "shop", "other"),
                             edit_adding(Kind::service, "haproxy", "web", {{"warm", "yes"}})}) {
        EXPECT_EQ(finishing_time_in(edit), std::chrono::seconds(60));
        EXPECT_THAT(edit.notes, Not(Contains(end_of_finishing_note)));
    }
}

TEST(FinishingEdits, AWarmStartWithoutFinishingStays) {
    std::string const only_warm = without_finishing(web_pair, "web");
    EXPECT_THAT(without_overlap(only_warm, "web"), HasSubstr(R"(warm="yes")"));
}

}  // namespace
}  // namespace clusterd::editing
