#include "clusterd/diagnosis/data_json.hpp"

namespace clusterd {
namespace {

boost::json::value number_if_known(std::int64_t number) {
    return number < 0 ? boost::json::value(nullptr) : boost::json::value(number);
}

}  // namespace

std::string data_json(std::vector<DataStatus> const& directories) {
    boost::json::array list;
    for (DataStatus const& data : directories)
        list.push_back(boost::json::object{{"resource", data.resource},
                                           {"path", data.path},
                                           {"storage", data.storage},
                                           {"standby_age_ms", number_if_known(data.standby_age_ms)},
                                           {"total_bytes", number_if_known(data.total_bytes)},
                                           {"free_bytes", number_if_known(data.free_bytes)}});
    return json_fields::write(list);
}

DataStatus read_data_status(json_fields::Fields const& in) {
    auto const number = [&in](std::string_view name) { return in.has(name) ? in.integer(name) : -1; };
    return {in.text("resource"),      in.text("path"),       in.text("storage"),
            number("standby_age_ms"), number("total_bytes"), number("free_bytes")};
}

}  // namespace clusterd
