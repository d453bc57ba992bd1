// All that clusterd asks of a package manager. dpkg.cpp implements it with dpkg and apt, and rpm.cpp with rpm and dnf.
// The commands that run apt-get and dnf are those of the script packaging/package-manager.
#pragma once

#include "config/profiles/layouts.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

struct Package {
    std::string version, source;
    std::vector<std::string> depends;
    bool is_complete = true;  // Its installation has finished.
    std::int64_t installed_ms = 0;
};

// What an installation would do.
struct Transaction {
    std::vector<std::string> installed, upgraded, removed;
    std::map<std::string, std::string> versions;  // The new ones.
};

class PackageManager {
public:
    using Words = std::vector<std::string>;
    using Paths = std::set<std::string>;

    struct Traits {
        std::string installer;  // The name that users type.
        std::string program;    // The one that the commands below run.
        std::string format;     // The extension of a package's file.
        std::string refresh;    // The command with which a user fetches the lists of packages.
        std::string database;   // This file changes with each installation.
        Words locks;
    };

    explicit PackageManager(Traits own) : traits(std::move(own)) {}
    PackageManager(PackageManager const&) = delete;
    PackageManager& operator=(PackageManager const&) = delete;
    virtual ~PackageManager() = default;

    Traits const traits;

    std::string advice_to_install(std::string const& packages) const { return traits.installer + " install " + packages; }
    bool can_install() const;
    // While packages are being installed, programs and files are briefly missing, and nothing should be judged.
    bool is_at_work() const;

    // These questions block. If the manager does not respond, the result is empty.
    virtual std::map<std::string, Package> installed() const = 0;
    // The packages by path. A path that no package has is left out.
    virtual std::optional<std::map<std::string, std::string>> owners(Paths const& paths) const = 0;
    // These two include directories.
    virtual Words files(std::string const& package) const = 0;
    Words configuration(std::string const& package) const;
    // The files whose contents do not come from the package.
    virtual Paths changed_files(std::string const& package) const = 0;
    // Those of the paths that are configuration files with the contents that their packages installed.
    virtual Paths unchanged_configuration(Paths const& paths) const = 0;
    // The names may include other words, and packages that are not installed.
    virtual Words recommended_by(std::set<std::string> const& packages) const = 0;

    // The caller runs the commands below. They ask nothing, wait for locks, leave out recommended packages, and keep configuration
    // files that exist.
    // Each of `packages` is a name, or the result of this function.
    virtual std::string with_version(std::string const& name, std::string const& version) const = 0;
    // `lists` is empty for the machine's own lists of packages, or a directory in which the manager may keep separate ones.
    Words refresh_command(std::string const& lists) const { return script_command({"refresh", lists}, {}); }
    Words simulation_command(Words const& packages, std::string const& lists) const {
        return script_command({"simulate", lists}, packages);
    }
    // Nothing if the packages cannot be installed.
    virtual std::optional<Transaction> read_simulation(int exit_code, std::string_view output) const = 0;
    Words download_command(Words const& packages) const { return script_command({"download"}, packages); }
    Words installation_command(Words const& packages) const { return script_command({"install"}, packages); }
    // It completes an interrupted installation, unless a repetition of the installation does that.
    Words repair_command() const { return script_command({"repair"}, {}); }

    Words script_command(Words action, Words const& packages) const;
};

// The path of the installed packaging/package-manager.
std::string package_manager_script();

// By os-release. For a system that is unknown, it depends on whether dpkg has any packages.
layouts::Family distribution_family();
// The same for the text of an os-release file. Pure.
std::optional<layouts::Family> family_in_os_release(std::string_view text);

inline layouts::SystemNames const& system_names() {
    return distribution_family() == layouts::Family::debian ? layouts::debian_names : layouts::red_hat_names;
}

PackageManager const& package_manager(layouts::Family family = distribution_family());

}  // namespace clusterd::machine
