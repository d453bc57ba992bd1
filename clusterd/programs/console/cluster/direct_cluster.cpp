#include "clusterd/programs/console/cluster/direct_cluster.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"
#include "clusterd/programs/console/access/sessions.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/cluster/conversation.hpp"
#include "clusterd/programs/console/cluster/offered.hpp"
#include "clusterd/programs/console/http/server.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::console {
namespace {

using namespace std::chrono_literals;

Answer failed_call(unsigned status, std::string_view code, std::string const& message) {
    return {status, error_response(status, code, message).body};
}

Answer forbidden_call() {
    return failed_call(403, "forbidden", "your role does not permit this action");
}

Answer daemon_failure(std::string const& cause) {
    return failed_call(502, "no-daemon",
                       "clusterd on this node does not respond (" + cause + "). Check it with 'systemctl status clusterd'");
}

// The daemon records "ann (uid 1000)" for `clusterctl console`, and "ann (console, via uid 998)" for clusterd-remote.
std::string reduced_rights(Identity const& identity) {
    return std::string(api_role(identity.role)) + (identity.method == LoginMethod::token ? "" : " console");
}

std::string installed_clusterctl() {
    std::error_code ignored;
    auto const programs = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
    if (std::filesystem::exists(programs / "clusterctl", ignored)) return programs / "clusterctl";
    return programs.parent_path().parent_path() / "bin/clusterctl";
}

unsigned status_of_exit_code(int code) {
    constexpr unsigned statuses[] = {200, 422, 400, 502, 504, 409};  // In the order of clusterctl's exit codes.
    return code >= 0 && code < static_cast<int>(std::size(statuses)) ? statuses[code] : 500;
}

// Each secret gets a new file, so that a rollback of the configuration also brings the previous secret back.
// `apply` copies the file to the other node.
Answer store_secret(std::string const& secret) {
    if (secret.empty() || secret.size() > 2048 || secret.find('\n') != std::string::npos)
        return failed_call(400, "bad-request", "a secret must be one line of at most 2,048 bytes");
    std::string const directory = "/etc/clusterd/secrets";
    std::string const path = directory + "/alert-" + random_secret().substr(0, 12);
    mkdir(directory.c_str(), 0700);
    auto const stored = os::replace_file(path, secret + "\n");
    return stored ? Answer{200, JsonObject{{"path", path}}.text()} : failed_call(500, "internal", stored.error());
}

}  // namespace

Role role_of_this_process(std::string const& socket) {
    if (geteuid() == 0) return Role::apply;
    struct stat file{};
    if (stat(socket.c_str(), &file) == 0 && file.st_uid == geteuid()) return Role::operate;
    group const* const operators = getgrnam("clusterd-admin");
    bool const is_member = operators != nullptr && (getegid() == operators->gr_gid || group_member(operators->gr_gid) != 0);
    return is_member ? Role::operate : Role::look;
}

DirectCluster::DirectCluster(ClusterSettings settings) : settings_(std::move(settings)) {
    if (settings_.clusterctl.empty()) settings_.clusterctl = installed_clusterctl();
}

Answer DirectCluster::call(Identity const& identity, Call const& call) {
    auto const role = role_for_call(call);
    if (!role || identity.role < *role) return forbidden_call();
    switch (call.kind) {
        case Call::Kind::get:
            return request(identity, "GET", call);
        case Call::Kind::post:
            return request(identity, "POST", call);
        case Call::Kind::why:
            if (call.target.empty()) return run_clusterctl(identity, call, {"why"}, 30s);
            return run_clusterctl(identity, call, {"why", "--", call.target}, 30s);
        case Call::Kind::check:
            return run_clusterctl(identity, call, {"console", "--check-input"}, 60s);
        case Call::Kind::fleet_status:
            return fleet_status(identity, call.target);
        case Call::Kind::restart:
            return run_clusterctl(identity, call, {"restart", "--", call.target}, 1h);
        case Call::Kind::drill:
            return run_clusterctl(identity, call, {"drill", "--yes", "--", call.target}, 1h);
        case Call::Kind::apply:
            return apply(identity, call);
        case Call::Kind::confirm:
            return run_clusterctl(identity, call, {"confirm"}, 1h);
        case Call::Kind::preflight:
            return run_clusterctl(identity, call, {"plan", "apply", "-"}, 60s);
        case Call::Kind::command:
        case Call::Kind::preview:
            return run_offered(identity, call);
        case Call::Kind::duty:
            return ask_duty(identity, call);
        case Call::Kind::procedure:
            return run_procedure(identity, call);
        case Call::Kind::secret:
            return store_secret(call.body);
        case Call::Kind::login:
        case Call::Kind::logout:
            break;
    }
    return failed_call(400, "bad-request", "this server does not use one-time tokens");
}

Answer DirectCluster::request(Identity const& identity, char const* method, Call const& call) const {
    // The status never waits, so a daemon that does not send it soon is frozen, and the page must say so.
    bool const is_live_data = call.target == "/v1/status" || call.target.starts_with("/v1/events");
    auto response =
        ask_daemon(settings_.socket, {method, call.target, reduced_rights(identity), call.body, is_live_data ? 4s : 80s});
    if (response) return {response->status, std::move(response->body)};
    return daemon_failure(response.error());
}

Answer DirectCluster::fleet_status(Identity const& identity, std::string const& url) const {
    auto const has_url = [&url](auto const& urls) { return std::find(urls.begin(), urls.end(), url) != urls.end(); };
    if (std::none_of(settings_.fleet.begin(), settings_.fleet.end(), has_url))
        return failed_call(403, "forbidden", "this URL is not in the fleet file");
    std::vector<std::string> words{"--timeout=3s", "--remote=" + url};
    if (!settings_.fleet_certificate.empty()) words.push_back("--certificate=" + settings_.fleet_certificate);
    if (!settings_.fleet_ca.empty()) words.push_back("--ca=" + settings_.fleet_ca);
    words.emplace_back("status");
    return run_clusterctl(identity, {Call::Kind::fleet_status}, words, 10s);
}

Answer DirectCluster::apply(Identity const& identity, Call const& call) const {
    std::vector<std::string> words{"apply", "--yes", "--revision=" + std::to_string(call.revision)};
    if (call.confirm_ms != 0) words.push_back("--confirm=" + std::to_string(call.confirm_ms) + "ms");
    if (call.target != Call::kept_revision) words.emplace_back("-");
    return run_clusterctl(identity, call, words, 1h);
}

Answer DirectCluster::ask_duty(Identity const& identity, Call const& call) const {
    // An update's own command would run as root without a trace in the configuration.
    if (!member(parse_json(call.body), "command").is_null()) return forbidden_call();
    std::optional<std::string> as;
    if (role_for_call(call) != Role::apply) as = reduced_rights(identity);
    auto response =
        ask_daemon(settings_.socket,
                   {.method = "POST", .target = "/v1/requests/" + call.target, .as = as, .body = call.body, .user = identity.user});
    // The daemon ends every request after ten minutes.
    while (response && response->status == 202) {
        auto const id = parse_accepted(response->body);
        if (!id) return failed_call(500, "internal", id.error());
        response = ask_daemon(settings_.socket, {"GET", "/v1/answers/" + *id + "?wait_ms=5000", as});
    }
    return response ? Answer{response->status, std::move(response->body)} : daemon_failure(response.error());
}

// The answer has the command's `output`, and `ok`. For a preview, `ok` means that the command can be confirmed.
Answer DirectCluster::run_offered(Identity const& identity, Call const& call) const {
    OfferedCommand const* const command = offered_command(call.target);
    bool const previews = call.kind == Call::Kind::preview;
    if (previews && command->preview == Preview::none) return {200, R"({"ok":true,"output":""})"};
    auto words = split_blanks(call.target);
    if (previews && command->preview == Preview::plan) words.insert(words.begin(), "plan");
    words.insert(words.begin(), "--timeout=59min");
    if (previews && command->preview == Preview::dry_run) words.emplace_back("--dry-run");
    if (!previews && !command->option.empty()) words.emplace_back(command->option);
    std::string const typed = previews ? "" : call.body + "\n";
    auto run = os::run_child(clusterctl(identity, call, words, identity.role == Role::apply),
                             {.timeout = previews ? 2min : 60min, .max_output = 256U << 10U, .input = typed});
    if (!run) return failed_call(500, "internal", settings_.clusterctl + " cannot be run: " + run.error());
    if (run->end == os::RunEnd::timed_out) return failed_call(504, "timed-out", "clusterctl did not finish in time");
    // A prompt ends with a colon and a space. Without input, a line end and the refusal follow.
    std::size_t const prompt = previews && command->preview == Preview::prompt ? run->output.rfind(": \n") : std::string::npos;
    bool const ok = run->success() || prompt != std::string::npos;
    return {200, JsonObject{{"ok", ok}, {"output", run->output.substr(0, prompt)}}.text()};
}

// The answer has clusterctl's exit code.
Answer DirectCluster::run_procedure(Identity const& identity, Call const& call) const {
    auto arguments = procedure_arguments(call.target, call.body);
    if (!arguments) return failed_call(400, "bad-request", arguments.error());
    if (call.audience == nullptr) return forbidden_call();
    auto const status = converse(clusterctl(identity, call, std::move(*arguments), true), *call.audience);
    if (!status) return failed_call(500, "internal", settings_.clusterctl + " cannot be run: " + status.error());
    if (status->signal != 0)
        return failed_call(502, "internal", fmt::format("the command was killed by signal {}. Run it again", status->signal));
    return {200, JsonObject{{"exit_code", status->code}}.text()};
}

// The child has its own process group and outlives this process, so that stopping the console does not interrupt a command.
os::ChildOptions DirectCluster::clusterctl(Identity const& identity, Call const& call, std::vector<std::string> words,
                                           bool as_root) const {
    if (!call.reason.empty()) words.insert(words.begin(), "--reason=" + call.reason);
    words.insert(words.begin(), settings_.clusterctl);
    std::vector<std::string> environment{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                                         "CLUSTERD_SOCKET=" + settings_.socket, "SUDO_USER=" + identity.user};
    if (!as_root) environment.push_back("CLUSTERD_AS=" + reduced_rights(identity));
    return {.argv = std::move(words), .environment = std::move(environment), .own_process_group = true};
}

Answer DirectCluster::run_clusterctl(Identity const& identity, Call const& call, std::vector<std::string> words,
                                     std::chrono::seconds timeout) const {
    words.insert(words.begin(), "--json");
    auto run = os::run_child(clusterctl(identity, call, std::move(words), role_for_call(call) == Role::apply),
                             {.timeout = timeout,
                              .max_output = 17U << 20U,
                              .input = call.body,
                              .errors = os::ErrorOutput::separate,
                              .kill_on_excess_output = true});
    if (!run) return failed_call(500, "internal", settings_.clusterctl + " cannot be run: " + run.error());
    if (run->end == os::RunEnd::timed_out) return failed_call(504, "timed-out", "clusterctl did not finish in time");
    if (run->end != os::RunEnd::exited || !run->output.starts_with('{'))
        return failed_call(500, "internal", "clusterctl ended without a result");
    return {status_of_exit_code(run->status.code), std::move(run->output), std::move(run->errors)};
}

}  // namespace clusterd::console
