#include "clusterd/programs/console/cluster/fleet_file.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/access/request_checks.hpp"

namespace clusterd::console {

bool is_server_url(std::string_view text, std::string_view scheme) {
    std::string const start = std::string(scheme) + "://";
    if (!text.starts_with(start)) return false;
    return !host_name_of(trim_end(text.substr(start.size()), "/")).empty();
}

Result<FleetPairs> parse_fleet(std::string_view text, std::string const& file_name) {
    if (text.size() > largest_fleet_file) return Error{file_name + " is larger than 64 KiB"};
    FleetPairs pairs;
    for (int number = 1; !text.empty(); ++number) {
        std::string const place = file_name + ":" + std::to_string(number) + ": ";
        std::string_view line = pop_line(text);
        line = trim(line.substr(0, line.find('#')));
        std::vector<std::string> urls;
        while (!line.empty()) {
            std::string_view const word = line.substr(0, line.find_first_of(white_space));
            if (!is_server_url(word, "https"))
                return Error{place + "'" + printable_ascii(word.substr(0, 80)) + "' is not a URL such as https://alpha:7781"};
            urls.emplace_back(trim_end(word, "/"));
            line = trim(line.substr(word.size()));
        }
        if (urls.size() > 2) return Error{place + "a line has at most two URLs. Write each pair on its own line"};
        if (!urls.empty()) pairs.push_back(std::move(urls));
        if (pairs.size() > most_fleet_pairs) return Error{place + "a fleet has at most 256 pairs"};
    }
    return pairs;
}

Result<FleetPairs> read_fleet(std::string const& path) {
    if (path.empty()) return FleetPairs();
    auto const text = os::read_file(path, largest_fleet_file);
    if (!text) return text.failure();
    return parse_fleet(*text, path);
}

}  // namespace clusterd::console
