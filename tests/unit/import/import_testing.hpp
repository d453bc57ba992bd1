// What the tests of both importers share.
#pragma once

#include "config/import/import.hpp"

#include <gmock/gmock.h>

namespace clusterd::importing {

inline ImportOptions two_nodes() {
    ImportOptions options;
    options.nodes = {{"alpha", {"192.0.2.1"}}, {"beta", {"192.0.2.2"}}};
    options.witness = "https://192.0.2.9/pair";
    return options;
}

// One line for each finding of at least this level, as clusterctl prints it.
inline std::string findings_of(Imported const& imported, Level least = Level::differs) {
    std::string text;
    for (Finding const& finding : imported.findings) {
        if (finding.level < least) continue;
        text += finding.place.file + ":" + std::to_string(finding.place.line) + ": " + level_name(finding.level) + ": ";
        text += finding.message + "\n";
    }
    return text;
}

inline Imported value_of(Result<Imported> const& result) {
    if (!result) ADD_FAILURE() << result.error();
    return result ? *result : Imported();
}

inline std::string error_of(Result<Imported> const& result) {
    return result ? "no error" : result.error();
}

inline std::string repeated(std::string const& text, int times) {
    std::string result;
    for (int round = 0; round < times; ++round) result += text;
    return result;
}

}  // namespace clusterd::importing
