#include "clusterd/features/data/machine/files/exchange/parcels.hpp"

#include <sodium.h>

namespace clusterd::files {
namespace {

constexpr std::size_t bytes_in_a_parcel = 48U << 10U;

}  // namespace

std::string text_of_parcel(Parcel const& parcel) {
    std::string const bytes = packed(parcel);
    std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
    sodium_bin2base64(text.data(), text.size(), reinterpret_cast<unsigned char const*>(bytes.data()), bytes.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    text.pop_back();
    return text;
}

std::optional<Parcel> parcel_of_text(std::string_view text) {
    std::string bytes(text.size(), '\0');
    std::size_t size = 0;
    if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(), text.size(), nullptr, &size,
                          nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
        return std::nullopt;
    try {
        return unpacked<Parcel>({bytes.data(), size});
    } catch (Failure const&) {
        return std::nullopt;
    }
}

std::string call_in_parcels(std::string_view request, std::function<Parcel(Parcel)> const& round_trip) {
    std::uint64_t first_id = 0;
    randombytes_buf(&first_id, sizeof first_id);
    std::string answer;
    for (std::uint64_t id = first_id; answer.size() <= largest_packed; ++id) {
        std::string_view const part = request.substr(0, bytes_in_a_parcel);
        request.remove_prefix(part.size());
        Parcel const reply =
            round_trip({{}, ParcelKind::request, id, id == first_id, !part.empty() && request.empty(), std::string(part)});
        if (reply.kind == ParcelKind::interruption) throw Interrupted(reply.bytes);
        if (reply.kind != ParcelKind::answer) throw Failure(reply.bytes);
        answer += reply.bytes;
        if (reply.is_last) return answer;
    }
    throw Failure("the list of files is too large");
}

Parcel ParcelServer::answer(Parcel const& parcel, CallLine const& serve) {
    Parcel reply{.set = parcel.set, .kind = ParcelKind::answer, .id = parcel.id};
    try {
        if (parcel.is_first) *this = {};
        if (!parcel.is_first && parcel.id != next_id_) throw Interrupted("a transfer was interrupted");
        if (request_.size() > largest_packed) throw Failure("the list of files is too large");
        next_id_ = parcel.id + 1;
        request_ += parcel.bytes;
        if (parcel.is_last) {
            sent_ = 0;
            answer_ = serve(std::exchange(request_, {}));
        }
        reply.bytes = answer_.substr(sent_, bytes_in_a_parcel);
        sent_ += reply.bytes.size();
        reply.is_last = !answer_.empty() && sent_ == answer_.size();
    } catch (Failure const& error) {
        reply.kind = dynamic_cast<Interrupted const*>(&error) != nullptr ? ParcelKind::interruption : ParcelKind::failure;
        reply.bytes = error.what();
    }
    return reply;
}

}  // namespace clusterd::files
