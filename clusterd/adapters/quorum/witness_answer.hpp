// What a web server answers for one object, as it comes in, bounded. Called by http_store.cpp; pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace clusterd {

class WitnessAnswer {
public:
    explicit WitnessAnswer(std::size_t most) : most_(most) {}

    // A line of the headers, as curl gives it, with the status lines of interim answers. False: too much.
    bool header_line(std::string_view line);
    // False: longer than any object of ours.
    bool body_part(std::string_view part);

    // As it stands, quotes and all, fit to be sent back in If-Match; empty: the server gave none, or only a weak one.
    std::string const& etag() const { return etag_; }
    bool weak_etag() const { return weak_; }
    bool from_cache() const { return from_cache_; }  // something between answered for the server
    std::string const& body() const { return body_; }
    std::string& body() { return body_; }

private:
    std::size_t most_, headers_ = 0;
    std::string etag_, body_;
    bool weak_ = false, from_cache_ = false;
};

}  // namespace clusterd
