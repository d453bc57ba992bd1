// What lpstat(1) says of a queue, in the C locale. For the type print-queue; pure.
#pragma once

#include "clusterd/platform/net/sockets.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

struct QueueSeen {
    bool server = false;     // cupsd answers
    bool there = false;      // the queue exists
    bool enabled = false;    // it prints
    bool accepting = false;  // it takes jobs
    std::string reason;      // of a queue that doesn't print, or doesn't take jobs, as CUPS says it; may be empty
    std::string device, description, location;
};
// Of `lpstat -r -l -p QUEUE -a QUEUE -v QUEUE`.
QueueSeen read_lpstat(std::string_view output, std::string_view queue);
// lpstat shows a device's URI without the user and the password.
bool is_same_device(std::string_view shown, std::string_view uri);
// CUPS keeps one reason for each queue, so that of a stopped resource includes the reason of a pause.
std::string reason_of_stop(std::optional<std::string> const& pause);
// Why an operator or the backend has paused the queue, now or before its stop. A job that a stop interrupts can overwrite the
// reason, so a queue that also rejects jobs counts as stopped, unless its resource is online.
std::optional<std::string> pause_of(QueueSeen const& seen, bool is_online = false);
// Of `lpstat -l -p QUEUE`: a job is being printed, and the printer neither is off nor waits for an operator.
bool is_making_progress(std::string_view output);
// Of the TCP sockets: a connection to the port of this printer's URI is open. True for a URI whose port is not known.
bool may_be_connected(std::vector<net::SocketEntry> const& sockets, std::string_view uri);
// Of `lpstat -o QUEUE`: jobs that wait or are printed.
int count_jobs(std::string_view output, std::string_view queue);

}  // namespace clusterd
