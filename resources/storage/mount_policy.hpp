// How the worker tells the filesystem driver what to do with a mount that the cluster did not make. The right action depends on
// the decision, which drivers do not know. The worker (clusterd/programs/worker/standby/managed_mounts.hpp) keeps one small file
// for each filesystem in the run directory, and the driver (stray_mount.hpp) reads it when it finds such a mount.
//
// Header-only, because the worker does not link the drivers.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

namespace clusterd {

struct MountPolicy {
    enum class Action : std::uint8_t {
        adopt,      // This node owns the group, which is in maintenance. Also used if there is no file.
        ignore,     // The resource cannot run on this node, so its device name means nothing here.
        wait,       // The node has never been in a cluster, and is about to learn whether the peer has the filesystem.
        unmount,    // The peer does not use the same disk, so pending writes are kept.
        shut_down,  // The peer may have the filesystem mounted, so nothing more may be written.
    };
    static constexpr std::array<std::string_view, 5> words{"adopt", "ignore", "wait", "unmount", "shut-down"};

    Action action = Action::adopt;
    std::string uuid;         // of the filesystem that an owner has had mounted; empty if unknown
    bool is_binding = false;  // No other filesystem may be mounted.
    bool operator==(MountPolicy const&) const = default;

    static std::filesystem::path directory(std::string const& run_dir) { return std::filesystem::absolute(run_dir) / "mounts"; }

    // For a driver.
    static MountPolicy of(std::string const& resource) {
        char const* const run_dir = std::getenv("CLUSTERD_RUN_DIR");
        return read(run_dir != nullptr ? run_dir : "/run/clusterd", resource);
    }

    static MountPolicy read(std::string const& run_dir, std::string const& resource) {
        MountPolicy policy;
        std::ifstream file(directory(run_dir) / resource / "policy");
        std::string word;
        if (!(file >> word)) return policy;
        auto const* const found = std::find(words.begin(), words.end(), word);
        policy.action = found == words.end() ? Action::wait : static_cast<Action>(found - words.begin());
        file >> policy.uuid >> policy.is_binding;
        return policy;
    }

    // If the file cannot be replaced it is removed, because an outdated policy could shut down the wrong mount.
    void write(std::string const& run_dir, std::string const& resource) const {
        std::filesystem::path const folder = directory(run_dir) / resource;
        std::error_code error;
        std::filesystem::create_directories(folder, error);
        bool const written =
            static_cast<bool>(std::ofstream(folder / "policy.new") << words.at(static_cast<std::size_t>(action)) << ' ' << uuid
                                                                   << (is_binding ? " 1\n" : "\n") << std::flush);
        if (written) std::filesystem::rename(folder / "policy.new", folder / "policy", error);
        if (!written || error) std::filesystem::remove(folder / "policy", error);
    }
};

}  // namespace clusterd
