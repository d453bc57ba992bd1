#include "clusterd/features/standby/job/trial/sandbox_systemd.hpp"

#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <unistd.h>
#include <thread>

namespace clusterd::trial {
namespace {

void mask_in(std::filesystem::path const& directory, std::string const& name) {
    std::filesystem::create_directories(directory);
    std::filesystem::create_symlink("/dev/null", directory / name);
}

std::string journal_text(std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"journalctl", "--quiet", "--directory=/run/log/journal", "--output=cat"});
    os::ProgramOptions const options{.timeout = std::chrono::seconds(10), .max_output = 1U << 20U, .ends_with_caller = false};
    os::run_program({"journalctl", "--sync"}, options);
    return os::run_program(std::move(arguments), options).out;
}

}  // namespace

void prepare_systemd() {
    std::filesystem::path const overrides = "/run/systemd/system.control";
    put_file(overrides / "clusterd-trial.target",
             "[Unit]\nDefaultDependencies=no\nAllowIsolate=yes\nRequires=systemd-journald.service systemd-journald-dev-log.socket\n"
             "After=systemd-journald.service systemd-journald-dev-log.socket\n");
    // The sandbox inherits this lock from clusterd's unit, and systemd fails when it tries to apply the lock a second time.
    put_file(overrides / "service.d/zzz-clusterd-trial.conf", "[Service]\nLockPersonality=no\nRestart=no\n");
    put_file("/run/systemd/journald.conf.d/zzz-clusterd-trial.conf",
             "[Journal]\nStorage=volatile\nRuntimeMaxUse=16M\nReadKMsg=no\nForwardToSyslog=no\nForwardToWall=no\n");
    for (char const* unit : {"clusterd.service", "systemd-journald-audit.socket", "systemd-udev-settle.service", "tmp.mount"})
        mask_in(overrides, unit);
    for (std::string const target : {"sysinit", "basic", "sockets", "timers", "paths", "local-fs", "remote-fs", "swap", "network",
                                     "network-pre", "network-online", "time-sync", "multi-user"}) {
        put_file(overrides / (target + ".target"), "[Unit]\nDefaultDependencies=no\n");
        for (char const* base : {"/etc", "/run", "/lib"})
            for (char const* kind : {".target.wants", ".target.requires"}) {
                auto const directory = std::filesystem::path(base) / "systemd/system" / (target + kind);
                if (std::filesystem::is_directory(directory)) mount_new("tmpfs", directory, MS_RDONLY, "mode=755");
            }
    }
    // systemd's own generators make units for disks and terminals, except for the one that reads init scripts.
    for (auto const& generator : unit_files::entries_of_directory("/lib/systemd/system-generators"))
        if (std::string const name = generator.filename(); name.starts_with("systemd-") && name != "systemd-sysv-generator")
            mask_in("/run/systemd/system-generators", name);
}

void become_systemd() {
    ::setenv("container", "clusterd-trial", 1);
    ::execl("/lib/systemd/systemd", "systemd", "--unit=clusterd-trial.target", "--show-status=no", "--log-target=journal", nullptr);
    must(false, "start systemd");
}

std::unique_ptr<SystemdManager> await_systemd() {
    Instant const deadline = boot_now() + std::chrono::seconds(30);
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
        auto manager = SystemdManager::connect(deadline);
        if (!manager && ms_left(deadline) > 0) continue;
        auto const booted = manager ? (*manager)->start("clusterd-trial.target") : manager.failure();
        if (!booted) throw std::runtime_error("its own systemd did not start: " + booted.error());
        return std::move(*manager);
    }
}

// The journal cannot tell the unit of a process that has already exited, so this does not select by unit.
std::string new_journal_output() {
    return journal_text({"--cursor-file=/run/trial-cursor", "_TRANSPORT=stdout", "_TRANSPORT=syslog"});
}

std::string warnings_about_unit(std::string const& unit) {
    return journal_text({"--priority=warning", "UNIT=" + unit});
}

}  // namespace clusterd::trial
