#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "config/attributes.hpp"
#include "resources/shares/print_words.hpp"

#include <sys/statvfs.h>

namespace clusterd::console_job {
namespace {

constexpr std::size_t most_shown_queues = 200;

std::string answer_of_cups(std::string const& socket, std::vector<std::string> arguments) {
    arguments.insert(arguments.begin(), {"lpstat", "-h", socket});
    auto const output = os::output_of(std::move(arguments), {.timeout = std::chrono::seconds(5), .max_output = 16U << 20U});
    return output ? *output : "";
}

// Without names, every queue is meant.
std::vector<QueueState> queues_at(std::string const& socket, std::set<std::string> const& names) {
    constexpr std::string_view heading = "printer ";
    std::string const states = answer_of_cups(socket, {"-p", "-a"}), jobs = answer_of_cups(socket, {"-o"});
    std::vector<QueueState> queues;
    for (std::string_view line : split_lines(states)) {
        if (!line.starts_with(heading) || queues.size() == most_shown_queues) continue;
        line.remove_prefix(heading.size());
        std::string const name(line.substr(0, line.find(' ')));
        QueueSeen const seen = read_lpstat(states, name);
        if (names.empty() || names.contains(name))
            queues.push_back({name, seen.enabled, seen.accepting, seen.reason, count_jobs(jobs, name)});
    }
    return queues;
}

}  // namespace

ConsoleReply describe_served(GroupSpec const& group) {
    ConsoleReply reply;
    reply.disks.emplace();
    std::set<std::string> queues;
    std::string socket = "/run/cups/cups.sock";
    bool has_server = false;
    for (ResourceSpec const& each : group.resources) {
        Attributes const given(each.attributes);
        has_server = has_server || given.text("unit") == "cups.service";
        if (each.type == "print-queue") queues.insert(given.text("queue", each.name));
        socket = given.text("cups-socket", socket);
        if (struct statvfs room{}; each.type == "filesystem" && ::statvfs(given.text("mount").c_str(), &room) == 0)
            reply.disks->push_back({each.name, static_cast<std::int64_t>(room.f_bavail * room.f_frsize),
                                    static_cast<std::int64_t>(room.f_blocks * room.f_frsize)});
    }
    if (has_server || !queues.empty()) reply.queues = queues_at(socket, has_server ? std::set<std::string>() : queues);
    return reply;
}

}  // namespace clusterd::console_job
