// Lists the top of a web server's document root, so that the nodes can compare it. It blocks.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace clusterd::machine {

struct SiteContent {
    std::vector<std::string> lines;  // One for each file and link, with a hash.
    std::string essence;             // It is equal for sites that differ only in `own_words`.
};

// `admits` is called for each path before it is read. Hidden files, caches and logs are left out.
SiteContent list_site(std::string const& root, std::vector<std::string> const& own_words,
                      std::function<bool(std::string const&)> const& admits);

}  // namespace clusterd::machine
