// The forms in which people keep a configuration: pcs commands, `pcs config`, and text that was pasted or templated.
#include "config/parse.hpp"
#include "tests/unit/import/import_testing.hpp"

namespace clusterd::importing::forms_test {
namespace {

using testing::HasSubstr;

Result<Imported> attempt(std::string const& text) {
    return import_pacemaker({"in", text}, two_nodes());
}

void expect_same(std::string const& text, std::string const& crm) {
    Imported const imported = value_of(attempt(text));
    EXPECT_EQ(findings_of(imported), "") << text;
    EXPECT_EQ(imported.xml, value_of(attempt(crm)).xml) << text;
}

constexpr char const* shop = R"(primitive d ocf:linbit:drbd drbd_resource=r0
ms d-clone d
primitive a ocf:site:app args="x y" op monitor interval=5
group g a
colocation c inf: g d-clone:Master
order o d-clone:promote g:start
location l g 50: beta
rsc_defaults resource-stickiness=100)";

TEST(ImportForms, AScriptIsAppliedInItsOrder) {
    expect_same(R"(#!/bin/sh
ARGS='x y'; PCS="sudo pcs"
add() { $PCS resource create "$@" >/dev/null 2>&1; }
add d ocf:linbit:drbd drbd_resource=r0 promotable
for name in old a; do
    add $name ocf:site:app args=z --group g --disabled \
        op monitor interval=5 # don't wait
done
cat <<END >notes
pcs resource delete a
END
# pcs resource delete d
pcs constraint order old then a
pcs resource delete old && pcs resource enable a
pcs resource update a args="${ARGS}"
ssh alpha "pcs constraint colocation add g with master d-clone"
pcs constraint order promote d-clone then g
pcs constraint location g prefers alpha beta=50
pcs constraint remove location-g-alpha-INFINITY
pcs resource defaults update resource-stickiness=100
)",
                shop);
}

TEST(ImportForms, AScriptMayFeedCrm) {
    std::string const crm = std::string(shop) + "\nlocation r g rule $id=r1 5: #uname eq beta\n";
    expect_same("#!/bin/sh\ncat <<'END' | crm configure\n" + crm + "primitive z Dummy\nEND\ncrm configure delete z", crm);
}

TEST(ImportForms, TheLastValueOfAPropertyOrDefaultCounts) {
    std::string const crm = std::string(shop) + "\nprimitive off stonith:fence_ipmilan params ip=192.0.2.11 pcmk_host_list=alpha\n";
    for (auto const& [first, last] :
         {std::pair{"property stonith-enabled=false\n", "property stonith-enabled=true\n"},
          {"property stonith-enabled=true\n", "property cib-bootstrap-options: stonith-enabled=false\n"},
          {"rsc_defaults migration-threshold=2\n", "rsc_defaults migration-threshold=7\n"},
          {"op_defaults timeout=20s\n", "op_defaults op-options: timeout=70s\n"}})
        expect_same(first + crm + last, crm + last);
}

TEST(ImportForms, TheOldLayoutOfPcsConfigIsRead) {
    expect_same(R"(Resources:
 Master: d-clone
  Resource: d (class=ocf provider=linbit type=drbd)
   Attributes: drbd_resource=r0
 Group: g
  Resource: a (class=ocf provider=site type=app)
   Attributes: args="x y"
   Operations: start interval=0s (a-start)
               monitor interval=5 (a-monitor)
Location Constraints:
  Resource: g
    Enabled on: beta (score:50) (role: Started) (id:l)
Ordering Constraints:
  promote d-clone then start g (kind:Mandatory) (id:o)
Colocation Constraints:
  g with d-clone (score:INFINITY) (with-rsc-role:Master) (id:c)
Resources Defaults:
 resource-stickiness: 100)",
                shop);
}

TEST(ImportForms, TheNewLayoutOfPcsConfigIsRead) {
    expect_same(R"(Resources:
  Clone: d-clone
    Meta Attributes: d-meta
      promotable=true
    Resource: d (class=ocf provider=linbit type=drbd)
      Attributes: d-values
        drbd_resource=r0
  Group: g
    Resource: a (class=ocf provider=site type=app)
      Attributes: a-values
        args="x y"
      Operations:
        monitor: a-monitor
          interval=5
Location Constraints:
  resource 'g' prefers node 'beta' with score 50 (id: l)
Colocation Constraints:
  Started resource 'g' with Promoted resource 'd-clone' (id: c)
    score=INFINITY
Order Set Constraints:
  Set Constraint: o
    Resource Set: o-1
      Resources: 'd-clone'
      action=promote
    Resource Set: o-2
      Resources: 'g'
Resources Defaults:
  Meta Attrs: defaults
    resource-stickiness=100)",
                shop);
}

TEST(ImportForms, PastedTextGivesTheCleanResult) {
    std::string const clean = "primitive a ocf:site:app args='x y'\ngroup g a";
    for (std::string const prompt : {"# ", "$ ", "[root@alpha ~]# ", "alpha:~ # ", "me@alpha:/etc$ sudo "})
        expect_same(prompt + "pcs resource\u00a0create a ocf:site:app \\ \r\n\r\n args=“x y” –group g\r\n", clean);
    expect_same("\033[33m" + clean + "\033(B\033[m", clean);
    expect_same("root@alpha:~# crm configure show\nprimitive a ocf:site:app \\\n\n\u00a0args=‘x y’\ngroup g a", clean);
    EXPECT_THAT(error_of(attempt("primitive a Dummy x=\"y”")), HasSubstr("U+201D"));
}

TEST(ImportForms, WhatOnlyRunningAScriptWouldTellIsReported) {
    std::string const create = "pcs resource create a Dummy";
    EXPECT_THAT(error_of(attempt("X=$(hostname)\n" + create + " state=$X")), HasSubstr("in:2: the value of $X is not known"));
    for (char const* const line :
         {"if true; then pcs resource enable a; fi", "pcs resource novel a", " op monitor interval=5", "cibadmin --erase"})
        EXPECT_THAT(findings_of(value_of(attempt(create + "\n" + line))), HasSubstr("in:2: differs")) << line;
}

TEST(ImportForms, AnEndlessScriptIsRefused) {
    std::string const create = "pcs resource create a Dummy ";
    EXPECT_THAT(error_of(attempt("f() { f; }\nf\n" + create)), HasSubstr("32 levels"));
    EXPECT_THAT(error_of(attempt("A=x\n" + repeated("A=$A$A\n", 60) + create)), HasSubstr("too many"));
    EXPECT_THAT(error_of(attempt(create + repeated("a=b ", 1000))), HasSubstr("1,000 words"));
}

TEST(ImportForms, OurOwnXmlMayHaveWhatTemplatesAndEditorsAdd) {
    std::string const xml = value_of(attempt("primitive a Dummy")).xml;
    for (std::string const head :
         {"<!-- Ansible managed -->\n<?xml version='1.0'?>\n", "<?xml-model href='cluster.xsd'?>\n", "<!DOCTYPE cluster>\n"}) {
        ParseResult const parsed = parse_config(head + xml, "in");
        EXPECT_TRUE(parsed.spec) << head;
        EXPECT_EQ(parse_config(parsed.rewritten, "in").rewritten, "") << head;
    }
}

}  // namespace
}  // namespace clusterd::importing::forms_test
