// A fake daemon whose configuration matches its status, and a clusterctl that can reach nothing else.
#pragma once

#include "config/text/values.hpp"
#include "tool_process.hpp"

#include <gmock/gmock.h>

#include <fstream>

namespace clusterd::testing {

inline std::string shop_xml(std::string const& command) {
    return "<cluster name='shop'>\n"
           "<node name='alpha'><link address='192.168.50.1'/></node><node name='beta'><link address='192.168.50.2'/></node>\n"
           "<quorum disk='/dev/quorum'/><group name='web'><ip-address name='web-ip' address='10.0.0.100/24' interface='eth0'/>\n"
           "<process name='web-server' depends='web-ip' command='" +
           command + "'/></group></cluster>\n";
}

class ShopDaemon : public FakeDaemon {
public:
    explicit ShopDaemon(std::string const& command = "/bin/sleep 1000") {
        on_loop([&] { backend.xml = shop_xml(command); });
        std::ofstream(file()) << shop_xml(command);
    }

    std::string file() const { return directory() + "/cluster.xml"; }
    std::vector<std::string> environment() const { return {"CLUSTERD_SOCKET=" + socket(), "CLUSTERD_CONFIG=" + file()}; }

    Ran type(std::string const& words, std::string const& input = "") const {
        return run(split_blanks(words), input, environment());
    }
    // In the script, $0 is clusterctl and $1 is the daemon's directory.
    Ran shell(std::string const& script) const {
        return run({"/bin/sh", "-c", script, binary_dir() + "/bin/clusterctl", directory()}, "", environment());
    }

    // Those given so far, such as "move web beta".
    std::vector<std::string> commands() {
        std::vector<std::string> lines;
        for (Command const& command : on_loop([this] { return backend.given; }))
            lines.push_back(std::string(spell(command.verb)) + " " + command.target + (command.to.empty() ? "" : " " + command.to));
        return lines;
    }
};

}  // namespace clusterd::testing
