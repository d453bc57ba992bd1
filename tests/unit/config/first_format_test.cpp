// What may be applied while the peer still runs the first release.
#include "config/additions.hpp"
#include "typed_files.hpp"

namespace clusterd::test {
namespace {

TEST(FirstFormat, OtherSpellingsAreNoAdditionOnceTheyAreRewritten) {
    std::string const typed = group(
        "<service name='s' unit='nginx' isolate='true' depends=''><restart period='5m'/>"
        "<health type='TCP' address='localhost' port='80' every='1.5s'/></service>");
    EXPECT_EQ(addition_after(Release::v0_1, standard_text(typed)), std::nullopt);
    EXPECT_EQ(parse_config(typed, "f.xml").rewritten, standard_text(typed));
}

TEST(FirstFormat, AnAdditionIsNamedWithItsLine) {
    EXPECT_NE(addition_after(Release::v0_1, cluster("<timing profile='ultra'/>")), std::nullopt);
    EXPECT_EQ(addition_after(Release::v0_1, cluster("<timing profile='fast'/>")), std::nullopt);
    EXPECT_EQ(addition_after(Release::v0_1, cluster("<group name='g' order='listed'/>")),
              "the attribute 'order' of <group> in line 5");
    EXPECT_EQ(addition_after(Release::v0_1, group("<ocf name='o' agent='a:b' protection='permit'/>")),
              "the attribute 'protection' of <ocf> in line 5");
    EXPECT_EQ(addition_after(Release::v0_1, group("<file-share name='s' protocol='nfs' server='kernel' path='/a' export-id='0'/>")),
              "export-id=\"0\" of <file-share> in line 5");
}

TEST(FirstFormat, NewAgentsAndAttributesThatBecomeOptionalAreAdditions) {
    EXPECT_EQ(addition_after(Release::v0_1, group("<dummy name='d'><health type='new'/></dummy>")),
              "<health type=\"new\"> in line 5");
    EXPECT_EQ(addition_after(Release::v0_1, group("<ip-address name='i' address='10.0.0.9/24'/>")),
              "<ip-address> in line 5 without the attribute 'interface'");
}

}  // namespace
}  // namespace clusterd::test
