// Any bytes as the output of LVM, ZFS, a container engine or virsh give only rows of the wanted shape.
#include "resources/common/tool_records.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    for (char const separator : {'|', '\t', ':'})
        for (std::size_t const fields : {1U, 2U, 5U})
            for (clusterd::ToolRecord const& record : clusterd::tool_records(text, separator, "shared", fields))
                if (record.size() != fields || record.front() != "shared") std::abort();
    return 0;
}
