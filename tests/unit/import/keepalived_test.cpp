#include "tests/unit/import/import_testing.hpp"

#include <fnmatch.h>
#include <map>

namespace clusterd::importing {
namespace {

using testing::HasSubstr;
using testing::Not;

Result<Imported> try_keepalived(std::vector<std::string> const& texts, ImportOptions const& options = two_nodes(),
                                std::map<std::string, std::string> const& others = {}) {
    auto const match = [&](std::string const& pattern) {
        std::vector<std::string> paths;
        for (auto const& [path, text] : others)
            if (fnmatch(pattern.c_str(), path.c_str(), FNM_PATHNAME) == 0) paths.push_back(path);
        return paths;
    };
    std::vector<InputFile> files;
    for (std::string const& text : texts) files.push_back({files.empty() ? "/k/a.conf" : "/k/b.conf", text});
    auto const read = [&](std::string const& path) {
        return others.contains(path) ? Result<std::string>(others.at(path)) : Error{path + " does not exist"};
    };
    return import_keepalived(files, options, {match, read});
}

Imported keepalived(std::vector<std::string> const& texts) {
    return value_of(try_keepalived(texts));
}

// The first line of `more` is line 4.
std::string instance(std::string const& more) {
    return "vrrp_instance web {\n interface eth0\n virtual_ipaddress { 10.0.0.5/24 }\n" + more + "\n}\n";
}

std::string tracking(int priority, std::string const& weight) {
    return "vrrp_script proxy {\n script \"pidof haproxy\"\n interval 1.5\n" + weight + "\n}\n" +
           instance("priority " + std::to_string(priority) + "\ntrack_script {\n proxy\n}");
}

TEST(ImportKeepalived, TheUsualPairBecomesAGroupWithAWeightedCheck) {
    Imported const imported = keepalived({tracking(100, "weight 2"), tracking(101, "weight 2")});
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(<group name="web" preferred="beta" failback="immediate">
    <ip-address name="web-ip" address="10.0.0.5/24" interface="eth0"/>
    <health type="command" label="proxy" command="pidof haproxy" failures="1" every="1500ms" timeout="1500ms" weight="2"/>
  </group>)"));
}

TEST(ImportKeepalived, AWeightThatCannotMoveTheAddressUnderKeepalivedDiffers) {
    EXPECT_THAT(findings_of(keepalived({tracking(150, "weight -50"), tracking(100, "weight -50")})),
                HasSubstr("a.conf:11: differs"));
    EXPECT_EQ(findings_of(keepalived({tracking(150, "weight -51"), tracking(100, "weight -51")})), "");
    EXPECT_EQ(findings_of(keepalived({tracking(150, ""), tracking(100, "")})), "");
}

TEST(ImportKeepalived, WeightsThatCanNeverMoveTheAddressBecomeZero) {
    std::string const sticky =
        "vrrp_script proxy {\nscript \"pidof exim\"\nweight -120\n}\n" + instance("nopreempt\ntrack_script { proxy }");
    for (auto const& files : {std::vector{sticky}, {sticky, sticky}, {tracking(150, "weight -49"), tracking(100, "weight -49")}}) {
        Imported const imported = keepalived(files);
        EXPECT_EQ(findings_of(imported), "");
        EXPECT_THAT(imported.xml, HasSubstr(R"(weight="0"/>)"));
        EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("never causes a failover under keepalived"));
    }
    EXPECT_THAT(findings_of(keepalived({sticky}), Level::note), HasSubstr("assumed to have nopreempt too"));
}

TEST(ImportKeepalived, AWeightStaysIfAFileOrTheOtherNodeCanOutweighThePriorities) {
    auto const with_file = [](std::string const& priority) {
        return "track_file drain {\nfile /run/drain\nweight -1\n}\n" + instance("track_file { drain }\npriority " + priority);
    };
    EXPECT_THAT(keepalived({with_file("150"), with_file("100")}).xml, HasSubstr(R"(weight="1")"));
    EXPECT_THAT(keepalived({tracking(100, "weight -5"), tracking(150, "weight -60")}).xml, HasSubstr(R"(weight="5")"));
}

TEST(ImportKeepalived, ManyInstancesMayUseOneLargeScript) {
    std::string file;
    for (int number = 1; number <= 100; ++number) {
        std::string const id = std::to_string(number);
        file += "vrrp_instance web" + id + " {\ninterface eth0\nvirtual_router_id " + id + "\n";
        file += "virtual_ipaddress { 10.0.1." + id + "/24 }\n";
        file += "notify_master /k/notify\nnotify_backup /k/notify\nnotify_fault /k/notify\n}\n";
    }
    std::string script = "#!/bin/sh\n";
    while (script.size() < 20'000) script += "echo changed\n";
    EXPECT_THAT(value_of(try_keepalived({file, file}, two_nodes(), {{"/k/notify", script}})).xml, HasSubstr("web100"));
}

TEST(ImportKeepalived, NoWeightMovesTheAddressFromThePriority255) {
    std::string const owner = tracking(255, "weight -20");
    for (auto const& files : {std::vector{owner}, {tracking(250, "weight -20"), owner}}) {
        Imported const imported = keepalived(files);
        EXPECT_EQ(findings_of(imported), "");
        EXPECT_THAT(imported.xml, HasSubstr(R"(weight="0"/>)"));
    }
}

TEST(ImportKeepalived, AWeightDiffersIfOnlyOneNodePreempts) {
    auto const file = [](std::string const& more) {
        return "vrrp_script proxy {\nscript \"pidof exim\"\nweight -20\n}\n" + instance("track_script { proxy }\n" + more);
    };
    EXPECT_THAT(findings_of(keepalived({file("priority 110\nnopreempt"), file("")})),
                HasSubstr("does not move it to the node that has nopreempt"));
}

TEST(ImportKeepalived, NopreemptCountsOnlyWithoutStateMaster) {
    EXPECT_THAT(keepalived({instance("nopreempt\nstate BACKUP")}).xml, Not(HasSubstr("failback")));
    EXPECT_THAT(keepalived({instance("nopreempt\nstate MASTER")}).xml, HasSubstr(R"(preferred="alpha" failback="immediate")"));
}

TEST(ImportKeepalived, AnUnknownStatementIsListedAtEveryDepth) {
    Imported const imported =
        keepalived({"novel 1\nglobal_defs {\n novel 2\n}\n" + instance("novel {\n inner\n}") +
                    "virtual_server 10.0.0.5 80 {\n real_server 10.0.1.1 80 {\n TCP_CHECK {\n novel\n}\n}\n}"});
    for (char const* const line : {"1", "3", "8", "15"})
        EXPECT_THAT(findings_of(imported), HasSubstr("a.conf:" + std::string(line) + ": differs: novel"));
    EXPECT_EQ(imported.worst(), Level::differs);
}

TEST(ImportKeepalived, ARepeatedStatementIsListed) {
    EXPECT_THAT(findings_of(keepalived({instance("priority 1\npriority 2")}), Level::ignored),
                HasSubstr("a.conf:4: ignored: priority"));
}

TEST(ImportKeepalived, ConditionsDescribeBothNodesInOneFile) {
    auto const imported = value_of(try_keepalived({R"($NET=192.0.2
vrrp_instance web {
    @one interface eth0
    @two interface ens18
    @one $PRIORITY=90
    @^one $PRIORITY=110
    priority $PRIORITY ! a comment
    @one unicast_src_ip ${NET}.1 # another comment
    @two unicast_src_ip ${NET}.2
    virtual_ipaddress
    {
        ~SEQ(HOST, 10, 2, 12) ${NET}.$HOST
    }
})"},
                                                  {}));
    EXPECT_THAT(imported.xml, HasSubstr("<node name=\"two\">\n    <link address=\"192.0.2.2\"/>"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(preferred="two")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(address="192.0.2.10/32 192.0.2.12/32" interface="one=eth0 two=ens18")"));
    EXPECT_THAT(findings_of(imported), HasSubstr("without a third vote"));
}

TEST(ImportKeepalived, AMultiLineDefinitionIsExpandedForEachValueOfAList) {
    Imported const imported =
        keepalived({"$ONE= \\\nvrrp_instance i${N} { \\\n interface eth0 \\\n $A=10.0.${N}.1 \\\n"
                    " virtual_ipaddress { \\\n $A \\\n } \\\n}\n~LST(N, 4, 7) $ONE\n"});
    EXPECT_THAT(imported.xml, HasSubstr(R"(name="i4-ip" address="10.0.4.1/32")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(name="i7-ip" address="10.0.7.1/32")"));
}

TEST(ImportKeepalived, AnIncludeIsRelativeToTheIncludingFile) {
    auto const imported = value_of(try_keepalived({"include d/*.conf\ninclude absent.conf"}, two_nodes(),
                                                  {{"/k/d/1.conf", "include deeper"}, {"/k/d/deeper", instance("novel")}}));
    EXPECT_THAT(findings_of(imported), HasSubstr("/k/d/deeper:4: differs: novel"));
    EXPECT_THAT(findings_of(imported), HasSubstr("/k/a.conf:2: differs: include: no file matches /k/absent.conf"));
}

TEST(ImportKeepalived, ADifferenceBetweenTheNodesIsReportedInBothFiles) {
    std::string const findings = findings_of(keepalived({instance("notify_master /bin/one"), instance("notify_master /bin/two")}));
    EXPECT_THAT(findings, HasSubstr("a.conf:4: differs"));
    EXPECT_THAT(findings, HasSubstr("b.conf:4: differs"));
}

TEST(ImportKeepalived, TheFileIsAssignedToTheNodeThatHasItsAddress) {
    EXPECT_THAT(keepalived({instance("state MASTER\nunicast_src_ip 192.0.2.2")}).xml, HasSubstr(R"(preferred="beta")"));
}

TEST(ImportKeepalived, ASyncGroupHasOneOwnerAndIgnoresItsInstancesWeights) {
    Imported const imported = keepalived({tracking(100, "weight 2") + R"(vrrp_sync_group both {
    group { web inside }
    notify /bin/tell
}
vrrp_instance inside {
    interface eth1
    use_vmac
    virtual_router_id 51
    virtual_ipaddress { 10.1.0.1/24 }
    virtual_routes {
        default via 10.1.0.9 or 10.1.0.8 metric 5
        blackhole 10.9.0.0/16
    }
})"});
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, Not(HasSubstr("<health")));
    EXPECT_THAT(imported.xml, HasSubstr(R"(virtual-mac="00:00:5e:00:01:33")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(destination="0.0.0.0/0" gateway="10.1.0.9 10.1.0.8" depends="web-ip inside-ip")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(type="blackhole")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(arguments="keepalived-group" instance="both")"));
}

TEST(ImportKeepalived, AVirtualServerGetsKeepalivedsDefaults) {
    Imported const imported = keepalived({instance("") + R"(virtual_server 10.0.0.5 80{
    delay_loop 6
    real_server 10.0.1.1 8080 {
        HTTP_GET {
            connect_port 81
            url {
                path /up
                status_code 200 201
            }
        }
    }
})"});
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(port="80" protocol="udp" scheduler="wlc" method="nat")"));
    EXPECT_THAT(imported.xml,
                HasSubstr(R"(check="http" every="6s" timeout="5s" failures="2" check-port="81" path="/up" status="200-201")"));
}

TEST(ImportKeepalived, ArgumentsStayText) {
    Imported const imported = keepalived({instance(R"x(notify_master "/bin/tell 'a b' \"<$(id)>\" c\x20d #e" nobody)x")});
    EXPECT_THAT(imported.xml, HasSubstr(R"(command="/bin/tell 'a b' '&quot;&lt;$(id)&gt;&quot;' 'c d' '#e'")"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(user="nobody")"));
}

TEST(ImportKeepalived, ASecretReachesOnlyASecretFile) {
    Imported const imported =
        keepalived({instance("authentication {\n auth_pass hunter1\n}\nnotify \"/bin/tell --password hunter2\" nobody")});
    EXPECT_THAT(imported.xml + findings_of(imported, Level::ignored), Not(HasSubstr("hunter")));
    EXPECT_THAT(imported.xml, HasSubstr(R"(command="/bin/sh /etc/clusterd/secrets/runuser-command")"));
    ASSERT_EQ(imported.secrets.size(), 1U);
    EXPECT_EQ(imported.secrets[0].content, "exec env -- runuser -u nobody -- /bin/tell --password hunter2 \"$@\"\n");
}

TEST(ImportKeepalived, AnInvalidValueIsAnErrorAtItsOwnLine) {
    EXPECT_THAT(findings_of(keepalived({instance("virtual_ipaddress {\n${vip}\n}")})), HasSubstr("a.conf:5: error: ${vip}"));
    EXPECT_THAT(findings_of(keepalived({instance("virtual_ipaddress {\n10.0.1.0/24 dev eth1\n}")})), HasSubstr("a.conf:5: error"));
}

TEST(ImportKeepalived, HugeAndEndlessInputIsRefused) {
    EXPECT_THAT(error_of(try_keepalived({std::string(max_input_bytes + 1, '\n')})), HasSubstr("4 MiB"));
    EXPECT_THAT(error_of(try_keepalived({"$A=$A\n$A"})), HasSubstr("a.conf:2: includes or variables are nested"));
    EXPECT_THAT(error_of(try_keepalived({"include x"}, {}, {{"/k/x", "include x"}})), HasSubstr("nested"));
    EXPECT_THAT(error_of(try_keepalived({"~SEQ(A,999) ~SEQ(B,999) x"})), HasSubstr("100,000"));
    EXPECT_THAT(error_of(try_keepalived({repeated("a {\n", 40)})), HasSubstr("a.conf:33: blocks are nested"));
    EXPECT_THAT(error_of(try_keepalived({"global_defs {\n}"})), HasSubstr("nothing to import"));
}

TEST(ImportKeepalived, AnUnknownSchedulerIsIgnoredWithANote) {
    auto const balancing = [](std::string const& lines) {
        return keepalived({instance("") + "virtual_server 10.0.0.5 80 {\n" + lines + "\nreal_server 10.0.1.1 80 {\n}\n}"});
    };
    Imported const imported = balancing("lb_algo fastest");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(scheduler="wlc")"));
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:7: note: lb_algo: keepalived ignores"));
    EXPECT_THAT(balancing("lvs_sched rr\nlb_algo sh\nlvs_sched fastest").xml, HasSubstr(R"(scheduler="sh")"));
}

TEST(ImportKeepalived, ACommandInTypographicQuotesIsListedAndLeftOut) {
    for (std::string const command : {"“/bin/tell up”", "“/bin/tell”", "‘/bin/tell up’", "\"/bin/tell up”"}) {
        Imported const imported = keepalived({"vrrp_script probe {\nscript " + command + "\n}\n" +
                                              instance("notify_master " + command + "\ntrack_script { probe }")});
        EXPECT_THAT(imported.xml, Not(HasSubstr("/bin/tell"))) << command;
        EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:7: note: notify_master: keepalived does not accept"));
        EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:2: note: script: keepalived does not accept"));
    }
    EXPECT_THAT(keepalived({instance("notify_master \"/bin/tell “up”\"")}).xml, HasSubstr("<hook"));
}

TEST(ImportKeepalived, AnArgumentOutsideTheQuotesNeverSilentlyBecomesTheUserOfAHook) {
    for (std::string const argument : {"MASTER", "--up", "“up”"}) {
        Imported const imported = keepalived({instance("notify_master /bin/tell " + argument)});
        EXPECT_THAT(imported.xml, Not(HasSubstr("<hook"))) << argument;
        EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:4: note: notify_master: the second word must be"));
    }
    Imported const imported = keepalived({instance("notify_backup /bin/tell backup")});
    EXPECT_THAT(imported.xml, HasSubstr(R"(user="backup")"));
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:4: note: notify_backup: the second word names the user"));
}

TEST(ImportKeepalived, TrackingTheOwnInterfaceAddsNoCheck) {
    Imported const imported = keepalived({instance("track_interface {\n eth0 weight 5\n eth1\n}")});
    EXPECT_THAT(imported.xml, Not(HasSubstr(R"(label="eth0")")));
    EXPECT_THAT(imported.xml, HasSubstr(R"(label="eth1")"));
    EXPECT_THAT(findings_of(imported, Level::ignored), HasSubstr("a.conf:5: ignored: eth0: this is the instance's own interface"));
}

TEST(ImportKeepalived, AScriptThatCannotBeReadGetsAReminder) {
    auto const notes = [](std::string const& command) {
        return findings_of(
            keepalived({"vrrp_script probe {\nscript \"" + command + "\"\n}\n" + instance("track_script { probe }")}), Level::note);
    };
    EXPECT_THAT(notes("/opt/probe"), HasSubstr("a.conf:2: note: script: the import cannot read this script"));
    EXPECT_THAT(notes("/bin/bash /opt/probe.sh"), HasSubstr("cannot read this script"));
    EXPECT_THAT(notes("/usr/bin/pidof exim"), Not(HasSubstr("cannot read this script")));
}

TEST(ImportKeepalived, ACommandThatStopsKeepalivedDiffers) {
    auto const findings = [](std::string const& command) {
        return findings_of(
            keepalived({"vrrp_script probe {\nscript \"" + command + "\"\n}\n" + instance("track_script { probe }")}));
    };
    for (char const* const command :
         {"pidof exim || systemctl stop keepalived.service", "sh -c 'killall -0 exim || /usr/bin/killall keepalived'",
          "/etc/init.d/keepalived stop", "service keepalived restart", "kill $(cat /run/keepalived.pid)"})
        EXPECT_THAT(findings(command), HasSubstr("a.conf:2: differs: script: the command stops or restarts keepalived")) << command;
    for (char const* const command :
         {"killall -0 keepalived", "sh -c 'pidof keepalived || systemctl stop exim'", "pkill -HUP keepalived"})
        EXPECT_THAT(findings(command), HasSubstr("differs: script: the command looks for keepalived")) << command;
    for (char const* const command : {"/etc/keepalived/probe stop", "/etc/keepalived/probe status", "killall -0 exim"})
        EXPECT_EQ(findings(command), "") << command;
    EXPECT_THAT(findings_of(keepalived({instance("notify_fault \"pkill keepalived\"")})), HasSubstr("4: differs: notify_fault"));
}

Imported with_script(std::string const& script, std::string const& settings = "", std::string const& more = "") {
    std::string const check = "vrrp_script probe {\nscript \"/opt/probe 'a b'\"\n" + settings + "\n}\n";
    return value_of(try_keepalived({check + instance("track_script { probe }") + more}, two_nodes(), {{"/opt/probe", script}}));
}

TEST(ImportKeepalived, AScriptThatStopsKeepalivedTakesEveryGroupOffTheNode) {
    Imported const imported = with_script("#!/bin/bash -e\npidof exim || systemctl stop keepalived >/dev/null 2>&1 # give up\n",
                                          "weight -5", "vrrp_instance mail {\ninterface eth0\nvirtual_ipaddress { 10.0.0.6 }\n}");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("a.conf:2: note: script: line 2 of the script stops keepalived"));
    EXPECT_THAT(imported.xml, testing::ContainsRegex("command=\"/bin/bash -e -c '[^']* systemctl[(][)] [^']*' /opt/probe 'a b'\""));
    EXPECT_THAT(imported.xml, testing::ContainsRegex(R"(name="web".*"keepalived-stopped".*name="mail".*"keepalived-stopped")"));
}

TEST(ImportKeepalived, AStopThatCannotBeReplacedDiffers) {
    for (char const* const script :
         {"#!/bin/sh\nkill $(cat /run/keepalived.pid)", "#!/bin/sh\nps ax | grep keepalived | cut -c1-6 | xargs kill",
          "#!/bin/sh\nsystemctl stop keepalived exim", "#!/bin/sh\nssh beta 'true; systemctl stop keepalived'",
          "#!/bin/sh\nsystemctl start keepalived", "#!/bin/sh\n/tmp/$(id)/killall keepalived",
          "#!/usr/bin/python3\nos.system('pkill keepalived')", "#!/bin/zsh\npkill keepalived"}) {
        Imported const imported = with_script(script);
        EXPECT_THAT(findings_of(imported), HasSubstr("a.conf:2: differs: script: line 2 of the script")) << script;
        EXPECT_THAT(imported.xml, Not(HasSubstr("keepalived-stopped"))) << script;
    }
    EXPECT_THAT(findings_of(with_script("sudo pkill keepalived", "user nobody")), HasSubstr("differs: script: line 1"));
    EXPECT_THAT(findings_of(with_script("#!/bin/sh\r\npkill keepalived\r\n")), HasSubstr("Windows line endings"));
    auto const hook = try_keepalived({instance("notify_fault /opt/tell")}, two_nodes(), {{"/opt/tell", "pkill keepalived"}});
    EXPECT_THAT(findings_of(value_of(hook)), HasSubstr("a.conf:4: differs: notify_fault: line 1"));
}

TEST(ImportKeepalived, AScriptThatLeavesKeepalivedAloneRunsDirectly) {
    Imported const imported =
        with_script("# pkill keepalived\necho stop keepalived >/etc/keepalived/log\nN=keepalived P=hunter2\n");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(command="/opt/probe 'a b'")"));
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("line 3 of the script names keepalived"));
    EXPECT_THAT(findings_of(imported, Level::ignored), Not(HasSubstr("hunter")));
}

TEST(ImportKeepalived, AForksAddressGroupMattersOnlyWhereItIsUsed) {
    std::string const group = instance("") + "local_address_group own {\n10.0.0.9\n}\n";
    EXPECT_EQ(findings_of(keepalived({group})), "");
    EXPECT_THAT(findings_of(keepalived({group + "virtual_server 10.0.0.5 80 {\nladdr_group_name own\n}"})),
                HasSubstr("differs: laddr_group_name"));
}

}  // namespace
}  // namespace clusterd::importing
