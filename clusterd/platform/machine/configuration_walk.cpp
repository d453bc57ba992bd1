#include "clusterd/platform/machine/configuration_walk.hpp"

#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>

namespace clusterd::machine {
namespace {

namespace fs = std::filesystem;

bool belongs_to_the_system(std::string const& path) {
    static constexpr std::array places{"/run",
                                       "/var/run",
                                       "/proc",
                                       "/sys",
                                       "/dev",
                                       "/var/log",
                                       "/var/cache",
                                       "/etc/clusterd",
                                       "/etc/systemd",
                                       "/etc/init.d",
                                       "/etc/ssh",
                                       "/etc/drbd.d",
                                       "/etc/hosts",
                                       "/etc/resolv.conf",
                                       "/etc/mailname",
                                       "/etc/passwd",
                                       "/etc/group",
                                       "/etc/shadow",
                                       "/etc/krb5.keytab",
                                       "/etc/environment",
                                       "/etc/default/locale",
                                       "/etc/ssl/certs/ca-certificates.crt",
                                       "/etc/pki/tls/certs/ca-bundle.crt",
                                       "/etc/pki/ca-trust"};
    if (std::ranges::any_of(places, [&](char const* place) { return lies_within(path, place) || lies_within(place, path); }))
        return true;
    return std::ranges::count(path, '/') < 2 || (path.starts_with("/etc/") && objection_to_path(path));
}

bool is_backup(fs::path const& path) {
    static std::set<std::string> const extensions{".bak", ".old", ".orig", ".save",   ".backup",
                                                  ".swp", ".swo", ".tmp",  ".rpmnew", ".rpmsave"};
    std::string const extension = path.extension();
    return path.string().ends_with('~') || path.filename() == ".git" || extensions.contains(extension) ||
           extension.starts_with(".dpkg-") || extension.starts_with(".ucf-");
}

class Walker {
public:
    Walker(Footprint const& footprint, std::vector<std::string> const& mounts) : footprint_(footprint), mounts_(mounts) {
        for (ProfileSite const& site : known_sites()) root_directives_.push_back(site.directive);
    }

    ConfigurationWalk run() {
        for (std::string const& path : footprint_.configuration) visit(path, Origin::usual, true);
        for (std::string const& path : footprint_.named) visit(plain_path(path), Origin::essential, true);
        for (; !references_.empty(); references_.pop_front()) {
            Origin const origin = references_.front().essential ? Origin::essential : Origin::mentioned;
            std::string const path = plain_path(references_.front().path);
            if (path.find('*') == std::string::npos)
                visit(path, origin, true);
            else if (origin == Origin::essential && !is_left_out(path))
                for (std::string const& match : paths_matching(path)) visit(match, Origin::usual, true);
        }
        return std::move(found_);
    }

private:
    // A link to a group's filesystem leads nowhere on the standby, so links are read instead of being followed.
    bool moves_with_a_group(fs::path const& path, int links = 0) const {
        if (std::ranges::any_of(mounts_, [&](std::string const& mount) { return lies_within(path.string(), mount); })) return true;
        fs::path start;
        for (fs::path const& part : path) {
            std::error_code error;
            fs::path const target = fs::read_symlink(start /= part, error);
            if (!error && links < 8)
                return moves_with_a_group(plain_path(start.parent_path() / target / path.lexically_relative(start)), links + 1);
        }
        return false;
    }

    bool is_left_out(std::string const& path) const {
        return footprint_.local.contains(path) || belongs_to_the_system(path) || moves_with_a_group(path);
    }

    void visit(std::string const& path, Origin origin, bool is_root) {
        auto const known = found_.files.find(path);
        if ((known != found_.files.end() && known->second.origin <= origin) || is_left_out(path)) return;
        if (found_.files.size() >= most_files) {
            found_.is_complete = false;
            return;
        }
        std::error_code error;
        bool const is_directory = fs::is_directory(path, error);
        if (is_directory && (origin == Origin::mentioned || comes_from_a_package(path))) return;
        found_.stamps[path] = stamp_of(path);
        found_.files[path] = {origin, is_root, is_directory};
        fs::path const target = fs::read_symlink(path, error);
        if (!error && !is_dormant(path)) follow_link(path, origin != Origin::mentioned);
        if (!is_directory && origin != Origin::mentioned && !is_dormant(path)) read(path);
        if (!is_directory || !target.empty()) return;
        for (fs::path const& entry : unit_files::entries_of_directory(path))
            if (!is_backup(entry) || path.ends_with("-enabled")) visit(entry, origin, false);
    }

    // A link in conf-available leads to another application's settings, which count only if a link enables it.
    void follow_link(fs::path const& link, bool is_essential, int links = 0) {
        std::error_code error;
        std::string const target = plain_path(link.parent_path() / fs::read_symlink(link, error));
        if (error) return;
        references_.push_back({target, is_essential});
        if (is_dormant(target) && links < 8) follow_link(target, is_essential, links + 1);
    }

    void read(std::string const& path) {
        std::string const text = text_of_file(path);
        if (text.find('\0') != std::string::npos) return;
        for (std::string const& root : document_roots(text, root_directives_))
            if (!is_left_out(plain_path(root))) found_.document_roots.insert(plain_path(root));
        auto const lines = effective_lines(path, text);
        for (Reference& reference : references_in(lines)) references_.push_back(std::move(reference));
        for (std::string const& line : lines)
            if (auto const words = words_between(line, " \t=;"); words.size() == 2 && (words[0] == "user" || words[0] == "User"))
                found_.users.insert(words[1]);
    }

    Footprint const& footprint_;
    std::vector<std::string> const& mounts_;
    std::vector<std::string> root_directives_;
    std::deque<Reference> references_;
    ConfigurationWalk found_;
};

}  // namespace

ConfigurationWalk walk_configuration(Footprint const& footprint, std::vector<std::string> const& mounts) {
    return Walker(footprint, mounts).run();
}

bool is_dormant(std::string const& path) {
    return path.find("-available/") != std::string::npos || path.ends_with(".db") || path.ends_with("/snakeoil.conf");
}

bool is_snakeoil(std::string const& path) {
    return path.find("/ssl-cert-snakeoil.") != std::string::npos;
}

bool samba_includes(std::string const& configuration, std::string const& wanted) {
    constexpr std::size_t most_samba_files = 50;
    std::vector<std::string> files{configuration};
    for (std::size_t i = 0; i < files.size() && i < most_samba_files; ++i)
        for (std::string const& file : included_paths(text_of_file(files[i]))) {
            std::error_code error;
            if (plain_path(file) == wanted || std::filesystem::weakly_canonical(file, error) == wanted) return true;
            files.push_back(file);
        }
    return false;
}

bool comes_from_a_package(std::string const& path) {
    return path.starts_with("/lib/") || (path.starts_with("/usr/") && !path.starts_with("/usr/local/"));
}

}  // namespace clusterd::machine
