// The package manager of Debian and Ubuntu. See package_manager.hpp.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/packages/managers.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"

namespace clusterd::machine {
namespace {

// dpkg knows a file by only one of its names in /lib and /usr/lib.
std::string other_usr_name(std::string const& path) {
    return path.starts_with("/usr/") ? path.substr(4) : "/usr" + path;
}

class Dpkg final : public PackageManager {
public:
    Dpkg()
        : PackageManager({.installer = "apt",
                          .program = "apt-get",
                          .format = "deb",
                          .refresh = "apt-get update",
                          .database = "/var/lib/dpkg/status",
                          .locks = {"/var/lib/dpkg/lock-frontend", "/var/lib/dpkg/lock"}}) {}

    std::map<std::string, Package> installed() const override {
        std::map<std::string, Package> packages;
        for (std::string const& line : package_listing(
                 {"dpkg-query", "-W", "-f",
                  "${db:Status-Status},${Package},${Version},${source:Package},0${db-fsys:Last-Modified},${Depends}\n"})) {
            auto const fields = words_between(line, ",|");
            if (fields.size() < 5 || fields[0] == "config-files" || fields[0] == "not-installed") continue;
            Package& package = packages[fields[1]] = {fields[2], fields[3], {}, fields[0] == "installed"};
            package.installed_ms = 1000 * std::strtoll(fields[4].c_str(), nullptr, 10);
            for (std::size_t index = 5; index < fields.size(); ++index) {
                std::string_view const needed = trim(fields[index]);
                package.depends.emplace_back(needed.substr(0, needed.find_first_of(" :")));
            }
        }
        return packages;
    }

    std::optional<std::map<std::string, std::string>> owners(Paths const& paths) const override {
        std::map<std::string, std::string> packages;
        if (paths.empty()) return packages;
        Words command{"dpkg-query", "-S", "--"};
        for (std::string const& path : paths) command.insert(command.end(), {path, other_usr_name(path)});
        auto const listing = os::run_program(command, os::system_query).output(1);
        if (!listing) return std::nullopt;
        for (std::string const& line : words_between(*listing, "\n")) {
            std::size_t const colon = line.find(": /");
            if (colon == std::string::npos || line.find("diversion ") < colon) continue;
            std::string const path = line.substr(colon + 2);
            packages[path] = packages[other_usr_name(path)] = line.substr(0, line.find_first_of(":,"));
        }
        return packages;
    }

    Words files(std::string const& package) const override { return package_listing({"dpkg-query", "-L", "--", package}); }

    // A line is "??5?????? c PATH", where 5 stands for another checksum.
    Paths changed_files(std::string const& package) const override {
        Paths changed;
        for (std::string const& line : package_listing({"dpkg", "--verify", "--", package}, 1))
            if (line.size() > 12 && line[2] == '5') changed.insert(line.substr(12));
        return changed;
    }

    // A line is " PATH MD5", which a remark such as "obsolete" may follow.
    Paths unchanged_configuration(Paths const& paths) const override {
        std::string const listing =
            os::run_program({"dpkg-query", "--show", "--showformat=${Conffiles}\n"}, os::system_query).output().value_or("");
        constexpr std::size_t md5_digits = 32;
        std::map<std::string, std::string> checksums;
        for (std::string const& path : paths) {
            std::string const start = " " + path + " ";
            // The entry of a package that has given the file up may come first.
            for (std::size_t place = 0; (place = listing.find(start, place)) != std::string::npos; place += start.size()) {
                std::size_t const end = std::min(place + start.size() + md5_digits, listing.size());
                if (!checksums.contains(path) || listing[end] == '\n')
                    checksums[path] = listing.substr(place + start.size(), md5_digits);
            }
        }
        return files_with_checksums(checksums, true);
    }

    Words recommended_by(std::set<std::string> const& packages) const override {
        if (packages.empty()) return {};
        return words_between(
            os::run_program(with_operands({"dpkg-query", "-W", "-f", "${Recommends},"}, packages), os::system_query)
                .output()
                .value_or(""),
            ",| :");
    }

    std::string with_version(std::string const& name, std::string const& version) const override { return name + "=" + version; }

    // apt prints "Inst NAME [OLD] (NEW ...)" and "Remv NAME [OLD]".
    std::optional<Transaction> read_simulation(int exit_code, std::string_view output) const override {
        if (exit_code != 0) return std::nullopt;
        Transaction transaction;
        for (std::string_view const line : split_lines(output)) {
            Words const words = words_between(line, " ()");
            if (words.size() > 1 && (words[0] == "Remv" || words[0] == "Purg")) transaction.removed.push_back(words[1]);
            if (words.size() < 4 || words[0] != "Inst") continue;
            bool const is_upgrade = words[2].starts_with('[');
            (is_upgrade ? transaction.upgraded : transaction.installed).push_back(words[1]);
            transaction.versions[words[1]] = words[is_upgrade ? 3 : 2];
        }
        return transaction;
    }
};

}  // namespace

PackageManager const& dpkg_and_apt() {
    static Dpkg const manager;
    return manager;
}

}  // namespace clusterd::machine
