// See helper.hpp.
#include "clusterd/programs/clusterctl/setup/helper.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/databases/steps.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/adapters/actions/child_program.hpp"
#include "clusterd/programs/clusterctl/cutover/node_actions.hpp"
#include "clusterd/programs/clusterctl/setup/background_drill.hpp"
#include "clusterd/programs/clusterctl/setup/changes.hpp"
#include "clusterd/programs/clusterctl/setup/file_copies.hpp"
#include "clusterd/programs/clusterctl/setup/file_rights.hpp"
#include "clusterd/programs/clusterctl/setup/host_firewall.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/messages.hpp"
#include "clusterd/programs/clusterctl/setup/network_probes.hpp"
#include "clusterd/programs/clusterctl/setup/plan.hpp"
#include "clusterd/programs/clusterctl/setup/software.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/mirror_step.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <sys/file.h>
#include <syslog.h>
#include <csignal>
#include <filesystem>
#include <list>

namespace clusterd::tool::setup {
namespace {

std::int64_t in_microseconds(Duration time) {
    return std::chrono::duration_cast<std::chrono::microseconds>(time).count();
}

WitnessSpec access_of(Request const& request) {
    std::vector<std::string> members = request.list;
    members.resize(6);
    return {members[0], members[1], members[2], members[3], members[4], members[5]};
}

Response read_file_to_copy(std::string const& path) {
    using std::filesystem::perms;
    std::string const content = value_or_stop(os::read_file(path, longest_setup_line / 4));
    bool const secret = (std::filesystem::status(path).permissions() & perms::others_read) == perms::none;
    return {.text = encode_content(content), .list = rights_along(path), .numbers = {secret ? 1 : 0}};
}

std::string peer_disk_of_mirror(std::string const& name) {
    Daemon daemon(Options().socket);
    auto const seen =
        parse_mirror_reply(try_duty(daemon, "mirror/step", mirror_json(MirrorRequest{.record = {.name = name}})).body);
    return seen && seen->record ? seen->record->peer_disk : "";
}

Response run_for_the_user(std::vector<std::string> const& arguments) {
    std::vector<std::string> command = clusterctl_command({});
    std::erase(command, "--json");
    command.insert(command.end(), arguments.begin(), arguments.end());
    ProgramResult const result = run_program(std::move(command), std::chrono::minutes(9));
    return {.text = result.out + result.err + (result.code < 0 ? result.failure : ""), .numbers = {result.code}};
}

Response connect_to_host(std::string const& host, int port) {
    std::string const address = resolve_host(host);
    if (address.empty()) throw Stop{exit_failed, "the name " + host + " is not known"};
    Instant const start = boot_now();
    connect_tcp(address, port);
    return {.numbers = {in_microseconds(boot_now() - start)}};
}

class Helper {
public:
    explicit Helper(std::function<void(std::string const&)> report) : report_(std::move(report)) {}

    Response respond(Request const& request) {
        if (outcome_.end == HelperOutcome::End::never_contacted) {
            outcome_.end = HelperOutcome::End::unchanged;
            report_("Connected. Setup continues on the other machine. Leave this command running until it ends.");
        }
        try {
            if (::geteuid() != 0)
                throw Stop{exit_failed, "the login is not root. Use root@HOST, or USER@HOST with a user who may use sudo"};
            return request.action < Action::write_file ? observe(request) : change(request);
        } catch (Stop const& stop) {
            return {.error = stop.message, .refused = stop.code == exit_refused};
        } catch (std::exception const& error) {
            return {.error = error.what()};
        }
    }

    bool has_changes_to_undo() const { return !changes_.empty() && outcome_.end != HelperOutcome::End::kept; }

    // The lock of an abandoned cut-over would block the way back.
    bool must_notice_silence() const { return in_cutover_ || has_changes_to_undo(); }

    HelperOutcome finish() {
        if (!has_changes_to_undo()) return outcome_;
        ::syslog(LOG_WARNING, "clusterctl setup was interrupted or is out of reach. Its changes on this machine are being undone.");
        undo(false);
        for (std::string const& failure : outcome_.not_undone)
            ::syslog(LOG_ERR, "A change could not be undone: %s", failure.c_str());
        return outcome_;
    }

private:
    Response observe(Request const& request) {
        switch (request.action) {
            case Action::inspect:
                return {.facts = inspect_machine(request.list, request.users)};
            case Action::locate:
                return {.list = locate_programs(request.list)};
            case Action::find_unit:
                return {.list = paths_of_unit(request.target)};
            case Action::find_packages:
                return {.list = packages_of_paths(request.list)};
            case Action::read_file:
                return read_file_to_copy(request.target);
            case Action::find_peer_disk:
                return {.text = peer_disk_of_mirror(request.target)};
            case Action::find_holder:
                return {.text = other_holder_of(request.target, request.source)};
            case Action::find_files:
                return {.text = find_service_files(request.content)};
            case Action::find_databases:
                return {.text = machine::perform_database_step(request.content)};
            case Action::lock:
                lock();
                return {};
            case Action::read_clocks:
                return {.numbers = {in_microseconds(std::chrono::system_clock::now().time_since_epoch()), boot_now().ns / 1000}};
            case Action::measure_delays: {
                Delays const delays = measure_machine_delays();
                return {.numbers = {in_microseconds(delays.disk_sync), in_microseconds(delays.scheduling)}};
            }
            case Action::start_echo:
                echoes_.emplace_back(request.source, request.target);
                return {};
            case Action::stop_echoes:
                echoes_.clear();
                return {};
            case Action::find_firewalls:
                return {.list = active_firewalls()};
            case Action::find_source:
                return {.text = source_address_for(request.target)};
            case Action::probe_link:
                return {.numbers = {in_microseconds(probe_link(request.source, request.target, request.number))}};
            case Action::probe_address:
                require_unused_address(request.target, request.source);
                return {};
            case Action::ping:
                return {.numbers = {in_microseconds(ping_address(request.target))}};
            case Action::connect:
                return connect_to_host(request.target, request.number);
            case Action::inspect_disk: {
                DiskFacts const disk = inspect_quorum_disk(request.target);
                return {.text = disk.content, .numbers = {static_cast<std::int64_t>(disk.bytes), in_microseconds(disk.read_time)}};
            }
            case Action::check_fence:
                check_fence_device(request.target, request.list);
                return {};
            case Action::query_daemon:
                return {.text = Daemon(Options().socket).get(request.target)};
            case Action::read_vote:
                return {.text = hex_text(value_or_stop(quorum_show(request.target, nullptr, access_of(request))).header.uuid)};
            default:
                return {.text = CLUSTERD_VERSION};
        }
    }

    Response change(Request const& request) {
        switch (request.action) {
            case Action::write_file:
                report_("Writing " + (configuration_directory + request.target));
                changes_.write_file(request.target, request.content, request.flag);
                return {};
            case Action::install_file:
                report_("Writing " + request.target);
                return {.list = changes_.install_file(request.target, value_or_stop(decode_content(request.content)), request.flag,
                                                      request.list)};
            case Action::run_command:
                // The survivor of a replacement has nothing to undo.
                if (changes_.empty()) outcome_.end = HelperOutcome::End::kept;
                return run_for_the_user(request.list);
            case Action::open_port:
                report_(fmt::format("Opening port {} for {}", request.number, request.source));
                changes_.open_port(request.source, request.number, request.list);
                return {};
            case Action::add_witness:
                report_("Starting the witness, and adding the pair " + request.source);
                return {.list = changes_.add_witness(request.target, request.source)};
            case Action::init_vote:
                return {.text = changes_.init_vote({.path = request.target,
                                                    .cluster = request.source,
                                                    .force = request.flag ? request.target : "",
                                                    .access = access_of(request)})};
            case Action::release_units:
                report_(fmt::format("Stopping and disabling {}", fmt::join(request.list, ", ")));
                changes_.release_units(request.list, request.flag);
                return {};
            case Action::save_files:
                changes_.save_files(request.target, request.content);
                return {};
            case Action::start_daemon:
                report_("Starting clusterd");
                changes_.start_daemon();
                return {};
            case Action::start_drill:
                drill_.emplace(request.target, request.flag);
                return {};
            case Action::poll_drill:
                if (auto const output = drill_.value().poll()) return {.numbers = {output->client_ms, output->timeline_ms}};
                return {};
            case Action::stop_drill:
                drill_.reset();
                return {};
            case Action::cut_over:
                in_cutover_ = true;
                return perform_cutover_action(request, changes_);
            case Action::stop_daemon:
                changes_.stop_daemon();
                return {};
            case Action::undo:
                undo(request.flag);
                return {.list = outcome_.not_undone};
            default:
                outcome_.end = HelperOutcome::End::kept;
                return {};
        }
    }

    void lock() {
        lock_.reset(::open(configuration_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC));
        if (!lock_)
            throw Stop{exit_failed,
                       fmt::format("/etc/clusterd cannot be opened: {}. Run 'systemd-tmpfiles --create'", errno_text())};
        if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0)
            throw Stop{exit_refused, "another setup is running, or is still undoing its changes. Try again in a minute"};
    }

    void undo(bool peer_has_stopped) {
        if (changes_.empty()) return;
        report_("Undoing the changes");
        // A second Ctrl-C must not leave half of the changes in place.
        for (int const signal : {SIGINT, SIGTERM, SIGHUP}) std::signal(signal, SIG_IGN);
        drill_.reset();
        outcome_ = {HelperOutcome::End::undone, changes_.undo(peer_has_stopped)};
    }

    std::function<void(std::string const&)> report_;
    HelperOutcome outcome_;
    UniqueFd lock_;
    bool in_cutover_ = false;
    std::list<LinkEcho> echoes_;
    Changes changes_;
    std::optional<BackgroundDrill> drill_;
};

}  // namespace

HelperOutcome serve_setup(Channel& channel, std::function<void(std::string const&)> const& report) {
    catch_interrupts({SIGHUP});
    std::signal(SIGPIPE, SIG_IGN);
    Helper helper(report);
    channel.send(helper_greeting);
    Instant last_contact = boot_now();
    while (!interrupted && !channel.has_ended()) {
        auto const line = channel.receive(std::chrono::seconds(1));
        if (!line && helper.must_notice_silence() && boot_now() - last_contact > helper_silence_limit) break;
        if (!line) continue;
        // An empty line only shows that setup is still there.
        if (!line->empty()) {
            auto const request = parse_request_line(*line);
            Response response = request ? helper.respond(*request) : Response{.error = request.error()};
            response.id = request ? request->id : 0;
            if (!channel.send(response_line(response))) break;
        }
        last_contact = boot_now();
    }
    channel.finish_sending();
    return helper.finish();
}

}  // namespace clusterd::tool::setup
