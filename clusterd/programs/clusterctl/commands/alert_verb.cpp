#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/commands/small_verbs.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/alert_deliveries.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

AlertTest test_alerts_of(Daemon& daemon, std::string const& node) {
    Reply const reply = try_duty(daemon, "alerts/test", "{}", node);
    if (reply.status == 409) return {.node = node, .error = failure_of(reply).message};
    if (!reply.ok()) throw failure_of(reply);
    auto const test = parse_alert_test(reply.body);
    if (!test) throw Stop{exit_failed, test.error()};
    if (test->deliveries.empty())
        throw Stop{exit_refused,
                   R"(the configuration has no <alert>. Add one with 'clusterctl edit', such as <alert mail="ops@example.com"/>)"};
    return *test;
}

void print_alert_test(AlertTest const& test) {
    if (!test.error.empty()) fmt::print("{}: NOT TESTED: {}\n", test.node, printable(test.error));
    for (AlertDelivery const& delivery : test.deliveries) {
        if (delivery.error.empty())
            fmt::print("{}: {} accepted the alert\n", test.node, printable(delivery.receiver));
        else
            fmt::print("{}: {} FAILED: {}\n", test.node, printable(delivery.receiver), printable(delivery.error));
    }
}

int test_alerts(Options const& options) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    JsonArray nodes;
    bool delivered = true;
    for (NodeStatus const& node : status->nodes) {
        AlertTest const test = test_alerts_of(daemon, node.name);
        if (!options.json) print_alert_test(test);
        nodes.push_back(JsonValue::encoded(alert_test_json(test)));
        delivered = delivered && test.error.empty() &&
                    std::ranges::all_of(test.deliveries, [](AlertDelivery const& delivery) { return delivery.error.empty(); });
    }
    if (options.json) print_json({{"delivered", delivered}, {"nodes", nodes}});
    return delivered ? exit_done : exit_failed;
}

}  // namespace

void add_alert(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const alert = app.add_subcommand("alert", "Test the configuration's alerts");
    alert.require_subcommand();
    alert.add_subcommand("test", "Send a test alert from both nodes to every receiver").callback([&options, &chosen] {
        chosen = [&options] { return test_alerts(options); };
    });
}

}  // namespace clusterd::tool
