// clusterd-console: the web console for one user. `clusterctl console` checks the command line and then becomes this program,
// so that clusterctl itself links neither a web server nor OpenSSL. The arguments have the form NAME=VALUE.
// For the same reason, cluster-agent runs `clusterd-console --provide-certificate DIRECTORY NAME...`.
// clusterd-login becomes `clusterd-console --perform-for USER` once it has verified an administrator.
#include "clusterd/programs/console/access/node_certificate.hpp"
#include "clusterd/programs/console/cluster/administered_cluster.hpp"
#include "clusterd/programs/console/local/privileged_process.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <unistd.h>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <stdexcept>

namespace {

using namespace clusterd::console;

LocalSettings settings_from(std::vector<std::string> const& arguments) {
    LocalSettings settings;
    std::map<std::string, std::string> values;
    for (std::string const& argument : arguments) {
        std::size_t const equals = argument.find('=');
        if (argument.starts_with("host="))
            settings.host_names.push_back(argument.substr(equals + 1));
        else if (equals != std::string::npos)
            values[argument.substr(0, equals)] = argument.substr(equals + 1);
    }
    if (values["user"].empty()) throw std::runtime_error("do not run clusterd-console directly. Run 'clusterctl console'");
    settings.user = values["user"];
    settings.cluster_name = values["cluster"];
    settings.address = values["address"];
    if (!values["port"].empty()) settings.port = static_cast<std::uint16_t>(std::stoul(values["port"]));
    settings.assets = values["assets"];
    settings.peer_url = values["peer-url"];
    if (!settings.peer_url.empty() && !is_server_url(settings.peer_url, "https") && !is_server_url(settings.peer_url, "http"))
        throw std::runtime_error("--peer-url must be a URL such as https://beta:7781");
    settings.read_only = values["read-only"] == "yes";
    settings.json = values["json"] == "yes";
    auto fleet = read_fleet(values["fleet"]);
    if (!fleet) throw std::runtime_error(fleet.error());
    settings.cluster = {values["socket"], values["clusterctl"], std::move(*fleet), values["certificate"], values["ca"]};
    // A process whose working directory is on a group's filesystem is killed when that group moves.
    ClusterSettings& cluster = settings.cluster;
    for (std::string* const path : {&settings.assets, &cluster.socket, &cluster.fleet_certificate, &cluster.fleet_ca})
        if (!path->empty()) *path = std::filesystem::absolute(*path);
    std::filesystem::current_path("/");
    return settings;
}

int print_fingerprint(std::string const& directory, std::vector<std::string> const& names) {
    try {
        std::puts(provide_node_certificate(directory, names).c_str());
        return 0;
    } catch (std::exception const& error) {
        std::fprintf(stderr, "%s\n", error.what());
        return 1;
    }
}

}  // namespace

int main(int argc, char** argv) {
    std::vector<std::string> const arguments(argv + 1, argv + argc);
    if (arguments.size() > 2 && arguments[0] == "--provide-certificate")
        return print_fingerprint(arguments[1], {arguments.begin() + 2, arguments.end()});
    try {
        if (arguments.size() == 2 && arguments[0] == "--perform-for") {
            DirectCluster cluster({});
            perform_for_administrator(STDIN_FILENO, cluster, arguments[1]);
            return 0;
        }
        run_privileged_process(settings_from(arguments));
        std::_Exit(0);
    } catch (std::exception const& error) {
        for (std::string const& argument : arguments) {
            if (argument != "json=yes") continue;
            clusterd::JsonObject const failure{
                {"error", error.what()}, {"code", "failed"}, {"exit_code", 1}, {"problems", clusterd::JsonArray()}};
            std::puts(failure.text().c_str());
        }
        std::fflush(stdout);
        std::fprintf(stderr, "clusterctl: %s\n", error.what());
        std::_Exit(1);
    }
}
