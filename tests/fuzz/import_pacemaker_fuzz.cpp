// Any bytes as a Pacemaker configuration give a refusal or a result. A result without an error must be a valid configuration.
#include "config/import/import.hpp"
#include "config/parse.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::importing;
    std::string const text(reinterpret_cast<char const*>(data), size);
    ImportOptions options;
    options.nodes = {{"alpha", {"192.0.2.1"}}, {"beta", {"192.0.2.2"}}};
    options.gateway = "192.0.2.254";
    auto const result = import_pacemaker({"input", text}, options);
    if (result && result->worst() != Level::error && !clusterd::parse_config(result->xml, "result").spec) std::abort();
    return 0;
}
