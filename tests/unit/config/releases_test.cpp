// What the descriptors say about releases and about changes is true.
#include "clusterd/core/model/change.hpp"
#include "config/additions.hpp"
#include "config/types.hpp"
#include "tests/unit/config/files.hpp"

#include <gtest/gtest.h>
#include <tinyxml2.h>

#include <set>

namespace clusterd::test {
namespace {

// Each is "ELEMENT", "ELEMENT ATTRIBUTE" or "ELEMENT ATTRIBUTE=CHOICE". The health checks share the element "agent".
using SchemaNames = std::set<std::string>;

void collect_schema_names(tinyxml2::XMLElement const& node, std::string name, SchemaNames& names) {
    std::string_view const tag = node.Name();
    if (tag == "xs:attribute") name += std::string(" ") + node.Attribute("name");
    if (tag == "xs:enumeration") name += std::string("=") + node.Attribute("value");
    names.insert(name);
    for (auto const* child = node.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        collect_schema_names(*child, name, names);
}

SchemaNames names_in_schema(std::string const& folder) {
    tinyxml2::XMLDocument document;
    SchemaNames names;
    if (document.LoadFile((source_dir() + "/" + folder + "/cluster.xsd").c_str()) != tinyxml2::XML_SUCCESS) return names;
    for (auto const* type = document.RootElement()->FirstChildElement(); type != nullptr; type = type->NextSiblingElement())
        if (char const* const name = type->Attribute("name")) collect_schema_names(*type, name, names);
    return names;
}

class Releases : public testing::Test {
protected:
    Release first_with(std::string const& name) const { return oldest_.contains(name) ? oldest_peer : this_release; }
    void compare_attributes(std::string const& element, Release since, std::vector<Attribute> const& attributes) const {
        EXPECT_EQ(since, first_with(element)) << element;
        for (Attribute const& attribute : attributes) {
            std::string const name = element + " " + std::string(attribute.name);
            Release const own = std::max(since, attribute.since);
            EXPECT_EQ(own, first_with(name)) << name;
            if (name == "health type") continue;
            // No descriptor can mark a new choice of an old attribute, so addition_after() would miss it.
            for (std::string_view const choice : attribute.choices)
                EXPECT_EQ(own, first_with(name + "=" + std::string(choice))) << name << "=" << choice;
        }
    }

    SchemaNames const oldest_ = names_in_schema("tests/compat/b9652a2");
};

TEST_F(Releases, EachElementAndAttributeThatTheOldestPeerLacksIsMarked) {
    for (ElementInfo const& info : elements()) compare_attributes(std::string(info.name), info.since, info.attributes);
    for (TypeInfo const& type : resource_types()) compare_attributes(std::string(type.name), type.since, type.attributes);
    for (TypeInfo const& check : agents()) {
        EXPECT_EQ(check.since, first_with("health type=" + std::string(check.name))) << check.name;
        for (Attribute const& attribute : check.attributes)
            EXPECT_GE(std::max(check.since, attribute.since), first_with("agent " + std::string(attribute.name)))
                << check.name << " " << attribute.name;
    }
}

TEST(Additions, OnlyAPartThatIsNewerThanTheReleaseIsNamed) {
    std::string const xml = "\n<group name='g' order='listed'><dummy name='d'><health type='tcp' port='80'/></dummy></group>";
    EXPECT_EQ(addition_after(oldest_peer, xml), std::nullopt);
    EXPECT_EQ(addition_after(Release{6}, xml), "<group> in line 2");
}

Spec spec_with_resources(std::string const& resources) {
    ParseResult const result = parse_config(group(resources), "f.xml");
    EXPECT_TRUE(result.spec) << told(result);
    return result.spec.value_or(Spec());
}

bool restarts_for(std::string const& before, std::string const& after) {
    ConfigChange const change = compare(spec_with_resources(before), spec_with_resources(after));
    return !change.replaced.empty();
}

// Both nodes must give the same answers during an upgrade, so a name may be added here, but never removed.
TEST(Changes, OnlyTheseAttributesChangeWithoutARestart) {
    std::set<std::string_view> live, restarting;
    for (TypeInfo const& type : resource_types()) {
        for (Attribute const& each : type.attributes) (each.on_change == OnChange::restart ? restarting : live).insert(each.name);
        for (auto const& each : type.derived) live.insert(each.first);
    }
    EXPECT_EQ(live, (std::set<std::string_view>{"comment", "compare-every", "fault-follows", "group-storage", "grow",
                                                "hold-warning", "http-port", "manual-stop", "reach", "real-server", "seal",
                                                "server-checked", "trial", "udp-ports", "unit-rules"}));
    for (std::string_view const name : live) EXPECT_FALSE(restarting.contains(name)) << name;
}

TEST(Changes, TheCoreFollowsTheDescriptors) {
    std::string const plain = "<dummy name='d'/><service name='s' unit='a.service'/>";
    std::map<std::string_view, std::string> const values{{"depends", "d"},      {"possible", "alpha"},    {"affects-group", "no"},
                                                         {"retry-after", "9s"}, {"online-timeout", "9s"}, {"offline-timeout", "9s"},
                                                         {"isolate", "yes"},    {"description", "text"},  {"stop-signal", "QUIT"},
                                                         {"udp-ports", "53"},   {"trial", "yes"},         {"manual-stop", "hold"}};
    std::size_t compared = 0;
    for (auto const* const table : {&element("resource").attributes, &find_type("service")->attributes})
        for (Attribute const& each : *table) {
            if (!values.contains(each.name)) continue;
            std::string const changed = "<dummy name='d'/><service name='s' unit='a.service' " + std::string(each.name) + "='" +
                                        values.at(each.name) + "'/>";
            EXPECT_EQ(restarts_for(plain, changed), each.on_change == OnChange::restart) << each.name;
            ++compared;
        }
    EXPECT_EQ(compared, values.size());
}

}  // namespace
}  // namespace clusterd::test
