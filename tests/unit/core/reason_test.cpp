#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/result.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <regex>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

TEST(Reasons, FieldsAreInsertedByNameAndStayText) {
    EXPECT_THAT(text_of(reasons::newer_format("/a/{found}", 7, 4)), testing::StartsWith("/a/{found} has format 7, "));
    EXPECT_EQ(text_of(Reason{}), "");
}

TEST(Reasons, AnErrorKeepsItsCodeWhenItIsPassedOn) {
    Result<int> const inner = error_of(reasons::newer_format("x", 2, 1));
    Result<Done> const outer = inner.failure();
    EXPECT_EQ(outer.failure().code, ReasonCode::newer_format);
}

TEST(Reasons, ACodeIsFoundByItsName) {
    EXPECT_EQ(reason_name(ReasonCode::newer_format), "newer-format");
    EXPECT_EQ(reason_named("newer-format"), ReasonCode::newer_format);
    EXPECT_EQ(reason_named(""), std::nullopt);
}

TEST(Reasons, EveryEntryUsesItsFieldsAndHasAnExplanationAndANextStep) {
    std::regex const placeholder("\\{([^}]*)\\}");
    for (ReasonEntry const& entry : reason_catalogue().subspan(1)) {
        SCOPED_TRACE(entry.identifier);
        std::istringstream names{std::string(entry.fields)};
        std::set<std::string> const declared{std::istream_iterator<std::string>(names), {}};
        std::set<std::string> used;
        std::string const line(entry.line);
        for (std::sregex_iterator each(line.begin(), line.end(), placeholder), end; each != end; ++each) used.insert((*each)[1]);
        EXPECT_EQ(used, declared);
        EXPECT_TRUE(entry.explanation.ends_with('.'));
        EXPECT_TRUE(entry.next_step.ends_with('.'));
    }
}

}  // namespace
}  // namespace clusterd
