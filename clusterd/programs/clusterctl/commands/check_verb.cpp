// `clusterctl check F`: the daemon's own reading of a configuration, without a daemon and without root.
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"
#include "clusterd/programs/clusterctl/commands/input_file.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/advice/advice.hpp"
#include "config/resource_types/ocf_metadata.hpp"
#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/parse.hpp"
#include "config/types.hpp"
#include "config/text/standard_text.hpp"

#include <fmt/format.h>
#include <tinyxml2.h>

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>

namespace clusterd::tool {
namespace {

// What systemd starts at boot runs on both nodes at once. Only this machine can be looked at; one without the unit says nothing.
void check_units(Spec const& spec, std::vector<Problem>& problems) {
    std::error_code none;
    std::filesystem::path const system = "/etc/systemd/system";
    for (auto const& g : spec.groups)
        for (auto const& r : g.resources) {
            auto const unit = r.attributes.find("unit");
            if (r.type != "service" || unit == r.attributes.end() || (obeys_unit(r) && !is_clone(r))) continue;  // its condition holds it back
            for (auto const& entry : std::filesystem::directory_iterator(system, none)) {
                auto const kind = entry.path().extension();
                if ((kind != ".wants" && kind != ".requires") || !std::filesystem::is_symlink(entry.path() / unit->second, none)) continue;
                problems.push_back({r.line, true, fmt::format("<service name=\"{}\">: {} is also started at boot, outside the cluster's control. Run this on both nodes: systemctl disable {}", r.name, unit->second, unit->second)});
                break;
            }
        }
}

// The agent gets its own process group, so that a timeout also kills the programs that it started.
os::ChildOptions agent_process(std::vector<std::string> command, std::vector<std::string> variables) {
    variables.emplace_back("OCF_ROOT=/usr/lib/ocf");
    return {.argv = std::move(command), .environment = os::environment_with(std::move(variables)), .own_process_group = true, .parent_death_signal = SIGTERM};
}

// What `AGENT meta-data` prints; empty where it can't be run. Any agent is done with that in a moment.
std::string metadata_of(std::vector<std::string> command) {
    auto const run = os::run_child(agent_process(std::move(command), {}),
                                   {.timeout = std::chrono::seconds(10), .max_output = max_ocf_metadata + 1, .errors = os::ErrorOutput::discarded});
    return run && run->success() ? run->output : std::string();
}

// What the agent itself says of its parameters on this machine: empty where all is well, or where it can't say. Only as root, as it would
// run, and where nothing of it lies below a filesystem of its group, which needn't be mounted here.
std::string not_valid_here(std::string const& agent, ResourceSpec const& r, GroupSpec const& group) {
    if (geteuid() != 0) return {};
    if (ocf_is_promotable(r)) return {};  // It would call Pacemaker's tools, and pgsql would edit postgresql.conf.
    std::vector<std::string> variables{"OCF_RESOURCE_INSTANCE=" + r.name, "HA_RSCTMP=/run/resource-agents"};
    for (auto const& [name, value] : r.attributes) {
        if (name.starts_with("param-file:")) return {};
        if (!name.starts_with("param:")) continue;
        for (auto const& other : group.resources) {
            auto const mount = other.attributes.find("mount");
            if (descriptor_of(other).mounts && mount != other.attributes.end() && value.starts_with(mount->second)) return {};
        }
        variables.push_back("OCF_RESKEY_" + name.substr(6) + "=" + value);
    }
    auto const run = os::run_child(agent_process({agent, "validate-all"}, std::move(variables)), {.timeout = std::chrono::seconds(20)});
    if (!run || run->end != os::RunEnd::exited) return {};
    std::string const& text = run->output;
    int const code = run->status.code;
    if (code != 2 && code != 4 && code != 5 && code != 6) return {};  // wrong arguments, permissions, not installed, not configured
    constexpr std::string_view reason = "ocf-exit-reason:";
    std::size_t const at = text.rfind(reason);
    std::string said = at == std::string::npos ? "" : text.substr(at + reason.size(), text.find('\n', at) - at - reason.size());
    return fmt::format("the agent's validate-all action failed on this machine: {}", said.empty() ? fmt::format("exit code {}", code) : said);
}

// Parameters are the agent's own: it says which it has. Where it isn't installed on this machine nothing can be said about them.
void check_ocf(Spec const& spec, std::vector<Problem>& problems) {
    for (auto const& g : spec.groups)
        for (auto const& r : g.resources) {
            if (r.type != "ocf") continue;
            std::string agent = r.attributes.at("agent");
            if (agent.starts_with("ocf:")) agent.erase(0, 4);
            agent.replace(agent.find(':'), 1, "/");
            std::string const path = "/usr/lib/ocf/resource.d/" + agent, what = fmt::format("<ocf name=\"{}\">: ", r.name);
            if (access(path.c_str(), X_OK) != 0) {
                problems.push_back({r.line, true, what + path + " isn't installed on this machine: the agent's parameters are not checked"});
                continue;
            }
            auto const metadata = parse_ocf_metadata(metadata_of({path, "meta-data"}));
            if (!metadata) {
                problems.push_back({r.line, true, what + metadata.error()});
                continue;
            }
            if (metadata->promotable && !ocf_is_promotable(r) && !ocf_runs_standalone(r))
                problems.push_back({r.line, true, what + "the agent offers the actions promote and demote, but the resource runs as a single instance on one node. "
                                                         "For a primary and a replica, add promotable=\"yes\""});
            auto const wrongs = check_against(*metadata, r);
            for (auto const& wrong : wrongs) problems.push_back({r.line, true, what + wrong});
            if (!wrongs.empty()) continue;  // they say more than what follows from them
            if (std::string const wrong = not_valid_here(path, r, g); !wrong.empty()) problems.push_back({r.line, true, what + wrong});
        }
}

void check_fences(Spec const& spec, std::vector<Problem>& problems) {
    for (auto const& f : spec.fences) {
        std::string const& agent = f.device.attributes.at("agent");
        std::string const path = agent.starts_with('/') ? agent : "/usr/sbin/" + agent, what = fmt::format("<fence name=\"{}\">: ", f.device.name);
        if (access(path.c_str(), X_OK) != 0) {
            problems.push_back({f.device.line, true, what + path + " isn't installed on this machine (package fence-agents): the agent's parameters are not checked"});
            continue;
        }
        if (path.ends_with("/fence_legacy")) continue;  // Its parameters are those of a plugin, which its metadata does not list.
        auto const metadata = parse_ocf_metadata(metadata_of({path, "-o", "metadata"}));
        if (!metadata) continue;  // an agent of the user's own, perhaps
        for (auto const& wrong : check_fence_against(*metadata, f)) problems.push_back({f.device.line, true, what + wrong});
    }
}

void check_witness(Spec const& spec, std::string const& xml, std::vector<Problem>& problems) {
    WitnessSpec const& w = spec.witness;
    if (w == WitnessSpec{}) return;
    tinyxml2::XMLDocument document;  // once more, for the line
    document.Parse(xml.data(), xml.size());
    int const line = document.RootElement()->FirstChildElement("quorum")->GetLineNum();
    for (auto const& file : {w.header_file, w.ca_file, w.certificate_file, w.certificate_key_file, w.s3_key_file})
        if (!file.empty() && access(file.c_str(), F_OK) != 0 && errno == ENOENT) problems.push_back({line, true, "<quorum>: " + file + " does not exist on this machine; each node needs a copy of the file"});
}

std::string many(std::size_t n, std::string const& one) { return fmt::format("{} {}{}", n, one, n == 1 ? "" : "s"); }

CheckedFile checked_with_verdict(std::string const& path) {
    try {
        return checked_file(path);
    } catch (Stop& stop) {
        stop.result = JsonObject{{"valid", false}, {"path", path}, {"message", stop.message}}.text();
        throw;
    }
}

int check(std::string const& path, bool json) {
    CheckedFile const file = checked_with_verdict(path);
    std::size_t resources = 0;
    for (auto const& g : file.spec.groups) resources += g.resources.size();
    ThirdVote const vote = third_vote_of(file.spec);
    if (json) {
        print_json({{"valid", true}, {"path", path}, {"cluster", file.spec.cluster}, {"groups", file.spec.groups.size()}, {"resources", resources}, {"warnings", file.warnings},
                    {"problems", JsonValue::encoded(file.problems)}, {"third_vote", third_vote_word(vote)}, {"promise", promise_of(vote)}});
        return exit_done;
    }
    std::printf("%s is valid: cluster %s, %s, %s%s\n", input_name(path).c_str(), file.spec.cluster.c_str(), many(file.spec.groups.size(), "group").c_str(),
                many(resources, "resource").c_str(), file.warnings > 0 ? (", " + many(file.warnings, "warning")).c_str() : "");
    fmt::print("Third vote: {}. {}\n", third_vote_name(vote), promise_of(vote));
    return exit_done;
}

// Prints the problems, and throws Stop if one of them is an error.
CheckedFile reported(CheckedFile file, ParseResult result, std::string const& path) {
    std::size_t errors = 0;
    for (auto const& p : result.problems) {
        ++(p.warning ? file.warnings : errors);
        std::fprintf(stderr, "%s\n", format(p, path).c_str());
    }
    file.problems = problems_json(result.problems, path);
    if (!result.spec)
        throw Stop{exit_failed, fmt::format("{} is not valid: {}{}", path, many(errors, "error"), file.warnings > 0 ? ", " + many(file.warnings, "warning") : ""), file.problems};
    file.spec = std::move(*result.spec);
    file.telling = std::move(result.telling);
    return file;
}

}  // namespace

CheckedFile checked_file(std::string const& given_path, MachineChecks machine) {
    return checked_text(standard_text(read_input(given_path)), input_name(given_path), machine);
}

CheckedFile checked_text(std::string xml, std::string const& path, MachineChecks machine) {
    CheckedFile file;
    file.xml = std::move(xml);
    auto result = parse_config(file.xml, path);
    if (!result.rewritten.empty()) file.xml = std::move(result.rewritten);
    if (result.spec) std::ranges::move(advice_on(*result.spec), std::back_inserter(result.problems));
    if (result.spec && machine == MachineChecks::skipped) return reported(std::move(file), std::move(result), path);
    if (result.spec) check_units(*result.spec, result.problems);
    for (std::string const& problem : machine::load_profiles().problems)
        result.problems.push_back({1, true, "a profile is ignored: " + problem});
    if (result.spec) check_ocf(*result.spec, result.problems);
    if (result.spec) check_fences(*result.spec, result.problems);
    if (result.spec) check_witness(*result.spec, file.xml, result.problems);
    return reported(std::move(file), std::move(result), path);
}

void add_check(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("check", "Check a configuration file for errors; works without a running clusterd and without root privileges");
    auto const path = std::make_shared<std::string>();
    *path = default_config_path();
    verb.add_option("FILE", *path, "The XML file (default: /etc/clusterd/cluster.xml); use - for standard input");
    verb.callback([&options, &chosen, path] { chosen = [&options, path] { return check(*path, options.json); }; });
}

}  // namespace clusterd::tool
