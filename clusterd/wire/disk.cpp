#include "clusterd/wire/disk.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/wire/seal.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd {

namespace {

constexpr std::string_view header_magic = "clusterd";
constexpr std::string_view area_magic = "clusarea";
constexpr std::uint32_t version = 1, encrypted_area_version = 2;
constexpr char newer_elsewhere[] = "; install the same clusterd on both nodes";
constexpr std::size_t header_checksum_at = disk_block - 32;
constexpr std::size_t area_mac_at = area_header_bytes - 32;
constexpr std::uint64_t max_area = 1u << 30;

constexpr std::uint64_t whole_blocks(std::uint64_t n) { return (n + disk_block - 1) / disk_block * disk_block; }

std::string name_of(AreaKind kind, NodeIndex node) {
    return std::string("a ") + (kind == AreaKind::decision ? "decision" : "configuration") + " area of node " + (node == NodeIndex::a ? "1" : "2");
}

using Nonce = std::array<std::uint8_t, crypto_secretbox_NONCEBYTES>;
static_assert(area_encryption_bytes == crypto_secretbox_MACBYTES);

std::string boxed(std::string_view text, Nonce const& nonce, Key const& key) {
    std::string box(text.size() + crypto_secretbox_MACBYTES, '\0');
    crypto_secretbox_easy(reinterpret_cast<unsigned char*>(box.data()), wire::data_of(text), text.size(), nonce.data(), key.bytes.data());
    return box;
}

std::optional<std::string> unboxed(std::string_view box, Nonce const& nonce, Key const& key) {
    if (box.size() < crypto_secretbox_MACBYTES) return std::nullopt;
    std::string text(box.size() - crypto_secretbox_MACBYTES, '\0');
    if (crypto_secretbox_open_easy(reinterpret_cast<unsigned char*>(text.data()), wire::data_of(box), box.size(), nonce.data(), key.bytes.data()) != 0) return std::nullopt;
    return text;
}

}  // namespace

DiskGeometry geometry_for(std::uint64_t disk_bytes) {
    DiskGeometry large;
    large.decision_area = 4u << 20;
    large.config_area = 8u << 20;
    return disk_bytes < (64u << 20) ? DiskGeometry{} : large;
}

std::string encode_disk_header(DiskHeader const& header) {
    wire::Writer w;
    w.raw(header_magic);
    w.u32(version);
    w.bytes(header.uuid);
    w.u64(header.disk);
    w.u64(header.geometry.decision_area);
    w.u64(header.geometry.config_area);
    w.i64(header.created_wall_ms);
    w.string(std::string_view(header.cluster).substr(0, max_cluster_name));
    std::string out = w.take();
    out.resize(header_checksum_at, '\0');
    Hash const sum = wire::blake2b(out);
    out.append(reinterpret_cast<char const*>(sum.data()), sum.size());
    return out;
}

bool looks_like_disk_header(std::string_view block) { return block.substr(0, header_magic.size()) == header_magic; }

Result<DiskHeader> decode_disk_header(std::string_view block) {
    if (block.size() < disk_block) return Error{"the header has " + std::to_string(block.size()) + " bytes, not " + std::to_string(disk_block)};
    block = block.substr(0, disk_block);
    if (!looks_like_disk_header(block)) return Error{"it has no quorum disk header"};
    if (!wire::same(wire::blake2b(block.substr(0, header_checksum_at)), block.substr(header_checksum_at)))
        return Error{"the header is damaged (bad checksum)"};
    wire::Reader r(block.substr(0, header_checksum_at));
    r.raw(header_magic.size());
    if (std::uint32_t const v = r.u32(); v > version) return error_of(reasons::newer_format("the header", v, version));
    else if (v != version)
        r.fail("the format is version " + std::to_string(v) + ", this program reads " + std::to_string(version) + newer_elsewhere);
    DiskHeader h;
    h.uuid = r.bytes<16>();
    h.disk = r.u64();
    h.geometry.decision_area = r.u64();
    h.geometry.config_area = r.u64();
    h.created_wall_ms = r.i64();
    h.cluster = r.string(max_cluster_name);
    if (r.ok() && h.disk == 0) r.fail("the disk has no id");
    for (auto const size : {h.geometry.decision_area, h.geometry.config_area})
        if (r.ok() && (size % disk_block != 0 || size < disk_block || size > max_area)) r.fail("an area of " + std::to_string(size) + " bytes is impossible");
    if (!all_zero(r.raw(r.left()))) r.fail("the unused bytes aren't zero");
    if (auto const end = r.finish("the quorum disk's header"); !end) return Error{end.error()};
    return h;
}

std::string encode_area(AreaHeader header, std::string_view content, DiskBinding const& on, NodeIndex node, Key const& key) {
    header.content_key = header.is_encrypted ? random_key() : Key{};  // It is used once, so it needs no nonce.
    std::string const stored = header.is_encrypted ? boxed(content, {}, header.content_key) : std::string(content);
    header.length = stored.size();
    header.checksum = wire::blake2b(stored);
    std::string out = area_sealed_again(header, on, node, key) + stored;
    out.resize(whole_blocks(out.size()), '\0');
    return out;
}

std::string area_sealed_again(AreaHeader const& header, DiskBinding const& on, NodeIndex node, Key const& key) {
    wire::Writer w;
    w.raw(area_magic);
    w.u32(header.is_encrypted ? encrypted_area_version : version);
    w.enumeration(header.kind);
    w.enumeration(node);
    w.u8(header.area);
    w.decision_id(header.id);
    w.bytes(header.config);
    w.u64(header.length);
    w.bytes(header.checksum);
    if (header.is_encrypted) {
        Nonce nonce{};
        randombytes_buf(nonce.data(), nonce.size());
        w.bytes(nonce);
        w.raw(boxed({reinterpret_cast<char const*>(header.content_key.bytes.data()), sizeof(Key)}, nonce, subkey(key, Purpose::area_keys)));
    }
    std::string out = w.take();
    out.resize(area_mac_at, '\0');
    Hash const mac = wire::mac_of("area", on, node, out, key);  // over the checksum, so over the content
    return out.append(reinterpret_cast<char const*>(mac.data()), mac.size());
}

Result<AreaHeader> decode_area_header(std::string_view bytes, std::uint64_t area_size, DiskBinding const& on, NodeIndex node, Key const* key) {
    if (bytes.size() < area_header_bytes) return Error{"an area's header has " + std::to_string(bytes.size()) + " bytes, not " + std::to_string(area_header_bytes)};
    bytes = bytes.substr(0, area_header_bytes);
    if (bytes.substr(0, area_magic.size()) != area_magic) return Error{"the area has never been written"};
    if (key && !wire::same(wire::mac_of("area", on, node, bytes.substr(0, area_mac_at), *key), bytes.substr(area_mac_at)))
        return Error{"the data fails authentication (bad MAC): the data is damaged, was written with another key, or was copied from another place"};
    wire::Reader r(bytes.substr(0, area_mac_at));
    r.raw(area_magic.size());
    std::uint32_t const v = r.u32();
    if (v > encrypted_area_version) return error_of(reasons::newer_format("the area", v, encrypted_area_version));
    if (v < version) r.fail("the format is version " + std::to_string(v) + ", this program reads " + std::to_string(version) + newer_elsewhere);
    AreaHeader h;
    h.is_encrypted = v == encrypted_area_version;
    h.kind = r.enumeration(AreaKind::config);
    if (r.ok() && h.kind != AreaKind::decision && h.kind != AreaKind::config) r.fail("the area has the invalid kind 0");
    if (r.node() != node) r.fail("the area belongs to the other node");
    h.area = r.u8();
    if (h.area > 1) r.fail("area " + std::to_string(h.area) + " is named, but only areas 0 and 1 exist");
    h.id = r.decision_id();
    h.config = r.bytes<32>();
    h.length = r.u64();
    h.checksum = r.bytes<32>();
    if (h.is_encrypted) {
        Nonce const nonce = r.bytes<crypto_secretbox_NONCEBYTES>();
        std::string_view const box = r.raw(sizeof(Key) + crypto_secretbox_MACBYTES);
        auto const opened = key ? unboxed(box, nonce, subkey(*key, Purpose::area_keys)) : std::string(sizeof(Key), '\0');
        if (opened) std::copy(opened->begin(), opened->end(), h.content_key.bytes.begin());
        else r.fail("the key of its content cannot be decrypted");
    }
    if (area_size < area_header_bytes || h.length > area_size - area_header_bytes)
        r.fail(std::to_string(h.length) + " bytes do not fit in a quorum disk area of size " + std::to_string(area_size));
    if (!all_zero(r.raw(r.left()))) r.fail("the unused bytes aren't zero");
    if (auto const end = r.finish(name_of(h.kind, node).c_str()); !end) return Error{end.error()};
    return h;
}

std::size_t area_read_bytes(AreaHeader const& header) { return whole_blocks(area_header_bytes + header.length); }

Result<std::string> decode_area_content(std::string_view bytes, AreaHeader const& header) {
    if (bytes.size() < area_header_bytes || bytes.size() - area_header_bytes < header.length) return Error{"the area's content is truncated"};
    std::string_view const content = bytes.substr(area_header_bytes, header.length);
    if (wire::blake2b(content) != header.checksum) return Error{"the data in an area of the quorum disk is damaged (bad checksum)"};
    if (!header.is_encrypted || header.content_key == Key{}) return std::string(content);
    auto text = unboxed(content, {}, header.content_key);
    return text ? Result<std::string>(std::move(*text)) : Error{"the data in an area of the quorum disk cannot be decrypted"};
}

Result<Uuid> uuid_from_text(std::string_view text) {
    Uuid uuid{};
    std::string digits(text);
    std::erase(digits, '-');
    bool good = digits.size() == 2 * uuid.size();
    for (std::size_t i = 0; good && i < uuid.size(); ++i) {
        char const* const at = digits.data() + 2 * i;
        good = std::from_chars(at, at + 2, uuid[i], 16).ptr == at + 2;
    }
    return good ? Result<Uuid>(uuid) : Error{"32 hexadecimal digits are expected for a cluster's identity"};
}

std::string uuid_text(Uuid const& uuid) {
    constexpr char digits[] = "0123456789abcdef";
    std::string out;
    for (std::size_t i = 0; i < uuid.size(); ++i) {
        if (i == 4 || i == 6 || i == 8 || i == 10) out += '-';
        out += digits[uuid[i] >> 4];
        out += digits[uuid[i] & 15];
    }
    return out;
}

}  // namespace clusterd
