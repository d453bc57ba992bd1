#include "clusterd/adapters/gate/port_gate.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/core.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#include <algorithm>
#include <cstring>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration first_port_retry = std::chrono::milliseconds(50);
constexpr Duration longest_port_retry = std::chrono::seconds(5);
// A table that is removed again within this time is restored after a growing pause.
constexpr Duration undisturbed = std::chrono::seconds(1);

}  // namespace

PortGate::PortGate(Loop& loop, GateOptions options)
    : loop_(loop),
      options_(std::move(options)),
      table_(std::make_shared<gate::PortTable>(options_.table + "_ports", options_.margin)),
      thread_("port-gate", loop) {}

void PortGate::configure(std::set<std::string> resources, std::vector<std::string> const& peer_addresses,
                         std::vector<Reach> reaches) {
    reaches_ = std::move(reaches);
    resources_ = std::move(resources);
    peer_.clear();
    for (std::string const& text : peer_addresses)
        if (auto const address = gate::parse_address(text)) peer_.insert(*address);
    if (state_ == State::unused && !resources_.empty()) return open();
    if (std::erase_if(servers_, [&](auto const& server) { return !resources_.contains(server.first); }) > 0 || !inherited_.empty())
        write_now();
    install_if_outdated();
}

void PortGate::arm(std::string const& resource, std::uint16_t port, Instant admit_until) {
    Server& server = servers_[resource];
    if (port == 0) port = server.port;
    bool const extends = port != 0 && port == server.port && server.access.open && admit_until >= server.access.admit_until;
    server = {port, {.open = true, .admit_until = admit_until}};
    inherited_.erase(port);
    inherited_.erase(second_ports_[resource]);
    if (!extends) return write_now();
    publish();
    renew();
}

void PortGate::disarm(std::string const& resource, std::uint16_t port) {
    servers_[resource] = {};
    inherited_.erase(port);
    write_now();
}

void PortGate::set_second_port(std::string const& resource, std::uint16_t port) {
    if (std::exchange(second_ports_[resource], port) == port) return;
    write_now();
    install_if_outdated();
}

void PortGate::seal(std::set<std::uint16_t> ports) {
    if (ports == sealed_) return;
    sealed_ = std::move(ports);
    if (is_open()) written(table_->seal(sealed_));
}

void PortGate::close_all() {
    for (auto& [resource, server] : servers_) server.access.open = false;
    for (auto& [port, access] : inherited_) access.open = false;
    write_now();
}

void PortGate::permit(Instant end) {
    permit_end_ = end;
    table_->want_permit(end);
    if (!is_open() || armed_.empty() || end == written_end_) return;
    if (end < written_end_) return write_now();
    Instant const now = boot_now();
    if (written_end_ <= now + 2 * options_.renew_every || written_at_ + options_.renew_every <= now) return renew();
    if (std::exchange(renewal_planned_, true)) return;
    renew_timer_ = loop_.at(written_at_ + options_.renew_every, [this] {
        renewal_planned_ = false;
        if (permit_end_ > written_end_) renew();
    });
}

// Passes the wanted ports to the table. If two resources use one port number, the stricter access applies.
void PortGate::publish() {
    if (std::ranges::all_of(resources_, [&](std::string const& resource) { return servers_.contains(resource); }))
        inherited_.clear();
    gate::ArmedPorts ports = inherited_;
    for (auto const& [resource, server] : servers_) {
        if (server.port == 0) continue;
        for (std::uint16_t const port : {server.port, second_ports_[resource]}) {
            if (port == 0) continue;
            gate::ArmedPort& access = ports.try_emplace(port, server.access).first->second;
            access = {access.open && server.access.open, std::min(access.admit_until, server.access.admit_until)};
        }
    }
    armed_.clear();
    for (auto const& [port, access] : ports) armed_.insert(port);
    table_->want_ports(std::move(ports));
}

void PortGate::write_now() {
    publish();
    if (!is_open()) return;
    written_end_ = permit_end_;
    written_at_ = boot_now();
    written(table_->write_all());
}

void PortGate::renew() {
    if (!is_open()) return;
    written_end_ = permit_end_;
    written_at_ = boot_now();
    renew_again_ = renewing_;
    if (std::exchange(renewing_, true)) return;
    thread_.run([this, table = table_, back = thread_.back()] {
        back->post([this, error = table->renew()] {
            renewing_ = false;
            written(error);
            if (renew_again_) renew();
        });
    });
}

// While nft runs the sets may be missing. Everything is written again when nft has finished.
void PortGate::written(int error) {
    if (error == 0 || state_ != State::installed) return;
    restore_if_damaged();
    if (state_ == State::installed) install_failed(fmt::format("cannot update the nftables sets: {}", std::strerror(error)));
}

void PortGate::open() {
    Result<Done> opened = notices_.open(true);
    if (opened) opened = reader_.open(false);
    if (opened) opened = table_->open();
    if (!opened) {
        state_ = State::unavailable;
        return report_problem(opened.error());
    }
    notice_watch_ = loop_.on_readable(notices_.fd(), [this] { read_notices(); });
    std::set<std::uint16_t> const permitted = reader_.ports(table_->name(), "permitted");
    for (std::uint16_t const port : reader_.ports(table_->name(), "armed")) inherited_[port].open = permitted.contains(port);
    sealed_ = reader_.ports(table_->name(), "sealed");
    publish();
    install();
}

gate::LimitedPorts PortGate::limited_ports() {
    gate::LimitedPorts limited;
    for (Reach const& reach : reaches_) {
        std::set<gate::Address>& addresses = limited[reach.port];
        for (std::string const& text : reach.addresses)
            if (auto const address = gate::parse_address(text)) addresses.insert(*address);
        if (std::uint16_t const second = second_ports_[reach.resource]; second != 0) limited[second] = addresses;
    }
    return limited;
}

void PortGate::install_if_outdated() {
    if (state_ == State::installed && (peer_ != peer_in_nft_ || limited_ports() != limited_in_nft_)) install();
}

void PortGate::install() {
    state_ = State::installing;
    peer_in_nft_ = peer_;
    limited_in_nft_ = limited_ports();
    if (auto const started = nft_.start(options_.nft, table_->ruleset(peer_, limited_in_nft_)); !started)
        return install_failed(started.error());
    nft_watch_ = loop_.on_readable(nft_.pidfd(), [this] { nft_ended(); });
    nft_deadline_ = loop_.at(boot_now() + options_.nft_deadline, [this] { nft_ended(); });
}

void PortGate::nft_ended() {
    if (!nft_.running()) return;
    retire(nft_watch_);
    retire(nft_deadline_);
    if (auto const result = nft_.finish(); !result) return install_failed(result.error());
    state_ = State::installed;
    installed_at_ = boot_now();
    problem_.clear();
    int const sealing_error = table_->seal(sealed_);
    write_now();
    written(sealing_error);
    restore_if_damaged();
    install_if_outdated();
}

void PortGate::install_failed(std::string const& why) {
    report_problem(why);
    install_later();
}

void PortGate::install_later() {
    state_ = State::installing;
    retry_ = std::clamp(2 * retry_, first_port_retry, longest_port_retry);
    retire(retry_timer_);
    retry_timer_ = loop_.at(boot_now() + retry_, [this] { install(); });
}

void PortGate::report_problem(std::string const& why) {
    bool const is_new = problem_.empty();
    problem_ = fmt::format(
        "the firewall for the ports of replicated resources is not installed: {}. A primary server is still "
        "killed when the permit to run resources expires, but max-loss is not enforced{}. Install nftables, and "
        "run clusterd as root",
        why, reaches_.empty() ? "" : ", and every host can connect in spite of the attribute 'reach'");
    if (is_new && options_.notify) options_.notify(problem_);
}

// A handle must not be destroyed within its own callback.
void PortGate::retire(Loop::HandlePtr& handle) {
    if (handle) loop_.post([kept = std::shared_ptr<Loop::Handle>(std::move(handle))] {});
}

void PortGate::read_notices() {
    bool touched = false;
    bool const complete = notices_.notices([&](gate::Netlink::Notice const& notice) {
        bool const is_renewal = notice.set == "permitted" || notice.set == "admitted";
        touched = touched || (notice.table == table_->name() && !is_renewal);
    });
    if (touched || !complete) restore_if_damaged();
}

bool PortGate::is_intact() {
    std::string const& name = table_->name();
    return reader_.rules(NFPROTO_INET, name) == gate::PortTable::rule_count(limited_in_nft_) &&
           reader_.ports(name, "armed") == armed_ && reader_.ports(name, "sealed") == sealed_;
}

void PortGate::restore_if_damaged() {
    if (state_ != State::installed || is_intact()) return;
    if (options_.notify) {
        options_.notify(
            fmt::format("another program removed the nftables rules for the ports of replicated resources (table {}). "
                        "The rules are being restored. Check whether something runs `nft flush ruleset`",
                        table_->name()));
    }
    if (boot_now() - installed_at_ < undisturbed) return install_later();
    retry_ = Duration{0};
    install();
}

}  // namespace clusterd
