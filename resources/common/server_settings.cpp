// See server_settings.hpp.
#include "resources/common/server_settings.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/resource_types/shares.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

namespace clusterd {
namespace {

std::string without_outer(std::string_view text, std::string_view characters) {
    return std::string(trim(text, characters));
}

std::string cups_listen_host(std::string const& address) {
    std::string const host = without_outer(address.substr(0, address.ends_with(']') ? address.size() : address.rfind(':')), "[]");
    bool const is_only_a_port = host.find_first_not_of("0123456789") == std::string::npos;
    return is_only_a_port || host == "0.0.0.0" || host == "::" ? "*" : host;
}

}  // namespace

GaneshaSettings read_ganesha_settings(std::string_view text) {
    GaneshaSettings settings;
    std::string code;  // the text without comments and directives
    std::istringstream lines{std::string(text)};
    for (std::string line; std::getline(lines, line);) {
        line = without_outer(line.substr(0, line.find('#')), " \t\r");
        if (line.starts_with("%include"))
            settings.included_files.push_back(without_outer(line.substr(8), " \t\""));
        else
            code += line + " ";
    }
    std::replace_if(code.begin(), code.end(), [](char c) { return c == '{' || c == '}'; }, ';');
    std::istringstream statements(code);
    for (std::string statement; std::getline(statements, statement, ';');) {
        std::size_t const equals = statement.find('=');
        if (equals != std::string::npos && smb_folded(without_outer(statement.substr(0, equals), " \t")) == "server_scope")
            settings.server_scope = without_outer(statement.substr(equals + 1), " \t\"'");
    }
    return settings;
}

CupsSettings read_cups_settings(std::string_view text) {
    CupsSettings settings;
    bool in_root_location = false;
    bool denies_by_default = false;
    bool allows_somebody = false;
    std::istringstream lines(smb_folded(text));
    for (std::string line; std::getline(lines, line);) {
        line = without_outer(line.substr(0, line.find('#')), " \t\r");
        std::istringstream words(line);
        std::string directive;
        std::string value;
        words >> directive >> value;
        if (directive == "<location" || directive == "</location>") in_root_location = value == "/>";
        if (in_root_location && directive == "order") denies_by_default = value.starts_with("allow");
        if (in_root_location && directive == "allow" && !line.ends_with("localhost")) allows_somebody = true;
        if (directive == "port" || directive == "sslport") settings.listen_hosts.emplace_back("*");
        if ((directive == "listen" || directive == "ssllisten") && !value.empty() && !value.starts_with('/'))
            settings.listen_hosts.push_back(cups_listen_host(value));
        if (directive != "serveralias" && directive != "servername") continue;
        for (bool more = !value.empty(); more; more = static_cast<bool>(words >> value)) settings.names.push_back(value);
    }
    settings.denies_remote_clients = denies_by_default && !allows_somebody;
    return settings;
}

bool nfsd_states_use_device(std::string_view states, unsigned major_number, unsigned minor_number) {
    return states.find(fmt::format("superblock: \"{:02x}:{:02x}:", major_number, minor_number)) != std::string_view::npos;
}

}  // namespace clusterd
