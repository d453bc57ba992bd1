#include "clusterd/programs/clusterctl/client/legacy_wording.hpp"

namespace clusterd::tool::legacy {
namespace {

bool has_phrase(std::string_view message, std::string_view phrase) {
    return message.find(phrase) != std::string_view::npos;
}

bool separates_words(char character) {
    return std::string_view(" :,'.(").find(character) != std::string_view::npos;
}

}  // namespace

bool announces_next_fence_device(std::string_view message) {
    return has_phrase(message, "the next device is tried");
}

bool is_power_on_result(std::string_view message) {
    return has_phrase(message, " has switched its node on") || has_phrase(message, " could not switch its node on");
}

bool mentions(std::string_view message, std::string_view name) {
    for (std::size_t start = message.find(name); start != std::string_view::npos; start = message.find(name, start + 1)) {
        std::size_t const end = start + name.size();
        bool const begins_word = start == 0 || separates_words(message[start - 1]);
        bool const ends_word = end == message.size() || separates_words(message[end]);
        if (begins_word && ends_word) return true;
    }
    return false;
}

}  // namespace clusterd::tool::legacy
