#include "clusterd/features/standby/job/clients/answers.hpp"
#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "clusterd/features/standby/job/clients/share_list.hpp"
#include "config/profiles/profile.hpp"

#include <gmock/gmock.h>

namespace clusterd::clients {
namespace {

// The names and the back ends in a configuration. A declared back end has a star.
std::string found_in_configuration(std::string_view elements, std::string_view text) {
    auto const profile = parse_profile("<application units=\"a.service\">" + std::string(elements) + "</application>");
    if (!profile) return profile.error();
    Reading reading;
    read_mentions(text, *profile, reading);
    std::string found;
    for (ServedName const& each : reading.names) found += each.name + " ";
    for (Mention const& each : reading.mentions)
        found += each.place.host + ":" + std::to_string(each.place.port) + (each.is_declared ? "* " : " ");
    return found;
}

TEST(ServiceTexts, AProfileNamesTheDirectives) {
    EXPECT_EQ(found_in_configuration(R"(<names after="host" protocol="http"/><back-end after="server"/>)",
                                     "acl a hdr(host) -i Shop.test\n server a.test 10.0.0.5:80 check\n# server b 10.0.0.6:80\n"
                                     "server c old.test:80 disabled\n"),
              "shop.test 10.0.0.5:80* old.test:80 ");
    EXPECT_EQ(
        found_in_configuration(R"(<names after="zone" protocol="dns"/><back-end after="forwarders" protocol="dns"/>)",
                               "zone \"lan\" {\n// zone \"old\"\nforwarders {\n 10.0.0.53;\n};\nallow-query { 10.0.0.7; };\n"),
        "lan 10.0.0.53:53* ");
    EXPECT_THAT(found_in_configuration(R"(<question port="1" protocol="gopher"/>)", ""), testing::HasSubstr("unknown protocol"));
}

TEST(ServiceTexts, BackEndsNeedNoProfileAndShowNoSecret) {
    EXPECT_EQ(
        found_in_configuration("", "DB_HOST=db.test\nDB_PORT=5433\nurl = postgres://me:p@ss@pg.test/shop\npassword = abc:123\n"),
        "db.test:5433 pg.test:5432 ");
    EXPECT_EQ(found_in_configuration("", "connect(('db.test', 7000), self.timeout, 5)"), "db.test:7000 ");
}

TEST(ServiceTexts, MetadataAddressesAreNoBackEnds) {
    EXPECT_EQ(found_in_configuration(R"(<back-end after="server"/>)",
                                     "server a 169.254.169.254:80\nserver b [fd00:ec2::254]:80\nserver c [fe80::1]:80\n"
                                     "server d 100.100.100.200:80\nserver e 0xa9fea9fe:80\nserver f 127.0.0.1:80\n"),
              "");
}

std::string needed_by_shares(std::string_view text) {
    std::string found;
    for (ShareNeed const& need : needs_of_shares(text))
        found += need.share + ":" + std::string_view("dmug").at(static_cast<std::size_t>(need.kind)) + ":" + need.name + " ";
    return found;
}

TEST(ServiceTexts, ASharesNeedsAreListed) {
    EXPECT_EQ(needed_by_shares("[global]\nvfs objects = fruit\n[a]\npath = \"/srv/a b\"\nVFS Objects = acl_xattr,recycle:bin\n"
                               "force user = ann\ngroup = +staff\n; force user = bob\n"),
              "a:d:/srv/a b a:m:acl_xattr a:m:recycle a:u:ann a:g:staff global:m:fruit ");
}

TEST(ServiceTexts, UncertainNeedsOfSharesAreLeftOut) {
    EXPECT_EQ(needed_by_shares("[a]\npath = /srv/%U\nforce user = %U\nforce group = Domain Users\n"), "");
    EXPECT_EQ(needed_by_shares("[a]\npath = /srv/a\nvfs objects = recycle\navailable = No\n"), "");
    EXPECT_EQ(needed_by_shares("[a]\npath = /srv/a\nvfs objects = ceph\n"), "a:m:ceph ");
    EXPECT_EQ(needed_by_shares("[global]\nroot preexec = /bin/true\n[a]\npath = /srv/a\n"), "");
    EXPECT_EQ(needed_by_shares("[global]\nsecurity = ADS\n[a]\nforce user = ann\n"), "");
}

TEST(ServiceTexts, SambaNamesItsModules) {
    SambaModules const modules =
        modules_of_samba("Paths:\n   MODULESDIR: /opt/samba/lib\nBuiltin modules:\n   vfs_posixacl auth_sam\n");
    EXPECT_EQ(modules.directory, "/opt/samba/lib/vfs");
    EXPECT_THAT(modules.built_in, testing::ElementsAre("posixacl"));
}

TEST(ServiceTexts, AnswersAreGraded) {
    using namespace std::string_view_literals;
    auto const grade = [](char const* protocol, std::string_view bytes) {
        return grade_answer(*find_protocol(protocol), {.udp = true, .name = "site.test"}, bytes, true).grade;
    };
    EXPECT_EQ(grade("http", "HTTP/1.1 302 Found\r\n\r\n"), Grade::good);
    EXPECT_EQ(grade("http", "HTTP/1.1 200 OK\r\n\r\n"), Grade::empty);
    EXPECT_EQ(grade("http", "HTTP/1.1 404 Not Found\r\n\r\n"), Grade::missing);
    EXPECT_EQ(grade("http", "HTTP/1.1 429 Too Many\r\n\r\n"), Grade::not_asked);
    EXPECT_EQ(grade("smtp", "421 4.3.2 No\r\n"), Grade::failing);
    EXPECT_EQ(grade("dns", "\xc1\xd0\x84\0\0\0\0\0\0\0\0\0"sv), Grade::good);
    EXPECT_EQ(grade("dns", "\xc1\xd0\x80\x02\0\0\0\0\0\0\0\0"sv), Grade::failing);
}

}  // namespace
}  // namespace clusterd::clients
