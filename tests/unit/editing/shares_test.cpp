// The order of a file server's parts, and the mount option that keeps its saves.
#include "config/edit/dependencies.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/sync_mounts.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

namespace clusterd::editing {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string office_with(std::string const& resources, std::string const& groups = "") {
    return "<cluster name='office'><node name='alpha'><link address='10.0.0.11'/></node>"
           "<node name='beta'><link address='10.0.0.12'/></node><quorum disk='/dev/quorum'/>\n<group name='files'>\n"
           "<ip-address name='ip' address='10.0.0.100/24'/>\n"
           "<filesystem name='disk' device='/dev/sdb' mount='/srv/files' type='ext4' protection='permit'/>\n" +
           resources + "</group>\n" + groups + "</cluster>\n";
}

Spec office_spec(std::string const& xml) {
    ParseResult const parsed = parse_config(xml, "");
    EXPECT_TRUE(parsed.spec) << xml << parsed.problems.front().message;
    return parsed.spec.value();
}

std::string with_smb_share(std::string const& xml, std::string const& path, std::string const& address = "") {
    Addition const share{.kind = Addition::Kind::share, .subject = path, .attributes = {{"protocol", "smb"}}, .address = address};
    auto const edit = with_addition(xml, office_spec(xml), share);
    if (edit) office_spec(edit->xml);
    return edit ? edit->xml : edit.error();
}

TEST(AddShare, AnAddressThatExistsWaitsForTheShare) {
    for (char const* const address : {"", "10.0.0.100"})
        EXPECT_THAT(with_smb_share(office_with(""), "/srv/files/docs", address),
                    HasSubstr(R"(address='10.0.0.100/24' depends="docs")"));
}

TEST(AddShare, TheShareWaitsForItsServer) {
    EXPECT_THAT(with_smb_share(office_with("<service name='smbd' unit='smbd.service'/>\n"), "/srv/files/docs"),
                HasSubstr(R"(protocol="smb" depends="disk smbd")"));
}

TEST(AddShare, AnAddressThatTheServerNeedsStaysFirst) {
    EXPECT_THAT(with_smb_share(office_with("<service name='smbd' unit='smbd.service' depends='ip'/>\n"), "/srv/files/docs"),
                Not(HasSubstr(R"(depends="docs")")));
}

TEST(AddShare, AnotherGroupFollowsTheServer) {
    std::string const xml = office_with("<service name='smbd' unit='smbd.service'/>\n",
                                        "<group name='scans' preferred='beta'>\n<filesystem name='second' device='/dev/sdc' "
                                        "mount='/srv/scans' type='ext4' protection='permit'/>\n</group>\n");
    GroupSpec const group = office_spec(with_smb_share(xml, "/srv/scans/new")).groups.at(1);
    EXPECT_EQ(group.with, "files");
    EXPECT_EQ(group.after, "files");
}

TEST(AddDependencies, NoneIsRepeatedOrMakesACycle) {
    std::string const xml =
        office_with("<service name='a' unit='a.service' depends='ip or disk'/>\n<service name='b' unit='b.service'/>\n");
    auto const both = [](ResourceSpec const& one, ResourceSpec const& other) {
        return one.type == "service" && other.type == "service";
    };
    std::string const edited = with_dependencies_where(xml, office_spec(xml).groups.at(0), both);
    EXPECT_THAT(edited, HasSubstr("(ip or disk) b"));
    EXPECT_EQ(with_dependencies_where(edited, office_spec(edited).groups.at(0), both), edited);
}

TEST(SyncMounts, TheFilesystemOfAPathOrOfItsDataGetsTheOption) {
    std::string const xml = office_with(
        "<filesystem name='other' device='/dev/sdc' mount='/srv/other' type='xfs' options='dirsync' protection='permit'/>\n"
        "<data name='state' path='/var/lib/samba' storage='other'/>\n");
    GroupSpec const group = office_spec(xml).groups.at(0);
    EXPECT_THAT(unsynced_filesystems(group, {"/srv/files/docs"}), ElementsAre("disk"));
    EXPECT_THAT(unsynced_filesystems(group, {"/var/lib/samba"}), ElementsAre("other"));
    EXPECT_THAT(unsynced_filesystems(group, {"/srv/files2"}), IsEmpty());
    std::string const edited = with_sync_option(xml, {"disk", "other"});
    EXPECT_THAT(edited, HasSubstr("dirsync,sync"));
    EXPECT_THAT(unsynced_filesystems(office_spec(edited).groups.at(0), {"/srv/files", "/var/lib/samba"}), IsEmpty());
}

}  // namespace
}  // namespace clusterd::editing
