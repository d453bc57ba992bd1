#include "config/advice/advice.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

Spec office_with(std::string const& members) {
    std::string const xml =
        "<cluster name='office'><node name='a'><link address='10.0.0.1'/></node><node name='b'><link address='10.0.0.2'/></node>"
        "<quorum disk='/dev/disk/by-id/q'/><group name='g'>" +
        members + "</group></cluster>";
    return parse_config(xml, "").spec.value_or(Spec{});
}

std::string advice_for_office(std::string const& members) {
    std::string all;
    for (Problem const& each : advice_on(office_with(members))) all += each.message;
    return all;
}

constexpr char smb_share[] = "<file-share name='docs' protocol='smb' path='/srv/docs' depends='samba'/>";

TEST(ServerChecks, SambaIsCheckedOnlyIfNothingElseChecksIt) {
    std::string const plain = std::string("<service name='samba' unit='smbd.service'/>") + smb_share;
    GroupSpec const checked = office_with(plain).groups.at(0);
    EXPECT_EQ(checked.resources.at(0).health.at(0).type, "smb");
    EXPECT_TRUE(checked.resources.at(1).attributes.contains("server-checked"));

    std::string const own = "<service name='samba' unit='smbd.service'><health type='command' command='/bin/true'/></service>";
    GroupSpec const left = office_with(own + smb_share).groups.at(0);
    EXPECT_EQ(left.resources.at(0).health.size(), 1U);
    EXPECT_FALSE(left.resources.at(1).attributes.contains("server-checked"));
}

TEST(ServerChecks, AQueueLeavesAHangOnlyToACheckThatAsksTheScheduler) {
    auto const is_left = [](std::string const& check) {
        Spec const spec =
            office_with("<print-queue name='q' device='ipp://p'/><service name='cups' unit='cups.service'>" + check + "</service>");
        return spec.groups.at(0).resources.at(0).attributes.contains("server-checked");
    };
    EXPECT_TRUE(is_left(""));
    EXPECT_TRUE(is_left("<health type='http' url='http://127.0.0.1:631/'/>"));
    EXPECT_FALSE(is_left("<health type='command' command='/bin/true'/>"));
}

TEST(PrintQueueAdvice, NamesAModelThatCannotWork) {
    EXPECT_THAT(advice_for_office("<print-queue name='q' device='socket://p'/>"), testing::HasSubstr("can never start"));
    for (std::string const rest : {"device='socket://p' model='raw'", "device='socket://p' ppd='/p.ppd'", "device='ipp://p'"})
        EXPECT_THAT(advice_for_office("<print-queue name='q' " + rest + "/>"), testing::Not(testing::HasSubstr("never")));
}

TEST(PrintQueueAdvice, ItsXmlLetsTheJobsFollow) {
    std::string const advice = advice_for_office("<print-queue name='q' device='ipp://p'/>");
    std::size_t const begin = advice.find("<data"), end = advice.rfind("/>");
    ASSERT_NE(begin, std::string::npos);
    std::string const cured = advice.substr(begin, end + 2 - begin) + "<print-queue name='q' device='ipp://p' depends='cups'/>";
    EXPECT_EQ(office_with(cured).groups.size(), 1U);
    EXPECT_EQ(advice_for_office(cured), "");
}

}  // namespace
}  // namespace clusterd
