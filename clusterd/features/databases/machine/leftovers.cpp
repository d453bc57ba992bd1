#include "clusterd/features/databases/machine/leftovers.hpp"

#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace clusterd::machine {
namespace {

bool is_record_of_cluster(std::string const& name) {
    static std::set<std::string> const names{"pgpass",
                                             "clusterd.id",
                                             "clusterd.seal",
                                             "clusterd.stamp",
                                             "clusterd.promotions",
                                             "clusterd-copy.id",
                                             "clusterd-foreign",
                                             "clusterd-ibtmp1",
                                             "clusterd-server.pid",
                                             "clusterd.conf",
                                             "clusterd.files",
                                             "clusterd.foreign",
                                             "clusterd.history",
                                             "clusterd.stopped",
                                             "clusterd-setup.err",
                                             "clusterd-rebuild.err",
                                             "clusterd-running",
                                             "clusterd-crashed",
                                             "clusterd-disputed",
                                             "clusterd-inherited",
                                             "time-zone",
                                             "excused-gtids",
                                             "differing-table",
                                             "log-generation",
                                             "slave-exec-mode",
                                             "sealed",
                                             "archived",
                                             "directories",
                                             "physical-slots",
                                             "logical-slots",
                                             "unlogged"};
    return names.contains(name) || name.starts_with("clusterd-relay");
}

// A database of MariaDB may have any name, but the server encodes '-' and '.' in the name of its directory.
std::vector<std::filesystem::path> files_of_cluster(PackagedDatabase const& server) {
    std::vector<std::filesystem::path> found = unit_files::entries_of_directory(server.data);
    std::erase_if(found, [](std::filesystem::path const& entry) {
        std::string const name = entry.filename();
        return !name.starts_with("clusterd-") && !name.starts_with("clusterd.") && !name.starts_with("multi-clusterd");
    });
    for (std::string const& work : {server.data + ".clusterd", server.data + "/.clusterd"})
        std::ranges::copy(unit_files::entries_of_directory(work), std::back_inserter(found));
    return found;
}

}  // namespace

std::vector<std::string> remove_cluster_files(PackagedDatabase const& server) {
    std::vector<std::string> removal{"rm", "-f", "--"};
    std::set<std::string> kept;
    for (std::filesystem::path const& entry : files_of_cluster(server)) {
        std::string const name = entry.filename();
        if (is_record_of_cluster(name))
            removal.push_back(entry);
        else
            kept.insert(name.starts_with("clusterd-bin.") ? server.data + "/clusterd-bin.*" : entry.string());
    }
    run_database_tool({removal, server.user});
    // Root may have created the directory beside the data. It goes only if it is empty.
    try_database_tool({{"rmdir", "--", server.data + ".clusterd"}});
    try_database_tool({{"rmdir", "--", server.data + "/.clusterd"}, server.user});
    if (kept.empty()) return {};
    return {fmt::format("These logs, settings or earlier data stay until you delete them: {}", fmt::join(kept, ", "))};
}

}  // namespace clusterd::machine
