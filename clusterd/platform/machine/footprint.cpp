#include "clusterd/platform/machine/footprint.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/databases/redis_configuration.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/service/description.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/attributes.hpp"
#include "config/file_sets.hpp"
#include "config/text/words.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace clusterd::machine {
namespace {

using Words = std::vector<std::string>;

void add_program(Footprint& found, std::string const& name) {
    std::string const path = program_path(name);
    if (!path.empty()) found.programs.insert(path);
}

void add_arguments(Footprint& found, Words const& words) {
    static std::set<std::string> const extensions{".conf", ".cfg", ".cnf", ".ini", ".toml",
                                                  ".yaml", ".yml", ".pem", ".crt", ".key"};
    for (std::size_t index = 1; index < words.size(); ++index) {
        std::string const path = words[index].substr(words[index].find('=') + 1);
        if (path.starts_with(extensions.contains(std::filesystem::path(path).extension()) ? "/" : "/etc/"))
            found.named.insert(path);
    }
}

// In `sh -c 'nginx -c FILE'`, the first option is not the server's.
bool runs_shell_code(std::string const& program) {
    static std::set<std::string> const names{"sh", "bash", "dash"};
    return names.contains(std::filesystem::path(program).filename());
}

// The test has to read the same files as the service's command.
void add_profile(Footprint& found, ServiceDescription const& service) {
    Profile const& profile = service.profile;
    Words const& command = service.command;
    found.is_known = found.is_known || !profile.configuration.empty();
    found.profiles.insert(profile.sources.begin(), profile.sources.end());
    found.configuration.insert(service.configuration.begin(), service.configuration.end());
    for (std::string& path : expand_paths(profile.local)) found.local.insert(std::move(path));
    ProfileTest const known = installed_test(profile);
    auto parsed = split_words(known.command);
    if (!parsed || parsed->empty()) return;
    Words& test = *parsed;
    Words files;
    for (std::size_t index = 1; index + 1 < command.size(); ++index)
        if (command[index] == known.file_option && !runs_shell_code(command[index - 1]))
            files.insert(files.end(), {command[index], command[index + 1]});
    add_program(found, test[0]);
    if (!files.empty()) test.erase(std::ranges::find(test, known.file_option), test.end());
    test.insert(test.end(), files.begin(), files.end());
    found.validate = join_words(test);
    found.validation_needs_root = known.needs_root;
}

void add_profile_of_program(Footprint& found, std::string const& program, Words const& command = {}) {
    add_profile(found, describe_service({.program = program, .command = command}, {.configuration = true}));
}

void add_unit(Footprint& found, std::string const& unit) {
    ServiceDescription const service = describe_service({.unit = unit}, {.command = true, .drop_ins = true, .configuration = true});
    if (!service.is_complete) {
        found.is_complete = false;
        return;
    }
    found.units.insert(unit);
    found.unit_files.insert(service.unit_files.begin(), service.unit_files.end());
    // A drop-in that systemd has not loaded yet takes effect with the next reload.
    found.unit_files.insert(service.drop_ins.begin(), service.drop_ins.end());
    if (service.property("DynamicUser") != "yes") found.users.insert(service.property("User"));
    found.reloads = service.property("CanReload") == "yes";
    found.named.insert(service.environment_files.begin(), service.environment_files.end());
    if (!service.command.empty()) add_program(found, service.command[0]);
    add_arguments(found, service.command);
    add_profile(found, service);
}

// A program such as pgbackrest has a configuration of its own, which the next primary needs too.
void add_archiver(Footprint& found, std::string const& settings_file) {
    for (std::string const& line : effective_lines("", text_of_file(settings_file))) {
        Words const words = words_between(line, " \t='");
        if (words.size() < 2 || words[0] != "archive_command" || words[1].starts_with('#')) continue;
        std::string const program = std::filesystem::path(words[1]).filename();
        // A wrapper may hide the real archiver.
        for (std::string const& name : {program, std::string("pgbackrest")})
            found.named.insert({"/etc/" + name, "/etc/" + name + ".conf"});
    }
}

std::string postgres_programs(std::string const& version) {
    auto const directories = layouts::postgres_program_directories(version);
    for (std::string const& directory : {directories[0], directories[1], std::string("/usr/bin")})
        if (!paths_matching(directory + "/postgres").empty()) return directory;
    return directories[0];
}

void add_postgres(Footprint& found, Attributes const& attributes) {
    std::string const cluster = attributes.text("cluster");
    auto const debian = layouts::DebianCluster::named(cluster);
    std::string const directory = debian.configuration();
    std::string data = attributes.text("data", debian.usual_data());
    for (std::string const& line : effective_lines("", text_of_file(directory + "/postgresql.conf")))
        if (Words const words = words_between(line, " \t='"); words.size() > 1 && words[0] == "data_directory") data = words[1];
    std::string version(trim(text_of_file(data + "/PG_VERSION")));
    // A replica has no files in its data directory before the first base backup.
    if (!version.empty()) found.named.insert(data + "/postgresql.auto.conf");
    if (!version.empty() && cluster.empty())
        found.named.insert({data + "/postgresql.conf", data + "/pg_hba.conf", data + "/pg_ident.conf"});
    add_archiver(found, data + "/postgresql.auto.conf");
    add_archiver(found, (cluster.empty() ? data : directory) + "/postgresql.conf");
    for (std::string const& file : paths_matching(directory + "/conf.d/*.conf")) add_archiver(found, file);
    if (!cluster.empty()) version = debian.version;
    found.is_complete = !version.empty();
    std::string const program = attributes.text("programs", postgres_programs(version)) + "/postgres";
    add_program(found, program);
    found.extensions = "postgresql-" + version + "-";
    found.reloads = true;
    if (cluster.empty()) return;
    found.configuration.insert(directory);
    found.local.insert(directory + "/start.conf");
    // -C as the first option also works for root.
    found.validate = join_words({program, "-C", "port", "-D", directory});
}

void add_share(Footprint& found, Attributes const& attributes) {
    if (attributes.text("protocol") == "smb") {
        add_program(found, "smbd");
        add_profile_of_program(found, "smbd");
        if (!lies_within(samba_configuration(), "/etc/samba")) found.configuration = {samba_configuration()};
        return;
    }
    bool const kernel = attributes.text("server") == "kernel";
    add_program(found, kernel ? "exportfs" : "ganesha.nfsd");
    found.configuration = {kernel ? "/etc/nfs.conf" : "/etc/ganesha", "/etc/idmapd.conf"};
}

void add_commands(Footprint& found, Attributes const& attributes) {
    for (char const* const name : {"command", "start", "stop", "status"}) {
        auto const words = split_words(attributes.text(name));
        if (!words || words->empty()) continue;
        add_program(found, words->front());
        add_arguments(found, *words);
        if (found.named.empty()) add_profile_of_program(found, words->front(), *words);
    }
}

void add_default_configuration(Footprint& found, std::string const& type, Attributes const& attributes) {
    if (type == "mariadb") {
        found.configuration = {layouts::mariadb_configuration.begin(), layouts::mariadb_configuration.end()};
        found.local = {layouts::mariadb_maintenance_login};
        found.extensions = "mariadb-plugin-";
    }
    if (type == "print-queue") add_profile_of_program(found, "cupsd");
    if (type != "redis") return;
    for (RedisConfiguration const& each : installed_redis_configurations())
        if (found.named.empty() && each.value("dir") == attributes.text("data")) found.named.insert(each.path);
}

// Such as /etc/powerdns/pdns.conf, whose directory belongs to the package pdns-server.
bool is_main_file(std::string const& path, std::string const& directory, std::string const& unit) {
    std::string const folder = "/etc/" + directory;
    if (path != folder + "/" + unit + ".conf") return false;
    auto const owners = package_manager().owners({folder});
    return owners && owners->contains(folder) && owners->at(folder).starts_with(unit);
}

}  // namespace

std::string samba_configuration() {
    char const* const for_tests = std::getenv("CLUSTERD_SMB_CONF");
    return for_tests != nullptr ? for_tests : "/etc/samba/smb.conf";
}

Footprint footprint_of(ResourceSpec const& resource) {
    static std::map<std::string, std::string> const tools{{"mariadb", "mariadbd"}, {"mirror", "drbdadm"}, {"lvm", "lvm"},
                                                          {"luks", "cryptsetup"},  {"zfs", "zpool"},      {"vm", "libvirtd"}};
    Attributes const attributes(resource.attributes);
    std::string const& type = resource.type;
    Footprint found;
    if (type == "service") {
        std::string const unit = attributes.text("unit");
        if (!unit.ends_with(".service")) add_unit(found, unit.substr(0, unit.rfind('.')) + ".service");
        add_unit(found, unit);
    }
    if (type == "postgres") add_postgres(found, attributes);
    if (type == "file-share") add_share(found, attributes);
    if (type == "process" || type == "script") add_commands(found, attributes);
    if (type == "filesystem") add_program(found, "fsck." + attributes.text("type"));
    if (Words const agent = words_between(attributes.text("agent"), ":"); type == "ocf" && agent.size() > 1)
        add_program(found, "/usr/lib/ocf/resource.d/" + agent[agent.size() - 2] + "/" + agent.back());
    add_program(found, tools.contains(type) ? tools.at(type) : attributes.text("program", attributes.text("engine")));
    if (attributes.text("config").empty()) add_default_configuration(found, type, attributes);
    found.named.insert({attributes.text("config"), attributes.text("ppd")});
    found.named.erase("");
    found.users.insert(attributes.text("user"));
    found.users.erase("");
    return found;
}

void add_packaged_configuration(Footprint& footprint, std::map<std::string, std::string> const& packages) {
    if (footprint.is_known) return;
    for (std::string const& file : footprint.unit_files) {
        // The package's configuration would also include that of a template's other instances.
        if (!file.ends_with(".service") || file.ends_with("@.service")) continue;
        std::string const unit = std::filesystem::path(file).stem();
        footprint.configuration.insert({"/etc/" + unit, "/etc/" + unit + ".conf"});
        auto const package = packages.find(file);
        if (package == packages.end()) continue;
        // A package also puts files into other programs' directories, such as /etc/logrotate.d.
        for (std::string const& path : package_manager().configuration(package->second)) {
            std::string const entry = path.substr(5, path.find('/', 5) - 5);
            std::string const stem = entry.substr(0, entry.find('.'));
            if (!stem.empty() && (unit.starts_with(stem) || package->second.starts_with(stem) || is_main_file(path, stem, unit)))
                footprint.configuration.insert("/etc/" + entry);
        }
    }
}

}  // namespace clusterd::machine
