#include "clusterd/features/protect/job/standalone/lone_node.hpp"

#include "clusterd/adapters/quorum/admin.hpp"
#include "clusterd/adapters/store/verification.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/data/machine/copies/receiving/incoming_moment.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/parse.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <poll.h>
#include <algorithm>

namespace clusterd::standalone {
namespace {

using mirrors::value_or_throw;

constexpr Duration heartbeat_patience = std::chrono::seconds(2);
constexpr std::chrono::milliseconds neighbour_patience{500};

// The port is taken while this node's own daemon runs, which knows about its peer.
bool hears_heartbeats(LinkSpec const& own, LinkSpec const& peer) {
    Endpoint const here = endpoint(own.address, own.port);
    Endpoint const there = endpoint(peer.address, peer.port);
    UniqueFd const socket(::socket(here.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    // NOLINTBEGIN(cppcoreguidelines-pro-type-reinterpret-cast): The socket API needs it.
    return ::bind(socket.get(), reinterpret_cast<sockaddr const*>(&here.address), here.size) == 0 &&
           ::connect(socket.get(), reinterpret_cast<sockaddr const*>(&there.address), there.size) == 0 &&
           wait_for(socket.get(), POLLIN, boot_now() + heartbeat_patience);
    // NOLINTEND(cppcoreguidelines-pro-type-reinterpret-cast)
}

bool is_used_elsewhere(std::string const& text) {
    IpAddress const address = value_or_throw(parse_address(text));
    std::set<int> links;
    for (net::AddressOnLink const& own : value_or_throw(net::list_addresses())) links.insert(own.link);
    return std::ranges::any_of(links, [&address](int index) {
        auto const link = net::find_link(index);
        if (!link || !*link || !(*link)->up) return false;
        auto const holder = net::who_else_has(address, **link, neighbour_patience);
        return holder && holder->has_value();
    });
}

std::string local_time(std::int64_t wall_ms) {
    return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::localtime(static_cast<std::time_t>(wall_ms / 1000)));
}

std::string what_a_standby_lacks(GroupSpec const& group) {
    std::string text;
    copying::Homes const homes{std::string(data_copies_directory)};
    for (ResourceSpec const& resource : group.resources) {
        if (resource.traits.replicated)
            text += fmt::format(" Unless its replication was synchronous, {} may lack the last writes.", resource.name);
        std::int64_t const moment =
            resource.traits.copied ? homes.state_of(data_home_name(data_path_of(resource))).moment_wall_ms : 0;
        if (moment != 0) text += fmt::format(" {} is the copy of {}.", data_path_of(resource), local_time(moment));
    }
    return text;
}

}  // namespace

std::optional<LoneNode> read_lone_node() {
    std::string directory = live_state_directory;
    if (!std::filesystem::exists(directory + "/store")) directory = std::string(departure_directory) + "/state";
    if (!std::filesystem::exists(directory + "/store")) return std::nullopt;
    auto read = store::verify_files(directory);
    if (!read) read = store::verify_files(directory);
    store::StoredFiles const stored = value_or_throw(read);
    if (stored.xml.empty()) return std::nullopt;
    auto const spec = parse_config(stored.xml, "", Standing::counts).spec;
    if (!spec) throw std::runtime_error("the configuration in " + directory + " cannot be read. Install the version that wrote it");
    // A node that has left cleanly has given back its vote.
    auto const& stores = stored.decision.stores;
    bool const is_second = stores[1] == stored.id || (stores[0] != stored.id && stores[0] != 0);
    return LoneNode{*spec, stored.decision, is_second ? NodeIndex::b : NodeIndex::a};
}

// A node without a vote is not needed for a decision, and neither is the third vote then.
void ask_third_vote(LoneNode& node) {
    node.knows_last_decision = has_one_vote(node.decision) && node.decision.stores[at(node.self)] != 0;
    bool const was_last_node = node.knows_last_decision && node.decision.watched_disk != 0;  // Its peer may have been forced.
    if (was_last_node) node.knows_last_decision = false;
    if (!node.spec.quorum_disk || (has_one_vote(node.decision) && !was_last_node)) return;
    auto const keys = load_keys("/etc/clusterd/key");
    auto const view = quorum_show(*node.spec.quorum_disk, keys ? &*keys : nullptr, node.spec.witness);
    if (!view) return;
    node.peer_went_on =
        std::ranges::any_of(view->decisions, [&node](DecisionView const& each) { return each.id > node.decision.id; });
    node.knows_last_decision = !node.peer_went_on && std::ranges::none_of(view->decisions, [](DecisionView const& each) {
        return each.state == DecisionView::State::bad;
    });
}

std::string answering_party(LoneNode const& node) {
    auto const& own = node.spec.nodes[at(node.self)].links;
    for (std::size_t link = 0; link < own.size(); ++link)
        if (hears_heartbeats(own[link], node.spec.nodes[at(other(node.self))].links[link])) return "clusterd on " + node.peer();
    for (GroupSpec const& group : node.spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != "ip-address") continue;
            std::string const& given = resource.attributes.at("address");
            if (std::string const address = given.substr(0, given.find('/')); is_used_elsewhere(address))
                return fmt::format("the address {} of the group {}", address, group.name);
        }
    return {};
}

bool group_has_state(GroupSpec const& group) {
    return std::ranges::any_of(group.resources, [](ResourceSpec const& each) {
        return each.traits.holds_shared_data() || each.traits.replicated || is_data(each);
    });
}

bool uses_shared_storage(GroupSpec const& group) {
    return std::ranges::any_of(group.resources, [&group](ResourceSpec const& each) {
        if (!each.traits.on_shared_disk && !each.traits.shares_data) return false;
        return std::ranges::none_of(group.resources, [&](ResourceSpec const& below) {
            return below.traits.mirrored && with_dependents(group, below.name).contains(each.name);
        });
    });
}

std::string currency_of(LoneNode const& node, GroupSpec const& group) {
    auto const placed = node.decision.groups.find(group.name);
    bool const was_owner = placed != node.decision.groups.end() && placed->second.owner == node.self;
    std::string const lacks = was_owner ? "" : what_a_standby_lacks(group);
    if (std::string const* const mark = old_copy(group, node.decision, node.self)) {
        auto const old = node.decision.old_copies.find(*mark);
        return fmt::format("NOT CURRENT: {} has newer data{}.{}", node.peer(),
                           old == node.decision.old_copies.end() ? "" : " since " + local_time(old->second.since_wall_ms), lacks);
    }
    if (node.peer_went_on)
        return fmt::format("NOT CURRENT: {} went on without {}, and may have newer data.{}", node.peer(), node.name(), lacks);
    if (node.knows_last_decision) return "The data is current." + lacks;
    return fmt::format("The data was current when {} was last in the cluster. If {} has run since, that node has newer data.{}",
                       node.name(), node.peer(), lacks);
}

std::filesystem::path mirror_file(ResourceSpec const& mirror, std::string const& extension) {
    return "/etc/drbd.d/" + mirror.attributes.at("drbd") + extension;
}

std::optional<MirrorRecord> record_of_mirror(ResourceSpec const& mirror) {
    auto const text = os::read_file(mirror_file(mirror, ".json"), longest_mirror_message);
    return text ? std::optional(value_or_throw(parse_mirror_record(*text))) : std::nullopt;
}

std::vector<std::filesystem::path> drop_ins_of(ResourceSpec const& resource) {
    std::vector<std::filesystem::path> files;
    for (auto const& directory : unit_files::unit_directories())
        for (auto const& folder : unit_files::entries_of_directory(directory))
            if (std::error_code error; std::filesystem::exists(folder / unit_files::drop_in_name(resource.name), error))
                files.push_back(folder / unit_files::drop_in_name(resource.name));
    return files;
}

void settle_copies() {
    if (!std::filesystem::exists(data_copies_directory)) return;
    copying::Homes const homes{std::string(data_copies_directory)};
    for (std::string const& group : copying::groups_with_moments(homes)) copying::settle_moment(homes, group);
}

}  // namespace clusterd::standalone
