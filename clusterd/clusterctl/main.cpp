// clusterctl: reads the command line, runs the one verb that was asked for and answers with the contract's exit code.
#include "clusterd/clusterctl/daemon.hpp"

#include <cstdio>
#include <exception>

int main(int argc, char** argv) {
    try {
        int const code = clusterd::tool::run_command_line(argc, argv);
        return std::fflush(stdout) == 0 ? code : clusterd::tool::exit_failed;
    } catch (clusterd::tool::Stop const& stop) {
        std::fflush(stdout);
        std::fprintf(stderr, "clusterctl: %s\n", stop.message.c_str());
        return stop.code;
    } catch (std::exception const& e) {
        std::fprintf(stderr, "clusterctl: %s\n", e.what());
        return clusterd::tool::exit_failed;
    }
}
