// Assertions for the tests of files as people save and type them.
#pragma once

#include "config/advice/advice.hpp"
#include "config/text/standard_text.hpp"
#include "files.hpp"

#include <gmock/gmock.h>

namespace clusterd::test {

// Reads the bytes as `clusterctl check` does, without its look at the machine.
inline ParseResult checked(std::string const& bytes) {
    ParseResult result = parse_config(standard_text(bytes), "f.xml");
    if (!result.spec) return result;
    for (Problem& problem : advice_on(*result.spec)) result.problems.push_back(std::move(problem));
    return result;
}

// The file becomes exactly the standard one, and also has its meaning if it reaches the parser without being rewritten first.
inline void expect_same_as(std::string const& typed, std::string const& standard) {
    ParseResult const wanted = parse_config(standard, "f.xml");
    ASSERT_TRUE(wanted.spec) << told(wanted);
    EXPECT_EQ(wanted.rewritten, "");
    EXPECT_EQ(standard_text(standard), standard);
    EXPECT_EQ(standard_text(typed), standard);
    ParseResult const direct = parse_config(typed, "f.xml");
    EXPECT_TRUE(direct.spec == wanted.spec) << typed << told(direct);
}

inline void expect_one_problem(std::string const& bytes, bool warning, int line, std::string const& fragment) {
    ParseResult const result = checked(bytes);
    ASSERT_EQ(result.problems.size(), 1U) << bytes << told(result);
    EXPECT_EQ(result.spec.has_value(), warning) << bytes << told(result);
    EXPECT_EQ(result.problems[0].line, line) << bytes << told(result);
    EXPECT_THAT(result.problems[0].message, testing::HasSubstr(fragment)) << bytes;
}

// By default at the line where group() and cluster() put their argument.
inline void expect_error(std::string const& bytes, std::string const& fragment, int line = 5) {
    expect_one_problem(bytes, false, line, fragment);
}
inline void expect_warning(std::string const& bytes, std::string const& fragment, int line = 5) {
    expect_one_problem(bytes, true, line, fragment);
}
inline void expect_no_problem(std::string const& bytes) {
    EXPECT_EQ(told(checked(bytes)), "") << bytes;
}

inline std::string with_command(std::string const& command) {
    return group("<process name='p' command=\"" + command + "\"/>");
}

}  // namespace clusterd::test
