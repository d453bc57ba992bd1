// Any bytes as a web server's answer for an object of the witness: never a crash, never kept beyond the limits, and an ETag that is taken can
// be sent back in a header without ending it.
#include "clusterd/adapters/quorum/s3_error.hpp"
#include "clusterd/adapters/quorum/witness_answer.hpp"

#include <algorithm>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view in(reinterpret_cast<char const*>(data), size);
    std::string const reason = clusterd::explain_s3_error(clusterd::read_s3_error(in), true);
    if (reason.size() > 4 * clusterd::max_s3_error_field || std::any_of(reason.begin(), reason.end(), [](char c) { return c < ' ' || c > '~'; })) std::abort();
    constexpr std::size_t most = 600;
    clusterd::WitnessAnswer answer(most);
    while (!in.empty()) {
        std::string_view const line = in.substr(0, std::min(in.find('\n'), in.size() - 1) + 1);
        if (!answer.header_line(line)) break;
        in.remove_prefix(line.size());
        if (line == "\r\n" || line == "\n") break;
    }
    answer.body_part(in.substr(0, in.size() / 2));
    answer.body_part(in.substr(in.size() / 2));
    if (answer.body().size() > most) std::abort();
    std::string const& etag = answer.etag();
    bool const fits = std::all_of(etag.begin(), etag.end(), [](char c) { return c > ' ' && c < 0x7f; });
    if (!fits || etag.size() > 256 || std::count(etag.begin(), etag.end(), '"') != (etag.empty() ? 0 : 2)) std::abort();
    return 0;
}
