// A text in which an operator has seen REDACTED gets exactly its own secrets back, or is refused.
#include "config/secrets/redact.hpp"
#include "files.hpp"

#include <gmock/gmock.h>

namespace clusterd::test {
namespace {

struct RestoredSecrets : testing::Test {
    static std::string process(std::string const& name, std::string const& password, std::string const& more = {}) {
        return "<process name='" + name + "' command=\"/bin/srv --password " + password + "\" " + more + "/>";
    }
    std::string restored(std::string const& resources) const {
        auto const whole = with_secrets_of(active, group(resources));
        return whole ? *whole : whole.error();
    }

    std::string const active = group(process("one", "sword&amp;fish") + process("two", "carp"));
};

TEST_F(RestoredSecrets, AnUnchangedTextBecomesTheActiveOne) {
    EXPECT_EQ(*with_secrets_of(active, Redactor().configuration(active)), active);
}

TEST_F(RestoredSecrets, EachStaysWithItsResource) {
    EXPECT_EQ(restored(process("two", "REDACTED", "user='ann'") + process("one", "REDACTED") + process("three", "pike")),
              group(process("two", "carp", "user='ann'") + process("one", "sword&amp;fish") + process("three", "pike")));
    EXPECT_EQ(restored(process("two", "REDACTED")), group(process("two", "carp")));
}

TEST_F(RestoredSecrets, NoneIsGuessed) {
    EXPECT_THAT(restored(process("one", "REDACTED --verbose")), testing::HasSubstr("'command' in line 5 contains REDACTED"));
    EXPECT_THAT(restored(process("renamed", "REDACTED")), testing::HasSubstr("its secret is unknown"));
}

TEST_F(RestoredSecrets, ThoseThatLookAlikeKeepTheirOrderAndNumber) {
    auto const hooks = [](std::vector<std::string> const& paths) {
        std::string alerts;
        for (std::string const& path : paths) alerts += "<alert url='https://hooks.slack.com/" + path + "'/>";
        return cluster(alerts);
    };
    std::string const two = hooks({"services/T0/swordfish", "services/T0/carp"});
    EXPECT_EQ(*with_secrets_of(two, hooks({"REDACTED", "REDACTED"})), two);
    EXPECT_FALSE(with_secrets_of(two, hooks({"REDACTED"})));
}

}  // namespace
}  // namespace clusterd::test
