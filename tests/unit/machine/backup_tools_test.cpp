#include "clusterd/platform/machine/backup_tools.hpp"

#include <fnmatch.h>
#include <gtest/gtest.h>

namespace clusterd::backups {
namespace {

using FileTexts = std::map<std::string, std::string>;

std::string summary_of(std::string const& script, FileTexts const& files = {}) {
    auto const read = [&files](std::string const& pattern) {
        FileTexts found = files;
        std::erase_if(found, [&pattern](auto const& each) { return ::fnmatch(pattern.c_str(), each.first.c_str(), 0) != 0; });
        return found;
    };
    std::string text;
    for (BackupRun const& run : backups_in("job", script, read)) {
        text += run.tool + (run.stays_on_filesystem ? " -x" : "");
        for (std::string const& root : run.roots) text += " " + root;
        for (std::string const& path : run.excluded) text += " !" + path;
    }
    return text;
}

TEST(BackupTools, TargetsAndValuesOfOptionsAreNoSources) {
    for (auto const& [script, expected] :
         FileTexts{{"nice -n 19 /usr/bin/restic -r /repo backup -x --exclude /tmp / >>/log 2>&1", "restic -x / !/tmp"},
                   {"borg create --one-file-system -C zstd ::'{now}' \\\n /etc /var # /srv", "borg -x /etc /var"},
                   {"flock /lock -c 'rsync -aHx -e \"ssh -p 2\" /var/ host:saved'", "rsync -x /var"},
                   {"tar czf /saved/$(date +%F).tgz --one-file-system -C / var", "tar -x /var"},
                   {"cd /srv && tar -cf - . | gzip", "tar /srv"},
                   {"proxmox-backup-client backup root.pxar:/ --include-dev /srv", "proxmox-backup-client -x / /srv"},
                   {"tar -xf /saved.tar /var; restic forget /; echo rsync -x / /b; ssh host tar cf - /", ""}})
        EXPECT_EQ(summary_of(script), expected) << script;
}

TEST(BackupTools, VariablesArraysAndLoopsAreExpanded) {
    EXPECT_EQ(summary_of("O=(\n -x # it's safer\n)\nO+=(/var)\nP='/a /b'\nrestic backup \"${O[@]}\" $P ${Q:-/c}"),
              "restic -x /var /a /b /c");
    EXPECT_EQ(summary_of("for d in /a /b; do rsync -ax \"$d\" host:; done"), "rsync -x /a /b");
}

TEST(BackupTools, ScriptsListsAndSettingsAreFollowed) {
    FileTexts const files{
        {"/bin/job", "#!/bin/sh\n. /etc/env\n/bin/job\nrestic backup $X --files-from /etc/list"},
        {"/etc/env", "export X=-x"},
        {"/etc/list", "# all\n/var\n"},
        {"/etc/borgmatic/config.yaml", "source_directories:\n  - /var\nrepositories:\n  - /b\none_file_system: true"},
        {"/etc/rsnapshot.conf", "snapshot_root\t/b/\n#one_fs\t1\nbackup\t/srv/\tlocalhost/\n"}};
    EXPECT_EQ(summary_of("/bin/job", files), "restic -x /var");
    EXPECT_EQ(summary_of("borgmatic --verbosity -1", files), "borgmatic -x /var");
    EXPECT_EQ(summary_of("/usr/bin/rsnapshot daily", files), "rsnapshot /srv");
}

TEST(BackupTools, AnOldBorgmaticStaysOnItsFilesystemIfItDumpsADatabase) {
    std::string const plain = "source_directories:\n  - /var\n", hooked = plain + "hooks:\n  mysql_databases:\n    - name: all\n";
    std::string const old = "/usr/lib/python3/dist-packages/borgmatic-1.7.7.egg-info/entry_points.txt";
    EXPECT_EQ(summary_of("borgmatic", {{"/etc/borgmatic/config.yaml", hooked}, {old, ""}}), "borgmatic -x /var");
    EXPECT_EQ(summary_of("borgmatic", {{"/etc/borgmatic/config.yaml", plain}, {old, ""}}), "borgmatic /var");
    EXPECT_EQ(summary_of("borgmatic", {{"/etc/borgmatic/config.yaml", hooked}}), "borgmatic /var");
}

TEST(BackupTools, BaculaStaysOnItsFilesystemByDefault) {
    auto const with_options = [](std::string const& options) {
        return summary_of("bacula-dir",
                          {{bacula_settings, "FileSet {\n Include {\n  Options {\n" + options +
                                                 "  }\n# File = /srv\n  File = \"/var\"\n }\n Exclude {\n  File = /tmp\n }\n}"}});
    };
    EXPECT_EQ(with_options(""), "bacula -x /var !/tmp");
    EXPECT_EQ(with_options("One FS = no\n"), "bacula /var !/tmp");
}

TEST(BackupTools, AnUnfinishedOrExplodingScriptEnds) {
    std::string doubling = "A=xx\n";
    for (int line = 0; line < 100; ++line) doubling += "A=$A$A\n";
    for (std::string const& script : Words{doubling, "${", "$(", "'", "\"", "\\", "A=(", "tar", ">"})
        EXPECT_EQ(summary_of(script), "");
}

}  // namespace
}  // namespace clusterd::backups
