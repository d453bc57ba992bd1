#include "clusterd/platform/machine/proposal.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/machine/writers.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::machine {
namespace {

constexpr std::size_t most_proposed_sets = 16;

bool is_database_type(std::string const& type) {
    return type == "postgres" || type == "mariadb" || type == "redis";
}

bool lacks_samba_include() {
    return ::access(samba_configuration().c_str(), F_OK) == 0 && !samba_includes(samba_configuration(), "/run/samba/clusterd.conf");
}

std::set<std::string> paths_to_copy(ConfigurationWalk const& walk, std::vector<std::string>& notes) {
    std::set<std::string> paths;
    for (auto const& [path, file] : walk.files) {
        std::error_code error;
        if (!file.is_root || file.origin == Origin::mentioned || path.ends_with("/postgresql.auto.conf")) continue;
        std::string const real = std::filesystem::canonical(path, error);
        if (error || comes_from_a_package(real) || objection_to_path(real)) continue;
        if (is_snakeoil(real) && real.ends_with(".pem"))
            notes.push_back(real + " is each machine's own test certificate, so it is not copied.");
        // A renewal adds files to archive/ and changes the links in live/, and the next owner needs the account to renew.
        if (!is_snakeoil(real)) paths.insert(lies_within(real, "/etc/letsencrypt") ? "/etc/letsencrypt" : real);
    }
    return paths;
}

// A test runs as root only for a set that root alone can write. PostgreSQL's test must not run as root, and reads no certificate.
// A profile says whether its test also works as the one other user who can write to the set.
bool can_be_tested(std::string const& path, std::string const& type, Footprint const& footprint) {
    if (type == "postgres") return lies_within(path, layouts::DebianCluster::configurations);
    std::vector<std::string> read(footprint.configuration.begin(), footprint.configuration.end());
    read.push_back(path);
    auto const writers = find_other_writers(read);
    return !writers || (writers->only_user && !footprint.validation_needs_root);
}

std::vector<ProposedSet> find_sets(ProposalOrder const& order, std::vector<std::string>& notes) {
    ResourceSpec resource;
    resource.type = order.type;
    resource.attributes = {{"unit", order.subject}, {"cluster", order.subject}, {"protocol", "smb"}};
    if (order.type == "redis") resource.attributes = {{"config", order.subject}};
    Footprint footprint = footprint_of(resource);
    if (!footprint.is_known)
        if (auto const packages = package_manager().owners(footprint.unit_files)) add_packaged_configuration(footprint, *packages);
    ConfigurationWalk const walk = walk_configuration(footprint, order.mounts);
    footprint.local.insert({"/etc/letsencrypt/.certbot.lock", "/etc/ssl/private/ssl-cert-snakeoil.key"});
    std::vector<ProposedSet> sets;
    for (std::string const& path : paths_to_copy(walk, notes)) {
        if (std::ranges::any_of(sets, [&](ProposedSet const& set) { return lies_within(path, set.path); })) continue;
        sets.push_back({.path = path,
                        .validate = can_be_tested(path, order.type, footprint) ? footprint.validate : "",
                        .reloads = footprint.reloads || is_database_type(order.type)});
        for (std::string const& local : footprint.local)
            if (local.starts_with(path + "/")) sets.back().excluded.push_back(local.substr(path.size() + 1));
    }
    std::stable_partition(sets.begin(), sets.end(),
                          [&](ProposedSet const& set) { return footprint.configuration.contains(set.path); });
    if (sets.size() > most_proposed_sets) {
        notes.push_back(fmt::format("{} more files, such as {}, are not copied. Add a <files> element for their directory.",
                                    sets.size() - most_proposed_sets, sets.back().path));
        sets.resize(most_proposed_sets);
    }
    return sets;
}

Result<std::string> content_or_target(std::string const& path, struct stat const& status) {
    std::error_code error;
    if (S_ISLNK(status.st_mode)) return std::filesystem::read_symlink(path, error).string();
    return os::read_file(path, 256U << 20U);
}

std::string digest_with_mode(std::string const& content, struct stat const& status) {
    return digest_of(std::to_string(status.st_mode) + " " + content);
}

void list_files(ProposedSet const& set, std::string const& path, std::vector<std::string> const& addresses,
                std::vector<ListedFile>& files) {
    struct stat status{};
    auto const is_it = [&](std::string const& name) { return path == set.path + "/" + name; };
    if (files.size() > most_files || std::ranges::any_of(set.excluded, is_it) || ::lstat(path.c_str(), &status) != 0) return;
    if (S_ISDIR(status.st_mode)) {
        for (auto const& entry : unit_files::entries_of_directory(path)) list_files(set, entry, addresses, files);
        return;
    }
    auto const read = content_or_target(path, status);
    if (!read) return;
    auto const has_address = [&](std::string const& line) { return without_words(line, addresses) != line; };
    files.push_back({path, digest_with_mode(*read, status),
                     std::ranges::any_of(effective_lines(path, std::string_view(*read).substr(0, longest_text)), has_address)});
}

}  // namespace

Proposal propose_files(ProposalOrder const& order) {
    Proposal proposal;
    proposal.lacks_samba_include = order.type == "file-share" && lacks_samba_include();
    // clusterd decides where a database listens, and the replica needs the other settings of such a file.
    auto const addresses = is_database_type(order.type) ? std::vector<std::string>() : own_addresses();
    for (ProposedSet const& set : order.sets.empty() ? find_sets(order, proposal.notes) : order.sets) {
        std::size_t const before = proposal.files.size();
        list_files(set, set.path, addresses, proposal.files);
        if (proposal.files.size() <= most_files) {
            proposal.sets.push_back(set);
            continue;
        }
        proposal.files.resize(before);
        proposal.notes.push_back(
            set.path + " has too many files to preview, so it is not copied. Add its <files> element with 'clusterctl edit'.");
    }
    return proposal;
}

std::string listed_digest(std::string const& path) {
    struct stat status{};
    if (::lstat(path.c_str(), &status) != 0) return {};
    auto const read = content_or_target(path, status);
    return digest_with_mode(read ? *read : fmt::format("{} {}", status.st_size, status.st_mtime), status);
}

Result<Done> include_cluster_shares() {
    if (!lacks_samba_include()) return Done{};
    std::string const path = samba_configuration();
    UniqueFd const file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
    if (file && os::write_all(file.get(), fmt::format("\n# The shares of clusterd.\n[global]\n   {}\n", samba_include_line)) &&
        ::fsync(file.get()) == 0)
        return Done{};
    return Error{
        fmt::format("cannot write {}: {}. Add the line \"{}\" to its section [global]", path, errno_text(), samba_include_line)};
}

}  // namespace clusterd::machine
