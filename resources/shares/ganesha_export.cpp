// An export of the nfs-ganesha that runs on this node. See share_server.hpp.
#include "resources/shares/share_server.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/attributes.hpp"
#include "config/nfs_server.hpp"
#include "config/resource_types/shares.hpp"
#include "resources/shares/ganesha_bus.hpp"
#include "resources/shares/group_server.hpp"
#include "resources/shares/nfs_words.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd {
namespace {

constexpr int glance_every_ms = 2000;
constexpr Duration ask_within = std::chrono::seconds(5);
constexpr Duration server_start_within = std::chrono::seconds(30);
constexpr auto look_again = std::chrono::milliseconds(50);

bool program_runs(std::string_view name) {
    std::error_code error;
    for (std::filesystem::directory_iterator it("/proc", error), end; !error && it != end; it.increment(error)) {
        if (std::atoi(it->path().filename().c_str()) <= 0) continue;
        std::ifstream file(it->path() / "comm");
        std::string comm;
        if (std::getline(file, comm) && comm == name) return true;
    }
    return false;
}

class Export final : public ShareServer {
public:
    Export(ResourceSpec const& resource, DriverContext const&)
        : name_(resource.name),
          attributes_(resource.attributes),
          path_(Attributes(attributes_).text("path")),
          pseudo_(share_name(attributes_, name_)),
          id_(export_id(attributes_, name_)),
          grace_(Attributes(attributes_).yes("grace")) {}

    DriverOutcome look(Instant deadline) override {
        auto bus = GaneshaBus::connect(deadline);
        // Without a bus there is no nfs-ganesha that it could have been added to.
        if (!bus) return program_runs("ganesha.nfsd") ? unknown(bus.error()) : offline();
        DriverOutcome const outcome = look_with(**bus);
        return outcome.state == ResourceState::offline && !runs_ ? gone() : outcome;
    }

    DriverOutcome add(Instant deadline) override {
        if (auto const why = why_no_directory(path_); !why.empty()) return failed(why);
        auto bus = GaneshaBus::connect(deadline);
        if (!bus) return {ResourceState::failed, say(bus.error()), false};
        bool const is_groups = runs_only_on_owner(ganesha_unit);
        auto runs = (*bus)->runs();
        for (Instant const until = std::min(deadline, boot_now() + server_start_within);
             is_groups && runs && !*runs && boot_now() < until; runs = (*bus)->runs())
            std::this_thread::sleep_for(look_again);
        if (!runs) return failed(runs.error());
        if (!*runs) return {ResourceState::failed, say(not_running), false};
        // One that is there may have been added with other settings.
        auto const present = find(**bus);
        if (!present) return failed(present.error());
        if (*present == Found::other) return {ResourceState::failed, say(taken_), false};
        std::string const block = ganesha_export_block(attributes_, name_);
        if (is_groups && *present == Found::ours && unit_files::read_text(file()) == block)
            return online();  // its clients keep their locks
        if (*present == Found::ours)
            if (auto const removed = (*bus)->remove(id_); !removed) return failed(removed.error());
        std::error_code error;
        std::filesystem::create_directories(exports_directory(), error);
        std::ofstream out(file(), std::ios::trunc);
        out << block << std::flush;
        if (error || !out) return failed(fmt::format("{} can't be written: {}", file(), std::strerror(errno)));
        if (grace_ && !is_groups)  // before anybody can take a lock that another client is to reclaim
            if (auto const begun = (*bus)->grace(name_); !begun) return failed(begun.error());
        if (auto const added = (*bus)->add(file(), id_); !added)
            return failed(added.error() + "; see the log of nfs-ganesha, and the export definition in " + file());
        auto const now = find(**bus);
        if (!now) return failed(now.error());
        if (*now != Found::ours) return failed("nfs-ganesha accepted the export, but does not list the export");
        return online();
    }

    DriverOutcome remove(Instant deadline, bool) override {
        watched_.reset();
        auto bus = GaneshaBus::connect(deadline);
        if (!bus) return program_runs("ganesha.nfsd") ? unknown(bus.error()) : gone();
        for (std::string why;;) {
            auto const runs = (*bus)->runs();
            if (!runs) return unknown(runs.error());
            if (!*runs) return gone();
            auto const present = find(**bus);
            if (!present) return unknown(present.error());
            if (*present != Found::ours) {
                if (runs_only_on_owner(ganesha_unit)) return gone();  // the server stops before the storage does
                auto const held = still_held(**bus);
                if (!held) return unknown(held.error());
                if (!*held) return gone();
                why = "nfs-ganesha removed the export, but still has files open in the exported directory";
            } else if (auto const removed = (*bus)->remove(id_); !removed) {
                why = removed.error();
            } else {
                continue;
            }
            if (boot_now() >= deadline) return failed(why);
            std::this_thread::sleep_for(look_again);
        }
    }

    std::string obstacle(Instant deadline) override {
        if (runs_only_on_owner(ganesha_unit)) return {};
        auto bus = GaneshaBus::connect(std::min(deadline, boot_now() + ask_within));
        if (!bus) return bus.error();
        auto const runs = (*bus)->runs();
        return runs && !*runs ? not_running : "";
    }

    void wait(int wake_fd) override {
        if (!watched_)
            if (auto bus = GaneshaBus::connect(boot_now() + ask_within)) watched_ = std::move(*bus);
        if (watched_ && watched_->wait_for_change(wake_fd, glance_every_ms)) return;
        if (watched_) return watched_.reset();
        pollfd woken{wake_fd, POLLIN, 0};
        poll(&woken, 1, glance_every_ms);
    }
    DriverOutcome glance() override {
        Instant const until = boot_now() + ask_within;
        if (!watched_) {
            auto bus = GaneshaBus::connect(until);
            if (!bus) return unknown(bus.error());
            watched_ = std::move(*bus);
        }
        watched_->deadline(until);
        DriverOutcome outcome = look_with(*watched_);
        // Its service reports a failure, and a restart brings the export back.
        if (outcome.state == ResourceState::offline && !runs_ && runs_only_on_owner(ganesha_unit)) return online();
        if (outcome.state == ResourceState::offline)
            outcome = failed(runs_ ? fmt::format("export {} has disappeared from nfs-ganesha: the export was removed outside the "
                                                 "cluster, or nfs-ganesha was restarted",
                                                 id_)
                                   : not_running);
        if (outcome.state == ResourceState::unknown) watched_.reset();
        return outcome;
    }

private:
    static constexpr char not_running[] =
        "nfs-ganesha isn't running on this node; run: systemctl start nfs-ganesha (see journalctl -u nfs-ganesha)";
    enum class Found { none, ours, other };

    std::string say(std::string const& what) const { return fmt::format("export {} ({}): {}", pseudo_, path_, what); }
    DriverOutcome failed(std::string const& what) const { return {ResourceState::failed, say(what), true}; }
    DriverOutcome unknown(std::string const& what) const { return {ResourceState::unknown, say(what), true}; }
    static DriverOutcome online() { return {ResourceState::online, {}, true}; }
    static DriverOutcome offline() { return {ResourceState::offline, {}, true}; }
    std::string file() const { return exports_directory() + "/" + name_ + ".conf"; }
    DriverOutcome gone() const {
        std::error_code error;
        std::filesystem::remove(file(), error);
        return offline();
    }

    DriverOutcome look_with(GaneshaBus& bus) {
        auto const runs = bus.runs();
        if (!runs) return unknown(runs.error());
        runs_ = *runs;
        if (!*runs) return offline();
        auto const present = find(bus);
        if (!present) return unknown(present.error());
        if (*present != Found::ours) return offline();
        if (auto const why = why_no_directory(path_); !why.empty()) return failed(why);
        return online();
    }

    Result<Found> find(GaneshaBus& bus) {
        auto const all = bus.exports();
        if (!all) return Error{all.error()};
        if (std::none_of(all->begin(), all->end(), [this](GaneshaExport const& e) { return e.id == id_; })) return Found::none;
        auto const path = bus.path_of(id_);
        if (!path) return Error{path.error()};
        std::error_code error;
        if (*path == path_ || std::filesystem::exists(file(), error))
            return Found::ours;  // the latter: as it was before the configuration changed
        taken_ = fmt::format(
            "nfs-ganesha already has a different export with ID {} on this node ({}); remove that export from ganesha.conf, or "
            "choose another ID with "
            "export-id=\"...\"",
            id_, *path);
        return Found::other;
    }

    // Files of another export of the same directory, or of one within or around it, are that one's.
    Result<bool> still_held(GaneshaBus& bus) const {
        auto const all = bus.exports();
        if (!all) return Error{all.error()};
        for (GaneshaExport const& e : *all) {
            if (e.id == 0) continue;
            auto const path = bus.path_of(e.id);
            if (path && (lies_in(*path, path_) || lies_in(path_, *path))) return false;
        }
        auto const pid = bus.pid();
        if (!pid) return Error{pid.error()};
        return holds_directory(*pid, path_);
    }

    std::string const name_;
    std::map<std::string, std::string> const attributes_;
    std::string const path_, pseudo_;
    int const id_;
    bool const grace_;
    bool runs_ = false;  // of the last look
    std::string taken_;  // of the last find
    std::unique_ptr<GaneshaBus> watched_;
};

}  // namespace

ShareServerPtr make_ganesha_export(ResourceSpec const& resource, DriverContext const& context) {
    return std::make_unique<Export>(resource, context);
}

}  // namespace clusterd
