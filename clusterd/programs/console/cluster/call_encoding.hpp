// Calls and answers as bytes, between the network-facing process and the privileged process of `clusterctl console`.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

#include <string>
#include <string_view>

namespace clusterd::console {

inline constexpr std::size_t largest_call = (4U << 20U) + (16U << 10U);
inline constexpr std::size_t largest_answer = 18U << 20U;

struct SignedCall {
    std::string credential;
    Call call;
    bool operator==(SignedCall const&) const = default;
};

std::string encode_call(SignedCall const& message);
// Refuses a zero byte in a text that can become an argument of clusterctl.
Result<SignedCall> decode_call(std::string_view bytes);
std::string encode_answer(Answer const& answer);
Result<Answer> decode_answer(std::string_view bytes);

}  // namespace clusterd::console
