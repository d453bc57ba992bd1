// Every link of README.md and docs/ to a page, a picture or a heading of this tree leads somewhere.
#include "files.hpp"
#include "tests/paths.hpp"

#include <map>
#include <regex>
#include <set>

namespace clusterd {
namespace {

namespace fs = std::filesystem;

// Without blocks of code, whose lines are neither headings nor links.
std::vector<std::string> prose_of(fs::path const& page) {
    std::vector<std::string> lines;
    std::istringstream in(test::read(page));
    bool code = false;
    for (std::string line; std::getline(in, line);) {
        if (line.starts_with("```")) code = !code;
        else if (!code) lines.push_back(line);
    }
    return lines;
}

// What GitHub makes of a heading: `<ip-address>`, twice -> ip-address-twice.
std::string anchor_of(std::string const& heading) {
    std::string out;
    for (unsigned char const c : std::regex_replace(heading, std::regex(R"(\[([^\]]*)\]\([^)]*\))"), "$1")) {
        if (c == ' ') out += '-';
        else if (std::isalnum(c) != 0 || c == '-' || c == '_' || c >= 0x80) out += static_cast<char>(std::tolower(c));
    }
    return out;
}

TEST(Links, LeadSomewhere) {
    std::map<fs::path, std::set<std::string>> anchors;
    std::vector<fs::path> pages{fs::path(source_dir()) / "README.md"};
    for (auto const& entry : fs::recursive_directory_iterator(fs::path(source_dir()) / "docs")) {
        if (entry.path().extension() == ".md") pages.push_back(entry.path());
    }
    for (fs::path const& page : pages) {
        for (std::string const& line : prose_of(page)) {
            if (line.starts_with('#')) anchors[page.lexically_normal()].insert(anchor_of(line.substr(std::min(line.find_first_not_of('#') + 1, line.size()))));
        }
    }
    ASSERT_GT(pages.size(), 20U);
    std::regex const link(R"(\]\(([^)\s]+)\))");
    for (fs::path const& page : pages) {
        for (std::string const& line : prose_of(page)) {
            for (std::sregex_iterator it(line.begin(), line.end(), link), end; it != end; ++it) {
                std::string const target = (*it)[1];
                if (target.find("://") != std::string::npos) continue;
                std::size_t const hash = std::min(target.find('#'), target.size());
                fs::path const there = hash == 0 ? page.lexically_normal() : (page.parent_path() / target.substr(0, hash)).lexically_normal();
                EXPECT_TRUE(fs::exists(there)) << page << " links to " << target << ", which isn't there";
                if (hash == target.size() || !anchors.contains(there)) continue;
                EXPECT_TRUE(anchors[there].contains(target.substr(hash + 1))) << page << " links to " << target << ": the page has no such heading";
            }
        }
    }
}

}  // namespace
}  // namespace clusterd
