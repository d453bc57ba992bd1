// `clusterctl report`: one archive with what a bug report needs from both nodes.
//
// The peer's part is fetched with ssh, not through the cluster's own channel, because it is needed most when a daemon is down.
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/commands/node_report.hpp"
#include "clusterd/programs/clusterctl/commands/tar_archive.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <unistd.h>
#include <cerrno>
#include <cstdio>
#include <cstring>

namespace clusterd::tool {
namespace {

struct ReportRequest {
    std::string path, peer;
    bool local = false, collect = false;
};

struct ReportContents {
    std::vector<std::string> nodes, missing;
    std::map<std::string, std::string> files;

    void add(NodeReport const& part) {
        nodes.push_back(part.node);
        for (auto const& [name, text] : part.files) files[part.node + "/" + name] = text;
        for (std::string const& line : part.missing) missing.push_back(part.node + ": " + line);
    }
};

// Only a destination that the user named may prompt for a password or a host key.
Result<NodeReport> fetch_peer_report(NodeReport const& own, ReportRequest const& request, Options const& options) {
    constexpr int ssh_itself_failed = 255;
    bool const named = !request.peer.empty();
    if (request.local) return Error{"--local was given"};
    if (!named && options.socket.starts_with("https://")) return Error{"--remote reads only one node"};
    if (!named && own.peer.empty()) return Error{"the other node's name is unknown, because no configuration was found"};
    std::vector<std::string> destinations = named ? std::vector<std::string>() : own.peer_addresses;
    destinations.insert(destinations.begin(), named ? request.peer : own.peer);
    std::vector<std::string> failures;
    for (std::string const& destination : destinations) {
        os::ProgramResult const result =
            os::run_program({"ssh", "-o", named ? "BatchMode=no" : "BatchMode=yes", "-o", "ConnectTimeout=3", "--", destination,
                             "clusterctl", "report", "--collect"},
                            {.timeout = options.timeout});
        if (result.code == 0) {
            auto part = parse_node_report(result.out.substr(std::min(result.out.find("{\"node\""), result.out.size())));
            if (part && part->node == own.node) return Error{fmt::format("ssh {} leads to this node itself", destination)};
            if (!part) return Error{fmt::format("{} sent something unreadable ({})", destination, part.error())};
            return part;
        }
        if (result.code == exit_usage) return Error{"clusterctl on the other node is too old to have the command 'report'"};
        failures.push_back(fmt::format("ssh {} failed ({})", destination, result.failure));
        if (result.code != ssh_itself_failed) break;
    }
    return Error{fmt::format("{}", fmt::join(failures, "; "))};
}

std::string report_summary(ReportContents const& contents, std::string const& peer_advice) {
    std::string text = fmt::format("Nodes included: {}.\n", fmt::join(contents.nodes, " and "));
    if (!contents.missing.empty()) text += "Missing:\n";
    for (std::string const& line : contents.missing) text += "  " + printable(line) + "\n";
    return text + peer_advice +
           "The cluster's key and secret files are not included, and recognised passwords and tokens are replaced by REDACTED.\n"
           "Host names and addresses are included. Read the files before you publish the archive.\n";
}

std::string advice_without_peer(NodeReport const& own) {
    std::string const peer = own.peer.empty() ? "the peer" : own.peer;
    std::string const known =
        own.files.contains("events.txt")
            ? fmt::format("The files of {} include the events and states that were received from {}.\n", own.node, peer)
            : "";
    return known +
           fmt::format("To add the logs of {}, use --peer USER@HOST, or run 'clusterctl report --local' on that node.\n", peer);
}

void write_report_file(std::string const& path, std::string_view archive) {
    int const fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int error = fd < 0 ? errno : write_completely(fd, archive);
    if (fd >= 0 && close(fd) != 0 && error == 0) error = errno;
    if (error == 0) return;
    if (fd >= 0) unlink(path.c_str());
    throw Stop{exit_failed,
               fmt::format("cannot write {}: {}; name another file with 'clusterctl report FILE'", path, std::strerror(error))};
}

int write_report(Options const& options, ReportRequest const& request) {
    if (request.path == "-" && (options.json || isatty(STDOUT_FILENO) == 1))
        throw Stop{exit_usage, "the archive cannot be written to a terminal or together with --json; name a file"};
    NodeReport const own = collect_node_report(options);
    if (request.collect) {
        print_exactly(node_report_json(own) + "\n");
        return exit_done;
    }
    ReportContents contents;
    contents.add(own);
    auto const peer = fetch_peer_report(own, request, options);
    if (peer)
        contents.add(*peer);
    else
        contents.missing.push_back(fmt::format("{}: no files, because {}", own.peer.empty() ? "the peer" : own.peer, peer.error()));
    std::string const summary = report_summary(contents, peer ? "" : advice_without_peer(own));
    std::string time = local_date_time(wall_now_ms()).substr(0, 19);
    contents.files["README.txt"] = fmt::format("Written by {} on {} at {}.\n{}", version_line(), own.node, time, summary);
    std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
    std::string const directory = fmt::format("clusterd-report-{}-{}-{}", own.node, time.substr(0, 8), time.substr(9));
    os::ProgramResult const archive =
        os::run_program({"gzip"}, {.timeout = std::chrono::minutes(1), .input = tar_archive(directory, contents.files)});
    if (archive.code != 0) throw Stop{exit_failed, "cannot compress the report: " + archive.failure};
    std::string const path = request.path.empty() ? directory + ".tar.gz" : request.path;
    if (path == "-") {
        print_exactly(archive.out);
        std::fputs(summary.c_str(), stderr);
        return exit_done;
    }
    write_report_file(path, archive.out);
    std::string const json = JsonObject{{"path", path}, {"nodes", contents.nodes}, {"missing", contents.missing}}.text();
    std::fputs((options.json ? json + "\n" : fmt::format("Wrote {}\n{}", printable(path), summary)).c_str(), stdout);
    return exit_done;
}

}  // namespace

void add_report(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<ReportRequest>();
    auto const verb = app.add_subcommand(
        "report",
        "Collect information from both nodes into one archive for a bug report, without secrets; works without a running clusterd");
    verb.add_option("FILE", request->path,
                    "The new archive (default: clusterd-report-NODE-TIME.tar.gz); use - for standard output");
    auto const local = verb.add_flag("--local", request->local, "Do not contact the other node");
    verb.add_option("--peer", request->peer,
                    "The other node's ssh destination (default: try the node's name, then the node's link addresses)")
        .type_name("[USER@]HOST")
        .excludes(local);
    verb.add_flag("--collect", request->collect,
                  "Print this node's part of the report as JSON; the other node uses this option through ssh");
    verb.callback([&options, &chosen, request] { chosen = [&options, request] { return write_report(options, *request); }; });
}

}  // namespace clusterd::tool
