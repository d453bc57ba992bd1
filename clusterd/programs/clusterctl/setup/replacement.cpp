// Carries out a replacement. See replacement.hpp.
#include "clusterd/programs/clusterctl/setup/replacement.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/diagnosis.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/setup/inspection.hpp"
#include "clusterd/programs/clusterctl/setup/port_offer.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/key_news.hpp"
#include "clusterd/wire/readiness.hpp"
#include "config/secrets/redact.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool::setup {
namespace {

constexpr char const* danger_of_old_key =
    "The old machine still has the cluster's key. If it is started again, it can run the groups a second time.";

std::string json_array_of_texts(std::vector<std::string> texts) {
    for (std::string& text : texts) text = json_text(text);
    return fmt::format("[{}]", fmt::join(texts, ","));
}

class Replacer {
public:
    Replacer(Session& session, Replacement const& plan)
        : session_(session), plan_(plan), survivor_(*session.nodes[0]), new_(*session.nodes[1]) {}

    void bring_in() {
        begin("copy the key and the configuration", "Copying the key and the configuration");
        for (std::string const& path : plan_.credentials) copy(path);
        copy(key_path);
        std::string const& xml = plan_.cluster.xml;
        new_.call({.action = Action::install_file,
                   .target = std::string(configuration_directory) + "cluster.xml",
                   .content = encode_content(xml),
                   .flag = Redactor().configuration(xml) != xml});
        check_vote();
        begin("start the new node", "Starting clusterd on " + new_.name);
        if (!plan_.units.empty()) new_.call({.action = Action::release_units, .list = plan_.units, .flag = true});
        paused_ = plan_.pauses;
        if (paused_) require({"pause", new_.name, "--reason", "replace-node"});
        // If the survivor fails after the join, the new node has the only state. A lost connection must not delete that state.
        new_.was_told_to_keep = true;
        new_.call({.action = Action::keep});
        new_.call({.action = Action::start_daemon});
        wait_for_vote();
    }

    // Returns sentences about the state in which the machines are left.
    std::string undo() {
        std::string const kept = "The changes on " + new_.name + " were kept. 'clusterctl status' shows whether it has joined. ";
        try {
            Request const status{.action = Action::query_daemon, .target = "/v1/status"};
            PermitSource const before = plan_.cluster.status.permit;
            auto const is_as_before = [&] {
                return value_or_stop(parse_status(survivor_.call_to_the_end(status).text)).permit == before;
            };
            if (new_.was_told_to_keep && !is_as_before()) return kept + remaining_steps();
            new_.call_to_the_end({.action = Action::stop_daemon});
            if (new_.was_told_to_keep && !is_as_before())
                return "The changes on " + new_.name + " were kept. Run 'systemctl start clusterd' there. " + remaining_steps();
            auto const failures = new_.call_to_the_end({.action = Action::undo, .flag = true}).list;
            if (paused_) survivor_.call_to_the_end({.action = Action::run_command, .list = {"resume", new_.name}});
            if (failures.empty()) return "All changes were undone.";
            return fmt::format("These changes on {} could not be undone: {}.", new_.name, fmt::join(failures, "; "));
        } catch (Stop const&) {
            return new_.was_told_to_keep ? kept + remaining_steps() : new_.name + " undoes its own changes within two minutes.";
        }
    }

    void complete() {
        if (!session_.answers.keep_key) rotate_key();
        if (plan_.has_files) {
            begin("copy the files", "Copying the files");
            pushed_ = show(push_command());
        }
        if (plan_.has_mirror) {
            begin("rebuild the mirrored disks", "Rebuilding the mirrored disks");
            restored_ = show({"mirror", "restore", "--yes"});
        }
        begin("check the new node", "Checking whether " + new_.name + " could take over");
        bool able = could_take_over();
        // Replicas and the first checks of a node need a moment.
        Instant const deadline = boot_now() + std::chrono::seconds(plan_.missing_packages.empty() ? 15 : 0);
        while (!able && boot_now() < deadline) {
            std::this_thread::sleep_for(std::chrono::seconds(1));
            able = could_take_over();
        }
        bool const has_all = plan_.missing_packages.empty() && pushed_ == plan_.has_files && restored_ == plan_.has_mirror;
        if (paused_ && able && has_all) {
            require({"resume", new_.name});
            paused_ = false;
            ready_ = true;
        } else {
            ready_ = show({"check-standby"}) && has_all;
        }
    }

    std::string remaining_steps() const {
        std::vector<std::string> commands;
        if (!rotated_ && !session_.answers.keep_key) commands.emplace_back("key rotate");
        if (plan_.has_files && !pushed_) commands.push_back(fmt::format("{}", fmt::join(push_command(), " ")));
        if (plan_.has_mirror && !restored_) commands.emplace_back("mirror restore");
        if (!ready_) commands.emplace_back("check-standby");
        if (paused_ || plan_.cluster.status.nodes[at(plan_.cluster.peer())].paused) commands.push_back("resume " + new_.name);
        return commands.empty() ? "" : fmt::format("To finish, run:\n  clusterctl {}", fmt::join(commands, "\n  clusterctl "));
    }

    void print_outcome() const {
        Dialog const& dialog = session_.dialog;
        dialog.print("\n");
        dialog.say(fmt::format("{} has joined the cluster {}{}", new_.name, plan_.cluster.spec.cluster,
                               ready_ ? "." : ", but cannot take over until the problems above are solved."),
                   "", ready_ ? Tone::good : Tone::warn);
        if (!plan_.missing_packages.empty()) print_missing_software(session_, plan_);
        if (!rotated_)
            dialog.say(std::string(danger_of_old_key) + " 'clusterctl key rotate' locks it out.", "Warning: ", Tone::warn);
        dialog.say("If the old machine still exists, erase its disk before you connect it to the network again.");
        if (std::string const steps = remaining_steps(); !steps.empty()) dialog.print(steps + "\n");
    }

    std::string json() const {
        return fmt::format(R"({{"changed":{},"dry_run":{},"cluster":{},"replaced":{},"key_rotated":{},"ready":{},)"
                           R"("missing_packages":{},"missing_files":{},"warnings":{}}})",
                           !session_.answers.dry_run, session_.answers.dry_run, json_text(plan_.cluster.spec.cluster),
                           json_text(new_.name), rotated_, ready_, json_array_of_texts(plan_.missing_packages),
                           json_array_of_texts(plan_.missing_programs), json_array_of_texts(session_.plan.warnings));
    }

private:
    void begin(std::string step, std::string const& progress) {
        session_.step = std::move(step);
        session_.dialog.say(progress);
    }

    std::vector<std::string> push_command() const { return {"files", "push", "--all", "--from", survivor_.name, "--yes"}; }
    Response run(std::vector<std::string> arguments) {
        return survivor_.call({.action = Action::run_command, .list = std::move(arguments)});
    }
    static bool succeeded(Response const& command) { return command.numbers.at(0) == 0; }

    void require(std::vector<std::string> arguments) {
        if (Response const command = run(std::move(arguments)); !succeeded(command))
            throw clusterctl_failure(command.text, command.text);
    }

    bool show(std::vector<std::string> arguments) {
        Response const command = run(std::move(arguments));
        for (std::string_view const line : split_lines(command.text)) session_.dialog.print(fmt::format("  {}\n", line));
        return succeeded(command);
    }

    // A pause counts as one problem of the node.
    bool could_take_over() {
        Response const command = run({"--json", "check-standby"});
        auto const both = parse_readinesses(command.text);
        return succeeded(command) || (paused_ && both && both->peer && both->peer->lacks.size() == 1);
    }

    void copy(std::string const& path) {
        Response const file = survivor_.call({.action = Action::read_file, .target = path});
        Response const installed = new_.call({.action = Action::install_file,
                                              .target = path,
                                              .list = file.list,
                                              .content = file.text,
                                              .flag = file.numbers.at(0) != 0});
        for (std::string const& warning : installed.list) {
            session_.dialog.say(warning, "Warning: ", Tone::warn);
            session_.plan.warnings.push_back(warning);
        }
    }

    // A vote that the survivor has lost too can be replaced only after the new node has joined.
    void check_vote() {
        Spec const& spec = plan_.cluster.spec;
        QuorumState const state = plan_.cluster.status.quorum.state;
        if (!spec.quorum_disk || (state != QuorumState::ok && state != QuorumState::slow)) return;
        session_.step = "check the third vote";
        WitnessSpec const& access = spec.witness;
        Request const request{.action = Action::read_vote,
                              .target = *spec.quorum_disk,
                              .list = {access.header_file, access.ca_file, access.certificate_file, access.certificate_key_file,
                                       access.s3_key_file, access.s3_region}};
        std::string const expected = survivor_.call(request).text;
        std::string cause = "it finds another cluster's data there";
        try {
            if (new_.call(request).text == expected) return;
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted || new_.is_lost()) throw;
            // The rest would be advice for a new cluster, such as to initialise the disk.
            cause = stop.message.substr(0, std::min(stop.message.find(". "), stop.message.find("; ")));
        }
        throw Stop{exit_failed, fmt::format("{0} cannot read the {1} ({2}). Give {0} the same access to {3} as {4} has", new_.name,
                                            disk_or_witness(request.target), cause, request.target, survivor_.name)};
    }

    void wait_for_vote() {
        Instant const deadline = boot_now() + std::chrono::seconds(30) + 4 * plan_.cluster.spec.timing.permit;
        std::string obstacle;
        while (boot_now() < deadline) {
            try {
                Status const status = read_node_status(new_);
                if (status.permit == PermitSource::joined && status.facts.has_vote) return;
                obstacle = diagnose(status, [](std::int64_t wall_ms) { return local_time(wall_ms, wall_now_ms()); }).headline;
            } catch (Stop const& stop) {
                if (stop.code == exit_interrupted || new_.is_lost()) throw;
                obstacle = stop.message;
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
        }
        throw Stop{exit_timed_out, fmt::format("{} did not join ({}). Allow UDP and TCP port {} in the firewalls of both machines",
                                               new_.name, obstacle, plan_.cluster.status.facts.port)};
    }

    static bool key_is_changing(Machine& node) {
        return value_or_stop(parse_key_info(node.call({.action = Action::query_daemon, .target = "/v1/key"}).text)).changing;
    }

    void rotate_key() {
        begin("rotate the key", "Rotating the key");
        // The old machine may know both keys of a rotation that it left unfinished, so that one ends first.
        Instant const deadline = boot_now() + std::chrono::minutes(1);
        Response command = run({"key", "rotate"});
        while (command.numbers.at(0) == exit_refused && boot_now() < deadline) {
            std::this_thread::sleep_for(std::chrono::milliseconds(500));
            command = run({"key", "rotate"});
        }
        if (!succeeded(command)) throw clusterctl_failure(command.text, command.text);
        rotated_ = true;
        while (key_is_changing(new_) && boot_now() < deadline) std::this_thread::sleep_for(std::chrono::milliseconds(100));
        // The nodes now reconnect, and a request to the peer that is lost meanwhile costs its whole timeout.
        std::this_thread::sleep_for(std::chrono::seconds(1));
    }

    Session& session_;
    Replacement const& plan_;
    Machine& survivor_;
    Machine& new_;
    bool paused_ = false, rotated_ = false, pushed_ = false, restored_ = false, ready_ = false;
};

void confirm_replacement(Session& session, Replacement& plan) {
    if (session.answers.dry_run || !session.dialog.asks()) return;
    if (!session.answers.keep_key) {
        session.dialog.say(std::string(danger_of_old_key) + " A new key locks it out, and interrupts nothing.");
        session.answers.keep_key = !session.dialog.ask_yes_or_no("Rotate the key afterwards?");
    }
    if (!session.dialog.ask_yes_or_no("Make these changes?")) throw Stop{exit_failed, "the replacement was cancelled"};
    // The old machine may have returned, or packages may have been installed, while the question was open.
    session.plan.warnings.clear();
    inspect_nodes(session, {});
    plan = plan_replacement(session);
}

}  // namespace

int replace_peer(Options const& options, Session& session) {
    Replacement plan;
    session.step.clear();
    auto const plan_and_confirm = [&] {
        plan = plan_replacement(session);
        print_replacement_plan(session, plan);
        offer_ports_of_replacement(session, plan.cluster);
        confirm_replacement(session, plan);
    };
    run_phase(session, plan_and_confirm, [&] { return close_opened_ports(session); });
    Replacer replacer(session, plan);
    if (session.answers.dry_run) {
        session.dialog.say("This was a dry run. Nothing was changed.");
    } else {
        run_phase(session, [&] { replacer.bring_in(); }, [&] { return replacer.undo(); });
        run_phase(
            session, [&] { replacer.complete(); },
            [&] { return session.facts[1].name + " has joined the cluster. " + replacer.remaining_steps(); });
        replacer.print_outcome();
    }
    if (options.json) std::puts(replacer.json().c_str());
    return exit_done;
}

}  // namespace clusterd::tool::setup
