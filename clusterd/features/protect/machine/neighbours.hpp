// Relates an application to the other services of its machine. It blocks.
#pragma once

#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"

namespace clusterd::applications {

class Neighbours {
public:
    // `own` has the programs and sockets of all the application's units.
    Neighbours(MachineInventory const& inventory, Spec const& spec, Names const& units, ServiceDescription const& own,
               FoundPaths const& paths);

    // The servers that it uses, and the databases. `named` are the databases that the user has named.
    std::vector<ServerFacts> servers(Names const& named) const;
    // The other services that use one of its units or databases.
    std::vector<ClientFacts> clients(Names const& named, ProtectOptions const& requested) const;
    // The running services that are part of it, each with the reason.
    std::map<std::string, std::string> companions(Facts const& facts, Names const& packages,
                                                  std::vector<ClientFacts> const& clients) const;
    // Another service that writes in the directory, or an empty text.
    std::string writer_in(std::string const& directory) const;
    // Whether a person or another server has the account too.
    bool shares_account(std::uint32_t user) const;

    // How the unit delivers mail to the application, if it is the mail transfer agent. Otherwise the text is empty.
    std::string delivery_of(std::string const& unit, Facts const& facts, Names const& packages) const;

    Names const& used() const { return used_; }
    bool uses(std::string const& unit) const { return used_.contains(unit); }

private:
    bool is_other(std::string const& unit) const;
    bool has_client_of(std::string const& server, ServiceDescription const& client) const;
    bool is_passed_over(std::string const& server) const;
    bool has_library_for(std::string const& server) const;
    std::map<std::string, std::string> moving_servers(Names const& named, ProtectOptions const& requested) const;
    bool has_other_client(std::string const& server) const;
    std::string kinship_of(std::string const& unit, Facts const& facts, Names const& packages) const;

    MachineInventory const& inventory_;
    Spec const& spec_;
    Names const& units_;
    ServiceDescription const& own_;
    FoundPaths const& paths_;
    machine::SocketTables sockets_;
    Names used_;
};

}  // namespace clusterd::applications
