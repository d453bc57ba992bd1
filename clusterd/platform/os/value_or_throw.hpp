// For the jobs that report a failure by throwing std::runtime_error.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <stdexcept>

namespace clusterd {

template <class Value>
Value value_or_throw(Result<Value> result) {
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

}  // namespace clusterd
