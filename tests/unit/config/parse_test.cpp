// What parse_config promises beside the files of data/broken: limits, warnings, fields, messages.
#include "files.hpp"
#include "tests/paths.hpp"

namespace clusterd {
namespace {

using namespace std::chrono_literals;
using test::cluster;
using test::group;
using test::told;

std::string repeated(std::string const& text, std::size_t times) {
    std::string result;
    for (std::size_t i = 0; i < times; ++i) result += text;
    return result;
}

// The one problem of a file that isn't read any further.
Problem refusal(std::string const& xml) {
    ParseResult const result = parse_config(xml, "f.xml");
    EXPECT_FALSE(result.spec.has_value());
    EXPECT_EQ(result.problems.size(), 1U) << told(result).substr(0, 2000);
    return result.problems.empty() ? Problem{} : result.problems.front();
}

TEST(Limits, SizeIsLookedAtFirst) {
    std::string const fits = cluster("<!--" + std::string(config_max_bytes - cluster("").size() - 7, 'x') + "-->");
    ASSERT_EQ(fits.size(), config_max_bytes);
    EXPECT_TRUE(parse_config(fits, "f").spec);
    EXPECT_EQ(refusal(fits + " ").message, "the file has 4194305 bytes; the limit is 4194304 bytes");
}

TEST(Limits, DepthIsBoundedHoweverDeep) {
    EXPECT_EQ(refusal(repeated("<a>", 33) + repeated("</a>", 33)).message, "elements are nested more than 32 deep");
    EXPECT_EQ(refusal(repeated("<a>", 1'000'000)).message, "elements are nested more than 32 deep");
    // 32 are read, and refused for what they are.
    auto const result = parse_config(repeated("<a>", 32) + repeated("</a>", 32), "f");
    EXPECT_EQ(told(result), "f.xml:1: <a>: the root element must be <cluster name=\"...\">\n");
}

TEST(Limits, ElementsAreBounded) {
    EXPECT_EQ(refusal(cluster(repeated("<a/>", 120'000))).message, "the file has more than 100000 elements");
}

TEST(Limits, AttributesAreBoundedInNumberAndLength) {
    std::string many;
    for (int i = 0; i < 65; ++i) many += " a" + std::to_string(i) + "=''";
    EXPECT_EQ(refusal("<cluster" + many + "/>").message, "<cluster> has more than 64 attributes");
    EXPECT_EQ(refusal("<cluster name='" + std::string(4097, 'x') + "'/>").message,
              "<cluster>: attribute 'name' has more than 4096 bytes");
    EXPECT_EQ(refusal("<cluster " + std::string(200, 'x') + "=''/>").message, "an element or attribute name is longer than 128 bytes");
}

TEST(Limits, ProblemsAreToldUpToANumberAndThenCounted) {
    auto const result = parse_config(cluster(repeated("<bad/>\n", 1000)), "f");
    ASSERT_EQ(result.problems.size(), config_max_problems + 1);
    EXPECT_EQ(result.problems.back().message, "and 800 more problems; correct these first");
    EXPECT_FALSE(result.problems.back().warning);
    EXPECT_FALSE(result.spec);
}

TEST(Limits, AnErrorIsToldEvenBehindManyWarnings) {
    std::string groups;
    for (int i = 0; i < 300; ++i) groups += "<group name='g" + std::to_string(i) + "'/>\n";
    auto const result = parse_config(cluster(groups + "<bad/>"), "f");
    EXPECT_FALSE(result.spec);
    EXPECT_NE(told(result).find("unknown element <bad>"), std::string::npos);
}

TEST(Limits, LinksGroupsAndResourcesAreBounded) {
    std::string links, groups, resources;
    for (int i = 1; i <= 9; ++i) links += "<link address='10.0.0." + std::to_string(i) + "'/>";
    EXPECT_NE(told(parse_config("<cluster name='c'><node name='a'>" + links + "</node></cluster>", "f")).find("too many links; the limit is 8 per node"),
              std::string::npos);
    for (int i = 0; i <= 2048; ++i) groups += "<group name='g" + std::to_string(i) + "'/>";
    EXPECT_NE(told(parse_config(cluster(groups), "f")).find("too many groups; the limit is 2048"), std::string::npos);
    for (int i = 0; i <= 16384; ++i) resources += "<dummy name='d" + std::to_string(i) + "'/>";
    EXPECT_NE(told(parse_config(group(resources), "f")).find("too many resources; the limit is 16384"), std::string::npos);
}

TEST(Limits, ALongChainOfDependenciesIsRead) {
    std::string chain = "<dummy name='d0'/>", circle = "<dummy name='d0' depends='d7999'/>";
    for (int i = 1; i < 8000; ++i) {
        std::string const next = "<dummy name='d" + std::to_string(i) + "' depends='d" + std::to_string(i - 1) + "'/>";
        chain += next;
        circle += next;
    }
    EXPECT_TRUE(parse_config(group(chain), "f").spec);
    EXPECT_NE(told(parse_config(group(circle), "f")).find("forms a dependency cycle: d0 -> d7999 -> d7998"), std::string::npos);
}

TEST(PlainXml, IsAllThatIsRead) {
    EXPECT_EQ(refusal(std::string("<cluster>\n\0</cluster>", 21)), (Problem{2, false, "this line contains a NUL byte; a configuration must be a text file"}));
    EXPECT_EQ(refusal("<cluster>\n\n\x01</cluster>"), (Problem{3, false, "this line contains a control character (1); delete it"}));
    EXPECT_EQ(refusal("<cluster name='\xff'/>").message, "this line contains bytes that aren't UTF-8; save the file as UTF-8");
    EXPECT_EQ(refusal("<cluster name='\xc0\xaf'/>").message, "this line contains bytes that aren't UTF-8; save the file as UTF-8");
    EXPECT_EQ(refusal("<cluster name='\xed\xa0\x80'/>").message, "this line contains bytes that aren't UTF-8; save the file as UTF-8");
    EXPECT_EQ(refusal("\n<!DOCTYPE x>"), (Problem{2, false, "DOCTYPE and entity declarations are not supported; remove the declarations"}));
    EXPECT_EQ(refusal("<cluster><![CDATA[x]]></cluster>").message, "CDATA is not supported; put values in attributes");
    EXPECT_NE(refusal("<cluster><?php ?></cluster>").message.find("processing instructions"), std::string::npos);
    for (char const* bad :
         {"&", "&;", "&x", "&lol;", "&#0;", "&#1;", "&#xd800;", "&#x110000;", "&#99999999999999;", "&#x;", "&#;"}) {
        EXPECT_NE(refusal("<cluster name='" + std::string(bad) + "'/>").message.find("& is allowed only in"), std::string::npos)
            << bad;
    }
}

TEST(PlainXml, MistakesOfWritingAreToldWithTheirLine) {
    EXPECT_NE(refusal("").message.find("the file has no XML element"), std::string::npos);
    EXPECT_EQ(refusal("\njust text"), (Problem{2, false, "text outside of <cluster> is not allowed"}));
    EXPECT_EQ(refusal("<a>\n</a>\n<b/>"), (Problem{3, false, "there is a second root element <b>; a file must contain exactly one <cluster>"}));
    EXPECT_EQ(refusal("</a>").message, "</a> has no matching start tag");
    EXPECT_EQ(refusal("<a>\n\n<b x='1\n</a>"),
              (Problem{3, false, "<b>: attribute 'x' contains < (write &lt;), or the value's quote isn't closed"}));
    EXPECT_EQ(refusal("<a x='1").message, "<a>: attribute 'x' has a quote that isn't closed");
    EXPECT_EQ(refusal("<a x=1/>").message, "<a>: attribute 'x': the value must be in quotes");
    EXPECT_EQ(refusal("<a x/>").message, "<a>: attribute 'x' has no value; write x=\"...\"");
    EXPECT_EQ(refusal("<a x='1'y='2'/>").message, "<a>: a space was expected before the next attribute");
    EXPECT_EQ(refusal("<a").message, "<a isn't closed; add >");
    EXPECT_EQ(refusal("<a><!-- ").message, "a comment isn't closed; add -->");
    EXPECT_EQ(refusal("<a><1/></a>").message, "a name was expected here; write &lt; for the character <");
    EXPECT_EQ(refusal(cluster("") + "more").message, "text outside of <cluster> is not allowed");
}

TEST(PlainXml, TakesWhatEditorsPutThere) {
    std::string xml = "\xef\xbb\xbf<?xml version=\"1.0\" encoding=\"UTF-8\" ?>\r\n" + cluster("");
    xml.replace(xml.find("<cluster "), 9,
                "<cluster xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" xsi:noNamespaceSchemaLocation=\"cluster.xsd\" ");
    auto const result = parse_config(xml, "f.xml");
    EXPECT_TRUE(result.spec) << told(result);
}

TEST(PlainXml, ReferencesAndNewLinesInValuesMeanWhatXmlSays) {
    auto const spec = parse_config(group("<process name='p' command='/bin/echo &lt;&#x41;&amp;\n\t&quot;b c&quot;'/>"), "f").spec;
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->groups[0].resources[0].attributes.at("command"), "/bin/echo <A&  \"b c\"");
}

TEST(Timing, ProfilesAndOverrides) {
    auto const timing = [](std::string const& xml) { return parse_config(cluster(xml), "f").spec->timing; };
    EXPECT_EQ(timing(""), Timing{});
    EXPECT_EQ(timing("<timing profile='fast'/>").permit, 300ms);
    EXPECT_EQ(timing("<timing profile='fast'/>").heartbeat, 20ms);
    EXPECT_EQ(timing("<timing profile='wan'/>").suspect, 5s);
    EXPECT_EQ(timing("<timing profile='wan' kill='2s'/>").kill, 2s);
    EXPECT_EQ(timing("<timing profile='wan' kill='2s'/>").permit, 15s);
    EXPECT_EQ(timing("<timing profile='wan' kill='2s'/>").profile, "wan");
}

TEST(Timing, TheRequiredInequalityIsAnErrorTheWantedOneAWarning) {
    EXPECT_FALSE(parse_config(cluster("<timing permit='600ms'/>"), "f").spec);  // 300 + 50 + 250 = 600
    auto const tight = parse_config(cluster("<timing permit='601ms'/>"), "f");
    EXPECT_TRUE(tight.spec);
    EXPECT_EQ(told(tight),
              "f.xml:5: warning: <timing>: 2 * suspect + kill = 850ms should be less than permit (601ms); "
              "otherwise the permit to run resources may expire if heartbeats are interrupted twice in a row\n");
    EXPECT_NE(told(parse_config(cluster("<timing permit='850ms'/>"), "f")), "");
    EXPECT_EQ(told(parse_config(cluster("<timing permit='851ms'/>"), "f")), "");
    EXPECT_NE(told(parse_config(cluster("<timing suspect='149ms'/>"), "f")).find("less than three heartbeats"), std::string::npos);
    EXPECT_EQ(told(parse_config(cluster("<timing profile='ultra' permit='28ms'/>"), "f")), "");
    EXPECT_NE(told(parse_config(cluster("<timing profile='ultra' permit='27ms'/>"), "f")).find("permit (27ms) is shorter than 28ms"),
              std::string::npos);
}

TEST(Telling, MetricsHaveAPortOnlyWhereItIsAskedFor) {
    EXPECT_EQ(parse_config(cluster(""), "f").telling.metrics, MetricsSpec{});
    EXPECT_EQ(parse_config(cluster("<metrics/>"), "f").telling.metrics, (MetricsSpec{"127.0.0.1", 9780}));
    EXPECT_EQ(parse_config(cluster("<metrics address='::' port='99'/>"), "f").telling.metrics, (MetricsSpec{"::", 99}));
    EXPECT_NE(told(parse_config(cluster("<metrics/><metrics/>"), "f")).find("given twice"), std::string::npos);
}

TEST(Telling, MailNeedsPlainAddressesAndAMailServer) {
    EXPECT_TRUE(parse_config(cluster("<alert mail='a@x.example, root@localhost' smtp='smtps://[::1]:465'/>"), "f").spec);
    for (std::string const wrong : {"mail='root'", "mail='a@x&#10;Bcc: b@y'", "mail='a@x' from='Ops a@x'", "mail='a@x' smtp='mail.example'",
                                    "mail='a@x' smtp='smtp://u:p@x'", "mail='a@x' user='u'", "command='/bin/x' smtp='smtp://x'"})
        EXPECT_FALSE(parse_config(cluster("<alert " + wrong + "/>"), "f").spec) << wrong;
}

TEST(Telling, AnAlertHasOneReceiverAndNoSecrets) {
    auto const result = parse_config(cluster("<alert command='/bin/page --loud' severity='error' timeout='3s'/><alert webhook='https://x.example/a' header-file='/etc/h'/><alert webhook-file='/etc/u'/>"), "f");
    ASSERT_TRUE(result.spec) << told(result);
    ASSERT_EQ(result.telling.alerts.size(), 3u);
    EXPECT_EQ(result.telling.alerts[0], (AlertSpec{"/bin/page --loud", "", "", "", Severity::error, 3s}));
    EXPECT_EQ(result.telling.alerts[1], (AlertSpec{"", "https://x.example/a", "", "/etc/h", Severity::warning, 10s}));
    for (char const* wrong : {"<alert/>", "<alert command='/bin/x' webhook='https://x.example/'/>", "<alert webhook='https://x.example/' webhook-file='/etc/u'/>"})
        EXPECT_NE(told(parse_config(cluster(wrong), "f")).find("exactly one of the attributes 'command', 'webhook', 'webhook-file' and 'mail'"), std::string::npos) << wrong;
    EXPECT_NE(told(parse_config(cluster("<alert command='/bin/x' header-file='/etc/h'/>"), "f")).find("applies only to webhooks"), std::string::npos);
    EXPECT_FALSE(parse_config(cluster("<alert webhook='https://me:secret@x.example/'/>"), "f").spec);
}

TEST(Watchdog, ItsTimeOutIsInWholeSecondsAndLongerThanThePermit) {
    EXPECT_EQ(parse_config(cluster("<watchdog device='/dev/watchdog0'/>"), "f").spec->watchdog, (WatchdogSpec{"/dev/watchdog0", 2s}));
    EXPECT_EQ(parse_config(cluster("<timing permit='1500ms'/><watchdog device='/dev/watchdog'/>"), "f").spec->watchdog.timeout, 3s);
    EXPECT_EQ(parse_config(cluster("<watchdog device='/dev/watchdog' timeout='10s'/>"), "f").spec->watchdog.timeout, 10s);
    EXPECT_NE(told(parse_config(cluster("<watchdog device='/dev/watchdog' timeout='1500ms'/>"), "f")).find("use whole seconds, not 1500ms"), std::string::npos);
    EXPECT_NE(told(parse_config(cluster("<timing permit='5s'/><watchdog device='/dev/watchdog' timeout='4s'/>"), "f")).find("4s is shorter than the permit (5s)"), std::string::npos);
    EXPECT_NE(told(parse_config(cluster("<watchdog device='/dev/watch dog'/>"), "f")).find("must not contain spaces"), std::string::npos);
    EXPECT_NE(told(parse_config(cluster("<watchdog timeout='5s'/>"), "f")).find("attribute 'device' is missing"), std::string::npos);
    EXPECT_FALSE(parse_config(cluster("<watchdog device='/dev/watchdog'/><watchdog device='/dev/watchdog1'/>"), "f").spec);
    EXPECT_EQ(parse_config(cluster(""), "f").spec->watchdog, WatchdogSpec{});
}

TEST(Warnings, LeaveTheConfigurationValid) {
    auto const result = parse_config(
        "<cluster name='c'>\n<node name='alpha'><link address='::1'/></node>\n"
        "<node name='beta'><link address='::1' port='7781'/></node>\n"
        "<group name='g' priority='3' apart='h' after='h' preferred='alpha'><process name='p' command='/bin/a | /bin/b "
        "--password=swordfish'/></group>\n"
        "<group name='h' preferred='alpha'/></cluster>",
        "f.xml");
    EXPECT_TRUE(result.spec);
    EXPECT_EQ(result.spec->groups[0].after, "h");
    EXPECT_EQ(told(result),
              "f.xml:1: warning: <cluster>: there is no <quorum disk=\"...\"/>; without a quorum disk or witness, there is no automatic failover when a "
              "node is lost\n"
              "f.xml:4: warning: <process name=\"p\">: attribute 'command' has the word \"|\", which only a shell understands, but "
              "no shell runs the command; use sh -c '...' if you need a shell\n"
              "f.xml:4: warning: <process name=\"p\">: attribute 'command' seems to contain a secret after \"--password\", which every "
              "user of the node can read in the process list; use environment-file= or the program's own configuration file\n"
              "f.xml:4: warning: <group name=\"g\">: attribute 'apart': both groups prefer alpha; the group that is placed second starts "
              "on the other node\n"
              "f.xml:5: warning: <group name=\"h\">: a group without resources does nothing\n");
    auto const secret = parse_config(group("<process name='p' command='/bin/b --password=swordfish'/>"), "f.xml");
    EXPECT_TRUE(secret.spec);
    EXPECT_NE(told(secret).find("after \"--password\", which every user"), std::string::npos);
    EXPECT_EQ(told(secret).find("swordfish"), std::string::npos);
}

TEST(Groups, ArePossibleWhereAllTheirResourcesAre) {
    auto const spec = parse_config(group("<dummy name='one' possible='beta'/><dummy name='two' possible='beta alpha'/>"), "f").spec;
    ASSERT_TRUE(spec);
    EXPECT_EQ(spec->groups[0].possible, (std::array<bool, 2>{false, true}));
    EXPECT_EQ(spec->groups[0].resources[1].possible, (std::array<bool, 2>{true, true}));
}

TEST(Links, OfTwoNodesOnOneMachineDifferByPort) {
    auto const result = parse_config(
        "<cluster name='c'><node name='a'><link address='127.0.0.1' port='7781'/></node>"
        "<node name='b'><link address='127.0.0.1' port='7782'/></node><quorum disk='/q'/></cluster>",
        "f");
    EXPECT_EQ(told(result), "");
}

TEST(Quorum, IsADiskOrAWitness) {
    auto const with = [](std::string const& quorum) {
        return parse_config("<cluster name='c'><node name='a'><link address='127.0.0.1' port='7781'/></node><node name='b'><link address='127.0.0.1' port='7782'/></node>" + quorum + "</cluster>", "f");
    };
    auto const result = with("<quorum url='https://w.example:7781/c/' header-file='/h' ca-file='/a' certificate-file='/c' certificate-key-file='/k'/>");
    EXPECT_EQ(told(result), "");
    ASSERT_TRUE(result.spec);
    EXPECT_EQ(result.spec->quorum_disk, "https://w.example:7781/c/");
    EXPECT_EQ(result.spec->witness, (WitnessSpec{"/h", "/a", "/c", "/k"}));
    EXPECT_EQ(told(with("<quorum/>")), "f.xml:1: <quorum>: set exactly one of the attributes 'disk', 'url', 'etcd', 'fence' and 'gateway'\n");
    EXPECT_EQ(told(with("<quorum disk='/d' url='http://w/c'/>")), "f.xml:1: <quorum>: set exactly one of the attributes 'disk', 'url', 'etcd', 'fence' and 'gateway'\n");
    EXPECT_EQ(told(with("<quorum disk='/d' ca-file='/a'/>")), "f.xml:1: <quorum>: the header, certificate and S3 attributes apply only to an HTTP witness (url=); remove these attributes when you use a quorum disk (disk=)\n");
    EXPECT_EQ(told(with("<quorum url='http://w/c' certificate-file='/c'/>")), "f.xml:1: <quorum>: the attributes 'certificate-file' and 'certificate-key-file' must be used together\n");
    EXPECT_EQ(told(with("<quorum url='http://w/c?a=b'/>")), "f.xml:1: <quorum>: attribute 'url': use the URL of a directory, without '?' or '#'\n");
    EXPECT_EQ(told(with("<quorum url='http://w/c' header-file='/h'/>")),
              "f.xml:1: warning: <quorum>: the headers from the file in the attribute 'header-file' are sent unencrypted; use https://\n");
}

TEST(Messages, ShowValuesShortenedAndPrintable) {
    std::string const text = told(parse_config(cluster("<group name='" + std::string(200, 'x') + "'/>"), "f"));
    EXPECT_NE(text.find("\"" + std::string(60, 'x') + "...\" isn't a name"), std::string::npos) << text;
    for (char c : told(parse_config(group("<dummy name='d' state-file='&#27;[31m'/>"), "f"))) EXPECT_NE(c, '\x1b');
}

TEST(Messages, NameTheOtherPlaceByTheGivenFileName) {
    auto const result = parse_config(cluster("<quorum disk='/dev/other'/>"), "/etc/clusterd/cluster.xml");
    EXPECT_EQ(result.problems.front().message, "<quorum>: given twice; the first is at /etc/clusterd/cluster.xml:4");
}

// Every way of damaging a valid file by one byte gives a spec or a problem, and never both nothing.
TEST(Robustness, NoOneByteOfAnExampleCrashesIt) {
    std::string const xml = test::read(source_dir() + "/config/examples/two-groups.xml");
    for (std::size_t i = 0; i < xml.size(); ++i) {
        for (char c : {'<', '>', '"', '&', '\0', '\xc3', '('}) {
            std::string damaged = xml;
            damaged[i] = c;
            auto const result = parse_config(damaged, "f");
            ASSERT_TRUE(result.spec || !result.problems.empty());
        }
        if (i > xml.rfind('>')) continue;  // only the last new line is missing
        auto const cut = parse_config(std::string_view(xml).substr(0, i), "f");
        ASSERT_FALSE(cut.spec);
        ASSERT_FALSE(cut.problems.empty());
    }
}

TEST(Disks, AFilesystemThatDoesntDependOnItsDiskIsWarnedOf) {
    std::string const both = R"(<disk name="d" device="/dev/sdb"/><filesystem name="f" device="/dev/sdb" mount="/srv/f" type="xfs" protection="permit")";
    auto const alone = parse_config(test::group(both + "/>"), "f");
    EXPECT_TRUE(alone.spec);
    EXPECT_NE(test::told(alone).find("is on the disk \"d\" but does not depend on the disk; add depends=\"d\""), std::string::npos) << test::told(alone);
    EXPECT_EQ(test::told(parse_config(test::group(both + " depends=\"d\"/>"), "f")), "");
}

TEST(Disks, AFilesystemOnAReservedDiskNeedsNoOtherProtection) {
    std::string const disk = R"(<disk name="d" device="/dev/sdb" protection="reservation"/><dummy name="volume" depends="d"/>)";
    std::string const fs = R"(<filesystem name="f" device="/dev/vg/f" mount="/srv/f" type="xfs" depends=)";
    EXPECT_EQ(test::told(parse_config(test::group(disk + fs + "\"d\"/>"), "f")), "");
    EXPECT_EQ(test::told(parse_config(test::group(disk + fs + "\"volume\"/>"), "f")), "");
    EXPECT_NE(test::told(parse_config(test::group(disk + R"(<dummy name="other"/>)" + fs + "\"other\"/>"), "f")).find("Make the filesystem depend on a <disk> with protection=\"reservation\""), std::string::npos);
}

TEST(Disks, ThatAPermitIsEnoughCanBeSaidOfTheDiskOrOfTheFilesystem) {
    std::string const fs = R"(<filesystem name="f" device="/dev/sdb1" mount="/srv/f" type="xfs" depends="d"/>)";
    EXPECT_EQ(test::told(parse_config(test::group(R"(<disk name="d" device="/dev/sdb" protection="permit"/>)" + fs), "f")), "");
    EXPECT_NE(test::told(parse_config(test::group(R"(<disk name="d" device="/dev/sdb"/>)" + fs), "f")), "") << "it has to be said";
}

}  // namespace
}  // namespace clusterd
