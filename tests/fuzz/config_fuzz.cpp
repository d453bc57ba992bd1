// libFuzzer's entry to the configuration: any bytes give a valid spec or problems, and nothing crashes, hangs or leaks.
#include "config/advice/advice.hpp"
#include "config/parse.hpp"
#include "config/text/standard_text.hpp"

#include <cstdio>
#include <cstdlib>
#include <string>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    std::string const xml(reinterpret_cast<char const*>(data), size);
    clusterd::ParseResult const result = clusterd::parse_config(xml, "fuzz.xml");
    bool refused = false;
    for (clusterd::Problem const& problem : result.problems) {
        refused = refused || !problem.warning;
        std::string const line = clusterd::format(problem, "fuzz.xml");
        if (problem.line < 1 || line.find('\n') != std::string::npos) {
            std::fprintf(stderr, "a problem without line, or of several: %s\n", line.c_str());
            std::abort();
        }
    }
    if (result.spec.has_value() == refused) std::abort();  // exactly one of the two
    if (result.spec && !(clusterd::parse_config(xml, "fuzz.xml").spec == result.spec)) std::abort();
    if (!result.spec) return 0;
    (void)clusterd::advice_on(*result.spec);
    // The text that the cluster would store is valid as it is: a peer never has to rewrite it.
    clusterd::ParseResult const stored = clusterd::parse_config(result.rewritten.empty() ? xml : result.rewritten, "fuzz.xml");
    if (!(stored.spec == result.spec) || !stored.rewritten.empty()) std::abort();
    (void)clusterd::standard_text(xml);
    return 0;
}
