#include "resources/replication/ocf/agent_board.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <random>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

using BoardTexts = std::map<std::string, std::string>;

constexpr Duration board_poll_interval = std::chrono::milliseconds(10);
constexpr Duration owner_turn = std::chrono::seconds(10);

std::string new_request_id() {
    std::random_device source;
    return fmt::format("{:08x}{:08x}", source(), source());
}

std::pair<std::string, std::string> split_at_space(std::string const& text) {
    std::size_t const space = std::min(text.find(' '), text.size());
    return {text.substr(0, space), text.substr(std::min(space + 1, text.size()))};
}

// The id and the text of a request or an answer. Both are empty if there is none.
std::pair<std::string, std::string> board_entry(CopyState const* state, char const* key) {
    if (state == nullptr || !state->attributes.contains(key)) return {};
    return split_at_space(state->attributes.at(key));
}

CopyState const* peer_state(CrmCluster const& cluster) {
    return cluster.view.peer ? &*cluster.view.peer : nullptr;
}

bool has_room_for(BoardTexts const& texts, std::string const& key) {
    auto const counts = [](auto const& entry) { return entry.first.find('/') != std::string::npos; };
    return texts.contains(key) || std::cmp_less(std::count_if(texts.begin(), texts.end(), counts), max_crm_attributes);
}

bool store_transient(CopyState& state, std::string const& name, std::string const& value) {
    std::string const key = std::string(transient_key_prefix) + name;
    if (value.empty()) {
        state.attributes.erase(key);
        return true;
    }
    if (!has_room_for(state.attributes, key)) return false;
    state.attributes[key] = value;
    return true;
}

CrmReply too_many_attributes() {
    return {CrmReply::usage, fmt::format("there are already {} attributes of this lifetime; delete one", max_crm_attributes)};
}

}  // namespace

AgentBoard::AgentBoard(CrmNames names, DriverContext context) : context_(std::move(context)) {
    cluster_.names = std::move(names);
    cluster_.own.has_data = true;
    reported_ = cluster_.own;
}

CrmCluster AgentBoard::refresh() {
    return update({});
}

void AgentBoard::change(std::function<void(CopyState&)> const& edit) {
    update(edit);
}

CrmCluster AgentBoard::update(std::function<void(CopyState&)> const& edit) {
    std::lock_guard const lock(mutex_);
    cluster_.view = context_.copy_view();
    cluster_.has_quorum = context_.may_announce && context_.may_announce();
    if (kept_peer_attributes_ && cluster_.view.peer) kept_peer_attributes_ = cluster_.view.peer->attributes;
    if (edit) edit(cluster_.own);
    perform_peer_write();
    derive_id_and_message();
    if (edit || cluster_.own != reported_) {
        reported_ = cluster_.own;
        context_.copy_observed(boot_now(), reported_);
    }
    return cluster_;
}

void AgentBoard::set_role(CopyRole role, std::string problem) {
    change([&](CopyState& state) {
        state.role = role;
        state.cannot_start = state.cannot_start && (role == CopyRole::stopped);
        state.following = state.following && role == CopyRole::replica;
        problem_ = std::move(problem);
    });
}

void AgentBoard::forget_transient_attributes() {
    change([](CopyState& state) {
        std::erase_if(state.attributes, [](auto const& entry) { return entry.first.starts_with(transient_key_prefix); });
    });
}

void AgentBoard::keep_peer_attributes(bool keep) {
    change([&](CopyState&) {
        kept_peer_attributes_.reset();
        if (keep) kept_peer_attributes_ = cluster_.view.peer ? cluster_.view.peer->attributes : BoardTexts();
    });
}

// The answer travels in the same report as the id that follows from the new value.
void AgentBoard::perform_peer_write() {
    auto const [id, text] = board_entry(peer_state(cluster_), writes.request);
    if (id.empty() || id == board_entry(&cluster_.own, writes.answer).first) return;
    auto const [name, value] = split_at_space(text);
    bool const stored = is_crm_name(name) && is_crm_value(value) && store_transient(cluster_.own, name, value);
    cluster_.own.attributes[writes.answer] = id + (stored ? " yes" : " no");
}

void AgentBoard::derive_id_and_message() {
    CopyState& own = cluster_.own;
    std::string const score = promotion_score(cluster_);
    // A new agent host does not know the transient score of a primary, and that must not cause a demotion.
    bool const allowed = score_allows_promotion(score) || (score.empty() && own.role == CopyRole::primary);
    if (own.role != CopyRole::primary && own.role != CopyRole::replica) {
        is_candidate_ = false;
        owner_turn_ends_ = forever;
    } else if (allowed && !is_candidate_) {
        is_candidate_ = own.role == CopyRole::primary || owner_had_its_turn();
    }
    own.id = allowed && is_candidate_ ? 1 : 0;
    own.streaming = own.following;
    own.message = problem_;
    if (!problem_.empty() || own.role != CopyRole::replica || allowed) return;
    own.message = score.empty() ? "the agent has not set a promotion score" : "the agent has set the promotion score " + score;
}

// When both servers start, the group must not move only because the standby's agent was a moment faster than the owner's.
bool AgentBoard::owner_had_its_turn() {
    CopyState const* const peer = peer_state(cluster_);
    if (cluster_.view.owner || peer == nullptr || peer->id != 0 || peer->cannot_start) return true;
    if (peer->role == CopyRole::starting || owner_turn_ends_ == forever) owner_turn_ends_ = boot_now() + owner_turn;
    return boot_now() >= owner_turn_ends_;
}

bool AgentBoard::wait_until(std::function<bool(CrmCluster const&)> const& done, KeepWaiting const& keep_waiting) {
    while (!done(refresh())) {
        if (!keep_waiting()) return false;
        std::this_thread::sleep_for(board_poll_interval);
    }
    return true;
}

CrmReply AgentBoard::serve(std::string_view request, KeepWaiting const& keep_waiting) {
    CrmCluster cluster = refresh();
    auto const command = parse_crm_command(request, cluster.names.resource);
    if (!command) return {CrmReply::usage, command.error()};
    if (command->verb == CrmCommand::Verb::update) return write_attribute(*command, keep_waiting);
    std::lock_guard const lock(mutex_);
    if (command->verb == CrmCommand::Verb::query && !cluster.view.peer && kept_peer_attributes_)
        cluster.view.peer.emplace().attributes = *kept_peer_attributes_;
    return answer_crm_query(*command, cluster);
}

CrmReply AgentBoard::write_attribute(CrmCommand const& command, KeepWaiting const& keep_waiting) {
    CrmCluster const cluster = refresh();
    auto const place = place_of(command, cluster.names);
    if (!place) return {CrmReply::no_such_object, place.error()};
    if (!place->transient) {
        if (!command.value.empty() && !has_room_for(cluster.view.properties, place->key)) return too_many_attributes();
        return commit(place->key, command.value, keep_waiting);
    }
    if (place->on_peer) return write_on_peer(command, keep_waiting);
    bool stored = false;
    change([&](CopyState& state) { stored = store_transient(state, command.name, command.value); });
    return stored ? CrmReply{} : too_many_attributes();
}

CrmReply AgentBoard::write_on_peer(CrmCommand const& command, KeepWaiting const& keep_waiting) {
    if (auto const answer = ask_peer(writes, command.name + " " + command.value, keep_waiting))
        return *answer == "yes" ? CrmReply{} : too_many_attributes();
    if (refresh().view.peer) return {CrmReply::timed_out, "the other node did not confirm the change in time"};
    // A lost peer loses its attributes with its permit. A commit proves that the peer is the lost node, and not this node.
    return commit("quorum-proof", new_request_id(), keep_waiting);
}

CrmReply AgentBoard::commit(std::string const& key, std::string const& value, KeepWaiting const& keep_waiting) {
    auto const is_committed = [&](CrmCluster const& cluster) {
        auto const found = cluster.view.properties.find(key);
        return found == cluster.view.properties.end() ? value.empty() : found->second == value;
    };
    if (is_committed(refresh())) return {};
    change([&](CopyState& state) { state.properties[key] = value; });
    bool const committed = wait_until(is_committed, keep_waiting);
    change([&](CopyState& state) { state.properties.erase(key); });
    if (committed) return {};
    return {CrmReply::timed_out, "the change was not committed in time; check with 'clusterctl status' that this node has quorum"};
}

std::optional<std::string> AgentBoard::ask_peer(Channel channel, std::string const& text, KeepWaiting const& keep_waiting) {
    std::string const id = new_request_id();
    std::optional<std::string> answer;
    change([&](CopyState& state) { state.attributes[channel.request] = id + " " + text; });
    auto const is_over = [&](CrmCluster const& cluster) {
        auto const [answered, reply] = board_entry(peer_state(cluster), channel.answer);
        if (answered == id) answer = reply;
        return answer || !cluster.view.peer;
    };
    wait_until(is_over, keep_waiting);
    change([&](CopyState& state) { state.attributes.erase(channel.request); });
    return answer;
}

Result<bool> AgentBoard::notify_peer(Notification const& notification, KeepWaiting const& keep_waiting) {
    auto const answer = ask_peer(notifications, encode_for_peer(notification), keep_waiting);
    if (!answer && refresh().view.peer) return Error{"the agent on the other node did not finish its notify action in time"};
    return answer == "yes";
}

void AgentBoard::take_notification(std::function<bool(Notification const&)> const& deliver) {
    CrmCluster const cluster = refresh();
    auto const request = board_entry(peer_state(cluster), notifications.request);
    if (request.first.empty() || request.first == board_entry(&cluster.own, notifications.answer).first) return;
    auto const notification = decode_from_peer(request.second);
    bool const delivered = notification && deliver(*notification);
    change([&](CopyState& state) { state.attributes[notifications.answer] = request.first + (delivered ? " yes" : " no"); });
}

}  // namespace clusterd
