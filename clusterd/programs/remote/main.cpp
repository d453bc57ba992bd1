// clusterd-remote: clusterd's API and web console over TLS. A program of its own, off unless its unit is enabled.
//
// It has no rights but those of the groups it runs in (clusterd: look), which the daemon sees by its credentials as it does anybody's; so what
// faces the network, OpenSSL included, is neither root's nor in the process that keeps the permit. docs/internals/decisions/0014-openssl.md.
#include "clusterd/programs/console/cluster/administered_cluster.hpp"
#include "clusterd/programs/console/cluster/direct_cluster.hpp"
#include "clusterd/programs/console/http/server.hpp"
#include "clusterd/programs/remote/server.hpp"

#include <CLI/CLI.hpp>

#include <systemd/sd-daemon.h>
#include <cstdio>
#include <exception>
#include <filesystem>

namespace {

using namespace clusterd::console;

struct Settings {
    std::string address = "0.0.0.0";
    std::uint16_t port = 7781;  // 0: any free one
    TlsSettings tls;
    ClusterSettings cluster;
    ConsoleSettings console;
    bool pam = false;
    std::string login_socket = "/run/clusterd-login.sock";
    std::string fleet_file;
    std::string assets;
    unsigned session_seconds = 12 * 3600;
};

void add_api_options(CLI::App& app, Settings& settings) {
    app.add_option("--address", settings.address, "Address to listen on")->envname("CLUSTERD_REMOTE_ADDRESS")->capture_default_str();
    app.add_option("--port", settings.port, "TCP port")->envname("CLUSTERD_REMOTE_PORT")->capture_default_str();
    app.add_option("--certificate", settings.tls.certificate, "This node's certificate, followed by any intermediate CA certificates (PEM)")->required()->type_name("FILE");
    app.add_option("--key-file", settings.tls.key, "The certificate's private key (PEM)")->required()->type_name("FILE");
    app.add_option("--clients-ca", settings.tls.clients_ca, "The CA whose client certificates get read-only access (PEM). With --pam, the file may be empty")->required()->type_name("FILE");
    app.add_option("--revoked", settings.tls.revoked, "The CA's certificate revocation list (PEM)")->type_name("FILE");
    app.add_option("--operator", settings.console.login.operators, "The certificate common name of a client that may also make changes. clusterd-remote must be in the group clusterd-admin for this")->type_name("NAME");
    app.add_option("--socket", settings.cluster.socket, "The daemon's socket")->capture_default_str()->type_name("PATH");
}

void add_console_options(CLI::App& app, Settings& settings) {
    app.add_flag("--pam", settings.pam, "Let the administrators, and the members of the groups clusterd and clusterd-admin, log in to the console with a password")->envname("CLUSTERD_REMOTE_PAM");
    app.add_option("--login-socket", settings.login_socket, "For --pam: the socket of clusterd-login")->capture_default_str()->type_name("PATH");
    app.add_option("--session-seconds", settings.session_seconds, "How long a console session lasts at most")
        ->capture_default_str()
        ->check(CLI::Range(1, 7 * 86400));
    app.add_option("--host", settings.console.host_names, "A host name for the console that is not in the certificate")->type_name("NAME");
    app.add_option("--peer-url", settings.console.peer_url, "The peer's console (default: the peer's node name with the same port)")->type_name("URL");
    auto* const fleet_certificate =
        app.add_option("--fleet-certificate", settings.cluster.fleet_certificate, "For --fleet: a client certificate and its key (PEM)")->type_name("FILE");
    app.add_option("--fleet-ca", settings.cluster.fleet_ca, "For --fleet: the CA that signed the other nodes' certificates (PEM)")->type_name("FILE");
    app.add_option("--fleet", settings.fleet_file, "A file that lists other pairs for the console to show")->type_name("FILE")->needs(fleet_certificate);
    app.add_option("--assets", settings.assets, "Serve the console's page from this directory instead of the installed one")->type_name("PATH");
}

// Derives the settings that are not options themselves.
void complete(Settings& settings) {
    std::error_code unreadable;
    if (settings.pam && std::filesystem::file_size(settings.tls.clients_ca, unreadable) == 0) settings.tls.clients_ca.clear();
    settings.tls.require_client_certificate = !settings.pam;
    LoginSettings& login = settings.console.login;
    if (settings.pam) login.password_socket = settings.login_socket;
    login.limits.lifetime = std::chrono::seconds(settings.session_seconds);
    login.highest_role = std::min(Role::operate, role_of_this_process(settings.cluster.socket));
    if (login.highest_role == Role::look && (settings.pam || !login.operators.empty()))
        log_line("clusterd-remote: all users have read-only access, because this service is not in the group clusterd-admin");
    std::string const& peer_url = settings.console.peer_url;
    if (!peer_url.empty() && !is_server_url(peer_url, "https")) throw std::runtime_error("--peer-url must be a URL such as https://beta:7781");
    auto const fleet = read_fleet(settings.fleet_file);
    if (!fleet) throw std::runtime_error(fleet.error());
    settings.cluster.fleet = *fleet;
    settings.console.fleet = *fleet;
}

[[noreturn]] void serve(Settings const& settings) {
    auto assets = Assets::load(assets_directory(settings.assets));
    if (!assets) throw std::runtime_error(assets.error());
    if (!assets->has_page() && !settings.assets.empty()) throw std::runtime_error(settings.assets + " contains no index.html");
    if (!assets->has_page()) log_line(std::string("clusterd-remote: ") + console_missing_message);
    DirectCluster unprivileged(settings.cluster);
    AdministeredCluster cluster(unprivileged, "/run/clusterd-administer.sock");
    Console console(cluster, std::move(*assets), settings.console);
    clusterd::remote::Server service(console, settings.cluster.socket, settings.console.login.operators);
    HttpServer server(settings.address, settings.port, settings.tls);
    std::printf("clusterd-remote: listening on %s port %u\n", settings.address.c_str(), static_cast<unsigned>(server.port()));
    std::fflush(stdout);
    // `clusterctl console --enable` reads the status.
    sd_notifyf(0, "READY=1\nSTATUS=%s port %u", settings.address.c_str(), static_cast<unsigned>(server.port()));
    server.run(service);
}

}  // namespace

int main(int argc, char** argv) {
    Settings settings;
    CLI::App app{"Serves clusterd's API and web console to other machines over TLS. Clients need a certificate that is signed by your certificate "
                 "authority (CA), unless --pam lets them log in to the console with a password.",
                 "clusterd-remote"};
    add_api_options(app, settings);
    add_console_options(app, settings);
    CLI11_PARSE(app, argc, argv);
    try {
        complete(settings);
        serve(settings);
    } catch (std::exception const& e) {
        std::fprintf(stderr, "clusterd-remote: %s\n", e.what());
        return 1;
    }
}
