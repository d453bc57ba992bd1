#include "clusterd/features/setup/command/remote/messages.hpp"

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <algorithm>

namespace clusterd::tool::setup {

std::string request_line(HelperRequest const& request) {
    if (request.call) return pack(request);
    constexpr char const* identify =
        R"({"action":"identify","target":"","source":"","list":[],"users":[],"content":"","number":0,"flag":false})";
    return JsonObject::encoded(identify).add("id", request.id).text();
}

std::string response_line(HelperResponse const& response) {
    // An older setup needs these members to read the version.
    return JsonObject{{"list", JsonArray()}, {"numbers", JsonArray()}}.add_all(JsonObject::encoded(pack(response))).text();
}

Result<HelperRequest> parse_request_line(std::string_view line) {
    HelperRequest request;
    if (auto const failure = failure_from([&] { request = unpack<HelperRequest>(line); })) return Error{failure->message};
    return request;
}

Result<HelperResponse> parse_response_line(std::string_view line) {
    HelperResponse response;
    if (auto const failure = failure_from([&] { response = unpack<HelperResponse>(line); })) return Error{failure->message};
    return response;
}

Result<WitnessOutput> parse_witness_output(std::string_view json) {
    return json_fields::read<WitnessOutput>(json, "the output of 'clusterctl witness'", [](json_fields::Fields const& fields) {
        WitnessOutput output{{}, fields.text_or_null("header"), fields.text_or_null("ca_certificate")};
        if (fields.has("urls")) json_fields::read_value(fields.at("urls"), "urls", output.urls);
        return output;
    });
}

Result<DrillOutput> parse_drill_output(std::string_view json) {
    return json_fields::read<DrillOutput>(json, "the output of 'clusterctl drill'", [](json_fields::Fields const& fields) {
        if (fields.array("legs").empty()) throw json_fields::Bad("legs: is empty");
        json_fields::Fields const leg(fields.array("legs").front(), "legs[0]");
        DrillOutput output;
        if (leg.has("client_ms")) output.client_ms = leg.integer("client_ms");
        if (!leg.has("failover")) return output;
        output.timeline_ms = 0;
        leg.object("failover").each("phases", [&](json_fields::Fields const& phase) {
            output.timeline_ms += std::max(phase.small("ms"), 0);
        });
        return output;
    });
}

}  // namespace clusterd::tool::setup
