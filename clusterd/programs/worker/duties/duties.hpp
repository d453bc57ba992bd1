// Runs the duties (duty.hpp): passes them the worker's events, carries their messages and requests, and keeps their findings.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/programs/worker/peer/peer_messages.hpp"
#include "clusterd/wire/duty_message.hpp"
#include "clusterd/wire/readiness.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class Duties {
public:
    using Maker = std::function<std::unique_ptr<Duty>(DutyPost&)>;
    // It gets each event that a duty has released, and must offer it to withholds() again.
    using PassOn = std::function<void(Event event, std::size_t offered)>;

    Duties(Loop& loop, NodeIndex self, std::array<std::string, 2> node_names, PeerMessages const& peer, PassOn pass_on);
    ~Duties();
    void add(std::string name, Maker const& make);

    // The first `offered` duties are skipped, so no duty meets an event twice.
    bool withholds(Event const& event, std::size_t offered);
    bool withholds(Effect const& effect);
    void see(Event const& event);
    void before(Effect const& effect);
    void after_step(ConfigPtr const& config, DecisionPtr const& decision);
    // If it returns true, `perform` is called later, unless another action on the resource or cancel_starts() comes first.
    bool holds_back(effect::ResourceAction const& action, std::function<void(effect::ResourceAction const&)> perform);
    void cancel_starts() { held_.clear(); }

    void peer_connected();
    void peer_lost();
    void take(std::string_view payload);

    std::optional<api::Access> needs(std::string_view duty, std::string_view verb) const;
    void ask(NodeIndex node, DutyRequest request, Duration patience, DutyReply reply);

    void complete(Status& status) const;
    // Adds the findings that hinder a takeover.
    Readinesses with_findings(Readinesses both) const;

private:
    class Post;
    struct Awaited {
        NodeIndex node;
        DutyReply reply;
        Loop::HandlePtr deadline = {};
    };

    struct HeldStart {
        effect::ResourceAction action;
        std::function<void(effect::ResourceAction const&)> perform;
    };

    bool is_held(effect::ResourceAction const& start) const;
    void release_starts();
    Post* find(std::string_view name) const;
    void later(std::function<void()> work);
    void follow_soon();
    void send(DutyHeader const& header, std::string_view body = {}) const;
    void answer_here(DutyRequest const& request, DutyReply const& reply);
    void answer_peer(DutyHeader const& header, std::string_view body);
    void finish(std::int64_t id, Result<std::string> result);
    std::vector<Finding> findings() const;

    Loop& loop_;
    NodeIndex self_;
    std::array<std::string, 2> node_names_;
    PeerMessages const& peer_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // Posted work is dropped without it.
    bool has_peer_ = false;
    std::uint64_t session_ = 0;  // A reply must not reach a later worker of the peer, whose ids begin again.
    ConfigPtr config_;
    DecisionPtr decision_;
    bool follow_is_due_ = false;
    Loop::HandlePtr follow_timer_;
    std::int64_t last_id_ = 0;
    std::map<std::int64_t, Awaited> awaited_;
    std::map<std::string, std::vector<Finding>> peer_findings_;  // By duty.
    std::vector<HeldStart> held_;
    PassOn pass_on_;
    WithheldEvents withheld_{loop_};
    std::vector<std::unique_ptr<Post>> posts_;
};

}  // namespace clusterd
