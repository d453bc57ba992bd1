#include "clusterd/programs/console/access/assets.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/access/sessions.hpp"

#include <cstdlib>
#include <filesystem>

namespace clusterd::console {
namespace {

constexpr std::size_t most_asset_bytes = 32U << 20U;
constexpr std::string_view nonce_mark = "__CSP_NONCE__";
// The manual shares the console's origin, so it may run no inline script either.
constexpr char const* manual_policy =
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'";

std::string content_type_of(std::string_view path) {
    constexpr std::pair<std::string_view, char const*> types[] = {
        {".js", "text/javascript; charset=utf-8"},
        {".html", "text/html; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".txt", "text/plain; charset=utf-8"},
        {".json", "application/json"},
        {".svg", "image/svg+xml"},
        {".png", "image/png"},
        {".woff2", "font/woff2"},
    };
    for (auto const& [suffix, type] : types)
        if (path.ends_with(suffix)) return type;
    return "application/octet-stream";
}

}  // namespace

char const* const console_missing_message =
    "the web console is missing, because this clusterd was built without Node.js. Install Node.js and npm, then build and "
    "install clusterd again";

std::string assets_directory(std::string const& given) {
    if (!given.empty()) return given;
    if (char const* const set = std::getenv("CLUSTERD_CONSOLE_ASSETS"); set != nullptr && *set != 0) return set;
    std::error_code ignored;
    auto const programs = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
    bool const installed = programs.parent_path().filename() == "libexec";
    return installed ? programs.parent_path().parent_path() / "share/clusterd/console" : programs.parent_path() / "console";
}

Result<Assets> Assets::load(std::string const& directory) {
    namespace fs = std::filesystem;
    Assets assets;
    std::size_t left = most_asset_bytes;
    try {
        if (!fs::exists(fs::path(directory) / "index.html")) return assets;
        for (auto const& entry : fs::recursive_directory_iterator(directory)) {
            if (!entry.is_regular_file() || entry.is_symlink()) continue;
            auto content = os::read_file(entry.path(), left);
            if (!content) return content.failure();
            left -= content->size();
            assets.files_["/" + entry.path().lexically_relative(directory).string()] = std::move(*content);
        }
    } catch (fs::filesystem_error const& error) {
        return Error{"cannot read the console's files in " + directory + ": " + error.code().message()};
    }
    for (char const* const place : {"/../../doc/clusterd/html", "/../html"})
        if (!assets.serves("/manual/index.html") && fs::path(directory).filename() == "console")
            assets.load_manual(directory + place);
    return assets;
}

// The console works without the manual, so a file that cannot be read is left out.
void Assets::load_manual(std::string const& directory) {
    std::size_t left = most_asset_bytes;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
        std::string const path = "/manual" + entry->path().string().substr(directory.size());
        if (entry->is_symlink(error)) continue;
        auto content = os::read_file(entry->path(), left);
        if (!content) continue;
        left -= content->size();
        files_[path] = std::move(*content);
    }
}

HttpResponse Assets::page() const {
    if (!has_page()) return {404, "text/plain; charset=utf-8", std::string("clusterd: ") + console_missing_message + ".\n"};
    std::string const nonce = random_secret();
    std::string html = files_.at("/index.html");
    for (std::size_t at = 0; (at = html.find(nonce_mark, at)) != std::string::npos;) html.replace(at, nonce_mark.size(), nonce);
    std::string const policy = "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-" + nonce +
                               "'; img-src 'self' data:; font-src 'self'; connect-src 'self'; manifest-src 'self'; "
                               "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";
    return {200, "text/html; charset=utf-8", std::move(html), {{"Content-Security-Policy", policy}}};
}

HttpResponse Assets::response(std::string_view path, std::string_view accept_encoding) const {
    if (path == "/" || path == "/index.html") return page();
    // The build puts a hash into these names, so the content behind such a name never changes.
    bool const has_hash = path.starts_with("/assets/");
    HttpResponse response{.content_type = content_type_of(path)};
    response.headers = {{"Vary", "Accept-Encoding"}, {"Cache-Control", has_hash ? "max-age=31536000, immutable" : "no-cache"}};
    if (path.starts_with("/manual/")) response.headers.emplace_back("Content-Security-Policy", manual_policy);
    for (auto const& [encoding, suffix] : {std::pair("br", ".br"), std::pair("gzip", ".gz")}) {
        auto const compressed = files_.find(std::string(path) + suffix);
        if (compressed == files_.end() || !accepts_encoding(accept_encoding, encoding)) continue;
        response.headers.emplace_back("Content-Encoding", encoding);
        response.body = compressed->second;
        return response;
    }
    response.body = files_.find(path)->second;
    return response;
}

}  // namespace clusterd::console
