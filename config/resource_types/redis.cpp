// The descriptor of the resource type <redis>.
#include "config/attributes.hpp"
#include "config/common_attributes.hpp"
#include "config/resource_types/reach.hpp"
#include "config/resource_types/redis_slots.hpp"
#include "config/resource_types/replication.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

void require_unique_redis_port(ElementValidation const& element, std::int64_t port) {
    element.require_unique("port", fmt::format("server port {}", port), fmt::format("the port {}", port));
}

void validate_redis(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    require_unique_redis_port(element, given.integer("port"));
    if (std::string data = given.text("data"); !data.empty()) {
        data.erase(data.find_last_not_of('/') + 1);
        element.require_unique("data", "data directory " + data, "the data directory " + quoted(data));
    }
    if (given.given("password-for") && !given.given("password-file"))
        element.attribute_error("password-for", "there is no password; add the attribute 'password-file'");
    if (!given.given("cluster-slots")) return;
    if (!parse_redis_slots(given.text("cluster-slots")))
        element.attribute_error("cluster-slots", quoted(given.text("cluster-slots")) +
                                                     " is not a range of hash slots; write FIRST-LAST with numbers from 0 to "
                                                     "16383, such as 0-5460");
    std::int64_t const bus_port = given.integer("port") + redis_bus_port_offset;
    if (bus_port > 65535)
        element.attribute_error("port", "Redis Cluster also uses the port plus 10000; choose a port of at most 55535");
    else
        require_unique_redis_port(element, bus_port);
}

struct RedisShard {
    RedisSlots slots;
    ResourceSpec* resource = nullptr;
};

void require_each_slot_once(std::vector<RedisShard> const& shards, Validation& file) {
    auto const report_gap = [&file](RedisShard const& shard, int first, int last) {
        file.error(*shard.resource, fmt::format("no <redis> has the hash slots {}-{}; the attributes 'cluster-slots' must cover "
                                                "the slots 0-16383",
                                                first, last));
    };
    int next = 0;
    for (RedisShard const& shard : shards) {
        if (shard.slots.first > next) report_gap(shard, next, shard.slots.first - 1);
        if (shard.slots.first < next)
            file.error(
                *shard.resource,
                fmt::format("another <redis> also has the hash slot {}; give each slot to one resource only", shard.slots.first));
        next = std::max(next, shard.slots.last + 1);
    }
    if (next < redis_slot_count) report_gap(shards.back(), next, redis_slot_count - 1);
}

// All resources with `cluster-slots` form one Redis Cluster. Each gets the ports of all of them as `cluster-ports`.
void validate_redis_cluster(Spec& spec, Validation& file) {
    std::vector<RedisShard> shards;
    for (GroupSpec& group : spec.groups) {
        for (ResourceSpec& resource : group.resources) {
            if (resource.type != "redis") continue;
            if (auto const slots = parse_redis_slots(Attributes(resource.attributes).text("cluster-slots")))
                shards.push_back({*slots, &resource});
        }
    }
    if (shards.empty()) return;
    std::stable_sort(shards.begin(), shards.end(), [](auto const& a, auto const& b) { return a.slots.first < b.slots.first; });
    require_each_slot_once(shards, file);
    std::string ports;
    for (RedisShard const& shard : shards) {
        Attributes const given(shard.resource->attributes);
        ports += (ports.empty() ? "" : " ") + given.text("port");
        if (given.text("link") != Attributes(shards.front().resource->attributes).text("link"))
            file.error(*shard.resource,
                       "all shards of a Redis Cluster must use the same link; give them the same attribute 'link'");
    }
    for (RedisShard const& shard : shards) shard.resource->attributes["cluster-ports"] = ports;
}

std::optional<std::string> advise_on_redis(GroupSpec const& group, ResourceSpec const& resource) {
    if (Attributes(resource.attributes).text("reach") != reach_of_nodes) {
        if (resource.attributes.contains("password-file")) return std::nullopt;
        return "unless its own configuration has a password, every host that reaches Redis can read and change the data; add the "
               "attribute 'password-file'";
    }
    auto const is_address = [](ResourceSpec const& each) { return each.traits.leads_clients_here; };
    if (has_application(group) || std::ranges::none_of(group.resources, is_address)) return std::nullopt;
    return "other machines cannot connect to Redis at the group's address; give its clients a password, and then write "
           "reach=\"group\"";
}

}  // namespace

TypeInfo redis_type() {
    std::vector<Attribute> attributes{
        {.name = "data",
         .kind = AttributeKind::path,
         .description = "the directory for the RDB and AOF files, on each node's own disk; it must belong to the server's user",
         .required = true},
        server_port_attribute("6379"),
        {.name = "config",
         .kind = AttributeKind::path,
         .description = "the server's configuration file; by default the one in /etc/redis or /etc/valkey whose 'dir' is the "
                        "data directory"},
        password_file_attribute(),
        {.name = "password-for",
         .kind = AttributeKind::choice,
         .description = "all (the default): that password also replaces 'requirepass'; clusterd: it is only for clusterd's account",
         .choices = {"all", "clusterd"}},
        {.name = "program",
         .kind = AttributeKind::text,
         .description = "the name or path of the server program; for Valkey, use valkey-server",
         .default_value = "redis-server"},
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user account that runs the server; by default redis, or clusterd's own user if that is not root",
         .needs_root = true},
        {.name = "cluster-slots",
         .kind = AttributeKind::text,
         .description = "makes the resource a shard of a Redis Cluster, which serves this range of hash slots, such as 0-5460"},
    };
    return {
        .name = "redis",
        .description =
            "a Redis or Valkey server on both nodes: the primary on the node that owns the group, and its replica on "
            "the other node",
        .attributes = with_replication_attributes(std::move(attributes), "auto"),
        .example = R"(<redis name="cache" data="/var/lib/redis" config="/etc/redis/redis.conf" )"
                   R"(password-file="/etc/clusterd/secrets/redis"/>)",
        .traits = {.replicated = true, .acknowledges_early = true, .may_freeze = true},
        .validate = validate_redis,
        .validate_file = validate_redis_cluster,
        .advise = advise_on_redis,
    };
}

}  // namespace clusterd
