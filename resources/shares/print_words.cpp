#include "resources/shares/print_words.hpp"

#include "clusterd/core/model/text.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {

namespace {

constexpr std::string_view stopped_queue = "offline in the cluster", stopped_and_paused = "offline in the cluster, and paused: ";

bool begins(std::string_view line, std::string const& with) {
    return line.substr(0, with.size()) == with;
}

}  // namespace

QueueSeen read_lpstat(std::string_view output, std::string_view queue) {
    QueueSeen seen;
    std::string const printer = "printer " + std::string(queue) + " ", name = std::string(queue) + " ";
    bool ill = false;  // the lines that follow say why
    while (!output.empty()) {
        std::string_view const line = pop_line(output);
        if (line == "scheduler is running") {
            seen.server = true;
        } else if (begins(line, printer)) {
            seen.there = true;
            seen.enabled = line.find(" disabled since ") == std::string_view::npos;
            ill = !seen.enabled;
        } else if (begins(line, name + "accepting requests")) {
            seen.there = seen.accepting = true;
            ill = false;
        } else if (begins(line, name + "not accepting requests")) {
            seen.there = true;
            ill = true;
        } else if (std::string const device = "device for " + std::string(queue) + ": "; begins(line, device)) {
            seen.device = line.substr(device.size());
        } else if (begins(line, "\tForm mounted:")) {  // The details begin.
            ill = false;
        } else if (begins(line, "\tDescription:") || begins(line, "\tLocation:")) {
            (line[1] == 'D' ? seen.description : seen.location) = trim(line.substr(line.find(':') + 1));
        } else if (!line.empty() && (line[0] == '\t' || line[0] == ' ')) {
            std::string const why(trim(line, " \t\r").substr(0, 300));
            if (ill && seen.reason.empty() && why != "reason unknown") seen.reason = why;
        }
    }
    return seen;
}

bool is_same_device(std::string_view shown, std::string_view uri) {
    std::size_t const host = uri.find("//") + 2, login_end = uri.substr(0, uri.find('/', host)).rfind('@');
    if (uri.starts_with("file:")) return true;  // lpstat shows only its path.
    return shown == uri ||
           (login_end != std::string_view::npos && shown == std::string(uri.substr(0, host)).append(uri.substr(login_end + 1)));
}

std::string reason_of_stop(std::optional<std::string> const& pause) {
    return pause ? std::string(stopped_and_paused) + *pause : std::string(stopped_queue);
}

std::optional<std::string> pause_of(QueueSeen const& seen, bool is_online) {
    if (!seen.there || seen.enabled || seen.reason == stopped_queue) return std::nullopt;
    if (seen.reason.starts_with(stopped_and_paused)) return seen.reason.substr(stopped_and_paused.size());
    if (!seen.accepting && !is_online) return std::nullopt;
    return seen.reason.empty() ? "Paused" : seen.reason;
}

bool is_making_progress(std::string_view output) {
    if (pop_line(output).find(" now printing ") == std::string_view::npos) return false;
    while (!output.empty()) {
        std::string_view const line = trim(pop_line(output));
        if (!line.starts_with("Alerts:")) continue;
        for (char const* const alert : {"connecting-to-device", "offline", "-error"})
            if (line.find(alert) != std::string_view::npos) return false;
    }
    return true;
}

bool may_be_connected(std::vector<net::SocketEntry> const& sockets, std::string_view uri) {
    unsigned port = uri.starts_with("socket://")                              ? 9100
                    : uri.starts_with("lpd://")                               ? 515
                    : uri.starts_with("ipp://") || uri.starts_with("ipps://") ? 631
                                                                              : 0;
    if (port == 0) return true;
    uri.remove_prefix(uri.find("//") + 2);
    uri = uri.substr(0, uri.find_first_of("/?"));
    if (std::size_t const colon = uri.find_last_of(":]@"); colon != std::string_view::npos && uri[colon] == ':')
        std::from_chars(uri.data() + colon + 1, uri.data() + uri.size(), port);
    // A backend closes its half after the job, and waits for the printer to finish.
    for (net::SocketEntry const& each : sockets)
        if (static_cast<unsigned>(each.peer_port) == port && (each.state == TCP_ESTABLISHED || each.state == TCP_FIN_WAIT1 || each.state == TCP_FIN_WAIT2))
            return true;
    return false;
}

int count_jobs(std::string_view output, std::string_view queue) {
    int jobs = 0;
    while (!output.empty()) {
        std::string_view const line = pop_line(output);
        if (line.size() <= queue.size() + 1 || line.substr(0, queue.size()) != queue || line[queue.size()] != '-') continue;
        char const digit = line[queue.size() + 1];
        jobs += digit >= '0' && digit <= '9';
    }
    return jobs;
}

}  // namespace clusterd
