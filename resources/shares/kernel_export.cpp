// An export of the kernel's NFS server. See share_server.hpp.
#include "resources/shares/share_server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "config/attributes.hpp"
#include "config/nfs_server.hpp"
#include "config/text/values.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/shares/group_server.hpp"
#include "resources/shares/nfs_words.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <sstream>

namespace clusterd {
namespace {

constexpr int glance_every_ms = 2000;

std::string from_environment(char const* name, char const* otherwise) {  // tests bring their own
    char const* const given = std::getenv(name);
    return given ? given : otherwise;
}
std::string control() {
    return from_environment("CLUSTERD_NFSD", "/proc/fs/nfsd");
}
std::string etab() {
    return from_environment("CLUSTERD_ETAB", "/var/lib/nfs/etab");
}

class Export final : public ShareServer {
public:
    Export(ResourceSpec const& resource, DriverContext const& context)
        : name_(resource.name), context_(context), attributes_(resource.attributes), path_(Attributes(attributes_).text("path")) {}

    DriverOutcome look(Instant) override {
        DriverOutcome const seen = state();
        if (seen.state == ResourceState::offline) (void)record_kernel_exports(name_, "");  // an emergency stop leaves them
        return seen;
    }

    DriverOutcome state() const {
        if (access((control() + "/threads").c_str(), F_OK) != 0) return offline();  // there is no such server in this kernel
        auto const exported = clients();
        if (exported.empty()) return offline();
        if (threads() == 0) return failed(not_running);
        if (auto const why = why_no_directory(path_); !why.empty()) return failed(why);
        std::size_t const wanted = exportfs_commands(attributes_, name_).size();
        if (exported.size() < wanted)
            return failed(fmt::format("the directory is exported to only {} of the {} configured clients; see exportfs -v",
                                      exported.size(), wanted));
        return online();
    }

    DriverOutcome add(Instant deadline) override {
        if (auto const why = why_no_directory(path_); !why.empty()) return failed(why);
        if (threads() == 0) return {ResourceState::failed, say(not_running), false};
        remember_real_path();
        auto resolved = attributes_;
        resolved["path"] = real_path();
        if (runs_only_on_owner(kernel_nfs_unit))
            if (auto const recorded = record_kernel_exports(name_, exports_lines(resolved, name_)); !recorded)
                return failed(recorded.error());
        for (auto const& command : exportfs_commands(resolved, name_)) {
            auto const result = run("start", command, deadline);
            if (!result.succeeded()) return {ResourceState::failed, say(said(command, result)), !lasting_start_error(result.error)};
        }
        return look(deadline);
    }

    DriverOutcome remove(Instant deadline, bool) override {
        if (auto const recorded = record_kernel_exports(name_, ""); !recorded) return failed(recorded.error());
        for (KernelExport const& e : clients()) {
            auto const command = unexportfs_command(e);
            auto const result = run("stop", command, deadline);
            if (!result.succeeded() && std::ranges::count(clients(), e) != 0) return failed(said(command, result));
        }
        if (!clients().empty()) return failed("the export is still listed in " + etab());
        // The stop of a group's server releases the filesystem. To expire its clients would erase their recovery records.
        if (!runs_only_on_owner(kernel_nfs_unit) && access((control() + "/threads").c_str(), F_OK) == 0)
            release_filesystem(deadline);
        unlink(path_record().c_str());
        return offline();
    }

    std::string obstacle(Instant) override { return threads() == 0 && !runs_only_on_owner(kernel_nfs_unit) ? not_running : ""; }

    void wait(int wake_fd) override {
        pollfd woken{wake_fd, POLLIN, 0};
        poll(&woken, 1, glance_every_ms);
    }
    DriverOutcome glance() override {
        bool const ran = threads() > 0;
        DriverOutcome const seen = state();
        // Its service reports a failure, and a restart brings the export back.
        if ((!ran || threads() == 0) && runs_only_on_owner(kernel_nfs_unit)) return online();
        return seen.state == ResourceState::offline ? failed(
                                                          "the export has disappeared: the export was removed with exportfs "
                                                          "outside the cluster, or the NFS server was stopped")
                                                    : seen;
    }

private:
    static constexpr char not_running[] =
        "the kernel's NFS server isn't running on this node; install the package nfs-kernel-server and run: systemctl start "
        "nfs-server (or use server=\"ganesha\")";

    std::string say(std::string const& what) const { return fmt::format("export {}: {}", path_, what); }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    static DriverOutcome online() { return {ResourceState::online, {}, true}; }
    static DriverOutcome offline() { return {ResourceState::offline, {}, true}; }

    static int threads() {
        std::ifstream file(control() + "/threads");
        int n = 0;
        file >> n;
        return n;
    }
    static std::vector<KernelExport> all_exports() {
        std::ifstream file(etab());
        std::stringstream text;
        text << file.rdbuf();
        return read_etab(text.str());
    }
    std::vector<KernelExport> clients() const {
        auto all = all_exports();
        std::erase_if(all, [this, real = real_path()](KernelExport const& e) {
            return e.path != real && plain_path(e.path) != plain_path(path_);
        });
        return all;
    }

    // exportfs writes a path to etab as it is given, and resolves it at its next run, so it is given the real path. That is
    // recorded, because by the time of the stop a link may be gone or lead elsewhere.
    std::string path_record() const { return exports_directory() + "/" + name_ + ".path"; }
    std::string resolved_path() const {
        std::error_code error;
        std::string const real = std::filesystem::canonical(path_, error);
        return error ? plain_path(path_) : real;
    }
    std::string real_path() const {
        std::ifstream file(path_record());
        std::string configured, real;
        return std::getline(file, configured) && std::getline(file, real) && configured == path_ ? real : resolved_path();
    }
    void remember_real_path() const {
        std::error_code error;
        std::filesystem::create_directories(std::filesystem::path(path_record()).parent_path(), error);
        std::ofstream(path_record()) << path_ << "\n" << resolved_path() << "\n";
    }

    // Locks, open files and delegations keep the filesystem from being unmounted. They can be dropped only for a whole filesystem,
    // so that is left to its last export. Before Linux 6.9, unlock_filesystem does not cover NFSv4, whose clients have to be
    // expired.
    void release_filesystem(Instant deadline) const {
        std::string const real = real_path();
        struct stat ours{};
        bool const exists = stat(real.c_str(), &ours) == 0;
        auto const on_same_filesystem = [&](KernelExport const& e) {
            struct stat theirs{};
            return exists && stat(e.path.c_str(), &theirs) == 0 && theirs.st_dev == ours.st_dev;
        };
        if (std::ranges::none_of(all_exports(), on_same_filesystem)) {
            (void)run("stop", {"exportfs", "-f"}, deadline);  // first, so that no client can open a file again
            std::ofstream(control() + "/unlock_filesystem") << real << "\n";
            std::error_code error;
            for (std::filesystem::directory_iterator it(control() + "/clients", error), end; exists && !error && it != end;
                 it.increment(error))
                if (has_state_on(it->path(), ours.st_dev)) std::ofstream(it->path() / "ctl") << "expire\n";
            for (char const* const cache : {"/proc/net/rpc/nfsd.fh", "/proc/net/rpc/nfsd.export"})
                wait_until_flushable(cache, deadline);
        }
        (void)run("stop", {"exportfs", "-f"}, deadline);  // this also closes the files that the server has cached
    }
    // The kernel dates a second flush within one second into the future. Such a flush only marks the cached exports as expired, and
    // they keep the filesystem busy for up to 30 s. A flush after that date frees them at once.
    static void wait_until_flushable(std::string const& cache, Instant deadline) {
        bool holds_path = false;
        std::ifstream content(cache + "/content");
        for (std::string line; std::getline(content, line);)
            holds_path |= line.starts_with("# ") && line.find(" /") != std::string::npos;
        std::time_t flushed = 0;
        std::ifstream(cache + "/flush") >> flushed;
        while (holds_path && std::time(nullptr) <= flushed && boot_now() + std::chrono::seconds(2) < deadline) poll(nullptr, 0, 50);
    }
    static bool has_state_on(std::filesystem::path const& client, dev_t device) {
        std::ifstream states(client / "states");
        for (std::string line; std::getline(states, line);)
            if (nfsd_states_use_device(line, major(device), minor(device))) return true;
        return false;
    }
    OneShotResult run(char const* kind, std::vector<std::string> const& argv, Instant deadline) const {
        return OneShot(context_.guard, context_.events).run(name_, kind, argv, {}, deadline);
    }
    static std::string said(std::vector<std::string> const& command, OneShotResult const& result) {
        std::string const what = fmt::format("{} {} {}", command[0], command[1], command.back());
        if (result.end == OneShotResult::End::not_run)
            return fmt::format("{} can't be run: {}; install the package nfs-kernel-server", what, result.error);
        if (result.end != OneShotResult::End::exited) return what + " did not finish in time";
        return fmt::format("{} {}: {}", what, exit_in_words(result.wait_status), result.output);
    }

    std::string const name_;
    DriverContext const& context_;
    std::map<std::string, std::string> const attributes_;
    std::string const path_;
};

}  // namespace

ShareServerPtr make_kernel_export(ResourceSpec const& resource, DriverContext const& context) {
    return std::make_unique<Export>(resource, context);
}

}  // namespace clusterd
