// The messages of the duty and the job `console`: a resource's log, the installed and the running units, and the permanent
// console's setup.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct ConsoleSetup {
    std::vector<std::string> names = {};   // The node's name and its addresses, for the certificate.
    std::vector<std::string> admins = {};  // They become operators.
    std::optional<std::uint16_t> port = {};
    bool read_only = false;
    std::optional<std::vector<std::string>> administrators = {};
    std::optional<std::vector<std::string>> revoked = {};
};

struct ConsoleRequest {
    std::optional<std::string> resource = {};         // For `log`, which otherwise means clusterd's. For `served`, a group.
    std::optional<ConsoleSetup> setup = {};           // For `enable`.
    std::optional<std::string> xml = {};              // The duty sets it to the active configuration.
    std::optional<std::string> state_directory = {};  // The duty sets it too.
};

struct LogExcerpt {
    std::string source = {};
    std::string text = {};
};

struct RunningService {
    std::string unit = {};
    std::string description = {};
    std::vector<int> ports = {};  // The TCP ports on which it listens.
    std::string group = {};       // The group that has the unit, if any.
    bool serves_machine = false;  // It belongs to the machine, as ssh and cron do.
};

struct QueueState {
    std::string name = {};
    bool prints = false, accepts = false;
    std::string reason = {};
    int jobs = 0;
};

struct DiskRoom {
    std::string resource = {};
    std::int64_t free_bytes = 0, total_bytes = 0;
};

struct ConsoleReply {
    std::vector<LogExcerpt> logs = {};
    std::vector<std::string> units = {};
    std::string address = {};  // Where the permanent console listens.
    std::string port = {};
    std::string fingerprint = {};
    std::vector<std::string> notes = {};
    std::optional<std::vector<std::string>> users = {};  // Those who may log in. A version without administrators leaves it out.
    std::optional<std::vector<RunningService>> services = {};
    std::optional<std::vector<std::string>> unknown = {};  // The revoked names that have neither an account nor a role.
    std::optional<std::vector<QueueState>> queues = {};
    std::optional<std::vector<DiskRoom>> disks = {};
};

std::string console_json(ConsoleRequest const& request);
std::string console_json(ConsoleReply const& reply);
// These accept up to 8 MiB.
Result<ConsoleRequest> parse_console_request(std::string_view text);
Result<ConsoleReply> parse_console_reply(std::string_view text);

}  // namespace clusterd
