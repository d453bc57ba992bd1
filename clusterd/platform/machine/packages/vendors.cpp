#include "clusterd/platform/machine/packages/vendors.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/packages/managers.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace clusterd::machine {
namespace {

using Words = PackageManager::Words;

Result<std::string> ask_apt(Words action, Words const& operands, Duration timeout = std::chrono::minutes(5)) {
    os::ProgramResult result = os::run_program(dpkg_and_apt().script_command(std::move(action), operands), {.timeout = timeout});
    if (!result.failure.empty()) return Error{result.failure};
    return std::move(result.out);
}

Words names_in_relations(std::string_view text) {
    Words names;
    for (std::string const& relation : words_between(text, ",|"))
        if (Words const words = words_between(relation, " :("); !words.empty()) names.push_back(words.front());
    return names;
}

// A line has the name, the version, the maintainer, and perhaps the dependencies and the provided names, between tabs.
std::vector<PackageVersion> versions_in(std::string_view listing) {
    std::vector<PackageVersion> versions;
    for (std::string_view const line : split_lines(listing)) {
        Words fields = words_between(line, "\t");
        if (fields.size() < 2) continue;
        fields.resize(5);
        PackageVersion package{fields[0], fields[1], std::string(trim(fields[2])), names_in_relations(fields[3])};
        for (std::string const& relation : words_between(fields[3], ",")) package.relations.push_back(names_in_relations(relation));
        package.provides = names_in_relations(fields[4]);
        versions.push_back(std::move(package));
    }
    return versions;
}

// It includes a user's name and password.
std::string host_of_repository(std::string const& address) {
    Words const parts = words_between(address, "/");
    return parts.size() < 2 ? address : parts[1];
}

std::string apt_logins() {
    std::string text = text_of_file("/etc/apt/auth.conf");
    for (std::string const& path : paths_matching("/etc/apt/auth.conf.d/*")) text += "\n" + text_of_file(path);
    return text;
}

// A pin names a repository by its host, or by the origin in its Release file.
void add_pins_of(VendorRepository& repository, std::string const& origin) {
    std::string const host = host_of_repository(repository.address);
    for (std::string const& path : paths_matching("/etc/apt/preferences.d/*"))
        if (std::string const text = text_of_file(path);
            text.find(host.substr(0, host.find(':'))) != std::string::npos || text.find("o=" + origin) != std::string::npos)
            repository.companions.push_back(path);
}

}  // namespace

PackageFolder::PackageFolder() {
    if (::mkdtemp(path_.data()) == nullptr) failure_ = "/var/tmp cannot be written: " + errno_text();
}

PackageFolder::~PackageFolder() {
    if (std::error_code ignored; failure_.empty()) std::filesystem::remove_all(path_, ignored);
}

Result<std::string> PackageFolder::path() const {
    if (!failure_.empty()) return Error{failure_};
    return path_;
}

Result<std::map<std::string, PackageVersion>> installed_versions() {
    auto const listing = os::output_of(
        {"dpkg-query", "-W", "-f", "${Package}\t${Version}\t ${Maintainer}\t${Pre-Depends},${Depends}\t${Provides}\n"},
        os::system_query);
    if (!listing) return listing.failure();
    auto const present = dpkg_and_apt().installed();
    std::map<std::string, PackageVersion> packages;
    for (PackageVersion const& each : versions_in(*listing))
        if (present.contains(each.name)) packages[each.name] = each;
    return packages;
}

Result<std::vector<PackageVersion>> offered_versions(Words const& names, std::string const& lists) {
    auto const listing = ask_apt({"offers", lists}, names);
    if (!listing) return listing.failure();
    return versions_in(*listing);
}

Result<std::string> record_of_package(std::string const& name) {
    return ask_apt({"record"}, {name});
}

Result<Done> pack_packages(std::string const& directory, Words const& packages) {
    auto const packed = ask_apt({"pack", directory}, packages, std::chrono::hours(2));
    if (!packed) return packed.failure();
    return Done{};
}

Result<Words> repository_addresses() {
    auto const listing = ask_apt({"sources"}, {});
    if (!listing) return listing.failure();
    return words_between(*listing, "\n");
}

Result<std::vector<VendorRepository>> repositories_of(Words const& names) {
    std::vector<VendorRepository> repositories;
    if (names.empty()) return repositories;
    auto const listing = ask_apt({"origins"}, names);
    if (!listing) return listing.failure();
    for (std::string_view const line : split_lines(*listing)) {
        Words const fields = words_between(line, "\t");
        if (fields.size() < 4) continue;
        if (std::ranges::count(repositories, fields[1], &VendorRepository::file) == 0) {
            VendorRepository& added = repositories.emplace_back(VendorRepository{fields[1], fields[2]});
            read_repository(added, text_of_file(added.file), apt_logins());
            add_pins_of(added, fields[3]);
        }
        std::ranges::find(repositories, fields[1], &VendorRepository::file)->packages.insert(fields[0]);
    }
    std::ranges::sort(repositories, {}, &VendorRepository::file);
    return repositories;
}

void read_repository(VendorRepository& repository, std::string_view text, std::string_view logins) {
    std::set<std::string> addresses, keys;
    bool needs_login = false, is_remote = true;
    for (std::string_view const line : split_lines(text.substr(0, longest_text))) {
        // A comment would be copied too.
        for (std::string const& word : words_between(line, " \t"))
            if (word.find("://") != std::string::npos && word.find_first_of("@?") != std::string::npos) needs_login = true;
        for (std::string const& word : words_between(line.substr(0, line.find('#')), " \t\r[],=\"")) {
            if (word.starts_with("/etc/") || word.starts_with("/usr/") || word.starts_with("/var/")) keys.insert(word);
            if (word.find(":/") == std::string::npos) continue;
            addresses.insert(word);
            is_remote = is_remote && (word.starts_with("http://") || word.starts_with("https://"));
            needs_login = needs_login || logins.find(host_of_repository(word)) != std::string_view::npos;
        }
    }
    repository.addresses.assign(addresses.begin(), addresses.end());
    repository.companions.assign(keys.begin(), keys.end());
    if (needs_login)
        repository.obstacle = "it needs a login, which is not copied";
    else if (!repository.file.starts_with("/etc/apt/sources.list.d/"))
        repository.obstacle = "it has no file of its own in /etc/apt/sources.list.d";
    else if (!is_remote)
        repository.obstacle = "it is not on a web server";
    else if (keys.empty() && text.find("BEGIN PGP PUBLIC KEY") == std::string_view::npos)
        repository.obstacle = "it does not name its key with signed-by";
}

}  // namespace clusterd::machine
