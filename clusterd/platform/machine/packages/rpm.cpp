// The package manager of RHEL, its rebuilds and Fedora. See package_manager.hpp. A version is VERSION-RELEASE, without the epoch.
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/packages/managers.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <algorithm>
#include <filesystem>

namespace clusterd::machine {
namespace {

struct RpmFile {
    std::string path, checksum;
    bool is_configuration = false;
    bool is_ghost = false;  // The package has only the name, and the machine makes the contents.
};

std::vector<RpmFile> rpm_files_of(std::set<std::string> const& packages) {
    std::vector<RpmFile> files;
    if (packages.empty()) return files;
    for (std::string const& line :
         package_listing(with_operands({"rpm", "-q", "--qf", "[%{FILEFLAGS:fflags}:%{FILEDIGESTS}:%{FILENAMES}\n]"}, packages))) {
        std::size_t const flags_end = line.find(':'), checksum_end = line.find(":/");
        if (checksum_end == std::string::npos || checksum_end == flags_end) continue;
        files.push_back({line.substr(checksum_end + 1), line.substr(flags_end + 1, checksum_end - flags_end - 1),
                         line.find('c') < flags_end, line.find('g') < flags_end});
    }
    return files;
}

// A requirement may name a package with its architecture, as in "httpd-core(x86-64)".
std::string without_architecture(std::string const& requirement) {
    return requirement.ends_with("-64)") || requirement.ends_with("-32)") ? requirement.substr(0, requirement.find('('))
                                                                          : requirement;
}

// From NAME-VERSION-RELEASE.src.rpm.
std::string name_of_source_rpm(std::string name) {
    for (int field = 0; field < 2; ++field) name.erase(std::min(name.rfind('-'), name.size()));
    return name;
}

// dnf's table has headings such as "Installing dependencies:", and rows that begin with one blank and "NAME ARCHITECTURE VERSION".
// A row goes on in the next line after a long word. Lines such as "replacing NAME.ARCHITECTURE VERSION" may follow it.
class DnfTable {
public:
    void add_line(std::string_view line) {
        auto const words = words_between(line, " ");
        if (words.empty()) return;
        if (!line.starts_with(' ')) {
            bool const lists_packages =
                line.ends_with(':') && (words.size() == 1 || line.ends_with(" dependencies:") || line.ends_with(" packages:"));
            action_ = lists_packages ? words[0].substr(0, words[0].find(':')) : "";
            row_.clear();
        } else if (!line.starts_with("  ")) {
            row_.clear();
            extend_row(words);
        } else if (words[0] != "replacing") {
            extend_row(words);
        } else if (words.size() > 1 && !row_.empty() && words[1] != row_[0]) {
            bool const has_columns = words.size() > 3;  // dnf 5 has the architecture in a column of its own.
            transaction.removed.push_back(has_columns ? words[1] : words[1].substr(0, words[1].rfind('.')));
        }
    }

    Transaction transaction;

private:
    void extend_row(std::vector<std::string> const& words) {
        bool const was_complete = row_.size() >= 3;
        row_.insert(row_.end(), words.begin(), words.end());
        if (was_complete || row_.size() < 3) return;
        if (action_ == "Removing") transaction.removed.push_back(row_[0]);
        if (action_ != "Installing" && action_ != "Upgrading" && action_ != "Downgrading") return;
        (action_ == "Installing" ? transaction.installed : transaction.upgraded).push_back(row_[0]);
        transaction.versions[row_[0]] = row_[2].substr(row_[2].find(':') + 1);
    }

    std::string action_;
    std::vector<std::string> row_;
};

class Rpm final : public PackageManager {
public:
    Rpm()
        : PackageManager({.installer = "dnf",
                          .program = "dnf",
                          .format = "rpm",
                          .refresh = "dnf makecache",
                          .database = "/var/lib/rpm/rpmdb.sqlite",
                          .locks = {"/var/lib/rpm/.rpm.lock"}}) {}

    std::map<std::string, Package> installed() const override {
        std::map<std::string, Package> packages;
        for (std::string const& line : package_listing(
                 {"rpm", "-qa", "--qf", "%{NAME}\t%{VERSION}-%{RELEASE}\t%{SOURCERPM}\t%{INSTALLTIME}[\t%{REQUIRENAME}]\n"})) {
            Words const fields = words_between(line, "\t");
            if (fields.size() < 4) continue;
            Package& package = packages[fields[0]] = {fields[1], name_of_source_rpm(fields[2]), {}};
            package.installed_ms = 1000 * std::strtoll(fields[3].c_str(), nullptr, 10);
            std::transform(fields.begin() + 4, fields.end(), std::back_inserter(package.depends), without_architecture);
        }
        return packages;
    }

    // rpm prints any number of lines for a path, so a file that no package has follows each one. rpm's remark on it ends the reply.
    std::optional<std::map<std::string, std::string>> owners(Paths const& paths) const override {
        Words asked, operands;
        for (std::string const& path : paths) {
            // rpm would expand macros in a relative path.
            if (!path.starts_with('/') || path.find("/proc/version") != std::string::npos) continue;
            if (path.find('\n') != std::string::npos) continue;
            asked.push_back(path);
            operands.insert(operands.end(), {path, "/proc/version"});
        }
        std::map<std::string, std::string> packages;
        if (asked.empty() || program_path("rpm").empty()) return packages;
        std::size_t answered = 0;
        // The exit code is the number of unowned paths.
        for (std::string const& line : package_listing(with_operands({"rpm", "-qf", "--qf", "=%{NAME}\n"}, operands), 255)) {
            if (line.starts_with('=') && answered < asked.size()) packages.try_emplace(asked[answered], line.substr(1));
            if (line.find("/proc/version") != std::string::npos) ++answered;
        }
        return answered == asked.size() ? std::optional(packages) : std::nullopt;
    }

    Words files(std::string const& package) const override {
        Words paths;
        for (RpmFile& file : rpm_files_of({package})) paths.push_back(std::move(file.path));
        return paths;
    }

    // `rpm --verify` would miss the many configuration files that are marked %verify(not md5), and the ghosts.
    Paths changed_files(std::string const& package) const override {
        Paths changed;
        std::map<std::string, std::string> checksums;
        for (RpmFile const& file : rpm_files_of({package})) {
            if (!file.is_ghost) checksums[file.path] = file.checksum;
            if (std::error_code error;
                file.is_ghost && std::filesystem::is_regular_file(std::filesystem::symlink_status(file.path, error)))
                changed.insert(file.path);
        }
        changed.merge(files_with_checksums(checksums, false));
        return changed;
    }

    Paths unchanged_configuration(Paths const& paths) const override {
        std::set<std::string> packages;
        if (auto const found = owners(paths))
            for (auto const& [path, package] : *found) packages.insert(package);
        std::map<std::string, std::string> checksums;
        for (RpmFile const& file : rpm_files_of(packages))
            if (file.is_configuration && !file.is_ghost && paths.contains(file.path)) checksums[file.path] = file.checksum;
        return files_with_checksums(checksums, true);
    }

    Words recommended_by(std::set<std::string> const& packages) const override {
        if (packages.empty()) return {};
        Words names = package_listing(with_operands({"rpm", "-q", "--qf", "[%{RECOMMENDNAME}\n]"}, packages));
        std::ranges::transform(names, names.begin(), without_architecture);
        return names;
    }

    std::string with_version(std::string const& name, std::string const& version) const override { return name + "-" + version; }

    // dnf exits with 1 both after an error and after the answer no.
    std::optional<Transaction> read_simulation(int exit_code, std::string_view output) const override {
        std::size_t const summary = output.find("\nTransaction Summary");
        if (exit_code != 0 && (exit_code != 1 || summary == std::string_view::npos)) return std::nullopt;
        DnfTable table;
        for (std::string_view const line : split_lines(output.substr(0, summary))) table.add_line(line);
        return std::move(table.transaction);
    }
};

}  // namespace

PackageManager const& rpm_and_dnf() {
    static Rpm const manager;
    return manager;
}

}  // namespace clusterd::machine
