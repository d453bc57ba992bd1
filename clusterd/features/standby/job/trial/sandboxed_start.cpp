#include "clusterd/features/standby/job/trial/sandboxed_start.hpp"

#include "clusterd/features/standby/job/trial/file_recorder.hpp"
#include "clusterd/features/standby/job/trial/sandbox.hpp"
#include "clusterd/features/standby/job/trial/sandbox_systemd.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/wire/application_state.hpp"

#include <fmt/format.h>

#include <csignal>
#include <future>

namespace clusterd::trial {
namespace {

using procedures::SandboxedStart;
using procedures::Texts;

// The units that they require stay stopped, because those units' files would count as the application's.
bool change_units(std::string const& verb, Texts const& units, Duration patience, FileRecorder& recorder) {
    Texts command{verb, "--job-mode=ignore-requirements", "--"};
    command.insert(command.end(), units.begin(), units.end());
    auto run = std::async(std::launch::async, [&] { return systemctl::run(command, patience); });
    while (run.wait_for(Duration{0}) != std::future_status::ready) recorder.listen(std::chrono::milliseconds(20));
    return run.get().code == 0;
}

SandboxedStart start_and_stop(Texts const& units, std::size_t most_watches) {
    // A unit of the cluster has a condition that only its driver can meet.
    for (char const* const base : {"/etc", "/run"})
        for (std::string const& file : machine::paths_matching(fmt::format("{}/systemd/system*/*.d/zzz-clusterd-owner-*", base)))
            std::filesystem::remove(file);
    auto const systemd = await_systemd();
    FileRecorder recorder(most_watches);
    SandboxedStart start;
    start.has_started = change_units("start", units, std::chrono::seconds(20), recorder);
    // systemd calls a simple service started before its program has read anything.
    for (int rounds = 0; rounds < 8 && recorder.listen(std::chrono::milliseconds(1500));) ++rounds;
    change_units("stop", units, std::chrono::seconds(3), recorder);
    recorder.listen(std::chrono::milliseconds(50));
    start.read.assign(recorder.read().begin(), recorder.read().end());
    start.written.assign(recorder.written().begin(), recorder.written().end());
    return start;
}

}  // namespace

int print_sandboxed_start(std::string const& units, std::string const& address, std::string const& hidden) try {
    using procedures::pack;
    (void)std::signal(SIGPIPE, SIG_IGN);
    SandboxPlan plan{
        .shared_mounts = procedures::unpack<Texts>(hidden), .with_systemd = true, .time_limit = std::chrono::minutes(1)};
    if (!address.empty())
        plan.addresses.push_back(
            {address.find('/') == std::string::npos ? address + (address.find(':') == std::string::npos ? "/32" : "/128") : address,
             ""});
    // The machine's own programs keep at least half of root's watches.
    std::size_t const most_watches =
        std::min<std::size_t>(number_after(text_of_file("/proc/sys/fs/inotify/max_user_watches"), "") / 2, 20'000);
    auto const work = [most_watches, names = procedures::unpack<Texts>(units)](Texts const&) {
        return pack(start_and_stop(names, most_watches));
    };
    auto const result = run_in_sandbox(plan, work, -1, nullptr);
    fmt::print("{}\n", result ? *result : pack(SandboxedStart{.obstacle = result.error()}));
    return 0;
} catch (procedures::Stop const& stop) {
    fmt::print(stderr, "cluster-agent: {}\n", stop.message);
    return procedures::exit_usage;
}

}  // namespace clusterd::trial
