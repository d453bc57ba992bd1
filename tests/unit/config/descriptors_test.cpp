// The descriptors are the only source of what a type is: the builder copies their traits, and the core knows no type by name.
#include "config/types.hpp"
#include "tests/hand_built_types.hpp"
#include "tests/unit/config/files.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <regex>
#include <set>

namespace clusterd {
namespace {

// Whether the line of C++ compares a member called `type`, or anything else, with the name of a type or check.
bool compares_a_type_name(std::string const& line) {
    static std::regex const with_any_text(
        R"(\btype\s*[=!]=\s*"|"\s*[=!]=\s*[\w.>\-\[\]()]*\btype\b|\btype\.(starts_with|ends_with|find|compare)\()");
    std::string const code = line.substr(0, line.find("//"));
    if (code.find("type") != std::string::npos && std::regex_search(code, with_any_text)) return true;
    return std::any_of(resource_types().begin(), resource_types().end(), [&](TypeInfo const& type) {
        std::string const literal = "\"" + std::string(type.name) + "\"";
        return code.find("== " + literal) != std::string::npos || code.find("!= " + literal) != std::string::npos;
    });
}

TEST(Descriptors, TheCoreComparesNoTypeName) {
    std::vector<std::string> found;
    int files = 0;
    for (auto const& entry : std::filesystem::recursive_directory_iterator(source_dir() + "/clusterd/core")) {
        if (!entry.is_regular_file()) continue;
        ++files;
        std::ifstream file(entry.path());
        for (std::string line; std::getline(file, line);) {
            if (compares_a_type_name(line)) found.push_back(entry.path().string() + ": " + line);
        }
    }
    EXPECT_GT(files, 50);
    EXPECT_THAT(found, testing::IsEmpty()) << "use or add a member of ResourceTraits instead";
}

TEST(Descriptors, ComparisonsOfTypeNamesAreRecognized) {
    for (char const* line :
         {R"(if (r.type == "teapot"))", R"("http" != check.type)", R"(spec->type.starts_with("ip"))", R"(kind == "mirror")"})
        EXPECT_TRUE(compares_a_type_name(line)) << line;
    for (char const* line : {"was.type == is.type", R"("check " + check.type + ": ")", R"(// r.type == "disk")"})
        EXPECT_FALSE(compares_a_type_name(line)) << line;
}

TEST(Descriptors, EachHasItsOwnNameADescriptionAndAnExample) {
    for (auto const* table : {&resource_types(), &agents()}) {
        std::set<std::string_view> names;
        for (TypeInfo const& info : *table) {
            EXPECT_TRUE(names.insert(info.name).second) << info.name;
            EXPECT_FALSE(info.description.empty()) << info.name;
            EXPECT_THAT(std::string(info.example), testing::HasSubstr(std::string(info.name)));
        }
    }
}

TEST(Descriptors, TheBuilderCopiesTheTraits) {
    for (TypeInfo const& type : resource_types()) {
        auto const spec = parse_config(test::group(std::string(type.example)), "f").spec;
        ASSERT_TRUE(spec) << type.name;
        for (ResourceSpec const& resource : spec->groups.at(0).resources) {
            ResourceTraits expected = descriptor_of(resource).traits;
            if (resource.type == "ocf") expected.shares_data = true;  // The example's agent runs a database.
            if (resource.type == "data") expected.copied = true;
            if (resource.type == "file-share") expected.only_delays_address = true;  // The example is an SMB share.
            EXPECT_EQ(resource.traits, expected) << resource.type;
            EXPECT_EQ(resource.repairable, descriptor_of(resource).repairable) << resource.type;
        }
    }
}

TEST(Descriptors, HandBuiltSpecsHaveTheSameTraits) {
    for (auto const& [name, traits] : hand_built_traits()) {
        ASSERT_NE(find_type(name), nullptr) << name;
        EXPECT_EQ(find_type(name)->traits, traits) << name;
    }
}

TEST(Descriptors, AnUnknownTypeHasNoTraits) {
    ResourceSpec device;
    device.type = "fence-device";
    EXPECT_EQ(descriptor_of(device).name, "");
    EXPECT_EQ(descriptor_of(device).traits, ResourceTraits{});
}

}  // namespace
}  // namespace clusterd
