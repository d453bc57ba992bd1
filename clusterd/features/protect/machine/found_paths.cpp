#include "clusterd/features/protect/machine/found_paths.hpp"

#include "clusterd/features/protect/machine/homes.hpp"
#include "clusterd/features/protect/machine/host_names.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "config/file_sets.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::applications {
namespace {

constexpr std::size_t most_read_texts = 3000;
constexpr char const* unreadable_reason =
    "only a file that the application can change names it, and the application cannot read it";

// Nobody can log in there, as in /home/vmail.
bool is_home_of_service(std::string const& path) {
    struct stat status{};
    return path.starts_with("/home/") && path == application_root(path) && ::lstat(path.c_str(), &status) == 0 &&
           status.st_uid != 0 && !is_person(status.st_uid);
}

bool is_named_like_settings(std::string const& file) {
    return matches_any(
        {"*.conf", "*.cfg", "*.ini", "*.env", "env", "*.toml", "*.y*ml", "*.properties", "*[Cc]onfig*.*", "*[Ss]ettings*.*"},
        file_name_of(file));
}

// An application in /opt has its settings beside its code, which may name directories too. Its libraries name those of any machine.
bool may_name_paths(std::string const& file, std::string const& top) {
    std::string const below = file.substr(top.size());
    if (std::ranges::count(below, '/') > 3 ||
        matches_any({"*/node_modules/*", "*/vendor/*", "*venv/*", "*/lib/*", "*/test*", "*/doc*", "*example*", "*sample*"}, below))
        return false;
    return is_named_like_settings(file) || matches_any({"*.py", "*.php", "*.js", "*.rb", "*.pl", "*.sh"}, file_name_of(file)) ||
           ::access(file.c_str(), X_OK) == 0;
}

// Root can write anywhere, so the place has to tell what it does write.
bool root_may_write(std::string const& path, PathFacts const& found, bool has_files, Ownership const& ownership) {
    if (!ownership.users.contains(0) ||
        matches_any({"/usr/local/bin/*", "/usr/local/sbin/*", "/usr/local/lib*", "/usr/local/share/*"}, path))
        return false;
    bool const is_roots_code = found.users == std::set<std::uint32_t>{0} && has_files;
    return ownership.has_root_unit || !is_roots_code || lies_within(path, "/var/lib") || lies_within(path, "/var/spool");
}

}  // namespace

// The mount table tells this without touching a server that may hang.
bool is_on_network_filesystem(std::string const& path) {
    static auto const mounts = os::read_mount_table();
    return mounts && std::ranges::any_of(*mounts, [&path](os::MountEntry const& mount) {
               return mount.mount_point != "/" && lies_within(path, mount.mount_point) && os::is_network_filesystem(mount.type);
           });
}

std::string root_of_path(std::string const& path) {
    std::string root = application_root(path);
    if (lies_within(path, "/root"))
        root = "/root";
    else if (!root.starts_with("/home/") || !is_persons_home(root))
        return root;
    for (char const* const shared : {"/.config", "/.local", "/share", "/state"})
        if (lies_within(path, root + shared) && (shared[1] == '.' || root.ends_with("/.local"))) root += shared;
    return path.size() > root.size() ? path.substr(0, path.find('/', root.size() + 1)) : "";
}

std::vector<ServiceAccount> Ownership::authors_of(std::string const& file) const {
    std::vector<ServiceAccount> authors;
    for (std::uint32_t const user : users)
        if (ServiceAccount const account{user, groups}; user != 0 && account.can_change(file)) authors.push_back(account);
    return authors;
}

bool FoundPaths::is_hearsay(std::string const& tree, Clue clue, std::vector<ServiceAccount> const& authors) {
    bool const is_known = paths_.contains(tree) && paths_.at(tree).clue >= clue;
    if (is_known || zone_of(tree) == Zone::log || is_on_network_filesystem(tree)) return false;
    return std::ranges::any_of(authors, [&](ServiceAccount const& author) {
        auto const [entry, is_new] = readable_.try_emplace({author.user, tree});
        if (is_new) entry->second = author.can_read_tree(tree);
        return !entry->second;
    });
}

bool FoundPaths::is_skipped(std::string const& path) const {
    return std::ranges::any_of(skipped_, [&path](std::string const& each) { return lies_within(path, each); });
}

Way FoundPaths::note(std::string const& path, bool is_used, std::string const& stays) {
    Way way = way_to(path, [this](std::string const& each) { return is_skipped(each) || is_on_network_filesystem(each); });
    if (way.end.empty()) return way;
    auto const enter = [&](std::string const& step, std::string const& reason) {
        NamedPath& named = named_.try_emplace(step, NamedPath{.stays = reason}).first->second;
        named.is_used = named.is_used || (is_used && way.is_trusted);
        if (reason.empty()) named.stays.clear();
    };
    for (std::string const& link : way.links) enter(link, stays);
    // A program or a library is public, whoever has made the link to it.
    bool const is_doubtful = !way.is_trusted && zone_of(way.end) == Zone::settings;
    enter(way.end, is_doubtful ? "only a link that is not root's leads there" : stays);
    return way;
}

PathFacts* FoundPaths::add_exactly(std::string const& path, Clue clue) {
    bool const is_remote = is_on_network_filesystem(path);
    Way const way = note(path, clue >= Clue::used);
    std::string const& real = way.end;
    if (real.empty() || (!is_remote && ::access(real.c_str(), F_OK) != 0)) return nullptr;
    if (!way.is_trusted || matches_any({"*/.ssh", "*/.gnupg"}, real)) clue = Clue::suspected;
    PathFacts& found = paths_.try_emplace(real, PathFacts{.clue = clue}).first->second;
    found.clue = std::max(found.clue, clue);
    found.is_remote = is_remote;
    return &found;
}

void FoundPaths::add_future(std::string const& path) {
    if (std::error_code error; !std::filesystem::exists(path, error)) paths_.try_emplace(path, PathFacts{.clue = Clue::configured});
}

std::string const& FoundPaths::package_of_directory(std::string const& directory) {
    auto const [place, is_new] = packages_of_directories_.try_emplace(directory);
    if (is_new) place->second = package_of(directory);
    return place->second;
}

// The first directory on the way that no package has, or else the file. A package in /usr/share is taken whole.
std::string FoundPaths::software_root(std::string const& path, Clue& clue) {
    std::string root = application_root(path);
    if (std::error_code error; root.empty() || !std::filesystem::exists(root, error)) return {};
    if (root.starts_with("/usr/share/") && package_of_directory(root).starts_with(file_name_of(root))) {
        shared_packages_.insert(package_of_directory(root));
        clue = std::max(clue, Clue::used);
        return root;
    }
    if (clue < Clue::used && !root.starts_with("/usr/share/")) return {};
    for (std::size_t end = path.find('/', 5); end != std::string::npos; end = path.find('/', end + 1))
        if (package_of_directory(path.substr(0, end)).empty()) return path.substr(0, end);
    return std::filesystem::is_regular_file(path) || package_of_directory(path).empty() ? path : "";
}

// A file that does not exist yet still shows its directory.
PathFacts* FoundPaths::add(std::string const& path, Clue clue, std::vector<ServiceAccount> authors) {
    auto const is_unseen = [this](std::string const& each) { return is_skipped(each) || is_on_network_filesystem(each); };
    bool const is_readable =
        is_unseen(path) || std::ranges::all_of(authors, [&path](ServiceAccount const& each) { return each.can_read(path); });
    char const* const stays = is_readable ? "" : unreadable_reason;
    Way way = note(path, clue >= Clue::used, stays);
    if (std::filesystem::path const whole = path; way.end.empty() && whole.has_relative_path()) {
        way = way_to(whole.parent_path(), is_unseen);
        if (!way.links.empty()) note(whole.parent_path(), false, stays);
        way.end = way.end.empty() ? path : plain_path(way.end / whole.filename());
    }
    std::string const& real = way.end;
    bool const is_trusted = way.is_trusted;
    for (std::uint32_t const maker : way.makers) authors.push_back({maker});
    if (zone_of(real) == Zone::machine || is_skipped(real)) return nullptr;
    std::string const root =
        narrowed_root(zone_of(real) == Zone::software ? software_root(real, clue) : root_of_path(real), real, protected_);
    if (root.empty() || file_name_of(root) == ".cache") return nullptr;
    if (zone_of(root) == Zone::cache && clue == Clue::written) clue = Clue::used;
    if (is_on_network_filesystem(real) && !is_on_network_filesystem(root)) return nullptr;
    if (clue == Clue::mentioned && authors.empty() && is_home_of_service(root)) clue = Clue::written;
    if (!is_hearsay(root, clue, authors)) return add_exactly(root, is_trusted ? clue : Clue::suspected);
    PathFacts* const found = add_exactly(root, Clue::suspected);
    if (found != nullptr) found->is_hearsay = true;
    return found;
}

void FoundPaths::add_written(std::string const& file) {
    bool const is_byproduct = file.find("/__pycache__") != std::string::npos || zone_of(file) == Zone::software;
    if (is_byproduct && is_scratch(file)) return;
    // A new link changes its directory, and not its target.
    std::error_code error;
    PathFacts* const found = add(std::filesystem::is_symlink(file, error) ? file.substr(0, file.rfind('/')) : file, Clue::written);
    if (found == nullptr) return;
    if (!is_scratch(file)) found->written_file = file;
    // A log beside the files of other programs is no more state than one in /var/log.
    if (zone_of(file) == Zone::state && is_scratch(file) && is_scratch(root_of_path(file))) found->is_local = true;
}

void FoundPaths::add_mentions(std::string_view text, std::vector<ServiceAccount> const& authors, bool is_settings) {
    if (is_settings) databases_.merge(databases_in(text));
    mentions_host_ = mentions_host_ || fixes_host_name(text, own_host_name());
    ports_.merge(local_ports_in(text));
    for (std::string const& path : paths_in(text)) {
        bool const is_setting = zone_of(path) == Zone::settings;
        if (is_setting && !std::ranges::all_of(authors, [&path](ServiceAccount const& each) { return each.can_read(path); })) {
            note(path, false, unreadable_reason);
            continue;
        }
        std::string const& name = *mentioned_.insert(path.starts_with("/var/run/") ? path.substr(4) : path).first;
        // A link can lead to a server's socket, as /run/php/php-fpm.sock does.
        if (std::string const end = name.starts_with("/run/") ? way_to(name, is_on_network_filesystem).end : "";
            end.starts_with("/run/"))
            mentioned_.insert(end);
        if (is_setting)
            add_named_setting(path, authors);
        else if (PathFacts* const found = add(path, Clue::mentioned, authors))
            found->is_mentioned = true;
    }
}

// A directory that no package has is taken whole. Of the others, the application needs only the files that it names.
void FoundPaths::add_named_setting(std::string const& path, std::vector<ServiceAccount> const& authors) {
    Way const way = note(path, false);
    std::string const root = application_root(way.end);
    if (root.empty() || !way.is_trusted) return;
    if (zone_of(root) != Zone::settings) {
        if (zone_of(root) != Zone::software) add(path, Clue::mentioned, authors);
    } else if (std::error_code error; std::filesystem::is_directory(root, error) && package_of_directory(root).empty()) {
        if (!objection_to_path(root)) add(path, Clue::used, authors);
    }
}

// Root has made such a link on purpose. What any other account links to is its own, or only suspected.
void FoundPaths::add_link(std::string const& link) {
    Way const way = note(link, false);
    Zone const zone = zone_of(way.end);
    if (way.end.empty()) return;
    if (zone == Zone::state || zone == Zone::log || zone == Zone::cache)
        add(link, way.is_trusted ? Clue::mentioned : Clue::suspected);
    // Debian serves a web application from /var/lib/NAME, with links to its code.
    if (std::string const code = application_root(way.end);
        way.makers.empty() && code.starts_with("/usr/share/") && lies_within(link, "/var/lib/" + file_name_of(code)))
        add(link, Clue::used);
    if (zone != Zone::settings || !way.makers.empty()) return;
    std::string const root = application_root(way.end);
    bool const is_whole = !root.empty() && !is_mixed_place(root) && !objection_to_path(root) &&
                          (package_of_directory(root).empty() || package_of_directory(root).starts_with(file_name_of(root)));
    if (is_whole) add(link, Clue::used);
}

void FoundPaths::read_texts(Names const& files, Ownership const& ownership) {
    for (std::string const& file : files) {
        if (read_.size() >= most_read_texts || !read_.insert(file).second || machine::is_dormant(file)) continue;
        std::string const text = machine::text_of_file(file);
        if (text.find('\0') != std::string::npos) continue;
        bool const is_settings = zone_of(file) == Zone::settings || is_named_like_settings(file);
        add_mentions(text, ownership.authors_of(file), is_settings);
        if (is_settings) settings_files_.insert(file);
        if (zone_of(file) == Zone::state) add_commands(text);
    }
}

void FoundPaths::examine_one(std::string const& path, PathFacts& found, Ownership const& ownership) {
    Zone const zone = zone_of(path);
    bool const is_local = found.is_local || found.is_remote || (zone == Zone::log && !found.is_data_by_profile()) ||
                          (zone == Zone::cache && found.clue != Clue::written);
    if (is_skipped(path) || (is_local && !found.is_wanted)) return;
    std::set<std::uint32_t> users = ownership.users;
    users.erase(0);
    found.bytes = found.apparent_bytes = 0;
    TreeContents const contents = examine_tree(path, users, found);
    if (root_may_write(path, found, !contents.files.empty(), ownership)) found.is_writable = true;
    Names local = contents.files;
    local.insert(path);
    auto const packages = machine::package_manager().owners(local);
    std::erase_if(local, [&](std::string const& each) {
        return packages && packages->contains(each) && !ownership.changed_files.contains(each);
    });
    found.has_local_files = !local.empty();
    if (found.clue == Clue::suspected) return;
    if (zone == Zone::settings && found.clue >= Clue::used)
        for (Names const* const files : {&contents.files, &contents.aliases}) read_texts(*files, ownership);
    // What the application keeps in /var may come from anybody. A web application has its settings beside its code.
    bool const is_site = lies_within(path, "/var/www");
    std::erase_if(local, [&](std::string const& file) {
        return !may_name_paths(file, path) ||
               (is_site && (!is_named_like_settings(file) || file.find("/upload") != std::string::npos));
    });
    bool const has_code = found.clue >= Clue::used && !lies_within(path, "/var") && !path.starts_with("/usr/local/lib/");
    if (zone == Zone::state && (has_code || is_site)) read_texts(local, ownership);
    for (std::string const& link : contents.links)
        if (!machine::is_dormant(link)) add_link(link);
}

void FoundPaths::divide(std::string const& tree, std::map<std::string, Clue> const& parts, Ownership const& ownership) {
    PathFacts const whole = paths_.at(tree);
    for (auto const& [part, clue] : parts) {
        protected_.push_back(part);
        PathFacts* const found = add_exactly(part, clue);
        if (found == nullptr) continue;
        found->is_mentioned = found->is_mentioned || whole.is_mentioned;
        if (lies_within(whole.written_file, part)) found->written_file = whole.written_file;
    }
    examine(ownership);
    paths_.erase(tree);
}

void FoundPaths::examine(Ownership const& ownership) {
    for (bool has_new = true; has_new;) {
        has_new = false;
        for (auto& [path, found] : paths_) {
            if (!examined_.emplace(path, found.clue).second) continue;
            examine_one(path, found, ownership);
            has_new = true;
        }
    }
}

}  // namespace clusterd::applications
