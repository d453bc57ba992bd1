// The versions of a <files> outlast the element, because they may be the only copy of a file that was replaced. Its keys must not.
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/machine/files/disk/archive.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"
#include "clusterd/platform/machine/system.hpp"

#include <filesystem>

namespace clusterd {

void run_former_files_job(JobChannel& channel) {
    auto const setup = files::from_json<files::JobSetup>(channel.receive());
    if (!setup) throw files::Failure(setup.error());
    std::set<std::string> present;
    for (files::SetSetup const& set : setup->sets) present.insert(files::archive_path(setup->state_directory, set.path));
    files::Disk disk;
    for (std::string const& folder : machine::paths_matching(setup->state_directory + "/files/*"))
        if (!present.contains(folder) && std::filesystem::is_directory(folder)) files::Archive(folder, disk).remove_private_keys();
    channel.send("{}");
}

}  // namespace clusterd
