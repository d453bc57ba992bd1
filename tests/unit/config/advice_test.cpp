// Warnings about configurations that are valid, and <group order="listed">.
#include "clusterd/core/model/protection.hpp"
#include "config/resource_types/ocf_metadata.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

std::string const both_fences =
    "<fence name='fa' node='alpha' agent='fence_ipmilan'/><fence name='fb' node='beta' agent='fence_ipmilan'/>";
std::string const data_filesystem = "<filesystem name='fs' device='/dev/sdb' mount='/srv' type='xfs' protection='permit'/>";

std::string fenced_group(std::string const& resources) {
    return cluster(both_fences + "<group name='g'>" + resources + "</group>");
}
std::string listed_group(std::string const& resources) {
    return cluster("<group name='g' order='listed'>" + resources + "</group>");
}
std::string with_environment(std::string const& environment) {
    return group("<process name='p' command='x' environment=\"" + environment + "\"/>");
}

TEST(OcfProtection, AnAgentWhoseWorkloadOutlivesThePermitIsWarnedAbout) {
    for (auto const& [agent, risk] : {std::pair{"docker", "container keeps running"},
                                      {"VirtualDomain", "virtual machine keeps running"},
                                      {"LVM", "storage stays active"},
                                      {"mdraid", "storage stays active"},
                                      {"iSCSITarget", "target stays available"},
                                      {"exportfs", "stay exported"},
                                      {"IPaddr2", "Use <ip-address> instead"}})
        expect_warning(fenced_group("<ocf name='o' agent='ocf:heartbeat:" + std::string(agent) + "'/>"), risk);
    expect_no_problem(group("<ocf name='o' agent='heartbeat:nginx'/>"));
}

TEST(OcfProtection, NoWarningIsGivenIfTheRiskIsRemovedOrAccepted) {
    std::string const volumes = "<ocf name='vg' agent='heartbeat:LVM-activate' ";
    expect_no_problem(fenced_group(volumes + "protection='fence'/>"));
    expect_no_problem(group(volumes + "protection='permit'/>"));
    expect_no_problem(
        fenced_group(volumes + "/><filesystem name='f' device='/dev/v/l' mount='/a' type='xfs' protection='fence' depends='vg'/>"));
    std::string const disk = "<disk name='d' device='/dev/sdb' protection='reservation'/>";
    expect_no_problem(group(disk + volumes + "depends='d'/>"));
    expect_warning(group(disk + "<ocf name='c' agent='heartbeat:podman' depends='d'/>"), "container keeps running");
}

TEST(OcfProtection, FenceNeedsADeviceForEachNode) {
    std::string const pool = "<ocf name='o' agent='heartbeat:ZFS' protection='fence'/>";
    EXPECT_TRUE(waits_for_fence(checked(fenced_group(pool)).spec.value().groups[0]));
    EXPECT_THAT(told(checked(group(pool))), testing::HasSubstr("protection=\"fence\" needs a <fence node=\"beta\""));
}

TEST(OcfProtection, AnAgentThatOffersPromoteIsRecognised) {
    EXPECT_TRUE(parse_ocf_metadata("<resource-agent><actions><action name='promote'/></actions></resource-agent>")->promotable);
    EXPECT_FALSE(parse_ocf_metadata("<resource-agent><actions><action name='start'/></actions></resource-agent>")->promotable);
}

TEST(OcfProtection, PostgresqlNeedsPromotionOnlyWithReplication) {
    auto const standalone = [](std::string const& parameters) {
        auto const result = checked(group("<ocf name='o' agent='heartbeat:pgsql'>" + parameters + "</ocf>"));
        return ocf_runs_standalone(result.spec.value().groups[0].resources[0]);
    };
    EXPECT_TRUE(standalone(""));
    EXPECT_FALSE(standalone("<param name='rep_mode' value='sync'/>"));
}

TEST(GroupOrder, StorageThatNothingDependsOnIsWarnedAbout) {
    expect_no_problem(group(data_filesystem + "<process name='p' command='x'/>"));  // It waits for the filesystem by itself.
    expect_warning(group("<service name='s' unit='a.service'/><mirror name='m' drbd='r0'/>"), "nothing depends on m, so");
    expect_no_problem(group(data_filesystem + "<process name='p' command='x' depends='fs'/>"));
    expect_no_problem(group(data_filesystem + "<ip-address name='i' address='10.0.0.9/24' interface='eth0'/>"));
    expect_no_problem(
        listed_group("<disk name='d' device='/dev/sdb'/><dummy name='x'/>" + data_filesystem + "<process name='p' command='x'/>"));
}

TEST(GroupOrder, ListedMakesEachResourceDependOnTheOneBefore) {
    auto const listed =
        checked(listed_group("<dummy name='a'/><dummy name='b'/><dummy name='c' depends='b'/>"
                             "<dummy name='d' depends='a or b'/><dummy name='e' depends='d a'/>"));
    auto const written =
        checked(group("<dummy name='a'/><dummy name='b' depends='a'/><dummy name='c' depends='b'/>"
                      "<dummy name='d' depends='(a or b) c'/><dummy name='e' depends='d a'/>"));
    EXPECT_TRUE(listed.spec.value() == written.spec.value());
    expect_error(listed_group("<dummy name='a' depends='b'/><dummy name='b'/>"), "which is listed later");
}

TEST(Advice, TheActionParameterOfAFenceDeviceIsWarnedAbout) {
    expect_warning(cluster("<fence name='f' node='alpha' agent='fence_ipmilan'><param name='action' value='off'/></fence>"),
                   "<fence name=\"f\">: <param name=\"action\"> is ignored");
}

TEST(Advice, TheOldSpellingsOfTheActionParameterAreWarnedAbout) {
    for (std::string const name : {"option", "operation", "Action"})
        expect_warning(cluster("<fence name='f' node='alpha' agent='fence_apc'><param name='" + name + "' value='off'/></fence>"),
                       "<param name=\"" + name + "\"> is ignored");
}

TEST(Advice, ATcpCheckOnMariadbsPortIsWarnedAbout) {
    auto const with_check = [](std::string const& attributes) {
        return group("<dummy name='d'><health address='192.0.2.9' " + attributes + "/></dummy>");
    };
    expect_warning(with_check("type='tcp' port='3306' expect='Maria'"), "Use <health type=\"mariadb\">");
    expect_no_problem(with_check("type='tcp' port='3307'"));
    expect_no_problem(with_check("type='mariadb'"));
}

TEST(Advice, AnExecCheckThatIsNoPluginIsWarnedAbout) {
    auto const with_check = [](std::string const& command) {
        return group("<dummy name='d'><health type='exec' command='" + command + "'/></dummy>");
    };
    for (char const* command : {"pidof haproxy", "/etc/keepalived/check_haproxy", "/usr/local/bin/check_web.sh"})
        expect_warning(with_check(command), "Use <health type=\"command\">");
    for (char const* command : {"/usr/lib/nagios/plugins/negate x", "sudo /opt/check_raid", "sh -c \"pidof a || exit 2\""})
        expect_no_problem(with_check(command));
}

TEST(ShellHabits, InACommandAreWarnedAbout) {
    expect_warning(with_command("srv --port $PORT"), "$PORT, which is not expanded, because no shell runs");
    expect_warning(with_command("srv &quot;${HOME}/x&quot;"), "$HOME");
    expect_warning(with_command("srv $(hostname)"), "$(...)");
    expect_warning(with_command("srv `hostname`"), "`...`");
    expect_warning(with_command("srv ~/site.conf"), "contains ~");
    expect_warning(with_command("srv /etc/srv/*.conf"), "wildcard");
    expect_warning(with_command("srv 2>/dev/null"), "\"2>\"");
    expect_warning(with_command("prepare; srv"), "\";\"");
    expect_warning(with_command("srv&amp;"), "\"&\"");
    expect_warning(with_command("srv # the server"), "does not start a comment");
    expect_warning(with_command("PORT=80 srv"), "starts with PORT=");
    expect_warning(with_command("exec srv"), "is not a program");
    expect_warning(with_command("-/usr/bin/srv"), "only systemd understands");
}

TEST(ShellHabits, AreNotSeenInQuotedTextOrInAShellsScript) {
    for (char const* command : {"nginx -g 'daemon off;'", "sh -c 'srv $PORT >/dev/null'", "/bin/bash -ec &quot;srv $PORT&quot;",
                                "srv '$literal' \\$HOME", "curl http://h/?a=1&amp;b=2", "env PORT=80 srv", "srv --listen *:80"})
        expect_no_problem(with_command(command));
}

TEST(ShellHabits, InAnEnvironmentAreWarnedAbout) {
    for (char const* environment : {"A=1,B=2", "A=1;B=2", "A=1, B=2", "a=1,b=2"})
        expect_warning(with_environment(environment), "Variables are separated by spaces");
    expect_warning(with_environment("PATH=$PATH:/opt/bin"), "$PATH, which is not expanded");
    for (char const* environment : {"A='1,B=2'", "NO_PROXY=a,b", "GODEBUG=a=1,b=2", "OPTIONS=rw,uid=5"})
        expect_no_problem(with_environment(environment));
}

TEST(InlineSecrets, AreWarnedAboutAndNeverRepeated) {
    for (std::string const& file :
         {with_command("redis-server --requirepass swordfish"), with_command("srv --db postgres://u:swordfish@db/x"),
          with_command("sh -c 'PGPASSWORD=swordfish psql'"), with_command("psql 'host=db password=swordfish'"),
          with_command("mysqladmin -pswordfish ping"), with_command("timeout 5 redis-cli -a swordfish ping"),
          with_command("curl -u me:swordfish http://h/"), with_command("curl -H 'Authorization: Bearer swordfish' http://h/"),
          with_command("java -Ddb.password=swordfish"), with_environment("DATABASE_URL=redis://:swordfish@db"),
          group("<ocf name='o' agent='a:b'><param name='options' value='user=u,password=swordfish'/></ocf>"),
          group("<dummy name='d'><health type='http' url='http://h/up?api_key=swordfish'/></dummy>"),
          cluster("<alert webhook='https://hooks.slack.com/services/T0/B0/swordfish'/>"),
          cluster("<alert webhook='https://chat.example/hooks/swordfish0123456789abcdef'/>")}) {
        expect_warning(file, "seems to contain");
        EXPECT_THAT(told(checked(file)), testing::Not(testing::HasSubstr("swordfish")));
    }
}

TEST(InlineSecrets, AreNotSeenInOptionsThatOnlySoundLikeThem) {
    for (char const* command :
         {"srv --password-file /etc/pw", "srv --key site.key --auth trust", "psql --no-password db",
          "srv --token-ttl 30 --bypass cache", "srv postgres://user@db:5432/x", "mysql -P 3306", "ssh -p 22 h"})
        expect_no_problem(with_command(command));
    expect_no_problem(cluster("<alert webhook='https://alerts.example/api/v2/cluster-notifications'/>"));
}

}  // namespace
}  // namespace clusterd::test
