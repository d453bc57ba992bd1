// Any bytes as a keepalived configuration give a refusal or a result. A result without an error must be a valid configuration.
#include "config/import/import.hpp"
#include "config/parse.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::importing;
    std::string const text(reinterpret_cast<char const*>(data), size);
    ImportOptions options;
    options.nodes = {{"alpha", {"192.0.2.1"}}, {"beta", {"192.0.2.2"}}};
    options.gateway = "192.0.2.254";
    // A form feed separates the first node's file from the second node's. Every include and script reads the last file.
    std::size_t const separator = text.find('\f');
    std::vector<InputFile> files{{"first", text.substr(0, separator)}};
    if (separator != std::string::npos) files.push_back({"second", text.substr(separator + 1)});
    IncludedFiles const included{[](std::string const& pattern) { return std::vector{pattern}; },
                                 [&](std::string const&) { return clusterd::Result<std::string>(files.back().text); }};
    auto const result = import_keepalived(files, options, included);
    if (result && result->worst() != Level::error && !clusterd::parse_config(result->xml, "result").spec) std::abort();
    return 0;
}
