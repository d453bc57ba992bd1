#include "clusterd/programs/clusterctl/commands/node_report.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/input_file.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/json_fields.hpp"
#include "config/parse.hpp"
#include "config/secrets/redact.hpp"
#include "config/text/standard_text.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>
#include <tinyxml2.h>

#include <unistd.h>
#include <algorithm>
#include <cstring>

namespace clusterd::tool {
namespace {

constexpr auto report_part_timeout = std::chrono::seconds(15);
constexpr std::size_t most_report_part_bytes = 1U << 20U;

// The name that clusterd.service gives to this node.
std::string name_of_this_machine() {
    char host[256] = {};
    gethostname(host, sizeof host - 1);
    std::string name(host, std::strcspn(host, "."));
    try {
        for (std::string word : split_blanks(read_input("/etc/default/clusterd"))) {
            std::erase_if(word, [](char c) { return c == '"' || c == '\''; });
            if (word.starts_with("NODE=") && word.size() > 5) name = word.substr(5);
        }
    } catch (Stop const&) {
        // The file is optional.
    }
    return check_name(name) ? "this-node" : name;
}

class ReportCollector {
public:
    explicit ReportCollector(Options const& options) : options_(options) {}

    // Configurations come first, because they tell the redactor which secrets to look for in the rest.
    NodeReport run() {
        bool const local = !options_.socket.starts_with("https://");
        report_.node = local ? name_of_this_machine() : "remote-node";
        if (local) configuration_file();
        bool const daemon_runs = daemon_state();
        if (daemon_runs) daemon_output();
        if (local) machine_state();
        if (local && !daemon_runs) stored_history();
        if (!local) report_.missing.emplace_back("the journal and the machine's state: not available with --remote");
        for (std::string& line : report_.missing) line = redactor_.text(line);
        find_peer();
        return std::move(report_);
    }

private:
    // Logs have their newest lines at the end, so the beginning of an oversized part is dropped.
    void add(std::string const& name, std::string text) {
        bool const is_json = name.ends_with(".json") || name.ends_with(".jsonl");
        text = is_json ? redactor_.json(text) : redactor_.formatted_text(text);
        if (text.size() > most_report_part_bytes && !name.ends_with(".json")) {
            text.erase(0, text.find('\n', text.size() - most_report_part_bytes) + 1);
            report_.missing.push_back(name + ": only the last 1 MiB is included");
        }
        report_.files[name] = std::move(text);
    }

    void add_output(std::string const& name, std::vector<std::string> argv) {
        add_result(name, os::run_program(std::move(argv), {.timeout = report_part_timeout}));
    }

    void add_result(std::string const& name, os::ProgramResult const& result, int also_good_code = 0) {
        if (result.code != 0 && result.code != also_good_code) report_.missing.push_back(name + ": " + result.failure);
        if (!result.out.empty() || result.code == 0) add(name, result.out + result.err);
    }

    void add_configuration(std::string const& name, std::string const& xml) {
        std::string redacted = redactor_.configuration(xml);
        if (auto spec = parse_config(xml, name, Standing::counts).spec) spec_ = std::move(spec);
        if (tinyxml2::XMLDocument().Parse(xml.data(), xml.size()) == tinyxml2::XML_SUCCESS)
            report_.files[name] = std::move(redacted);
        else
            report_.missing.push_back(name +
                                      ": the file is not well-formed XML, so secrets in the file cannot be removed reliably");
    }

    // Agents are not run here, as `check` would do: a report must not touch anything.
    void configuration_file() {
        try {
            std::string const path = default_config_path(), xml = standard_text(read_input(path));
            add_configuration("cluster.xml", xml);
            std::string problems;
            for (Problem const& problem : parse_config(xml, path).problems) problems += format(problem, path) + "\n";
            if (!problems.empty()) add("cluster.xml-problems.txt", problems);
        } catch (Stop const& stop) {
            report_.missing.push_back("cluster.xml: " + stop.message);
        }
    }

    void add_response(Daemon& daemon, std::string const& name, std::string const& path) {
        try {
            std::string const body = daemon.get(path);
            name.ends_with(".xml") ? add_configuration(name, body) : add(name, body + "\n");
        } catch (Stop const& stop) {
            report_.missing.push_back(name + ": " + stop.message);
        }
    }

    void earlier_configurations(Daemon& daemon) {
        constexpr std::size_t most = 20;
        Reply const reply = daemon.request("GET", "/v1/config/revisions", "", answer_within());
        auto const revisions = parse_revisions(reply.body);
        for (std::size_t i = 1; revisions && i <= std::min(most, revisions->size()); ++i) {
            std::string const path = fmt::format("/v1/config/revisions/{}", (*revisions)[revisions->size() - i].revision);
            std::string redacted = redactor_.configuration(daemon.request("GET", path, "", answer_within()).body);
            if (i == 2) report_.files["previous-config.xml"] = std::move(redacted);
        }
    }

    // False if the daemon does not respond.
    bool daemon_state() {
        try {
            Daemon daemon(options_.socket);
            std::string const json = daemon.get("/v1/status");
            if (auto const status = parse_status(json)) report_.node = status->nodes[at(status->self)].name;
            earlier_configurations(daemon);
            add_response(daemon, "active-config.xml", "/v1/config");
            add("status.json", json + "\n");
            add_response(daemon, "readiness.json", "/v1/readiness");
            add_response(daemon, "failovers.json", "/v1/failovers");
            return true;
        } catch (Stop const& stop) {
            report_.missing.push_back("the daemon's status, events and active configuration: " + stop.message);
            return false;
        }
    }

    void daemon_output() {
        std::vector<std::string> clusterctl{"/proc/self/exe", "--socket", options_.socket};
        if (!options_.files.certificate.empty()) clusterctl.insert(clusterctl.end(), {"--certificate", options_.files.certificate});
        if (!options_.files.authority.empty()) clusterctl.insert(clusterctl.end(), {"--ca", options_.files.authority});
        constexpr std::pair<char const*, char const*> parts[] = {
            {"status.txt", "status"},       {"events.txt", "events -n 1000"}, {"events.jsonl", "events -n 1000 --json"},
            {"failovers.txt", "failovers"}, {"timing.txt", "show timing"},    {"config-history.txt", "show config --history"},
            {"metrics.txt", "metrics"}};
        for (auto const& [name, command] : parts) {
            std::vector<std::string> argv = clusterctl;
            for (std::string const& word : split_blanks(command)) argv.push_back(word);
            add_output(name, std::move(argv));
        }
    }

    void machine_state() {
        constexpr int unit_is_not_running = 3;
        add("version.txt", version_line() + "\n");
        add_output("kernel.txt", {"uname", "-a"});
        add_output("os-release.txt", {"cat", "/etc/os-release"});
        add_output("journal.txt", {"journalctl", "--no-pager", "--output=short-iso-precise", "--lines=5000", "--unit=clusterd"});
        add_output("kernel-log.txt", {"journalctl", "--no-pager", "--output=short-iso-precise", "--lines=500", "--dmesg"});
        add_result("unit.txt", systemctl::run({"status", "--no-pager", "--full", "--lines=0", "clusterd"}, report_part_timeout),
                   unit_is_not_running);
        add_output("addresses.txt", {"ip", "-statistics", "address"});
        add_output("routes.txt", {"ip", "route", "show", "table", "all"});
        add_output("mounts.txt", {"cat", "/proc/self/mounts"});
    }

    void stored_history() {
        for (std::string const name : {"events.jsonl", "failovers.jsonl"})
            add_output(name, {"tail", "--lines=1000", "/var/lib/clusterd/" + name});
    }

    void find_peer() {
        if (!spec_) return;
        for (std::size_t i = 0; i < 2; ++i) {
            if (spec_->nodes[1 - i].name != report_.node) continue;
            report_.peer = spec_->nodes[i].name;
            for (LinkSpec const& link : spec_->nodes[i].links) report_.peer_addresses.push_back(link.address);
        }
    }

    Options const& options_;
    NodeReport report_;
    Redactor redactor_;
    std::optional<Spec> spec_;  // the active configuration, or else the file's
};

// Names become paths in the archive.
std::string checked_report_name(std::string name) {
    if (check_name(name)) throw json_fields::Bad("it contains an invalid name");
    return name;
}

}  // namespace

NodeReport collect_node_report(Options const& options) {
    return ReportCollector(options).run();
}

std::string node_report_json(NodeReport const& report) {
    JsonArray files;
    std::vector<std::string> missing = report.missing;
    std::size_t bytes = 0;
    for (auto const& [name, text] : report.files) {
        JsonValue file = JsonObject{{"name", name}, {"text", text}};
        if (bytes + file.text().size() >= json_fields::largest - most_report_part_bytes) {
            missing.push_back(name + ": the file is too large to be sent; run 'clusterctl report --local' on that node");
            continue;
        }
        bytes += file.text().size() + (files.empty() ? 0 : 1);
        files.push_back(std::move(file));
    }
    auto const as_message = [](std::string const& line) { return JsonObject{{"message", line}}; };
    return JsonObject{{"node", report.node}, {"files", files}, {"missing", json_array(missing, as_message)}}.text();
}

Result<NodeReport> parse_node_report(std::string_view json) {
    using json_fields::Fields;
    return json_fields::read<NodeReport>(json, "the response", [](Fields const& in) {
        NodeReport report;
        report.node = checked_report_name(in.text("node"));
        in.each("files", [&](Fields const& file) { report.files[checked_report_name(file.text("name"))] = file.text("text"); });
        in.each("missing", [&](Fields const& line) { report.missing.push_back(line.text("message")); });
        return report;
    });
}

}  // namespace clusterd::tool
