#include "resources/storage/drbd_dump.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/values.hpp"

namespace clusterd {

std::string_view section_of_dump(std::string_view dump, std::string const& heading) {
    std::string const opening = heading + " {\n";
    std::size_t begin = 0;
    if (!dump.starts_with(opening)) {
        begin = dump.find("\n" + opening);
        if (begin++ == std::string_view::npos) return {};
    }
    std::size_t const end = dump.find("\n}\n", begin);
    return end == std::string_view::npos ? std::string_view() : dump.substr(begin, end + 3 - begin);
}

std::vector<std::string> addresses_in_dump(std::string_view section) {
    std::vector<std::string> addresses;
    for (std::string_view const line : split_lines(section)) {
        std::vector<std::string> const words = split_blanks(trim_end(line, " ;{"));
        for (std::size_t index = 1; index < words.size(); ++index) {
            std::string_view const endpoint = words[index];
            if (words[index - 1] == "ipv4" || words[index - 1] == "ipv6")
                addresses.emplace_back(trim(endpoint.substr(0, endpoint.rfind(':')), "[]"));
        }
    }
    return addresses;
}

}  // namespace clusterd
