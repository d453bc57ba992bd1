#include "clusterd/features/standby/duty/trials/name_watch.hpp"

#include "clusterd/platform/net/dns_client.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration name_watch_interval = std::chrono::seconds(30), name_server_patience = std::chrono::seconds(2);

bool still_resolves(LookedUpName const& name, std::vector<std::string> const& servers) {
    return std::ranges::any_of(servers, [&name](std::string const& server) {
        DnsAnswer answer;
        auto const is_enough = [](DnsAnswer const& part) { return !part.addresses.empty(); };
        ask_dns(endpoint(server, 53), {name.name, name.v6}, is_enough, boot_now() + name_server_patience, answer);
        return is_enough(answer);
    });
}

}  // namespace

NameWatch::NameWatch(Loop& loop, Scheduler& scheduler, std::function<void(std::string const& group)> lost)
    : loop_(loop), lost_(std::move(lost)), task_(scheduler, {}, [this] { ask(); }) {}

void NameWatch::watch(std::string const& group, std::vector<LookedUpName> names, std::vector<std::string> const& servers) {
    if (names.empty()) return forget(group);
    names_[group] = std::move(names);
    servers_ = servers;
    task_.run_within(name_watch_interval);
}

// The first lost name is enough, so a silent server delays the result only once for each group.
void NameWatch::ask() {
    task_.set_interval(names_.empty() ? Duration{0} : name_watch_interval);
    if (names_.empty()) return task_.finish();
    thread_ = std::make_unique<IoThread>("names", loop_, Duration{0});
    thread_->run([this, back = thread_->back(), lost = names_, servers = servers_]() mutable {
        std::erase_if(lost, [&servers](auto const& entry) {
            return std::ranges::all_of(entry.second,
                                       [&servers](LookedUpName const& name) { return still_resolves(name, servers); });
        });
        back->post([this, lost] { take(lost); });
    });
}

void NameWatch::take(Names const& lost) {
    thread_.reset();
    task_.finish();
    for (auto const& [group, names] : lost)
        if (names_.erase(group) != 0) lost_(group);
}

}  // namespace clusterd
