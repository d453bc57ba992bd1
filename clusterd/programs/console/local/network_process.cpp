#include "clusterd/programs/console/local/network_process.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/console/api/console.hpp"
#include "clusterd/programs/console/http/server.hpp"
#include "clusterd/programs/console/local/channel.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>

namespace clusterd::console {
namespace {

constexpr std::uint16_t default_console_port = 7782;

std::unique_ptr<HttpServer> listen_as_set(LocalSettings const& settings) {
    try {
        return std::make_unique<HttpServer>(settings.address, settings.port.value_or(default_console_port), std::nullopt);
    } catch (std::runtime_error const&) {
        // A tunnel to the usual port would deliver root's token to the program that listens there.
        if (settings.port || geteuid() == 0) throw;
        return std::make_unique<HttpServer>(settings.address, 0, std::nullopt);
    }
}

void give_up_privileges() {
    if (geteuid() == 0) {
        passwd const* const nobody = getpwnam("nobody");
        uid_t const uid = nobody != nullptr ? nobody->pw_uid : 65534;
        gid_t const gid = nobody != nullptr ? nobody->pw_gid : 65534;
        if (setgroups(0, nullptr) != 0 || setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0)
            throw std::runtime_error("the web server cannot change to the user nobody, and it never runs as root: " + errno_text());
    }
    // Other processes of the same user must not read the sessions from this process's memory.
    if (prctl(PR_SET_DUMPABLE, 0) != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
        throw std::runtime_error("the web server cannot restrict itself: " + errno_text());
}

}  // namespace

void run_network_process(LocalSettings const& settings, int control, pid_t parent) {
    try {
        setsid();  // It leaves root's terminal.
        std::string const directory = assets_directory(settings.assets);
        auto assets = Assets::load(directory);
        if (!assets) throw std::runtime_error(assets.error());
        if (!assets->has_page())
            throw std::runtime_error(settings.assets.empty() ? console_missing_message : directory + " contains no index.html");
        auto const server = listen_as_set(settings);
        give_up_privileges();
        prctl(PR_SET_PDEATHSIG, SIGKILL);  // A change of the user clears this setting, so it comes last.
        if (getppid() != parent) std::_Exit(1);
        ChannelCluster cluster(control);
        Console console(cluster, std::move(*assets),
                        {{.tokens = true}, settings.host_names, settings.peer_url, settings.cluster.fleet, settings.cluster_name});
        std::uint16_t const port = server->port();
        if (send(control, &port, sizeof port, MSG_NOSIGNAL) > 0) server->run(console);
    } catch (std::exception const& error) {
        std::fprintf(stderr, "%s\n", error.what());
    }
    std::_Exit(1);
}

}  // namespace clusterd::console
