#include "clusterd/programs/sentinel/queries.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace clusterd::sentinel {

std::string lower_case(std::string text) {
    for (char& each : text) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
    return text;
}

void Queries::sentinel(std::span<std::string const> words) {
    constexpr auto with_name =
        std::to_array<std::string_view>({"get-master-addr-by-name", "master", "replicas", "slaves", "sentinels", "ckquorum"});
    std::string const subcommand = lower_case(words.front());
    bool const takes_name = std::ranges::count(with_name, subcommand) > 0;
    if (subcommand == "failover") return out_.error("ERR clusterd decides about failovers. Use 'clusterctl move GROUP'");
    if (!takes_name && subcommand != "masters")
        return out_.error(
            fmt::format("ERR unknown subcommand '{}'. clusterd-sentinel only answers queries", subcommand.substr(0, 64)));
    if (words.size() != (takes_name ? 2U : 1U))
        return out_.error(fmt::format("ERR wrong number of arguments for 'sentinel|{}' command", subcommand));
    if (subcommand == "masters") return masters();
    if (subcommand == "get-master-addr-by-name") return master_address(words[1]);
    auto const found = services_.find(words[1]);
    if (found == services_.end()) return out_.error("ERR No such master with that name");
    about_service(subcommand, found->first, found->second);
}

void Queries::about_service(std::string const& subcommand, std::string const& name, Service const& service) {
    if (subcommand == "replicas" || subcommand == "slaves") return replicas(service);
    if (subcommand == "sentinels") return other_sentinel();
    if (!has_quorum_) return out_.error("NOQUORUM This node has no quorum, or clusterd does not respond. See 'clusterctl status'");
    if (subcommand == "ckquorum") return out_.simple("OK This node has quorum");
    if (!service.primary) return out_.error("MASTERDOWN The resource has no primary at the moment. See 'clusterctl status'");
    master(name, service);
}

FieldList Queries::instance(std::string name, NodeIndex node, std::uint16_t port, std::string flags) const {
    return {{"name", std::move(name)},
            {"ip", address_of(node)},
            {"port", std::to_string(port)},
            {"runid", directory_.node_name(node)},
            {"flags", std::move(flags)}};
}

// Redis Sentinel would list a lost primary with the flag s_down. Not every client reads the flags, so the entry is left out.
void Queries::masters() {
    auto const count = std::ranges::count_if(services_, [](auto const& entry) { return entry.second.primary.has_value(); });
    out_.array(static_cast<std::size_t>(count));
    for (auto const& [name, service] : services_)
        if (service.primary) master(name, service);
}

void Queries::master(std::string const& name, Service const& service) {
    FieldList fields = instance(name, service.primary.value(), service.port, "master");
    fields.insert(fields.end(), {{"role-reported", "master"},
                                 {"num-slaves", service.has_replica ? "1" : "0"},
                                 {"num-other-sentinels", "1"},
                                 {"quorum", "2"}});
    out_.fields(fields);
}

void Queries::master_address(std::string const& name) {
    auto const found = services_.find(name);
    if (found == services_.end() || !found->second.primary) return out_.null_array();
    out_.array(2);
    out_.bulk(address_of(*found->second.primary));
    out_.bulk(std::to_string(found->second.port));
}

void Queries::replicas(Service const& service) {
    if (!service.primary || !service.has_replica) return out_.array(0);
    NodeIndex const node = other(*service.primary);
    FieldList fields = instance(fmt::format("{}:{}", address_of(node), service.port), node, service.port,
                                service.replica_is_usable ? "slave" : "s_down,slave");
    fields.insert(fields.end(), {{"role-reported", "slave"},
                                 {"master-link-status", service.replica_is_usable ? "ok" : "err"},
                                 {"master-host", address_of(*service.primary)},
                                 {"master-port", std::to_string(service.port)},
                                 {"slave-priority", "100"}});
    out_.array(1);
    out_.fields(fields);
}

void Queries::other_sentinel() {
    NodeIndex const peer = other(directory_.self());
    out_.array(1);
    out_.fields(instance(directory_.node_name(peer), peer, dialled_.port, "sentinel"));
}

void Queries::role() {
    out_.array(2);
    out_.bulk("sentinel");
    out_.array(services_.size());
    for (auto const& [name, service] : services_) out_.bulk(name);
}

void Queries::info() {
    std::string masters;
    int count = 0;
    for (auto const& [name, service] : services_) {
        if (!service.primary) continue;
        masters += fmt::format("master{}:name={},status=ok,address={}:{},slaves={},sentinels=2\r\n", count++, name,
                               address_of(*service.primary), service.port, service.has_replica ? 1 : 0);
    }
    out_.bulk(
        fmt::format("# Server\r\nredis_version:{}\r\nredis_mode:sentinel\r\ntcp_port:{}\r\n\r\n"
                    "# Sentinel\r\nsentinel_masters:{}\r\nsentinel_tilt:0\r\n{}",
                    imitated_version, dialled_.port, count, masters));
}

}  // namespace clusterd::sentinel
