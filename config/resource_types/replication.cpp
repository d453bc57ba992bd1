#include "config/resource_types/replication.hpp"

#include "config/attributes.hpp"
#include "config/resource_types/habits.hpp"

namespace clusterd {

std::vector<Attribute> with_replication_attributes(std::vector<Attribute> own, std::string_view default_accept_loss) {
    own.push_back({.name = "replication",
                   .kind = AttributeKind::choice,
                   .description =
                       "sync: commits wait for the replica until the replica is marked as outdated; strict: commits always "
                       "wait for the replica; async: commits never wait. Redis waits only in its command WAIT",
                   .default_value = "sync",
                   .choices = {"sync", "strict", "async"}});
    own.push_back({.name = "max-loss",
                   .kind = AttributeKind::duration,
                   .description =
                       "if the server acknowledges writes before the replica has them, a failover loses at most the writes "
                       "of this period",
                   .default_value = "2s",
                   .min = "500ms",
                   .max = "5min"});
    own.push_back({.name = "accept-loss",
                   .kind = AttributeKind::choice,
                   .description =
                       "what happens if no copy is known to be current; auto: the last primary's saved data is promoted; "
                       "no: the cluster waits for an operator",
                   .default_value = default_accept_loss,
                   .choices = {"auto", "no"}});
    own.push_back({.name = "hang-timeout",
                   .kind = AttributeKind::duration,
                   .description = "a server that neither answers nor works for this long is killed",
                   .default_value = "10s",
                   .min = "1s",
                   .max = "1h"});
    own.push_back({.name = "link",
                   .kind = AttributeKind::integer,
                   .description = "the number of the <link> whose addresses carry the replication; the first link is 1",
                   .default_value = "1",
                   .min = "1",
                   .max = "8"});
    own.push_back({.name = "http-port",
                   .kind = AttributeKind::integer,
                   .description = "a port on which both nodes answer a load balancer's checks, such as /primary",
                   .min = "1",
                   .max = "65535",
                   .on_change = OnChange::skip_driver});
    own.push_back({.name = "compare-every",
                   .kind = AttributeKind::duration,
                   .description = "how often the two copies are compared; the comparison gives up before it would block clients",
                   .default_value = "1d",
                   .min = "10s",
                   .max = "365d",
                   .on_change = OnChange::skip_driver});
    own.push_back({.name = "reach",
                   .kind = AttributeKind::text,
                   .description =
                       "where other machines can connect; all: at every address; nodes: nowhere; or a list of the nodes' "
                       "addresses and the word group, which stands for the group's addresses. By default, only a database with an "
                       "address of its own has all, and a Redis also needs 'password-file'",
                   .on_change = OnChange::skip_driver});
    own.push_back(
        manual_stop_attribute("what the server's packaged systemd unit does. undo: nothing; hold (the default): "
                              "it starts, stops, reloads and shows this node's server"));
    own.push_back(hold_warning_attribute());
    return own;
}

ReplicationSpec replication_spec(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    ReplicationSpec spec;
    if (given.text("replication") == "strict") spec.mode = ReplicationMode::strict;
    if (given.text("replication") == "async") spec.mode = ReplicationMode::async;
    spec.max_loss = given.duration("max-loss", spec.max_loss);
    spec.accepts_loss = given.text("accept-loss") == "auto";
    return spec;
}

}  // namespace clusterd
