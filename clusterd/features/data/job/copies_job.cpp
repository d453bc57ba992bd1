#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/machine/copies/group_keeper.hpp"
#include "clusterd/features/data/machine/copies/model/parcel_lines.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <algorithm>
#include <list>
#include <thread>

namespace clusterd::copying {
namespace {

// A directory may have moved to another group since its moment was committed.
void settle_all_moments(CopySetup const& setup) {
    Homes const homes = homes_in(setup);
    for (std::string const& group : groups_with_moments(homes)) {
        try {
            settle_moment(homes, group);
        } catch (Failure const&) {
            if (std::ranges::count(setup.groups, group, &CopiedGroup::name) == 0) throw;  // A keeper reports its own.
        }
    }
}

// A walk keeps one descriptor for each level of a tree.
void allow_deep_trees() {
    rlimit open_files{};
    if (::getrlimit(RLIMIT_NOFILE, &open_files) != 0) return;
    open_files.rlim_cur = std::min<rlim_t>(open_files.rlim_max, 8192);
    ::setrlimit(RLIMIT_NOFILE, &open_files);
}

void deliver(std::list<GroupKeeper>& keepers, std::string const& line) {
    if (auto parcel = parcel_of_line(line)) {
        auto const keeper = std::ranges::find(keepers, parcel->set, &GroupKeeper::key);
        if (keeper != keepers.end()) keeper->post(std::move(*parcel));
    } else if (auto situation = parse_copy_json<CopySituation>(line)) {
        auto const keeper = std::ranges::find(keepers, situation->group, &GroupKeeper::name);
        if (keeper != keepers.end()) keeper->post(std::move(*situation));
    } else if (auto order = parse_copy_json<CopyOrder>(line)) {
        auto const keeper = std::ranges::find(keepers, order->group, &GroupKeeper::name);
        if (keeper != keepers.end()) keeper->post(std::move(*order));
    }
}

}  // namespace

void run_copies_job(JobChannel& channel) {
    auto const setup = parse_copy_json<CopySetup>(channel.receive());
    if (!setup) throw Failure(setup.error());
    // The previous job has been killed, but may still be in a system call that changes the files.
    std::string const lock_file = setup->run_directory + "/copies.lock";
    UniqueFd const lock = files::open_in(AT_FDCWD, lock_file, O_RDWR | O_CREAT);
    if (!lock || ::flock(lock.get(), LOCK_EX) != 0) files::fail_to("lock", lock_file);
    allow_deep_trees();

    std::mutex sending;
    auto const send = [&](std::string line) {
        std::lock_guard const guard(sending);
        channel.send(std::move(line));
    };
    std::list<GroupKeeper> keepers;
    for (CopiedGroup const& group : setup->groups)
        keepers.emplace_back(*setup, group,
                             GroupKeeper::Outputs{[&](CopyNote const& note) { send(copy_json(note)); },
                                                  [&](files::Parcel const& parcel) { send(line_of_parcel(parcel)); }});
    settle_all_moments(*setup);
    for (GroupKeeper& keeper : keepers) std::thread(&GroupKeeper::run, &keeper).detach();
    for (;;) deliver(keepers, channel.receive());
}

}  // namespace clusterd::copying
