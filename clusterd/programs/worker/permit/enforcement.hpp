// Makes the core's permit binding outside the worker: it passes the permit to the guard and the address gate, runs the emergency
// stop, and has the watchdog armed. See "Who enforces the end" in docs/internals/protocol.md.
//
// It promises:
// * A permit reaches the guard first, then the gate, and only then the agent hosts.
// * An emergency stop closes the gate before the guard is asked to kill anything.
// * The core is told once about each result of an emergency stop, although the guard may report it twice.
#pragma once

#include "clusterd/adapters/gate/gate.hpp"
#include "clusterd/adapters/gate/port_gate.hpp"
#include "clusterd/core/model/events.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/guard/shared.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/programs/worker/permit/sealed_ports.hpp"
#include "clusterd/programs/worker/permit/watchdog.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace clusterd {

class Enforcement {
public:
    struct Callbacks {
        std::function<void(effect::Permit const&)> permit_to_hosts;
        std::function<void(bool)> use_address_lifetimes;  // While there is no gate, the agent hosts must let addresses expire.
        std::function<void()> cancel_waiting_starts;      // At an emergency stop, before the gate is closed.
        std::function<void()> addresses_closed;           // At an emergency stop, after the gate is closed.
        std::function<void(event::EmergencyStopped)> stopped;
        std::function<void(effect::RecordEvent const&)> record;
    };
    // `shared` may be null. The guard client must outlive this object.
    Enforcement(Loop& loop, GuardClient& guard, guard::Shared* shared, GateOptions gate, Callbacks callbacks);
    // Ends the thread of the emergency stop. Only the destructor may follow.
    void shut_down() { emergency_thread_.reset(); }

    void set_permit(Instant end);
    bool has_permit(Instant now) const { return permit_end_ > now; }
    // The gates renew at the pace of this permit length, and the guard reads `kill` again from the shared memory.
    void follow_timing(Duration permit);
    // For a worker that exits immediately afterwards.
    void revoke_permit_at_guard();

    // All floating addresses of the cluster, and their interfaces on this node.
    void set_addresses(std::vector<std::string> const& addresses, std::vector<std::string> const& interfaces);
    // Installs the gate when the first floating address is configured. Later calls matter only if the permit was too short.
    void require_gate(Duration permit);
    bool relies_on_lifetimes() const { return protection_ == AddressProtection::lifetimes; }
    // Opens the gate before the driver adds the address. A failure is recorded later, by set_address_open().
    void open_for_start(std::string const& address);
    void set_address_open(std::string const& address, bool open);
    void set_address_finishing(std::string const& address, bool finishing) { gate_.set_finishing(address, finishing); }
    // Why no floating address may start on this node, or empty.
    std::string const& address_refusal() const { return address_refusal_; }
    // Why the floating addresses lack the gate, or empty.
    std::string gate_problem() const;
    Gate const& gate() const { return gate_; }

    // Installs the port gate in the background if the configuration has a replicated resource.
    void configure_ports(Spec const& spec, NodeIndex self);
    void set_copy_access(effect::CopyAccess const& access);
    SealedPorts& sealed_ports() { return sealed_ports_; }
    PortGate const& port_gate() const { return port_gate_; }

    void begin_emergency_stop(bool freezes = false);
    void set_freezable(std::vector<std::string> const& resources);
    std::vector<std::string> const& freezable() const { return freezable_; }
    void thaw();
    // The guard reports the end of every emergency stop, also of one that it began itself.
    void guard_reported_stop(bool proven, std::string const& message);
    bool is_stopping() const { return stop_ == Stop::requested; }
    // Something that the last emergency stop killed is still present.
    bool has_leftovers() const { return last_stop_.began_ns != 0 && !last_stop_.proven; }

    Watchdog& watchdog() { return watchdog_; }
    Watchdog const& watchdog() const { return watchdog_; }

private:
    // require_gate() leaves `not_needed` for one of the other three. Only `gate` is final, because the gate is retried.
    enum class AddressProtection { not_needed, gate, lifetimes, impossible };
    // begin_emergency_stop() goes to `requested`, and the first result that is passed to the core goes back.
    enum class Stop { none, requested };
    enum class StopSource { response, notification };
    struct StopResult {
        std::int64_t began_ns = 0;  // Identifies the stop. It is 0 if there was none.
        bool proven = false;
        bool operator==(StopResult const&) const = default;
    };
    AddressProtection install_gate(Duration permit);
    void close_everything();
    void stop_ended(StopSource source, bool proven, std::string const& message);
    void record_gate_event(Severity severity, Reason const& reason) const;

    Loop& loop_;
    GuardClient& guard_;
    guard::Shared* shared_;
    Callbacks callbacks_;
    Instant permit_end_ = long_ago;
    AddressProtection protection_ = AddressProtection::not_needed;
    std::string address_refusal_;  // Set only in the state `impossible`.
    bool has_addresses_ = false;
    Stop stop_ = Stop::none;
    StopResult last_stop_;
    std::vector<std::string> freezable_;
    Watchdog watchdog_;
    std::unique_ptr<IoThread> emergency_thread_;
    PortGate port_gate_;
    SealedPorts sealed_ports_{port_gate_};
    Gate gate_;
};

}  // namespace clusterd
