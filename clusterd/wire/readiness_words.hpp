// An inspection says "this node", but its results are also read on the other node.
#pragma once

#include <string>
#include <string_view>

namespace clusterd {

inline std::string with_node_named(std::string text, std::string const& node) {
    constexpr std::string_view words = "this node";
    for (std::size_t place = text.find(words); place != std::string::npos; place = text.find(words, place + node.size()))
        text.replace(place, words.size(), node);
    return text;
}

}  // namespace clusterd
