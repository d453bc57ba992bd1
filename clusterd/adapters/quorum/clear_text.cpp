// DiskSession's removal of the configurations that a node has written in clear text, as 0.7.0 does.
//
// A configuration that a decision needs is first encrypted into the node's other area, and only then erased. One sound copy
// therefore exists after each step, and after a crash within one.
#include "clusterd/adapters/quorum/session.hpp"

#include <algorithm>

namespace clusterd {

// The slot may be about to name a newer decision than it does.
Result<std::set<Hash>> DiskSession::needed_configs(Slot const& own) {
    std::set<Hash> needed;
    for (std::uint8_t area = 0; area < 2; ++area) {
        auto const header = area_header(settings_.self, AreaKind::decision, area);
        bool const is_named = own.newest.exists() && own.area == area;
        if (!header && is_named) return header.failure();
        if (header && *header && (is_named || (*header)->id > own.newest)) needed.insert((*header)->config);
    }
    return needed;
}

// The end of an older and longer configuration may lie behind the present one.
Result<bool> DiskSession::erase_config_area(std::uint8_t area, std::size_t from) {
    std::uint64_t const offset = offset_of(settings_.self, AreaKind::config, area);
    BlockBuffer whole(size_of(AreaKind::config));
    if (auto const got = file_->read(offset, whole); !got) return about(got.error());
    std::size_t const used = whole.view().find_last_not_of('\0') + 1;
    if (used <= from) return false;
    std::string rest(whole.view().substr(0, from));
    rest.resize((used + disk_block - 1) / disk_block * disk_block, '\0');
    if (from == 0) config_there_[area].reset();
    auto const written = write_and_prove(offset, rest);
    return written ? Result<bool>(true) : written.failure();
}

Result<Done> DiskSession::replace_clear_text() {
    if (!encrypts_ || without_clear_text_ == header_.disk) return Done{};
    auto const front = read_front();
    if (!front) return front.failure();
    if (auto const allowed = may_write_at_all(); !allowed) return allowed;
    auto const needed = needed_configs(front->own);
    if (!needed) return needed.failure();
    std::array<std::optional<AreaHeader>, 2> headers;
    for (std::uint8_t area = 0; area < 2; ++area) {
        auto const header = area_header(settings_.self, AreaKind::config, area);
        if (!header) return header.failure();
        headers[area] = *header;
    }
    for (std::uint8_t area = 0; area < 2; ++area) {
        auto const &own = headers[area], &twin = headers[1 - area];
        bool const is_encrypted = own && own->is_encrypted;
        bool const has_twin =
            own && twin && twin->is_encrypted && twin->config == own->config && area_content(settings_.self, *twin);
        if (!is_encrypted && own && needed->contains(own->config) && !has_twin) continue;
        auto const erased = erase_config_area(area, is_encrypted ? area_read_bytes(*own) : 0);
        if (!erased || *erased) return erased ? Result<Done>(Done{}) : erased.failure();
    }
    auto const plain = std::ranges::find_if(headers, [](auto const& each) { return each && !each->is_encrypted; });
    if (plain == headers.end()) {
        without_clear_text_ = header_.disk;
        return Done{};
    }
    return encrypt_config_area(**plain, headers.at(1U - (*plain)->area), *needed);
}

Result<Done> DiskSession::encrypt_config_area(AreaHeader const& plain, std::optional<AreaHeader> const& replaced,
                                              std::set<Hash> const& needed) {
    auto const xml = area_content(settings_.self, plain);
    if (!xml) return xml.failure();
    AreaHeader copy{.kind = AreaKind::config,
                    .area = static_cast<std::uint8_t>(1 - plain.area),
                    .id = {},
                    .config = plain.config,
                    .is_encrypted = true};
    bool const is_free = !replaced || replaced->config == copy.config || !needed.contains(replaced->config);
    if (!is_free || area_header_bytes + area_encryption_bytes + xml->size() > size_of(AreaKind::config)) return Done{};
    config_there_[copy.area].reset();
    return write_and_prove(offset_of(settings_.self, AreaKind::config, copy.area),
                           encode_area(copy, *xml, header_.binding(), settings_.self, keys_.key));
}

}  // namespace clusterd
