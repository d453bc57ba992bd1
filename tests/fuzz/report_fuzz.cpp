// libFuzzer: bytes from the peer as a report. What is taken must come back the same.
#include "clusterd/wire/operation.hpp"
#include "clusterd/wire/report.hpp"
#include "clusterd/wire/trial_records.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    using namespace clusterd;
    auto const trials = read_trial_report({reinterpret_cast<char const*>(data), size});
    if (trials && !read_trial_report(trial_report_json(*trials))) std::abort();
    auto const standby = parse_trial_document<StandbyReport>({reinterpret_cast<char const*>(data), size});
    if (standby && !read_trial_report(trial_document_json(*standby))) std::abort();
    auto const records = parse_trial_document<GroupRecords>({reinterpret_cast<char const*>(data), size});
    if (records && !parse_trial_document<GroupRecords>(trial_document_json(*records))) std::abort();
    auto const order = ops::read_order({reinterpret_cast<char const*>(data), size});
    if (order && !ops::read_job_order(ops::job_order_json({.order = *order}))) std::abort();
    auto const operation = ops::read_operation({reinterpret_cast<char const*>(data), size});
    if (operation && !ops::read_operation(ops::operation_json(*operation))) std::abort();
    auto const report = decode_report({reinterpret_cast<char const*>(data), size});
    if (!report) return 0;
    auto const again = decode_report(encode_report(*report));
    if (!again || again->resources.size() != report->resources.size() || again->failed_groups != report->failed_groups) std::abort();
    return 0;
}
