#include "config/credential_files.hpp"
#include "config/file_sets.hpp"
#include "config/parse.hpp"

namespace clusterd {

std::vector<std::string> shared_secret_files(Config const& config) {
    // A Config does not keep the alerts, and parsing takes time.
    bool const has_alerts = config.xml.find("-file", config.xml.find("<alert")) != std::string::npos;
    Telling const telling = has_alerts ? parse_config(config.xml, "", Standing::counts).telling : Telling{};
    std::vector<std::string> paths;
    for (CredentialFile& file : credential_files(config.spec, telling))
        if (!file.may_differ) paths.push_back(std::move(file.path));
    return paths;
}

}  // namespace clusterd
