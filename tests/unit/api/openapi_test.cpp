// docs/openapi.json names every route, and no other, with who may use it. That the answers are as it says is seen with real nodes: lab, api_as_documented.
#include "clusterd/adapters/api/routes.hpp"
#include "tests/paths.hpp"

#include <boost/json.hpp>
#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

std::string word(api::Access access) {
    constexpr std::array words{"none", "look", "operate", "all"};
    return words.at(static_cast<std::size_t>(access));
}

TEST(OpenApi, NamesEveryRouteAndWhoMayUseIt) {
    std::ifstream in(source_dir() + "/docs/openapi.json");
    std::stringstream text;
    text << in.rdbuf();
    auto const document = boost::json::parse(text.str());
    std::set<std::string> documented, there;
    for (auto const& [path, methods] : document.at("paths").as_object())
        for (auto const& [method, operation] : methods.as_object()) {
            std::string const access(operation.at("x-access").as_string());
            documented.insert(std::string(method) + " " + std::string(path) + " " + access.substr(0, access.find(' ')));
        }
    constexpr std::array methods{"get", "post", "delete"};
    for (auto const& route : api::Routes::all()) there.insert(std::string(methods.at(static_cast<std::size_t>(route.method))) + " " + std::string(route.path) + " " + word(route.needs));
    EXPECT_EQ(documented, there);
    EXPECT_FALSE(there.empty());
}

}  // namespace
}  // namespace clusterd
