// The state that a promotable agent shares with the cluster: its role, its attributes, and its requests to the peer's driver.
//
// Everything travels in CopyState. A request to the peer is an entry "ID TEXT" in CopyState::attributes, which stays until the
// peer shows "ID ANSWER" in its own attributes. All functions may be called from any thread.
#pragma once

#include "resources/driver.hpp"
#include "resources/replication/ocf/transition.hpp"

#include <mutex>

namespace clusterd {

// The most transient attributes of one node, and the most permanent attributes of the resource.
inline constexpr std::size_t max_crm_attributes = 24;

// It is called while a request waits, and returns false to give up.
using KeepWaiting = std::function<bool()>;

class AgentBoard {
public:
    AgentBoard(CrmNames names, DriverContext context);

    // Reads the cluster's view, performs the peer's change of an attribute, and reports the state if it has changed.
    CrmCluster refresh();
    // Changes the state, and reports it in any case. The id follows from the role and the promotion score.
    void change(std::function<void(CopyState&)> const& edit);
    void set_role(CopyRole role, std::string problem = {});
    void forget_transient_attributes();
    // While this is on, the peer's transient attributes stay readable even if the peer leaves.
    void keep_peer_attributes(bool keep);

    // Answers one call of a Pacemaker tool. An update returns when it is in effect.
    CrmReply serve(std::string_view request, KeepWaiting const& keep_waiting);

    // Stores a property in the decision. The driver's own keys have no slash, unlike those of the agent.
    CrmReply commit(std::string const& key, std::string const& value, KeepWaiting const& keep_waiting);

    // Returns true if the peer's agent has received the notification, and false if that agent is not running.
    Result<bool> notify_peer(Notification const& notification, KeepWaiting const& keep_waiting);
    // If the peer waits for a notification to be delivered here, calls `deliver` and sends its result to the peer.
    void take_notification(std::function<bool(Notification const&)> const& deliver);

    // Calls refresh() until `done` is true. It returns false if `keep_waiting` gave up first.
    bool wait_until(std::function<bool(CrmCluster const&)> const& done, KeepWaiting const& keep_waiting);

private:
    struct Channel {
        char const* request;
        char const* answer;
    };
    static constexpr Channel writes{"write", "written"};
    static constexpr Channel notifications{"notify", "notified"};

    CrmCluster update(std::function<void(CopyState&)> const& edit);
    void perform_peer_write();
    void derive_id_and_message();
    bool owner_had_its_turn();

    CrmReply write_attribute(CrmCommand const& command, KeepWaiting const& keep_waiting);
    CrmReply write_on_peer(CrmCommand const& command, KeepWaiting const& keep_waiting);
    std::optional<std::string> ask_peer(Channel channel, std::string const& text, KeepWaiting const& keep_waiting);

    DriverContext const context_;
    std::mutex mutex_;
    CrmCluster cluster_;
    CopyState reported_;
    std::string problem_;
    bool is_candidate_ = false;  // The score counts, because the owner has had its turn since this server started.
    Instant owner_turn_ends_ = forever;
    std::optional<std::map<std::string, std::string>> kept_peer_attributes_;
};

}  // namespace clusterd
