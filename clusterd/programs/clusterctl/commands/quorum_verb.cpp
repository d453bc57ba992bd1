// `clusterctl quorum init|replace|show|force`: makes a quorum disk, puts another in its place, looks at one, and goes on without any when an operator says so.
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/new_quorum_disk.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/adapters/quorum/admin.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <iostream>

namespace clusterd::tool {
namespace {

int init(Options const& options, InitRequest const& request) {
    auto const made = quorum_init(request);
    if (!made) throw Stop{was_refused(made.failure()) ? exit_refused : exit_failed, made.error()};
    if (!made->warning.empty()) std::fprintf(stderr, "clusterctl: warning: %s\n", made->warning.c_str());
    if (options.json) {
        print_json({{"path", request.path}, {"cluster", request.cluster}, {"uuid", hex_text(made->header.uuid)}, {"bytes", made->bytes},
                    {"created", made->created}, {"overwritten", made->overwritten}});
        return exit_done;
    }
    if (!made->overwritten.empty()) std::printf("overwritten: %s\n", printable(made->overwritten).c_str());
    std::printf("%s is the %s of cluster %s (%s)%s.\n", request.path.c_str(), is_witness(request.path) ? "witness" : "quorum disk", request.cluster.c_str(),
                hex_text(made->header.uuid).c_str(), made->created ? ", a new file" : "");
    std::puts("Both nodes detect the new quorum disk or witness automatically within seconds. Check with 'clusterctl status'.");
    return exit_done;
}

JsonObject slot_json(SlotView const& v) {
    switch (v.state) {
        case SlotView::State::never_written:
            return {{"state", "never-written"}};
        case SlotView::State::bad:
            return {{"state", "bad"}, {"error", v.error}};
        case SlotView::State::ok:
        case SlotView::State::unchecked:
            break;
    }
    return {{"state", v.state == SlotView::State::ok ? "ok" : "unchecked"}, {"incarnation", fmt::format("{:016x}", v.slot.incarnation)},
            {"beat", v.slot.beat}, {"role", spell(v.slot.state)}, {"alone_term", v.slot.alone_term}, {"stopped_term", v.slot.stopped_term},
            {"newest_term", v.slot.newest.term}, {"newest_index", v.slot.newest.index}, {"written", rfc3339(v.slot.wall_ms)}};
}

JsonObject decision_json(DecisionView const& v) {
    constexpr std::array names{"none", "ok", "unchecked", "bad"};
    return {{"state", names.at(static_cast<std::size_t>(v.state))}, {"term", v.id.term}, {"index", v.id.index},
            {"config_found", v.config_found}, {"error", v.error}};
}

int show(Options const& options, std::string const& path, std::string const& key_path, bool key_given, WitnessSpec const& access) {
    std::optional<KeyRing> key;
    if (key_given || std::filesystem::exists(key_path)) {
        auto loaded = load_keys(key_path);
        if (loaded) {
            key = *loaded;
        } else if (key_given) {
            throw Stop{exit_failed, loaded.error()};
        } else {
            std::fprintf(stderr, "clusterctl: warning: %s\n", loaded.error().c_str());
        }
    }
    auto const view = quorum_show(path, key ? &*key : nullptr, access);
    if (!view) throw Stop{exit_failed, view.error()};
    if (!options.json) {
        std::fputs(escape_controls(to_text(*view), Escaping::lines).c_str(), stdout);
        return exit_done;
    }
    print_json({{"path", view->path}, {"bytes", view->bytes}, {"cluster", view->header.cluster}, {"uuid", hex_text(view->header.uuid)},
                {"slots", json_array(view->slots, slot_json)}, {"decisions", json_array(view->decisions, decision_json)}});
    return exit_done;
}

// A person reads what could be lost and types the node's name; a script can pipe it. There is no option that skips it.
int force(Options const& options) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    std::string const& self = status->nodes[at(status->self)].name;
    std::string const& peer = status->nodes[at(other(status->self))].name;
    std::fputs(daemon.get("/v1/quorum/force").c_str(), stderr);
    std::fprintf(stderr,
                 "\nThis command makes %s run the groups without quorum. If %s is still running the groups, the groups will run on both nodes (split brain). Split brain can destroy data.\nContinue only if you are certain that %s is powered off. To continue, type this node's name (%s): ",
                 self.c_str(), peer.c_str(), peer.c_str(), self.c_str());
    std::string typed;
    std::getline(std::cin, typed);
    if (typed != self) {
        std::fputs("\n", stderr);
        throw Stop{exit_refused, fmt::format("refused: you did not type '{}'; nothing was done", self)};
    }
    std::string const answer = daemon.post("/v1/quorum/force", force_json(typed));
    std::printf("%s\n", options.json ? answer.c_str()
                                     : fmt::format("Quorum is forced: {} now runs without the other node and without the third vote. Check with 'clusterctl status'.", self).c_str());
    return exit_done;
}

// The same names as in <quorum>.
void add_access(Syntax const& verb, WitnessSpec& access) {
    verb.add_option("--header-file", access.header_file, "For a witness: a file with additional HTTP headers, such as credentials").type_name("FILE");
    verb.add_option("--ca-file", access.ca_file, "For a witness: the CA certificates to trust instead of the system's CA certificates").type_name("FILE");
    auto const own = verb.add_option("--certificate-file", access.certificate_file, "For a witness: this node's client certificate").type_name("FILE");
    verb.add_option("--certificate-key-file", access.certificate_key_file, "The private key of the client certificate").type_name("FILE").needs(own);
    auto const key = verb.add_option("--s3-key-file", access.s3_key_file, "For a witness in an S3 bucket: a file with one line, ACCESS-KEY:SECRET-KEY").type_name("FILE");
    verb.add_option("--s3-region", access.s3_region, "The bucket's region (default: us-east-1)").type_name("NAME").needs(key);
}

}  // namespace

void add_quorum(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const quorum = app.add_subcommand("quorum", "Initialise, replace or inspect the quorum disk, or force quorum");
    quorum.require_subcommand();

    auto const make =
        quorum.add_subcommand("init", "Initialise a device, a file or a witness URL as the quorum disk of a new cluster. Run this command once, on one node only");
    auto const request = std::make_shared<InitRequest>();
    make.add_option("PATH", request->path, "A block device, a file, the URL of a witness, or \"etcd:URL URL URL\" as one argument").required();
    make.add_option("--cluster", request->cluster, "The cluster's name, as in cluster.xml").required().type_name("NAME");
    make.add_option("--force", request->force, "Overwrite existing data. To confirm, give the same path again as the value of this option").type_name("PATH");
    add_access(make, request->access);
    make.callback([&options, &chosen, request] { chosen = [&options, request] { return init(options, *request); }; });

    auto const exchange = quorum.add_subcommand("replace", "Replace the quorum disk with another device, file or witness, without stopping any resource");
    auto const other = std::make_shared<InitRequest>();
    exchange.add_option("PATH", other->path, "The new quorum disk (default: the path of the current quorum disk). Use the default if you installed a new disk at the same path");
    exchange.add_option("--force", other->force, "Overwrite existing data. To confirm, give the same path again as the value of this option").type_name("PATH");
    exchange.callback([&options, &chosen, other] { chosen = [&options, other] { return replace_quorum_disk(options, *other); }; });

    auto const look = quorum.add_subcommand("show", "Print the contents of a quorum disk");
    auto const path = std::make_shared<std::string>();
    auto const key = std::make_shared<std::string>("/etc/clusterd/key");
    look.add_option("PATH", *path, "A block device, a file, the URL of a witness, or \"etcd:URL URL URL\" as one argument").required();
    auto const key_option =
        look.add_option("--key", *key, "The cluster's key file, used to verify the contents of the quorum disk").capture_default_str().type_name("FILE");
    auto const access = std::make_shared<WitnessSpec>();
    add_access(look, *access);
    look.callback([&options, &chosen, path, key, key_option, access] {
        bool const given = key_option.given();
        chosen = [&options, path, key, given, access] { return show(options, *path, *key, given, *access); };
    });

    auto const go_on = quorum.add_subcommand("force", "Run the groups on this node without the other node and without the third vote. This command causes split brain if the other node is running. You must type a confirmation");
    go_on.callback([&options, &chosen] { chosen = [&options] { return force(options); }; });
}

}  // namespace clusterd::tool
