// A long text that shares with another one what both have in common: the configurations of before, of which a node keeps a hundred in locked
// memory, and each differs from the next in a few lines. Used by shell/revisions and link/replica.
//
// It is cut into pieces after lines that their own hash chooses, so a change moves no cut elsewhere (content-defined chunking: Muthitacharoen
// et al., "A Low-bandwidth Network File System", 2001). A text without line ends is one piece.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

class SharedText {
public:
    SharedText() = default;
    SharedText(std::string_view text, SharedText const& like);

    std::string whole() const;
    std::size_t own_bytes() const;  // that it shares with no other

private:
    std::vector<std::shared_ptr<std::string const>> pieces_;
};

}  // namespace clusterd
