// Other spellings of values, and the reasons given for those that cannot be accepted.
#include "config/node_name.hpp"
#include "config/text/words.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

using Spellings = std::initializer_list<std::pair<char const*, char const*>>;

// `resources` has a % in the place of the value.
std::string with_value(std::string resources, std::string const& value) {
    return group(resources.replace(resources.find('%'), 1, value));
}

void expect_spellings(std::string const& resources, Spellings spellings) {
    for (auto const& [typed, standard] : spellings) expect_same_as(with_value(resources, typed), with_value(resources, standard));
}

TEST(Spellings, OfDurations) {
    std::string const dummy = "<dummy name='d' start-delay='%'/>";
    expect_spellings(dummy,
                     {{"5m", "5min"}, {"1 s", "1s"}, {"30sec", "30s"}, {"1.5s", "1500ms"}, {"1h30m", "90min"}, {".25s", "250ms"}});
    expect_spellings(dummy,
                     {{"2 Minutes", "2min"}, {"1min 30s", "90s"}, {"PT1M30S", "90s"}, {"0", "0s"}, {"1w", "7d"}, {" 60s ", "60s"}});
    for (char const* bad : {"-1s", "1s1s", "1.2.3s", "1.s", "0.5us", "1e3s", "1 2s", "ms", "P"})
        expect_error(with_value(dummy, bad), "isn't a duration");
    expect_error(with_value(dummy, "30"), "has no unit");
    expect_error(with_value(dummy, "1,500s"), "write a decimal point");
    expect_error(with_value(dummy, "5M"), "M can mean months");
    expect_error(with_value(dummy, "9223372036854775807 weeks"), "is longer than 3650d");
}

TEST(Spellings, OfYesAndNo) {
    expect_spellings("<dummy name='d' isolate='%'/>",
                     {{"true", "yes"}, {"True", "yes"}, {"YES", "yes"}, {"on", "yes"}, {"1", "yes"}});
    expect_spellings("<dummy name='d' isolate='%'/>", {{"false", "no"}, {"False", "no"}, {"NO", "no"}, {"off", "no"}, {"0", "no"}});
}

TEST(Spellings, OfListsWithCommas) {
    expect_spellings("<ip-address name='i' address='%' interface='eth0'/>",
                     {{"10.0.0.8/24, 10.0.0.9/24", "10.0.0.8/24 10.0.0.9/24"}});
    expect_spellings("<dummy name='d'/><hook command='/bin/true' on='%'/>", {{"start,stop", "start stop"}});
    expect_spellings("<route name='r' destination='10.1.0.0/16' interface='eth0' %/>",
                     {{"gateway='10.0.0.8, 10.0.0.9' weights='1,2'", "gateway='10.0.0.8 10.0.0.9' weights='1 2'"}});
    EXPECT_EQ(respell_config("<quorum etcd='http://a:1,http://b:1'/>"), "<quorum etcd='http://a:1 http://b:1'/>");
    EXPECT_EQ(respell_config("<ip-address interface='a=eth0,b=eth1'/>"), "<ip-address interface='a=eth0 b=eth1'/>");
}

TEST(Spellings, OfMidnight) {
    auto const with_window = [](std::string const& window) {
        return cluster("<group name='g' preferred='alpha' failback='" + window + "'><dummy name='d'/></group>");
    };
    expect_same_as(with_window("22:00-24:00"), with_window("22:00-00:00"));
    expect_same_as(with_window("24:00 - 4:00"), with_window("00:00-04:00"));
    expect_same_as(with_window("0:00-24:00"), with_window("immediate"));
    expect_error(with_window("22:00-24:30"), "daily time window");
}

TEST(Spellings, OfOperatorsUnlessTheyAreNames) {
    std::string const three = "<dummy name='a'/><dummy name='b'/><dummy name='ORACLE'/><dummy name='d' depends='%'/>";
    expect_spellings(three, {{"a OR b", "a or b"}, {"(a Or b)AND ORACLE", "(a or b)and ORACLE"}});
    expect_spellings("<dummy name='OR'/>" + three, {{"a OR b", "a OR b"}});
    EXPECT_FALSE(checked(with_value(three, "ORACLE, a OR b")).spec);
}

TEST(Spellings, TheTimingVmIsStoredAsValuesThatOlderPeersRead) {
    expect_same_as(cluster("<timing profile='vm'/>"),
                   cluster(R"(<timing heartbeat="200ms" suspect="2s" permit="6s" kill="750ms"/>)"));
    expect_same_as(cluster("<timing permit='9s'\nprofile='VM'/>"),
                   cluster("<timing permit='9s' heartbeat=\"200ms\" suspect=\"2s\" kill=\"750ms\"\n/>"));
}

TEST(Spellings, OfExcludedPatterns) {
    std::string const files = "<dummy name='d'/><files name='f' path='/etc/nginx' exclude='%'/>";
    for (char const* typed : {"local/*, *.log", "local/*,*.log", "local/*; *.log;"})
        EXPECT_EQ(standard_text(with_value(files, typed)), with_value(files, "local/* *.log"));
    for (char const* literal : {"\"a,b\"", "a\\,b", "[,;]x"}) {
        EXPECT_EQ(standard_text(with_value(files, literal)), with_value(files, literal));
        expect_no_problem(with_value(files, literal));
    }
    for (char const* unclear : {"*,v", "*.{log,tmp}"}) expect_warning(with_value(files, unclear), "becomes part of a pattern");
}

TEST(Spellings, OfKeywords) {
    expect_spellings("<process name='p' command='x' stop-signal='%'/>", {{"SIGQUIT", "QUIT"}, {"term", "TERM"}});
    expect_spellings("<process name='p' command='x' ready='%'/>", {{"TCP: 80", "tcp:80"}, {"HTTP:80/Up", "http:80/Up"}});
    expect_spellings("<dummy name='d'><health %/></dummy>",
                     {{"type='HTTP' url='HTTP://h/A' status='2xx'", "type='http' url='http://h/A' status='200-299'"}});
    expect_same_as(cluster("<group name='g' failback='22:00 - 4:00'/>"), cluster("<group name='g' failback='22:00-04:00'/>"));
}

TEST(Spellings, OfAddresses) {
    std::string const address = "<ip-address name='i' address='%' interface='eth0'/>";
    expect_spellings(address, {{"10.0.0.9/255.255.255.0", "10.0.0.9/24"}, {"10.0.0.9 255.255.240.0", "10.0.0.9/20"}});
    expect_spellings("<route name='r' destination='%' interface='eth0'/>", {{"10.1.0.0/255.255.0.0", "10.1.0.0/16"}});
    expect_spellings("<dummy name='d'><health type='tcp' address='%' port='80'/></dummy>",
                     {{"localhost", "127.0.0.1"}, {"[fd00::1]", "fd00::1"}});
    expect_error(with_value(address, "10.0.0.9/255.0.255.0"), "does not end in a valid netmask");
    expect_error(group("<dummy name='d'><health type='ping' address='10.0.0.1:80'/></dummy>"), "includes a port");
    expect_error(group("<ip-address name='i' address='10.0.0.9/24' interface='eth0:1'/>"), "address label (alias); write eth0");
    expect_warning(group("<ip-address name='i' address='10.0.0.9/24' interface='eth0.7@eth0'/>"), "write only eth0.7");
}

TEST(Spellings, AHostNameIsNotLookedUp) {
    std::string file = cluster("");
    expect_error(file.replace(file.find("192.168.50.1"), 12, "alpha.example.com"), "Host names are not looked up, on purpose", 2);
}

TEST(Spellings, OfLists) {
    std::string const depends = "<dummy name='a'/><dummy name='b'/><dummy name='c'/><dummy name='d' %/>";
    expect_spellings(depends, {{"depends='a,b'", "depends='a b'"}, {"depends='a, b; c'", "depends='a b c'"}});
    expect_spellings(depends, {{"possible='alpha, beta'", "possible='alpha beta'"}, {"isolate='no' depends=''", "isolate='no'"}});
    expect_error(with_value(depends, "depends='a, b or c'"), "separate names with spaces");
    expect_error(group("<process name='p' command='x' user=''/>"), "is empty");
    expect_error(group("<dummy name='a'\ndepends=''\nisolate='\non'/>\n<bad/>"), "unknown resource type", 9);
}

TEST(Spellings, OfUnitsAgentsAndDevices) {
    expect_spellings("<service name='s' unit='%'/>", {{"nginx", "nginx.service"}, {"php8.2-fpm", "php8.2-fpm.service"}});
    expect_spellings("<ocf name='o' agent='%'/>", {{"ocf::heartbeat:Dummy", "ocf:heartbeat:Dummy"}});
    expect_spellings("<disk name='d' device='%'/>", {{"UUID=0fc6-3daf", "/dev/disk/by-uuid/0fc6-3daf"}});
    expect_error(group("<service name='s' unit='srv.mount'/>"), "\"srv.mount\" isn't");
}

TEST(Spellings, OfNfsExports) {
    std::string const share =
        "<ip-address name='i' address='10.0.0.9/24' interface='eth0'/>"
        "<filesystem name='f' device='/dev/sdb' mount='/srv' type='xfs' protection='permit'/>"
        "<file-share name='s' protocol='nfs' path='/srv' export-id='0' depends='f' %/>";
    expect_spellings(share, {{"server='kernel' clients='10.0.0.0/255.255.255.0, b'", "server='kernel' clients='10.0.0.0/24 b'"}});
    expect_error(with_value(share, "server='ganesha' clients='*'"), "nfs-ganesha uses 0 for its own NFSv4 root");
}

TEST(Spellings, AnUnsupportedFilesystemIsNotTakenForATypo) {
    std::string const text =
        told(checked(group("<filesystem name='f' device='/dev/sdc' mount='/srv' type='gfs2' protection='permit'/>"
                           "<filesystem name='z' device='/dev/sdb' mount='/z' type='zfs' protection='permit'/>")));
    EXPECT_THAT(text, testing::HasSubstr("\"gfs2\" is not supported: a cluster filesystem"));
    EXPECT_THAT(text, testing::HasSubstr("\"zfs\" is not supported"));
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("did you mean")));
}

TEST(Spellings, OtherResourcesForEachNodeAreRefusedWithTheReason) {
    expect_error(group("<dummy name='a' possible='alpha'/><dummy name='b' possible='beta'/><dummy name='c' depends='a or b'/>"),
                 "a group must run on one node");
}

TEST(Repairs, ASpaceAtTheEndOfAPathIsDroppedFromAFile) {
    EXPECT_EQ(standard_text(group("<disk name='d' device='/dev/sdb '/>")), group("<disk name='d' device='/dev/sdb'/>"));
    std::string file = cluster("");
    EXPECT_EQ(checked(file.insert(file.find("/dev/quorum") + 11, " ")).spec.value().quorum_disk, "/dev/quorum");
    expect_warning(group("<disk name='d' device='/dev/sdb&#32;'/>"), "ends with a space");
    expect_warning(group("<process name='p' command='x' user='www-data '/>"), "ends with a space");
}

TEST(Repairs, NeverMakeAValidFileInvalid) {
    expect_warning(group("<disk name='d' device='/dev/quorum '/>"), "ends with a space");
}

std::vector<std::string> words_of_first_command(ParseResult const& result) {
    return *split_words(result.spec.value().groups.at(0).resources.at(0).attributes.at("command"));
}

TEST(Repairs, ABackslashAtTheEndOfALineContinuesACommandInAFile) {
    for (char const* command : {"srv \\\n    --port 80", "srv \\\r\n\t--port 80", "srv \\ \n--port 80", "srv --po\\\nrt 80"})
        EXPECT_THAT(words_of_first_command(checked(with_command(command))), testing::ElementsAre("srv", "--port", "80")) << command;
    EXPECT_THAT(words_of_first_command(checked(with_command("srv a\\\\\n b\\ c"))), testing::ElementsAre("srv", "a\\", "b c"));
}

TEST(Repairs, NeverChangeTheMeaningOfAStoredConfiguration) {
    std::string const stored = group("<process name='p' command='srv \\\n  -v' working-directory='/srv '/>");
    for (Standing const standing : {Standing::counts, Standing::proposed}) {
        ParseResult const result = parse_config(stored, "f.xml", standing);
        EXPECT_THAT(words_of_first_command(result), testing::ElementsAre("srv", " ", "-v"));
        EXPECT_EQ(result.spec.value().groups[0].resources[0].attributes.at("working-directory"), "/srv ");
        EXPECT_EQ(result.rewritten, "");
    }
}

TEST(NodeNames, MatchAHostNameWithOrWithoutItsDomain) {
    auto const node_for = [](char const* first, char const* second, char const* host) {
        Spec spec;
        spec.nodes[0].name = first;
        spec.nodes[1].name = second;
        return node_for_host_name(spec, host);
    };
    EXPECT_EQ(node_for("one.example.com", "two.example.com", "two"), NodeIndex::b);
    EXPECT_EQ(node_for("ONE", "TWO", "one.example.com"), NodeIndex::a);
    EXPECT_EQ(node_for("db.east", "db", "db"), NodeIndex::b);
    EXPECT_EQ(node_for("db.east", "db.west", "db"), std::nullopt);
    EXPECT_EQ(node_for("db.east", "web.east", "db.west"), std::nullopt);
    EXPECT_EQ(node_for("node10", "node11", "node1"), std::nullopt);
}

}  // namespace
}  // namespace clusterd::test
