// clusterctl: reads the command line, runs the one verb that was asked for and answers with the contract's exit code.
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <cstdio>
#include <cstring>

int main(int argc, char** argv) {
    using namespace clusterd::tool;
    filter_output();
    int const code = run_command_line(argc, argv);
    int const error = finish_output();
    if (error == 0) return code;
    std::fprintf(stderr, "clusterctl: cannot write to standard output: %s\n", std::strerror(error));
    return code == exit_done ? exit_failed : code;
}
