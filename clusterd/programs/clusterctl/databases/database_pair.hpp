// What the adoption and the hand-back do with the running pair. Every failure is thrown as Stop.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/setup/dialog.hpp"
#include "clusterd/wire/database_step.hpp"

namespace clusterd::tool {

// `json` is the answer of `node` to a DatabaseRequest.
DatabaseReply read_database_reply(std::string const& node, std::string const& json);
CheckedFile parsed_configuration(std::string xml);

class DatabasePair {
public:
    DatabasePair(Options const& given, ApplyChoices const& choices);

    Status status() const;
    CheckedFile configuration() const;

    // False if the node's daemon is down, too old, or not its machine's own service. An empty name means this node.
    bool manages_packaged_servers(std::string const& node) const;
    DatabaseReply perform(std::string const& node, DatabaseRequest const& request) const;
    // The request that returns the server on `node` to its unit.
    DatabaseRequest release_request(NodeIndex node, PackagedDatabase const& server, ResourceSpec const& resource) const;

    void confirm(std::vector<std::string> const& steps) const;
    void list(std::vector<std::string> const& steps) const;
    void give(Command command) const;
    // Returns when `xml` has replaced `base`. The new resources need not be online.
    void activate(std::string const& base, std::string const& xml) const;
    // `look` returns what is still missing, or an empty text. Each new text is shown, and restarts the time limit.
    void await(std::function<std::string(Status const&)> const& look) const;
    int finish(std::string const& message) const;

    Options const options;  // The steps wait, and print no results of their own.
    setup::Dialog const dialog;
};

}  // namespace clusterd::tool
