// See new_quorum_disk.hpp. What happens in the cluster meanwhile: docs/internals/protocol.md, "Another quorum disk".
#include "clusterd/programs/clusterctl/commands/new_quorum_disk.hpp"

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/wire/disk.hpp"
#include "clusterd/wire/quorum_look.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"
#include "config/edit/xml_text.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <signal.h>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>

namespace clusterd::tool {
namespace {

constexpr Duration patience = std::chrono::seconds(10);  // both nodes have read it within two

Status status_of(Daemon& daemon) {
    auto status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    return *status;
}

QuorumVote vote_of(Daemon& daemon) {
    auto const vote = parse_quorum_vote(daemon.get("/v1/quorum"));
    if (!vote) throw Stop{exit_failed, vote.error()};
    if (vote->cluster == Uuid{}) throw Stop{exit_failed, "this node has not joined a cluster yet. This node is waiting for the other node or the third vote; see 'clusterctl status'"};
    return *vote;
}

int name_in_configuration(Options options, std::string const& counts, std::string xml) {
    Command command;
    command.verb = Verb::apply;
    command.config = unread_config(std::move(xml));
    command.base = hash_config(counts);
    options.silent = true;
    return give(options, std::move(command));
}

bool comes_to_count(Daemon& daemon, StoreId disk) {
    using Clock = std::chrono::steady_clock;
    for (auto const until = Clock::now() + patience; Clock::now() < until; std::this_thread::sleep_for(std::chrono::milliseconds(50)))
        if (vote_of(daemon).disk == disk) return true;
    return false;
}

// One that a node doesn't reach would leave the cluster without a third vote. The nodes keep it open, for the moment in which it counts.
void expect_both_to_read(Daemon& daemon, QuorumPlace const& place, StoreId disk) {
    Reply const reply = daemon.request("POST", "/v1/quorum/look?wait_ms=8000", quorum_place_json(place), std::chrono::seconds(20));
    if (!reply.ok()) throw Stop{exit_failed, error_of(reply.body)};
    auto const nodes = parse_quorum_look(reply.body);
    if (!nodes) throw Stop{exit_failed, nodes.error()};
    for (auto const& seen : *nodes) {
        std::string const why = seen.disk == 0 ? seen.error : seen.disk != disk ? "on that node, the path leads to a different disk" : "";
        if (!why.empty()) throw Stop{exit_refused, fmt::format("refused: {1} cannot become the third vote, because {0} cannot read it: {2}", seen.node, place.path, why)};
    }
}

}  // namespace

std::string with_quorum_disk(std::string const& xml, std::string const& path) {
    editing::ElementText const root = editing::outline_of(xml);
    bool const in_etcd = is_etcd_witness(path);
    for (editing::ElementText const& element : root.children) {
        for (editing::AttributeText const& attribute : element.attributes) {
            if (element.tag != "quorum" || (attribute.name != "disk" && attribute.name != "url" && attribute.name != "etcd")) continue;
            editing::TextEditor editor(xml);
            editor.replace(attribute, in_etcd ? "etcd" : is_witness(path) ? "url" : "disk", path.substr(in_etcd ? etcd_witness_prefix.size() : 0));
            return editor.result();
        }
    }
    throw Stop{exit_refused, "the active configuration has no <quorum disk=\"...\">, so there is no quorum disk to replace. To add a quorum disk or a witness, put it into the <quorum> element of a file, and run: clusterctl apply FILE --init-quorum"};
}

NewQuorumDisk::NewQuorumDisk(Options const& options, Spec const& active, Spec const& wanted, Wishes wishes) : options_(options) {
    Daemon daemon(options.socket);
    QuorumVote const vote = vote_of(daemon);
    std::string const& path = *wanted.quorum_disk;
    request_ = {path, wanted.cluster, std::move(wishes.force), vote.cluster, wanted.witness};
    voting_ = vote.disk;
    auto const there = quorum_show(path, nullptr, wanted.witness);
    std::string why = there ? std::string() : there.error();
    if (there && there->header.uuid != vote.cluster) why = path + " was not initialised for this cluster";
    // One that was in use before has missed what was decided since. It can get its vote back only while no disk has one (vote_list.cpp).
    bool const used = there && std::any_of(there->decisions.begin(), there->decisions.end(), [](DecisionView const& d) { return d.state != DecisionView::State::none; });
    bool const swapped_directly = active.quorum_disk && !wishes.on_trial;
    if (used && swapped_directly && there->header.disk != vote.disk) why = path + " is a former third vote of this cluster, and its data is outdated";
    if (why.empty()) {
        id_ = there->header.disk;
        return;
    }
    // The present disk may merely be unreadable with the new access settings.
    needs_initialising_ = wishes.initialise && wanted.quorum_disk != active.quorum_disk;
    if (needs_initialising_) return;
    // `quorum replace` keeps the present access settings, so it cannot switch to a place that needs other ones.
    bool const needs_other_access = wanted.quorum_disk != active.quorum_disk && wanted.witness != active.witness;
    if (!swapped_directly || needs_other_access) throw Stop{exit_refused, fmt::format("refused: {}. To initialise this third vote for the cluster, add the option --init-quorum", why)};
    throw Stop{exit_refused, fmt::format("refused: {}. Keep <quorum> the same as in the output of 'clusterctl show config'. To switch to it, run: clusterctl quorum replace {}", why, request_.path)};
}

void NewQuorumDisk::prepare(std::size_t config_bytes) {
    Daemon daemon(options_.socket);
    bool const joined = status_of(daemon).permit == PermitSource::joined;
    if (needs_initialising_) {
        if (!joined) throw Stop{exit_refused, "refused: the third vote can change only while both nodes are up and joined. See 'clusterctl status'"};
        auto made = quorum_init(request_);
        if (!made) throw Stop{exit_failed, made.error()};
        if (!made->warning.empty()) std::fprintf(stderr, "clusterctl: warning: %s\n", made->warning.c_str());
        id_ = made->header.disk;
        made_ = std::move(*made);
    }
    try {
        if (std::uint64_t const room = made_ ? made_->header.geometry.config_area - area_header_bytes : config_bytes; config_bytes > room)
            throw Stop{exit_refused, fmt::format("refused: the configuration has {} bytes, but {} has space for only {}. Use a device of at least 64 MiB", config_bytes, request_.path, room)};
        if (joined && id_ != voting_) expect_both_to_read(daemon, {request_.path, request_.access}, id_);
    } catch (Stop const&) {
        undo();
        throw;
    }
}

void NewQuorumDisk::undo() const {
    if (made_) quorum_undo(request_.path, *made_);
}

int NewQuorumDisk::await_vote() const {
    Daemon daemon(options_.socket);
    if (options_.no_wait || comes_to_count(daemon, id_)) return exit_done;
    std::fflush(stdout);
    fmt::print(stderr, "clusterctl: the configuration is active, but {} has no vote yet. Run 'clusterctl status' on both nodes\n", request_.path);
    return exit_failed;
}

namespace {

// The one before is named again. What couldn't be used isn't left where another try would take it for a disk that both nodes see.
bool take_back(Options const& options, std::string const& counts, std::string const& before, InitReport const& made, std::string const& path) {
    if (name_in_configuration(options, counts, before) != exit_done) return false;
    quorum_undo(path, made);
    return true;
}

}  // namespace

int replace_quorum_disk(Options const& options, InitRequest request) {
    Daemon daemon(options.socket);
    Status const before = status_of(daemon);
    if (before.permit != PermitSource::joined) throw Stop{exit_refused, "refused: the third vote can be replaced only while both nodes are up and joined. See 'clusterctl status'"};
    std::string const xml = daemon.get("/v1/config");
    if (request.path.empty()) request.path = before.quorum.disk;
    std::string const next = with_quorum_disk(xml, request.path);
    auto const named = parse_config(next, "the configuration with the new third vote");
    if (!named.spec) throw Stop{exit_refused, fmt::format("refused: {}", named.problems.empty() ? "the configuration is not valid with the new third vote" : clusterd::format(named.problems.front(), "the configuration with the new third vote"))};
    if (is_witness(request.path)) share_credentials(options, credential_files(*named.spec, {}));
    QuorumVote const vote = vote_of(daemon);
    request.cluster = before.cluster;
    request.uuid = vote.cluster;
    request.access = named.spec->witness;
    if (auto const there = quorum_show(request.path, nullptr, request.access); request.path != before.quorum.disk && there && there->header.disk == vote.disk && vote.disk != 0)
        throw Stop{exit_refused, fmt::format("refused: {} is another path to the current third vote {}. To change only the path, use 'clusterctl edit'", request.path, before.quorum.disk)};
    signal(SIGHUP, SIG_IGN);  // half done, the cluster may have no third vote: a connection that is lost doesn't end it
    auto const made = quorum_init(request);
    if (!made) throw Stop{exit_failed, made.error()};
    if (!made->warning.empty()) std::fprintf(stderr, "clusterctl: warning: %s\n", made->warning.c_str());
    if (std::uint64_t const room = made->header.geometry.config_area - area_header_bytes; next.size() > room) {
        quorum_undo(request.path, *made);
        throw Stop{exit_refused, fmt::format("refused: the configuration has {} bytes, but {} has space for only {}. Use a device of at least 64 MiB", next.size(), request.path, room)};
    }
    bool const elsewhere = request.path != before.quorum.disk;
    if (elsewhere) {
        try {
            expect_both_to_read(daemon, {request.path, request.access}, made->header.disk);
        } catch (Stop const& stop) {
            quorum_undo(request.path, *made);
            throw Stop{stop.code, stop.message + (made->overwritten.empty() ? "" : fmt::format(". The previous contents of {} ({}) were overwritten", request.path, made->overwritten))};
        }
        if (int const code = name_in_configuration(options, xml, next); code != exit_done) {
            if (code == exit_refused) quorum_undo(request.path, *made);  // else it may be decided yet, and is the third vote then
            return code;
        }
    }
    std::string why;
    try {
        if (comes_to_count(daemon, made->header.disk)) {
            if (options.json) print_json({{"disk", request.path}, {"before", before.quorum.disk}});
            else std::printf("%s is now the %s%s.\n", request.path.c_str(), is_witness(request.path) ? "witness" : "quorum disk", elsewhere ? fmt::format("; {} is no longer needed", before.quorum.disk).c_str() : "");
            return exit_done;
        }
        why = status_of(daemon).quorum.message;
    } catch (Stop const& stop) {
        why = stop.message;
    }
    interrupted = false;  // it may be why, and what was begun is ended all the same
    // The one before can only go on where the vote is still its own.
    bool const again = elsewhere && vote_of(daemon).disk == vote.disk && take_back(options, next, xml, *made, request.path);
    throw Stop{exit_failed, fmt::format("the new third vote did not become active within {} s: {}. Check that both nodes can reach {}. {}", patience / std::chrono::seconds(1), why.empty() ? "one of the nodes cannot read it" : why, request.path,
                                        again ? before.quorum.disk + " is the third vote again" : "The cluster now has no working third vote. Run 'clusterctl status' on both nodes")};
}

}  // namespace clusterd::tool
