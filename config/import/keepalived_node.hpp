// Translates one node's keepalived configuration. keepalived.cpp combines the results of both nodes.
#pragma once

#include "config/import/keepalived_stops.hpp"
#include "config/import/keepalived_syntax.hpp"

namespace clusterd::importing {

// A node with this priority always starts as master, and ignores weighted checks.
inline constexpr std::int64_t address_owner_priority = 255;

// A vrrp_sync_group with its instances, or a vrrp_instance that is in no sync group.
struct VrrpGroup {
    std::string name;
    Place place;
    std::string identity;  // Both nodes' files have the same value for the same group, even if the names differ.
    std::int64_t priority = 100;
    bool starts_as_master = false;
    bool preempts = true;
    bool seems_preferred = false;                // This guess is used if the other node's file is missing.
    std::int64_t priority_range = 0;             // The weighted checks together can change the priority by at most this much.
    std::map<std::string, std::size_t> tracked;  // The value is the index of the check in `members`.
    std::vector<Element> members;                // Their names are not unique yet.
};

class KeepalivedNode {
public:
    // Consumes the statements below `root` that it can translate.
    KeepalivedNode(Statement& root, Draft& draft, IncludedFiles const& files);

    std::vector<VrrpGroup> groups;
    std::string router_id;
    std::string own_address;
    std::string peer_address;

private:
    struct Definition {
        Statement* statement = nullptr;
        bool used = false;
    };
    // How a track_... block applies to a group.
    struct Tracking {
        VrrpGroup& group;
        bool weights_apply = true;
        bool clears_weights = false;  // keepalived does this to a sync group's own checks if an instance has the priority 255.
    };

    // keepalived_instances.cpp
    void read_globals();
    void add_sync_group(Statement& sync, std::map<std::string, Statement*>& instances);
    void add_instance(Statement& instance, Tracking const& tracking);
    void read_election(Statement& instance, VrrpGroup& group, bool is_first);
    void read_peers(Statement& instance);

    // keepalived_addresses.cpp
    void add_addresses(Statement& instance, std::string const& interface, VrrpGroup& group);
    void add_route(Statement& entry, VrrpGroup& group);

    // keepalived_scripts.cpp
    void add_checks(Statement& owner, Tracking const& tracking);
    void add_check(Statement& entry, std::string const& kind, Tracking const& tracking);
    std::vector<std::string> check_command(Statement& definition, Element& check);
    std::vector<std::string> script_command(Statement& statement);
    std::optional<std::string> script_text(std::vector<std::string> const& command);
    std::vector<std::string> follow_script(std::vector<std::string> const& command, Statement const& statement,
                                           bool may_replace_stops);
    void add_marker_checks();
    std::vector<std::string> as_user(std::vector<std::string> command, Statement const* user) const;
    std::optional<Element> hook_for(Statement& notify, char const* events);
    void add_hooks(Statement& owner, VrrpGroup& group);

    // keepalived_mail.cpp
    void read_mail();

    // keepalived_users.cpp
    void read_users();
    void report_if_disabled(Statement const& statement, std::vector<std::string> const& command, Statement const* user);

    // keepalived_balancer.cpp
    void add_virtual_servers();
    Element virtual_server(Statement& server);
    Element real_server(Statement& real, Statement& server);
    void add_real_check(Statement& checker, Element& real);
    VrrpGroup& group_for(Statement const& server, std::string const& address);

    Statement& root_;
    Draft& draft_;
    IncludedFiles const& files_;
    std::map<std::string, std::optional<std::string>> scripts_;  // The key is the path.
    std::map<std::string, KeepalivedUse> keepalived_uses_;       // The key is the path.
    std::optional<Place> first_stop_;                // The script of this statement stops keepalived (keepalived_stops.hpp).
    std::map<std::string, Definition> definitions_;  // The key is the track_... keyword, a space and the name.
    Statement const* script_user_ = nullptr;
    bool strict_ = false;
    bool script_security_ = false;
    std::set<std::string> users_;  // It is empty if the users are not known.
};

// keepalived's "1.5" as "1500ms". Text that is not a number is returned unchanged, so that validation reports it.
std::string keepalived_seconds(std::string const& text);

}  // namespace clusterd::importing
