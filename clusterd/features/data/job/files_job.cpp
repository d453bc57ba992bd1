#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/machine/files/running/set_keeper.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <sodium.h>

#include <sys/resource.h>
#include <list>
#include <thread>

namespace clusterd {
namespace files {
namespace {

class FilesJob {
public:
    FilesJob(JobChannel& channel, JobSetup const& setup) : channel_(channel) {
        for (SetSetup const& set : setup.sets)
            keepers_.emplace_back(setup, set, admission_of(setup, set.group),
                                  SetKeeper::Outputs{[this](JobNote const& note) { send(tag::note + json_of(note)); },
                                                     [this](Parcel const& parcel) { send(tag::peer + text_of_parcel(parcel)); },
                                                     [this, set] { tell_neighbours(set); }});
        for (SetKeeper& keeper : keepers_) std::thread(&SetKeeper::run, &keeper).detach();
    }

    void take(std::string_view line) {
        if (line.starts_with(tag::peer)) {
            if (auto parcel = parcel_of_text(line.substr(1))) deliver(std::move(*parcel));
        } else if (line.starts_with(tag::roles)) {
            if (auto const roles = from_json<JobRoles>(line.substr(1))) follow(*roles);
        } else if (auto const request = from_json<JobRequest>(line.substr(1))) {
            for (SetKeeper& keeper : keepers_)
                if (keeper.set().files.name == request->order.name) keeper.post(*request);
        }
    }

private:
    Admission& admission_of(JobSetup const& setup, std::string const& group) {
        auto const announce = [this](std::string const& path) {
            for (SetKeeper& keeper : keepers_)
                if (keeper.set().files.path == path) keeper.write_admitted_change();
        };
        return admissions_.try_emplace(group, setup.state_directory + "/files/" + group + ".admitted", announce).first->second;
    }

    void send(std::string line) {
        std::lock_guard const lock(sending_);
        channel_.send(std::move(line));
    }

    void tell_neighbours(SetSetup const& set) {
        for (SetKeeper& keeper : keepers_)
            if (keeper.set().group == set.group && keeper.set().files.name != set.name) keeper.post(NeighbourChanged{});
    }

    void deliver(Parcel parcel) {
        auto const keeper = std::ranges::find(keepers_, parcel.set, &SetKeeper::key);
        if (keeper != keepers_.end()) return keeper->post(std::move(parcel));
        if (parcel.kind != ParcelKind::request) return;
        parcel.kind = ParcelKind::interruption;
        parcel.bytes = "another configuration is active";
        send(tag::peer + text_of_parcel(parcel));
    }

    void follow(JobRoles const& roles) {
        for (SetKeeper& keeper : keepers_) {
            auto const owns = [&keeper](JobRoles const& of) { return std::ranges::count(of.owned, keeper.set().files.name) > 0; };
            if (!roles_ || roles_->session != roles.session || owns(*roles_) != owns(roles))
                keeper.post(Situation{roles.session, owns(roles), boot_now()});
        }
        roles_ = roles;
    }

    JobChannel& channel_;
    std::mutex sending_;
    std::map<std::string, Admission> admissions_;  // By group.
    std::list<SetKeeper> keepers_;
    std::optional<JobRoles> roles_;
};

}  // namespace
}  // namespace files

void run_files_job(JobChannel& channel) {
    auto const setup = files::from_json<files::JobSetup>(channel.receive().substr(1));
    if (!setup) throw files::Failure(setup.error());
    if (sodium_init() < 0) throw files::Failure("libsodium cannot be initialised");
    os::load_mount_library();
    // Each set keeps a batch of files open while it writes.
    if (rlimit open_files{}; ::getrlimit(RLIMIT_NOFILE, &open_files) == 0) {
        open_files.rlim_cur = std::min<rlim_t>(open_files.rlim_max, 32768);
        ::setrlimit(RLIMIT_NOFILE, &open_files);
    }
    for (files::FilesJob job(channel, *setup);;) job.take(channel.receive());
}

}  // namespace clusterd
