#include "tests/unit/import/import_testing.hpp"

namespace clusterd::importing {
namespace {

using testing::HasSubstr;
using testing::Not;

Imported pacemaker(std::string const& text, ImportOptions const& options = two_nodes()) {
    return value_of(import_pacemaker({"cib", text}, options));
}

ImportOptions without_vote() {
    ImportOptions options = two_nodes();
    options.witness.clear();
    return options;
}

std::string const two_dummies = "primitive a Dummy\nprimitive b Dummy\n";

TEST(ImportPacemaker, BothNotationsGiveTheSameResult) {
    Imported const text = pacemaker(R"(node 1: alpha
primitive data ocf:linbit:drbd params drbd_resource=r0 \
    op monitor interval=29 role=Master
primitive fs Filesystem \
    params device="/dev/drbd0" directory=/srv fstype=ext4 op start timeout=90
primitive ip IPaddr2 ip=10.0.0.5 cidr_netmask=255.255.255.0
primitive server systemd:nginx meta migration-threshold=3 failure-timeout=2m
# a comment
group web fs ip server
ms data-clone data
colocation on-data inf: web data-clone:Master
order after-data inf: data-clone:promote web:start
location home web 50: beta
)");
    EXPECT_EQ(findings_of(text), "");
    EXPECT_THAT(text.xml, HasSubstr(R"(<group name="web" preferred="beta" failback="immediate">
    <mirror name="data" drbd="r0"/>
    <filesystem name="fs" device="/dev/drbd0" mount="/srv" type="ext4" online-timeout="90s" depends="data"/>
    <ip-address name="ip" address="10.0.0.5/24" depends="fs"/>
    <service name="server" unit="nginx.service" depends="ip">
      <restart limit="2" period="2min"/>)"));
    Imported const xml = pacemaker(R"(<cib epoch="7"><configuration><nodes><node id="1" uname="alpha"/></nodes><resources>
<clone id="data-clone"><meta_attributes id="m1"><nvpair id="n1" name="promotable" value="true"/></meta_attributes>
 <primitive id="data" class="ocf" provider="linbit" type="drbd">
  <instance_attributes id="i1"><nvpair id="n2" name="drbd_resource" value="r0"/></instance_attributes></primitive></clone>
<group id="web">
 <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="i2">
  <nvpair id="n3" name="device" value="/dev/drbd0"/><nvpair id="n4" name="directory" value="/srv"/>
  <nvpair id="n5" name="fstype" value="ext4"/></instance_attributes>
  <operations><op id="o1" name="start" interval="0" timeout="PT90S"/></operations></primitive>
 <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
  <instance_attributes id="i3"><nvpair id="n6" name="ip" value="10.0.0.9"/><nvpair id="n7" name="cidr_netmask" value="24"/>
  </instance_attributes>
  <instance_attributes id="i4" score="1"><nvpair id="n8" name="ip" value="10.0.0.5"/></instance_attributes></primitive>
 <primitive id="server" class="systemd" type="nginx"><meta_attributes id="m2">
  <nvpair id="n9" name="migration-threshold" value="3"/><nvpair id="n10" name="failure-timeout" value="120"/></meta_attributes>
 </primitive></group></resources><constraints>
<rsc_colocation id="on-data" score="INFINITY" rsc="web" with-rsc="data-clone" with-rsc-role="Promoted"/>
<rsc_order id="after-data" first="data-clone" first-action="promote" then="web" then-action="start"/>
<rsc_location id="home" rsc="web"><rule id="r" score="50"><expression id="e" attribute="#uname" operation="eq" value="beta"/>
</rule></rsc_location></constraints></configuration><status><node_state id="1"/></status></cib>)");
    EXPECT_EQ(findings_of(xml), "");
    EXPECT_EQ(xml.xml, text.xml);
}

TEST(ImportPacemaker, AnUnknownElementAttributeOrPairIsListed) {
    std::string const findings = findings_of(pacemaker(R"(<cib><configuration><resources>
<primitive id="a" class="systemd" type="a"
  novel="1">
<meta_attributes id="m"><nvpair id="n" name="novel" value="1"/></meta_attributes>
<operations><op id="o" name="start" novel="1"/></operations>
</primitive></resources>
<novel/></configuration></cib>)"));
    for (char const* const line : {"3", "4", "5", "7"})
        EXPECT_THAT(findings, HasSubstr("cib:" + std::string(line) + ": differs: novel"));
}

TEST(ImportPacemaker, AnAgentStaysInUseIfTheNativeTypeLacksAParameter) {
    EXPECT_THAT(pacemaker("primitive ip IPaddr2 params ip=10.0.0.5 lvs_support=true").xml,
                HasSubstr(R"(<ocf name="ip" agent="heartbeat:IPaddr2" protection="permit">)"));
}

TEST(ImportPacemaker, StorageAndWorkloadsBecomeNativeTypes) {
    Imported const imported = pacemaker(R"(primitive vg LVM-activate vgname=data vg_access_mode=system_id
primitive plain crypt encrypted_dev=/dev/data/lv crypt_dev=plain key_file=/etc/key crypt_type=luks2
primitive fs Filesystem device=/dev/mapper/plain directory=/srv fstype=xfs
primitive box podman image=localhost/web run_opts="--network host"
primitive guest VirtualDomain config=/srv/mail.xml
primitive way Route destination=default gateway=10.0.0.1
group all vg plain fs box guest way)");
    EXPECT_EQ(findings_of(imported), "");
    for (char const* const element : {R"(<lvm name="vg" volume-group="data")", R"(mapping="plain")", R"(engine="podman")",
                                      R"(domain="mail")", R"(destination="0.0.0.0/0")"})
        EXPECT_THAT(imported.xml, HasSubstr(element));
}

TEST(ImportPacemaker, StickinessIsSummedOverTheGroup) {
    std::string const group = two_dummies + "group g a b\nrsc_defaults resource-stickiness=100\n";
    EXPECT_THAT(pacemaker(group + "location l g 200: beta").xml, HasSubstr(R"(<group name="g" preferred="beta">)"));
    EXPECT_THAT(pacemaker(group + "location l g 201: beta").xml, HasSubstr(R"(preferred="beta" failback="immediate")"));
    EXPECT_THAT(pacemaker(group + "location l b -inf: beta").xml, HasSubstr(R"(<dummy name="b" possible="alpha")"));
}

TEST(ImportPacemaker, ConstraintsBetweenGroupsBecomeRelations) {
    EXPECT_THAT(pacemaker(two_dummies + "colocation c -100: a b").xml, HasSubstr(R"(<group name="a-group" apart="b-group">)"));
    Imported const ordered = pacemaker(two_dummies + "order o Optional: a b");
    EXPECT_THAT(ordered.xml, HasSubstr(R"(<group name="b-group" after="a-group">)"));
    EXPECT_EQ(findings_of(ordered), "");
    EXPECT_THAT(findings_of(pacemaker(two_dummies + "order o Mandatory: a b")), HasSubstr("cib:3: differs"));
}

TEST(ImportPacemaker, SetsAndStopOrdersBecomeDependencies) {
    std::string const together = two_dummies + "primitive c Dummy\ncolocation all inf: a b c\n";
    EXPECT_THAT(pacemaker(together + "order o ( a b ) c").xml, HasSubstr(R"(<dummy name="c" depends="a b"/>)"));
    EXPECT_THAT(pacemaker(together + "order o a:stop b:stop").xml, HasSubstr(R"(<dummy name="a" depends="b"/>)"));
    EXPECT_THAT(findings_of(pacemaker(together + "order o a b c a")), HasSubstr("cib:5: differs"));
}

TEST(ImportPacemaker, ACloneDoesNotTieTwoGroupsTogether) {
    Imported const imported =
        pacemaker(two_dummies + "primitive p systemd:proxy\nclone c p\ncolocation x inf: a c\ncolocation y inf: b c");
    EXPECT_THAT(imported.xml, HasSubstr("<dummy name=\"a\"/>\n    <service name=\"p\" unit=\"proxy.service\" runs=\"both\"/>"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(<group name="b-group">)"));
    EXPECT_THAT(findings_of(imported), HasSubstr("cib:6: differs"));
}

TEST(ImportPacemaker, APingRuleBecomesACheckOfTheGroup) {
    std::string const ping = "primitive a Dummy\nprimitive p ocf:pacemaker:ping host_list=10.0.0.1\nclone c p\n";
    Imported const imported = pacemaker(ping + "location l a rule -inf: not_defined pingd or pingd number:lte 0");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(<health type="ping" address="10.0.0.1")"));
    EXPECT_THAT(findings_of(pacemaker(ping + "location l a rule -inf: pingd gt 0")), HasSubstr("cib:4: differs"));
}

TEST(ImportPacemaker, FenceDevicesBecomeTheThirdVoteAndTheirPasswordsBecomeFiles) {
    Imported const imported =
        pacemaker(R"(primitive pdu stonith:fence_apc ip=10.0.0.7 password=hunter2 pcmk_host_map="alpha:1;beta:2"
primitive fs Filesystem device=/dev/sdb directory=/srv fstype=xfs)",
                  without_vote());
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(<quorum fence="yes"/>)"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(protection="fence")"));
    EXPECT_THAT(imported.xml, HasSubstr("pdu-2-password\"/>\n    <param name=\"plug\" value=\"2\"/>"));
    EXPECT_THAT(imported.xml + findings_of(imported, Level::ignored), Not(HasSubstr("hunter2")));
    ASSERT_EQ(imported.secrets.size(), 2U);
    EXPECT_EQ(imported.secrets[0].content, "hunter2\n");
}

TEST(ImportPacemaker, AFenceMethodThatReportsEarlyIsReplaced) {
    Imported const imported = pacemaker(two_dummies + "primitive s stonith:fence_ipmilan method=cycle pcmk_host_list=alpha");
    EXPECT_THAT(imported.xml, HasSubstr(R"(<param name="method" value="onoff"/>)"));
    EXPECT_THAT(findings_of(imported, Level::ignored), HasSubstr("before the power is off"));
}

TEST(ImportPacemaker, OneOfTwoPowerSuppliesNeverCountsAsFencing) {
    std::string const outlets =
        two_dummies + "primitive left stonith:fence_apc ip=10.0.0.7\nprimitive right stonith:fence_apc ip=10.0.0.8\n";
    Imported const imported = pacemaker(outlets + "fencing_topology left,right", without_vote());
    EXPECT_THAT(imported.xml, Not(HasSubstr("<fence")));
    EXPECT_THAT(findings_of(imported), HasSubstr("cib:5: differs"));
}

TEST(ImportPacemaker, SbdGetsAdviceAboutAQuorumDisk) {
    EXPECT_THAT(findings_of(pacemaker(two_dummies + "primitive s stonith:external/sbd", without_vote())),
                HasSubstr("--quorum-disk"));
}

TEST(ImportPacemaker, APowerPluginOfClusterGlueRunsThroughFenceLegacy) {
    Imported const imported = pacemaker(
        two_dummies + "primitive s stonith:external/ec2 params tag=role\nproperty stonith-timeout=200 stonith-action=off");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_THAT(imported.xml, HasSubstr(R"(node="beta" agent="fence_legacy" action="off" timeout="200s">
    <param name="tag" value="role"/>
    <param name="plugin" value="external/ec2"/>
    <param name="nodename" value="beta"/>)"));
}

TEST(ImportPacemaker, APluginFencesOnlyTheNodesThatItLists) {
    Imported const imported = pacemaker(two_dummies + "primitive s stonith:external/libvirt params hostlist=beta:guest2,other");
    EXPECT_THAT(imported.xml, HasSubstr(R"(node="beta" agent="fence_legacy")"));
    EXPECT_THAT(imported.xml, Not(HasSubstr(R"(node="alpha" agent)")));
    for (char const* const device : {"external/rackpdu params hostlist=AUTO", "external/ssh params hostlist=alpha,beta"}) {
        Imported const refused = pacemaker(two_dummies + "primitive s stonith:" + device);
        EXPECT_THAT(findings_of(refused), HasSubstr("cib:3: differs")) << device;
        EXPECT_THAT(refused.xml, Not(HasSubstr("<fence"))) << device;
    }
}

TEST(ImportPacemaker, SharedDataDoesNotFailOverOnTheGatewayVote) {
    ImportOptions options = without_vote();
    options.gateway = "192.0.2.254";
    std::string const address = "primitive ip IPaddr2 ip=10.0.0.5\n";
    EXPECT_EQ(findings_of(pacemaker(address, options)), "");
    EXPECT_THAT(findings_of(pacemaker(address + "primitive fs Filesystem device=/dev/sdb directory=/srv fstype=xfs\ngroup g fs ip",
                                      options)),
                HasSubstr("cib:3: differs"));
}

TEST(ImportPacemaker, WhatNeedsAClusterFilesystemDoesNotStart) {
    Imported const imported = pacemaker(
        "primitive fs Filesystem device=/dev/sdb directory=/srv fstype=gfs2\nclone c fs\n"
        "primitive a Dummy\norder o c a");
    EXPECT_THAT(findings_of(imported), HasSubstr("cib:1: differs: primitive fs: cluster filesystems"));
    EXPECT_THAT(imported.xml, HasSubstr(R"(<group name="a-group" start="manual">)"));
}

TEST(ImportPacemaker, BadInputIsRefusedWithItsLine) {
    auto const error = [](std::string const& text) { return error_of(import_pacemaker({"cib", text}, two_nodes())); };
    EXPECT_THAT(error("primitive a Dummy\npassword=hunter2"), testing::StartsWith("cib:2: 'password' does not begin"));
    EXPECT_THAT(error("primitive a Dummy \\\n params x=\"y"), testing::StartsWith("cib:2: a quotation mark"));
    EXPECT_THAT(error("<cib>\n<configuration>\n</cib>"), testing::StartsWith("cib:3: "));
    EXPECT_THAT(error("<cluster/>"), HasSubstr("<cib>"));
    EXPECT_THAT(error(repeated("<cib>", 1000)), HasSubstr("32"));
    EXPECT_THAT(error(repeated("node a\n", 60'000)), HasSubstr("100,000"));
    EXPECT_THAT(error(""), HasSubstr("nothing to import"));
}

TEST(ImportPacemaker, AWordWithoutAValueAfterAnOperationHasNoEffect) {
    Imported const imported = pacemaker(
        "primitive a ocf:site:app op start timeout=7 --wait \\\n op monitor interval=9 --before b \\\n"
        " meta migration-threshold=2");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_EQ(imported.xml,
              pacemaker("primitive a ocf:site:app op start timeout=7 op monitor interval=9 meta migration-threshold=2").xml);
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("cib:1: note: op start: an attribute without a value"));
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("cib:2: note: op monitor: an attribute without a value"));
    EXPECT_THAT(error_of(import_pacemaker({"cib", "primitive a Dummy op monitor interval 9"}, two_nodes())),
                HasSubstr("cib:1: 'interval' has no value"));
}

TEST(ImportPacemaker, OnlyAnOperationAttributeWithoutAValueIsDismissedInTheCib) {
    Imported const imported = pacemaker(R"(<cib><configuration><resources>
<primitive id="a" class="ocf" provider="site" type="app"><operations><op id="o" name="start" interval="0">
<instance_attributes id="i"><nvpair id="n1" name="--wait"/>
<nvpair id="n2" name="mode" value="fast"/></instance_attributes></op></operations></primitive></resources></configuration></cib>)");
    EXPECT_THAT(findings_of(imported, Level::note), HasSubstr("cib:3: note: op start: an attribute without a value"));
    EXPECT_THAT(findings_of(imported), HasSubstr("cib:4: differs: mode"));
}

TEST(ImportPacemaker, AMasterResourceMayAlsoBeDeclaredPromotable) {
    std::string const text = "primitive data ocf:linbit:drbd params drbd_resource=r0\nms copies data";
    Imported const imported = pacemaker(text + " meta promotable=true");
    EXPECT_EQ(findings_of(imported), "");
    EXPECT_EQ(imported.xml, pacemaker(text).xml);
}

}  // namespace
}  // namespace clusterd::importing
