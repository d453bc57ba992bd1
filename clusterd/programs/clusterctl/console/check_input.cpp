#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/input_file.hpp"
#include "clusterd/programs/clusterctl/console/console_verb.hpp"
#include "clusterd/programs/clusterctl/text/change_text.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/advice/advice.hpp"
#include "config/parse.hpp"
#include "config/secrets/redact.hpp"
#include "config/text/standard_text.hpp"

#include <cstdio>

namespace clusterd::tool {
namespace {

constexpr char const* edited_text_name = "the configuration";

// JSON's null if one of the texts cannot be read.
JsonValue plan_between(std::string const& active, std::string const& proposed) {
    auto before = parse_config(active, "", Standing::counts);
    auto after = parse_config(proposed, "", Standing::counts);
    if (!before.spec || !after.spec) return {};
    return JsonValue::encoded(
        change_json({std::move(*before.spec), std::move(before.telling)}, {std::move(*after.spec), std::move(after.telling)}));
}

}  // namespace

int check_console_input(Options const& options) {
    expect_json_on_stdout();
    std::string xml = standard_text(read_input("-"));
    auto checked = parse_config(xml, edited_text_name);
    if (!checked.rewritten.empty()) xml = std::move(checked.rewritten);
    if (checked.spec)
        for (Problem& advice : advice_on(*checked.spec)) checked.problems.push_back(std::move(advice));

    // The revision is read first. If the configuration changes in between, an apply with this revision is refused.
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    std::string const active = daemon.get("/v1/config");
    bool const redacted = active.find(redaction_mark) != std::string::npos;
    print_json({{"valid", checked.spec.has_value()},
                {"problems", JsonValue::encoded(problems_json(checked.problems, edited_text_name))},
                {"revision", status->origin.revision},
                {"unchanged", xml == active},
                {"redacted", redacted},
                {"plan", checked.spec ? plan_between(active, xml) : JsonValue()}});
    return exit_done;
}

}  // namespace clusterd::tool
