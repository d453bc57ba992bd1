// The port gate: makes the kernel block the TCP port of a primary server when this node's permit ends, on every address.
// See "The port gate" in docs/internals/protocol.md.
//
// It is called on the worker's loop and never waits for nft. A change that closes or arms a port is in the kernel when the call
// returns, provided that the table is installed. Extensions are written by another thread.
#pragma once

#include "clusterd/adapters/gate/gate.hpp"
#include "clusterd/adapters/gate/nft.hpp"
#include "clusterd/adapters/gate/port_table.hpp"
#include "clusterd/platform/loop/io_thread.hpp"

namespace clusterd {

class PortGate {
public:
    // The table is named after `options.table`, with the suffix _ports. It stays when the gate is destroyed.
    PortGate(Loop& loop, GateOptions options);

    // Hosts other than the peer can connect to this port of a resource, and to its second port, only at these addresses.
    struct Reach {
        std::string resource;
        std::uint16_t port = 0;
        std::vector<std::string> addresses;
    };

    // Names the replicated resources. The first one has the table installed, or adopted from an earlier worker.
    void configure(std::set<std::string> resources, std::vector<std::string> const& peer_addresses,
                   std::vector<Reach> reaches = {});

    // From now on the port is open only during the permit, and after `admit_until` only for the peer. The port 0 is unknown.
    void arm(std::string const& resource, std::uint16_t port, Instant admit_until);
    void disarm(std::string const& resource, std::uint16_t port);
    // A further port of the server is armed together with its first one. The port 0 means that there is none.
    void set_second_port(std::string const& resource, std::uint16_t port);
    // Makes exactly these ports refuse every client. Until the first call, the ports that an earlier worker has sealed stay so.
    void seal(std::set<std::uint16_t> ports);
    [[nodiscard]] std::set<std::uint16_t> const& sealed() const { return sealed_; }
    // Closes every armed port until its next arm() or disarm(), also those of an earlier worker.
    void close_all();
    void set_renewal_interval(Duration interval) { options_.renew_every = interval; }
    void set_margin(Duration margin) { table_->set_margin(margin); }
    void permit(Instant end);

    [[nodiscard]] bool is_installed() const { return state_ == State::installed; }
    // Why the table is missing although it is needed, or empty.
    [[nodiscard]] std::string const& problem() const { return problem_; }

private:
    enum class State { unused, installing, installed, unavailable };
    struct Server {
        std::uint16_t port = 0;  // It is 0 while the resource is not armed.
        gate::ArmedPort access;
    };

    void open();
    void install();
    void install_if_outdated();
    gate::LimitedPorts limited_ports();
    void install_later();
    void nft_ended();
    void install_failed(std::string const& why);
    void report_problem(std::string const& why);
    void retire(Loop::HandlePtr& handle);
    void read_notices();
    void restore_if_damaged();
    bool is_intact();
    void publish();
    void write_now();
    void renew();
    void written(int error);
    [[nodiscard]] bool is_open() const { return state_ == State::installing || state_ == State::installed; }

    Loop& loop_;
    GateOptions options_;
    std::shared_ptr<gate::PortTable> const table_;  // The renewing thread may outlive the gate.
    State state_ = State::unused;
    std::string problem_;

    std::set<std::string> resources_;
    std::set<gate::Address> peer_;
    std::vector<Reach> reaches_;
    std::map<std::string, Server> servers_;  // The resources that the core has spoken of.
    gate::ArmedPorts inherited_;             // Armed by an earlier worker, for a resource that is not known yet.
    std::set<std::uint16_t> armed_;          // The ports of both.
    std::set<std::uint16_t> sealed_;
    std::map<std::string, std::uint16_t> second_ports_;

    Instant permit_end_ = long_ago;
    Instant written_end_ = forever;  // The kernel knows no later end of the permit.
    Instant written_at_ = long_ago;
    bool renewal_planned_ = false;
    bool renewing_ = false;
    bool renew_again_ = false;

    gate::Netlink reader_, notices_;
    gate::NftRun nft_;
    std::set<gate::Address> peer_in_nft_;
    gate::LimitedPorts limited_in_nft_;
    Duration retry_{0};
    Instant installed_at_ = long_ago;
    Loop::HandlePtr notice_watch_, nft_watch_, nft_deadline_, retry_timer_, renew_timer_;
    IoThread thread_;
};

}  // namespace clusterd
