// Whom a cluster tells how it is: what a configuration says besides what the core decides on (<metrics>, <alert>).
//
// Made with the Spec by parse_config(); the worker reads it anew whenever another configuration counts.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/mail_spec.hpp"

#include <string>
#include <vector>

namespace clusterd {

// Where metrics are served by TCP besides the API's socket, on both nodes; port 0: nowhere.
struct MetricsSpec {
    std::string address;
    std::uint16_t port = 0;
    bool operator==(MetricsSpec const&) const = default;
};

// Whom a node tells of its own events: exactly one of the first three and `mail` is given.
struct AlertSpec {
    std::string command, webhook, webhook_file;  // webhook_file: the URL stands in that file
    std::string header_file;                     // webhook: further headers, secrets among them
    Severity severity = Severity::warning;       // from this one on
    Duration timeout = std::chrono::seconds(10);
    MailSpec mail = {};
    bool operator==(AlertSpec const&) const = default;
};

// A difference between the machines that status does not report.
struct ExpectedDifference {
    std::string in;
    std::string values = {};  // A checksum of both nodes' values. If it is empty, all values are expected.
    bool operator==(ExpectedDifference const&) const = default;
};

struct Telling {
    MetricsSpec metrics;
    std::vector<AlertSpec> alerts;
    std::vector<ExpectedDifference> expected = {};
    bool operator==(Telling const&) const = default;
};

}  // namespace clusterd
