// clusterd-remote: clusterd's API over TLS, for clients with a certificate. A program of its own, off unless its unit is enabled.
//
// It has no rights but those of the groups it runs in (clusterd: look), which the daemon sees by its credentials as it does anybody's; so what
// faces the network, OpenSSL included, is neither root's nor in the process that keeps the permit. docs/internals/decisions/0014-openssl.md.
#include "clusterd/programs/remote/server.hpp"

#include <CLI/CLI.hpp>

#include <systemd/sd-daemon.h>
#include <cstdio>
#include <exception>

int main(int argc, char** argv) {
    using namespace clusterd::remote;
    Settings settings;
    CLI::App app{"Serves clusterd's API to other machines over TLS. Clients need a certificate that is signed by your certificate authority (CA).", "clusterd-remote"};
    app.add_option("--address", settings.address, "Address to listen on")->capture_default_str();
    app.add_option("--port", settings.port, "TCP port")->capture_default_str();
    app.add_option("--certificate", settings.certificate, "This node's certificate, followed by any intermediate CA certificates (PEM)")->required()->type_name("FILE");
    app.add_option("--key-file", settings.key, "The certificate's private key (PEM)")->required()->type_name("FILE");
    app.add_option("--clients-ca", settings.clients_ca, "The CA whose client certificates get read-only access (PEM)")->required()->type_name("FILE");
    app.add_option("--revoked", settings.revoked, "The CA's certificate revocation list (PEM)")->type_name("FILE");
    app.add_option("--operator", settings.operators, "The certificate common name of a client that may also make changes. clusterd-remote must be in the group clusterd-admin for this")->type_name("NAME");
    app.add_option("--socket", settings.socket, "The daemon's socket")->capture_default_str()->type_name("PATH");
    CLI11_PARSE(app, argc, argv);
    try {
        Server server(settings);
        std::printf("clusterd-remote: listening on %s port %u\n", settings.address.c_str(), static_cast<unsigned>(server.port()));
        std::fflush(stdout);
        sd_notify(0, "READY=1");
        server.run();
        return 0;
    } catch (std::exception const& e) {
        std::fprintf(stderr, "clusterd-remote: %s\n", e.what());
        return 1;
    }
}
