// The element <accounts>, and what `clusterctl add accounts` does to it.
#include "clusterd/features/data/machine/accounts/selection.hpp"
#include "config/edit/accounts_edit.hpp"
#include "config/parse.hpp"

#include <gmock/gmock.h>

namespace clusterd::accounts {
namespace {

using testing::HasSubstr;

std::string cluster_with(std::string const& resources) {
    return "<cluster name='c'><node name='alpha'><link address='10.0.0.11'/></node><node name='beta'><link "
           "address='10.0.0.12'/></node>"
           "<quorum disk='/dev/quorum'/><group name='files'><service name='smbd' unit='smbd.service'/>" +
           resources + "</group></cluster>";
}

Spec spec_of(std::string const& xml) {
    return parse_config(xml, "").spec.value();
}

std::string edited(std::string const& xml, editing::AccountsAddition addition) {
    addition.group = "files";
    return editing::with_accounts(xml, spec_of(xml), addition)->xml;
}

TEST(AccountsElement, TheCommandSelectsAllOrExtends) {
    std::string const all = edited(cluster_with(""), {.except = {"first"}});
    EXPECT_THAT(all, HasSubstr(R"(<accounts name="files-accounts" users="*" groups="*" except="first"/>)"));
    EXPECT_EQ(edited(all, {.users = {"eve"}}), all);
    EXPECT_THAT(edited(all, {.users = {"first"}}), HasSubstr(R"(groups="*"/>)"));
    std::string const some = cluster_with("<accounts users='ann bob' name='a' affects-group='no'></accounts>");
    EXPECT_EQ(edited(some, {}), some);
    EXPECT_THAT(edited(some, {.groups = {"office"}, .except = {"bob"}}),
                HasSubstr(R"(<accounts name="a" users="ann" groups="office" except="bob" affects-group="no"></accounts>)"));
}

TEST(AccountsElement, BadSelectionsAreRefused) {
    for (auto const& [attributes, reason] :
         {std::pair("", "selects no account"), std::pair("users='root'", "root never follows"),
          std::pair("groups='a,b'", "by blanks"), std::pair("users='AD\\ann'", "local account")}) {
        ParseResult const parsed = parse_config(cluster_with(std::string("<accounts name='a' ") + attributes + "/>"), "");
        ASSERT_FALSE(parsed.spec) << attributes;
        EXPECT_THAT(parsed.problems.front().message, HasSubstr(reason));
    }
}

TEST(AccountsElement, IdsMatterWhereFilesKeepTheirNumbers) {
    auto const needs_equal_ids = [](std::string const& storage) {
        return selections_in(spec_of(cluster_with("<accounts name='a' users='*'/>" + storage))).at(0).needs_equal_ids;
    };
    EXPECT_FALSE(needs_equal_ids("<data name='d' path='/srv/d' storage='copy'/>"));
    EXPECT_TRUE(needs_equal_ids("<data name='d' path='/srv/d' storage='copy' owners='numbers'/>"));
    EXPECT_TRUE(needs_equal_ids("<filesystem name='f' device='/dev/sdb' mount='/srv' type='ext4' protection='permit'/>"));
}

}  // namespace
}  // namespace clusterd::accounts
