// Has the job "tunnel" carry out the newest order, and repeats that regularly, because others may change the network.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"

namespace clusterd::tunnel {

class TunnelKeeper {
public:
    using Reported = std::function<void(procedures::TunnelReport const&)>;

    // `may_exist` says that an earlier worker may have left a tunnel.
    TunnelKeeper(DutyContext const& context, bool may_exist, Reported reported);

    void want(procedures::TunnelOrder order);
    void repeat() { task_.run_within({}); }
    // Whether the job has carried out the newest order, as far as it could.
    bool is_settled() const { return done_ == wanted_; }

private:
    void run();
    void finish(procedures::TunnelOrder const& order, Result<std::string> const& line);

    DutyContext const& context_;
    Reported reported_;
    procedures::TunnelOrder wanted_;
    std::optional<procedures::TunnelOrder> done_;
    bool has_worked_ = false;  // For that order.
    ScheduledTask task_;
    std::unique_ptr<Job> job_;
};

// The message in a job's line, or the reason for its absence.
template <class Message>
Result<Message> tunnel_message_in(Result<std::string> const& line) {
    if (!line) return line.failure();
    try {
        return procedures::unpack<Message>(*line);
    } catch (procedures::Stop const& stop) {
        return Error{stop.message};
    }
}

template <class Message>
Message tunnel_message_or_empty(Result<std::string> const& line) {
    auto message = tunnel_message_in<Message>(line);
    return message ? std::move(*message) : Message{};
}

}  // namespace clusterd::tunnel
