#include "config/profiles/shipped.hpp"

namespace clusterd {

std::map<std::string, Profile> const& shipped_profiles() {
    static auto const profiles = [] {
        std::map<std::string, Profile> parsed;
        for (auto const& [name, text] : shipped_profile_texts())
            if (auto profile = parse_profile(text)) parsed.emplace(name, std::move(*profile));
        return parsed;
    }();
    return profiles;
}

}  // namespace clusterd
