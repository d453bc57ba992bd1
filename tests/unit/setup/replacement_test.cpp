// When a node may be replaced, and which files and programs the new machine needs.
#include "clusterd/features/protect/machine/group_software.hpp"
#include "clusterd/features/setup/command/replacement_rules.hpp"
#include "config/credential_files.hpp"
#include "config/file_sets.hpp"
#include "tests/unit/setup/sample_machines.hpp"

namespace clusterd::tool::setup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

Config configuration_with_credentials() {
    std::string const xml = R"(<cluster name="shop">
      <node name="alpha"> <link address="10.0.0.11"/> </node> <node name="beta"> <link address="10.0.0.12"/> </node>
      <quorum url="https://10.0.0.9/shop" header-file="/etc/header" ca-file="/etc/ssl/ca" certificate-file="/etc/crt"
              certificate-key-file="/etc/crt-key"/>
      <!-- <alert webhook-file="/etc/unused"/> --> <alert webhook-file="/etc/hook"></alert>
      <group name="db" preferred="beta" failback="immediate"> <postgres name="pg" cluster="15/main" password-file="/etc/pg"/> </group>
      <group name="app">
        <filesystem name="data" device="/dev/sdb" mount="/srv/a" type="ext4" protection="permit"/>
        <process name="one" command="/srv/a/one" environment-file="/srv/a/env" depends="data"/>
        <process name="two" command="/opt/two -x" environment-file="/srv/ab"/>
        <process name="three" command="/opt/two -y" environment-file="/run/env"/>
      </group>
      <group name="own"> <process name="four" command="/opt/four" environment-file="/etc/four" possible="alpha"/> </group>
    </cluster>)";
    ParseResult const result = parse_config(xml, "cluster.xml");
    for (Problem const& problem : result.problems) EXPECT_TRUE(problem.warning) << problem.message;
    return {{}, xml, result.spec.value_or(Spec{})};
}

TEST(Replacement, OnlyFilesThatMustBeEqualKeepFollowing) {
    Config const config = configuration_with_credentials();
    EXPECT_THAT(shared_secret_files(config), ElementsAre("/etc/header", "/etc/hook", "/etc/pg"));
    std::vector<CredentialFile> const expected{{"/etc/crt", true}, {"/etc/crt-key", true}, {"/etc/header", false},
                                               {"/etc/pg", false}, {"/etc/ssl/ca", true},  {"/srv/ab", true}};
    EXPECT_EQ(credential_files(config.spec, {}), expected);
}

TEST(Replacement, TheNewNodeNeedsOnlyItsOwnPrograms) {
    Spec const spec = configuration_with_credentials().spec;
    auto const programs = applications::named_software(spec, NodeIndex::b).programs;
    for (char const* const name : {"/opt/two", "fsck.ext4"}) EXPECT_TRUE(programs.contains(name)) << name;
    for (char const* const name : {"/opt/four", "/srv/a/one"}) EXPECT_FALSE(programs.contains(name)) << name;
    EXPECT_THAT(groups_drawn_to(spec, NodeIndex::b), ElementsAre("db"));
    EXPECT_THAT(groups_drawn_to(spec, NodeIndex::a), ElementsAre());
}

TEST(Replacement, TheSurvivorMustHaveTakenOverFromASilentPeer) {
    Spec const spec = parsed_plan(sample_plan());
    auto const verdict = [&](auto const& change) {
        Status status;
        status.permit = PermitSource::alone;
        status.facts.has_state = true;
        status.groups.emplace_back().name = "web";
        status.groups[0].owner = NodeIndex::a;
        change(status);
        return error_text(check_survivor(status, spec));
    };
    EXPECT_EQ(verdict([](Status&) {}), "no error");
    EXPECT_THAT(verdict([](Status& s) { s.nodes[1].state = NodeState::seeking; }), HasSubstr("still responds"));
    EXPECT_THAT(verdict([](Status& s) { s.facts.peer_writes_slot = true; }), HasSubstr("still responds"));
    EXPECT_THAT(verdict([](Status& s) { s.facts.peer_rejected = true; }), HasSubstr("still responds"));
    EXPECT_THAT(verdict([](Status& s) { s.permit = PermitSource::none; }), HasSubstr("no quorum"));
    EXPECT_THAT(verdict([](Status& s) { s.groups[0].owner = NodeIndex::b; }), HasSubstr("has not taken over"));
}

TEST(Replacement, TheNewMachineMustBeBlankAndHaveTheNodesIdentity) {
    auto [alpha, beta] = sample_machines();
    NodeSpec const node{"beta", {{"10.0.0.12"}}};
    EXPECT_TRUE(check_new_machine(beta, node, alpha));
    EXPECT_THAT(error_text(check_new_machine(alpha, node, alpha)), HasSubstr("alpha itself"));
    EXPECT_THAT(error_text(check_new_machine(beta, {"gamma", node.links}, alpha)), HasSubstr("set-hostname gamma"));
    EXPECT_THAT(error_text(check_new_machine(beta, {"beta", {{"10.0.1.12"}}}, alpha)), HasSubstr("lacks the address 10.0.1.12"));
    beta.cluster_remnant = "/var/lib/clusterd";
    EXPECT_THAT(error_text(check_new_machine(beta, node, alpha)), HasSubstr("not blank"));
}

}  // namespace
}  // namespace clusterd::tool::setup
