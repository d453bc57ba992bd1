// The page's static files. They are read into memory at the start, so no request ever names a file on disk.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/console/http/message.hpp"

#include <map>
#include <string>
#include <string_view>

namespace clusterd::console {

extern char const* const console_missing_message;

// `given`, or else $CLUSTERD_CONSOLE_ASSETS, or else the directory in this program's installation or build tree.
std::string assets_directory(std::string const& given);

class Assets {
public:
    // Without a page, `/` is answered with console_missing_message.
    Assets() = default;
    // The result has no page if the directory does not exist. The files may have 32 MiB together. If the manual is
    // installed or built beside the page, it is served below /manual/.
    static Result<Assets> load(std::string const& directory);

    bool has_page() const { return files_.contains("/index.html"); }
    bool serves(std::string_view path) const { return path == "/" || files_.contains(path); }
    // serves(path) must be true.
    HttpResponse response(std::string_view path, std::string_view accept_encoding) const;

private:
    HttpResponse page() const;
    void load_manual(std::string const& directory);

    std::map<std::string, std::string, std::less<>> files_;
};

}  // namespace clusterd::console
