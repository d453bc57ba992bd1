// See file_share.hpp.
#include "resources/shares/file_share.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/shares.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/shares/share_server.hpp"
#include "resources/common/status_watch.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration to_clean_up = std::chrono::milliseconds(500);  // a call that outlives its deadline costs the host its life
constexpr Duration obstacle_within = std::chrono::seconds(4);
constexpr Duration return_within = std::chrono::seconds(10);
constexpr int directory_awaited_ms = 1000;
constexpr int unknown_before_told = 3;                            // glances that could not be done, in a row

class FileShare final : public Driver {
public:
    FileShare(ResourceSpec const& resource, DriverContext context) : name_(resource.name), context_(std::move(context)), on_group_storage_(is_on_group_storage(resource)) {
        Attributes const attributes(resource.attributes);
        path_ = attributes.text("path");
        share_ = share_name(resource.attributes, name_);
        is_nfs_ = attributes.text("protocol") != "smb";
        server_ = attributes.text("protocol") == "smb"     ? make_samba_share(resource, context_)
                  : attributes.text("server") == "kernel" ? make_kernel_export(resource, context_)
                                                          : make_ganesha_export(resource, context_);
        wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    }
    ~FileShare() override {
        end_watch();
        close(wake_fd_);
    }

    DriverOutcome probe(Instant deadline) override {
        end_watch();
        DriverOutcome const outcome = server_->look(earlier(deadline));
        return settled(outcome.state == ResourceState::failed && lacks_directory() ? unusable() : outcome);
    }
    DriverOutcome start(Instant deadline) override {
        end_watch();
        DriverOutcome const outcome = server_->add(earlier(deadline));
        return settled(outcome.state == ResourceState::failed && lacks_directory() ? unusable() : outcome);
    }
    DriverOutcome stop(Instant deadline) override {
        end_watch();
        return settled(server_->remove(earlier(deadline), false));
    }
    DriverOutcome kill(Instant deadline) override {
        end_watch();
        return settled(server_->remove(earlier(deadline), true));
    }
    std::string obstacle(Instant deadline) override {
        if (watching_) return {};  // the watch is using the server, and reports if it goes away
        std::string text = server_->obstacle(earlier(deadline));
        drop_empty_cgroup(context_.guard, name_);
        return text;
    }
    void adjust(ResourceSpec const& resource) override {
        on_group_storage_ = is_on_group_storage(resource);
        server_->adjust(resource);
    }

private:
    // An I/O error may be this node's own.
    bool lacks_directory() const {
        struct stat st {};
        return on_group_storage_ && (stat(path_.c_str(), &st) == 0 ? !S_ISDIR(st.st_mode) : errno == ENOENT || errno == ENOTDIR);
    }
    DriverOutcome unusable() const {
        return {.state = ResourceState::online, .message = "the directory " + path_ + " of the share " + share_ + " does not exist", .intervention = Intervention::unusable};
    }
    // Sessions that are open go on meanwhile, as on one machine. An NFS export holds on to the directory that it began with.
    DriverOutcome await_directory() {
        while (!stopping_ && lacks_directory()) {
            pollfd woken{wake_fd_, POLLIN, 0};
            poll(&woken, 1, directory_awaited_ms);
        }
        if (stopping_) return {};
        if (is_nfs_) server_->remove(boot_now() + return_within, false);
        return server_->add(boot_now() + return_within);
    }

    static Instant earlier(Instant deadline) { return deadline == forever ? boot_now() + std::chrono::minutes(1) : deadline - to_clean_up; }

    DriverOutcome settled(DriverOutcome outcome) {
        if (outcome.state == ResourceState::online) watch(outcome.intervention == Intervention::unusable);
        if (outcome.state == ResourceState::offline)  // the empty cgroup of the commands that were run doesn't stay
            if (auto const left = context_.guard.count(name_); left && *left == 0) [[maybe_unused]] auto const none = context_.guard.kill_all(name_);
        return outcome;
    }

    void watch(bool is_unusable) {
        stopping_ = false;
        watching_ = true;
        std::uint64_t times;
        [[maybe_unused]] ssize_t const n = read(wake_fd_, &times, sizeof times);
        server_->allow_glances();
        watcher_ = std::thread([this, is_unusable] { look_again_and_again(is_unusable); });
    }
    void end_watch() {
        if (!watcher_.joinable()) return;
        stopping_ = true;
        std::uint64_t const one = 1;
        [[maybe_unused]] ssize_t const n = write(wake_fd_, &one, sizeof one);
        server_->cancel_glance();
        watcher_.join();
        watching_ = false;
    }
    void look_again_and_again(bool is_unusable) {
        int unknown = 0;
        for (;;) {
            if (!is_unusable) server_->wait(wake_fd_);
            if (stopping_) return;
            DriverOutcome outcome = is_unusable ? await_directory() : server_->glance();
            if (stopping_) return;
            if (outcome.state == ResourceState::failed && lacks_directory()) outcome = unusable();
            bool const was_unusable = std::exchange(is_unusable, outcome.intervention == Intervention::unusable);
            if (outcome.state == ResourceState::online && is_unusable != was_unusable) context_.changed(outcome);
            if (was_unusable && outcome.state == ResourceState::unknown) unknown = unknown_before_told;
            unknown = outcome.state == ResourceState::unknown ? unknown + 1 : 0;
            if (outcome.state == ResourceState::online || (unknown > 0 && unknown < unknown_before_told)) continue;
            outcome.obstacle = server_->obstacle(boot_now() + obstacle_within);
            if (stopping_) return;
            context_.changed(outcome);
            return;
        }
    }

    std::string const name_;
    DriverContext const context_;
    std::atomic<bool> on_group_storage_;
    std::string path_, share_;
    bool is_nfs_ = false;
    ShareServerPtr server_;
    int wake_fd_ = -1;
    std::atomic<bool> stopping_{false};
    bool watching_ = false;
    std::thread watcher_;
};

}  // namespace

std::string why_no_directory(std::string const& path) {
    struct stat st {};
    if (stat(path.c_str(), &st) != 0)
        return errno == ENOENT ? "the directory " + path + " does not exist; check that the share's filesystem is mounted and contains this directory"
                               : "the directory " + path + ": " + std::strerror(errno);
    return S_ISDIR(st.st_mode) ? std::string() : path + " is not a directory";
}

bool holds_directory(int pid, std::string const& path) {
    auto const lies_there = [&path](std::string const& link) {
        char target[PATH_MAX];
        ssize_t const n = readlink(link.c_str(), target, sizeof target);
        if (n < static_cast<ssize_t>(path.size()) || path.compare(0, path.size(), target, path.size()) != 0) return false;
        return n == static_cast<ssize_t>(path.size()) || target[path.size()] == '/' || target[path.size()] == ' ';  // " (deleted)"
    };
    std::string const process = "/proc/" + std::to_string(pid);
    if (lies_there(process + "/cwd")) return true;
    std::error_code error;
    for (std::filesystem::directory_iterator it(process + "/fd", error), end; !error && it != end; it.increment(error))
        if (lies_there(it->path())) return true;
    return false;
}

DriverPtr make_file_share_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<FileShare>(resource, std::move(context));
}

}  // namespace clusterd
