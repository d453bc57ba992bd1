// Answers the commands that ask where the servers are: SENTINEL, ROLE and INFO.
#pragma once

#include "clusterd/programs/sentinel/directory.hpp"
#include "clusterd/programs/sentinel/resp.hpp"

#include <span>

namespace clusterd::sentinel {

// Some clients choose their commands by the version of the server.
inline constexpr std::string_view imitated_version = "7.0.0";

// The address and port to which the client has connected.
struct Dialled {
    std::string address;
    std::uint16_t port = 0;
};

std::string lower_case(std::string text);

class Queries {
public:
    Queries(Directory const& directory, Dialled const& dialled, Instant now, Replies& out)
        : directory_(directory),
          dialled_(dialled),
          has_quorum_(directory.has_quorum(now)),
          services_(directory.services(now)),
          out_(out) {}

    // `words` are the words after SENTINEL.
    void sentinel(std::span<std::string const> words);
    void role();
    void info();

private:
    std::string address_of(NodeIndex node) const { return directory_.address_of(node, dialled_.address); }
    FieldList instance(std::string name, NodeIndex node, std::uint16_t port, std::string flags) const;
    void about_service(std::string const& subcommand, std::string const& name, Service const& service);
    void masters();
    void master(std::string const& name, Service const& service);
    void master_address(std::string const& name);
    void replicas(Service const& service);
    void other_sentinel();

    Directory const& directory_;
    Dialled const& dialled_;
    bool has_quorum_;
    std::map<std::string, Service> services_;
    Replies& out_;
};

}  // namespace clusterd::sentinel
