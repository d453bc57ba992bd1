#include "clusterd/platform/machine/backup_tools.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/values.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <filesystem>
#include <set>
#include <span>

namespace clusterd::backups {
namespace {

using Arguments = std::span<std::string const>;

bool is_listed(std::string_view word, std::string_view list) {
    return !word.empty() && (" " + std::string(list) + " ").find(" " + std::string(word) + " ") != std::string::npos;
}

struct BackupTool {
    std::string_view name, verb;
    std::string_view short_values = {}, long_values = {};  // The options that take the next word.
    bool begins_with_target = false, ends_with_target = false;
};

constexpr std::array backup_tools{
    BackupTool{"restic", "backup", "rpeoH", "--repo --password-file --tag --host --cache-dir --exclude-file"},
    BackupTool{"borg", "create", "eC", "--compression --filter --comment --remote-path --rsh --chunker-params", true},
    BackupTool{"rsync", "", "ef", "--link-dest --log-file --backup-dir --rsync-path --include --filter", false, true},
    BackupTool{"tar", "", "fCgTXI", "--file --directory --listed-incremental"},
    BackupTool{"rclone", "sync copy", "", "--config --log-file", false, true},
    BackupTool{"duplicity", "", "", "--archive-dir --log-file", false, true},
    BackupTool{"rdiff-backup", "", "", "", false, true},
    BackupTool{"proxmox-backup-client", "backup", "", "--repository --include-dev"},
};

// The tools that take their paths from settings, and where those are by default.
constexpr std::array<std::pair<std::string_view, std::string_view>, 4> tools_with_settings{{
    {"borgmatic", "/etc/borgmatic/config.y*ml /etc/borgmatic.d/*.y*ml /root/.config/borgmatic/config.y*ml"},
    {"rsnapshot", "/etc/rsnapshot.conf"},
    {"resticprofile",
     "/etc/resticprofile/profiles.* /usr/local/etc/resticprofile/profiles.* /root/.config/resticprofile/profiles.*"},
    {"autorestic", "/root/.autorestic.yml"},
}};

struct ToolArguments {
    Words operands = {};
    std::multimap<std::string, std::string> options = {};

    Words values(std::string_view names) const {
        Words found;
        for (auto const& [name, value] : options)
            if (is_listed(name, names)) found.push_back(value);
        return found;
    }
    bool has(std::string_view names) const { return !values(names).empty(); }
};

ToolArguments sorted_arguments(BackupTool const& tool, Arguments words) {
    ToolArguments sorted;
    for (std::size_t index = 0; index < words.size(); ++index) {
        std::string const& word = words[index];
        auto const next = [&] { return ++index < words.size() ? words[index] : ""; };
        if (word.starts_with("--")) {
            bool const takes_next = is_listed(word, tool.long_values) || is_listed(word, "--exclude --exclude-from --files-from");
            sorted.options.emplace(word.substr(0, word.find('=')), takes_next ? next() : word.substr(word.find('=') + 1));
        } else if (word.starts_with('-') || (index == 0 && tool.name == "tar")) {
            for (char const letter : word.substr(0, std::min<std::size_t>(word.find('/'), 30)))
                sorted.options.emplace(std::string{'-', letter},
                                       tool.short_values.find(letter) != std::string_view::npos ? next() : "");
        } else {
            sorted.operands.push_back(word);
        }
    }
    return sorted;
}

// YAML, TOML and rsnapshot's format all have a key, and then its values.
BackupRun backup_in_settings(BackupRun run, std::string text) {
    std::ranges::replace_if(
        text, [](char letter) { return std::string_view("[],=\"'\t").find(letter) != std::string_view::npos; }, ' ');
    std::string key;
    for (std::string_view const line : split_lines(text))
        for (std::string const& word : split_blanks(line.substr(0, line.find('#')))) {
            if (is_listed(key, "one_file_system one-file-system one_fs") && is_listed(word, "true True yes 1"))
                run.stays_on_filesystem = true;
            if (word.starts_with('/') && is_listed(key, "source_directories source from backup R")) run.roots.push_back(word);
            if (word.starts_with('/') && is_listed(key, "exclude exclude_patterns")) run.excluded.push_back(word);
            if (word.find_first_of("/-~*") != 0) key = trim_end(word, ":");
        }
    return run;
}

// Before version 1.9, a database's hook implies --one-file-system.
bool dumps_databases(std::string_view settings) {
    return std::ranges::any_of(split_lines(settings), [](std::string_view line) {
        return is_listed(trim(line),
                         "postgresql_databases: mysql_databases: mariadb_databases: mongodb_databases: sqlite_databases:");
    });
}

// Bacula and Bareos stay on one filesystem unless a file set says otherwise. Their keywords ignore case and blanks.
std::vector<BackupRun> backups_in_file_sets(BackupRun const& model, std::string_view settings) {
    std::vector<BackupRun> runs;
    bool is_excluding = false;
    for (std::string_view const whole : split_lines(settings)) {
        std::string_view const line = whole.substr(0, whole.find('#'));
        std::string key;
        for (unsigned char const letter : line.substr(0, line.find('=')))
            if (std::isspace(letter) == 0) key += static_cast<char>(std::tolower(letter));
        std::string value(trim(line.substr(std::min(line.find('='), line.size()))));
        std::erase_if(value, [](char letter) { return letter == '=' || letter == '"' || letter == ';'; });
        value = trim(value);
        if (key == "fileset{" && runs.size() < 100) runs.push_back(model);
        if (key == "include{" || key == "exclude{" || key == "fileset{") is_excluding = key == "exclude{";
        if (runs.empty()) continue;
        if (key == "onefs") runs.back().stays_on_filesystem = !is_listed(value, "no No false");
        if (key == "file" && value.starts_with('/')) (is_excluding ? runs.back().excluded : runs.back().roots).push_back(value);
    }
    return runs;
}

class BackupReader {
public:
    explicit BackupReader(ReadFiles const& read) : read_(read) {}

    void read_script(std::string const& file, std::string_view script, int depth) {
        if (depth > 6 || scripts_left_-- <= 0) return;
        for_each_command(script, variables_, [&](Words const& words) { read_command(file, words, depth + 1); });
    }

    std::vector<BackupRun> runs;

private:
    std::string absolute(std::string const& path) const {
        std::string const plain = (std::filesystem::path(directory_) / path).lexically_normal();
        return plain == "/" ? plain : std::string(trim_end(plain, "/"));
    }

    std::map<std::string, std::string> files(std::string const& pattern) {
        return files_left_-- > 0 ? read_(pattern) : std::map<std::string, std::string>();
    }

    // The tool may follow wrappers such as nice and flock, with their arguments.
    void read_command(std::string const& file, Words const& words, int depth) {
        if (words[0] == "cd" && words.size() > 1) directory_ = absolute(words[1]).substr(0, 4096);
        for (std::size_t index = 0; index < std::min<std::size_t>(words.size(), 20); ++index) {
            std::string const& word = words[index];
            std::string const name = word.substr(word.rfind('/') + 1), before = index > 0 ? words[index - 1] : "";
            Arguments const rest = Arguments(words).subspan(index + 1);
            if (is_listed(name, "echo printf logger ssh test [ [[ which docker podman")) return;
            if (read_tool(file, name, rest)) return;
            if (is_listed(before, "-c -ec -lc") && word.find(' ') != std::string::npos)
                read_script(file, word, depth);
            else if (word.find('/') != std::string::npos)
                follow(absolute(word), is_listed(before.substr(before.rfind('/') + 1), ". source sh bash"), depth);
            else if (index == 0 && depth == 1)
                follow("/usr/local/*bin/" + word, false, depth);
        }
    }

    void follow(std::string const& pattern, bool is_script, int depth) {
        if (!followed_.insert(pattern).second) return;
        for (auto const& [path, text] : files(pattern))
            if (is_script || (text.starts_with("#!") && text.find("sh") < text.find('\n'))) read_script(path, text, depth);
    }

    BackupRun run_of(std::string const& tool, std::string const& file, std::string_view settings) {
        bool const is_bound =
            tool == "borgmatic" && dumps_databases(settings) &&
            std::ranges::any_of(
                std::array{"/usr/lib", "/usr/local/lib", "/root/.local/*/venvs/borgmatic/lib",
                           "/root/.local/share/*/venvs/borgmatic/lib"},
                [this](char const* place) {
                    return !files(place + std::string("/python3*/*-packages/borgmatic-1.[0-8].*-info/entry_points.txt")).empty();
                });
        return {.tool = tool, .file = file, .stays_on_filesystem = is_bound};
    }

    bool read_tool(std::string const& file, std::string const& name, Arguments words) {
        if (name == "bacula-dir" || name == "bareos-dir") {
            std::string const tool = name.substr(0, name.find('-'));
            for (auto const& [path, text] : files(tool == "bacula" ? bacula_settings : bareos_file_sets))
                for (BackupRun& run : backups_in_file_sets({.tool = tool, .file = path, .stays_on_filesystem = true}, text))
                    add(std::move(run));
            return true;
        }
        for (auto const& [tool, usual] : tools_with_settings) {
            if (tool != name) continue;
            Words const given = sorted_arguments({tool, "", "c", "--config"}, words).values("-c --config");
            for (std::string const& pattern : given.empty() ? split_blanks(usual) : given)
                for (auto const& [path, text] : files(absolute(pattern))) add(backup_in_settings(run_of(name, path, text), text));
            return true;
        }
        auto const* const tool = std::ranges::find(backup_tools, name, &BackupTool::name);
        if (tool != backup_tools.end()) read_arguments(file, *tool, sorted_arguments(*tool, words));
        return tool != backup_tools.end();
    }

    void read_arguments(std::string const& file, BackupTool const& tool, ToolArguments const& given) {
        BackupRun run{std::string(tool.name), file, given.operands, given.values("--exclude -e"),
                      given.has("-x --one-file-system --exclude-other-filesystems")};
        Words& roots = run.roots;
        if (tool.name == "tar" && !given.has("-c --create")) return;
        if (!tool.verb.empty()) {
            auto const verb = std::ranges::find_if(roots, [&tool](std::string const& word) { return is_listed(word, tool.verb); });
            if (verb == roots.end()) return;
            roots.erase(roots.begin(), verb + 1);
        }
        if (tool.begins_with_target && !roots.empty()) roots.erase(roots.begin());
        if (tool.ends_with_target && !roots.empty()) roots.pop_back();
        add_lines_of(given.values("--files-from -T"), roots);
        add_lines_of(given.values("--exclude-from --exclude-file -X"), run.excluded);
        if (tool.name == "proxmox-backup-client") {
            run.stays_on_filesystem = !given.has("--all-file-systems");
            for (std::string& root : roots) root.erase(0, root.find(':') + 1);
            std::ranges::copy(given.values("--include-dev"), std::back_inserter(roots));
        }
        if (Words const places = given.values("-C --directory"); tool.name == "tar" && !places.empty())
            for (std::string& root : roots) root = std::filesystem::path(places.back().substr(0, 256)) / root;
        add(std::move(run));
    }

    void add_lines_of(Words const& lists, Words& paths) {
        for (std::string const& list : lists)
            for (auto const& each : list.empty() ? decltype(files(list))() : files(absolute(list)))
                for (std::string_view const line : split_lines(each.second))
                    if (line.starts_with('/')) paths.emplace_back(trim(line));
    }

    void add(BackupRun run) {
        run.roots.resize(std::min<std::size_t>(run.roots.size(), 1000));
        for (std::string& root : run.roots) root = absolute(root);
        for (std::string& path : run.excluded) path = std::string(trim_end(path, "/*"));
        std::erase_if(run.excluded, [](std::string const& path) { return !path.starts_with('/'); });
        if (runs.size() < 100) runs.push_back(std::move(run));
    }

    ReadFiles const& read_;
    Variables variables_{{"HOME", "/root"}};
    std::string directory_ = "/root";
    std::set<std::string> followed_;
    int files_left_ = 200, scripts_left_ = 500;
};

}  // namespace

std::vector<BackupRun> backups_in(std::string const& file, std::string_view script, ReadFiles const& read) {
    BackupReader reader(read);
    reader.read_script(file, script, 0);
    return std::move(reader.runs);
}

}  // namespace clusterd::backups
