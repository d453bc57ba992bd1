// Real programs beside a driver under test: what one says, and a port for a server.
#pragma once

#include "tests/unit/reserved_port.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <cstdio>
#include <string>

namespace clusterd {

inline std::string output_of(std::string const& command) {
    FILE* const pipe = popen((command + " 2>&1").c_str(), "r");
    std::string text;
    char buffer[4096];
    while (std::size_t const n = std::fread(buffer, 1, sizeof buffer, pipe)) text.append(buffer, n);
    pclose(pipe);
    return text;
}

// Nobody's at this moment.
inline int free_port() { return test::reserved_port(); }

}  // namespace clusterd
