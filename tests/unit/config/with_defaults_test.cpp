// `clusterctl show config FILE`: the defaults appear, and the meaning stays the same.
#include "config/with_defaults.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

TEST(WithDefaults, EveryExampleKeepsItsMeaning) {
    for (auto const& path : xml_files("config/examples")) {
        std::string const xml = read(path), filled = with_defaults(xml);
        ParseResult const before = parse_config(xml, "f.xml"), after = parse_config(filled, "f.xml");
        ASSERT_TRUE(after.spec) << path << told(after);
        EXPECT_TRUE(after.spec == before.spec && after.telling == before.telling) << path;
        EXPECT_THAT(filled, testing::HasSubstr("<restart limit=")) << path;
    }
}

TEST(WithDefaults, ComputedValuesAreShown) {
    std::string const filled =
        with_defaults(cluster("<timing profile='wan'/><watchdog device='/dev/watchdog'/>"
                              "<group name='g' order='listed'><dummy name='a'/><dummy name='b'/></group>"));
    for (char const* wanted : {"port=\"7780\"", "permit=\"15s\"", "timeout=\"16s\"", "<dummy name=\"b\" depends=\"a\""})
        EXPECT_THAT(filled, testing::HasSubstr(wanted));
}

TEST(WithDefaults, SpecialCharactersSurvive) {
    std::string const xml = with_command("sh -c 'a &amp;&amp; b &lt; &quot;c&quot;'");
    EXPECT_TRUE(parse_config(with_defaults(xml), "f.xml").spec == parse_config(xml, "f.xml").spec.value());
}

}  // namespace
}  // namespace clusterd::test
