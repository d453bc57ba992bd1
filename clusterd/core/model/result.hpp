// A value, or why there is none. For what comes from outside and may be wrong; bugs are asserts.
#pragma once

#include "clusterd/core/model/reason.hpp"

#include <string>
#include <utility>
#include <variant>

namespace clusterd {

struct Error {
    std::string message;  // names the thing, what was expected and what to do next
    ReasonCode code = {};  // Set for the errors that a caller reacts to.
};

inline Error error_of(Reason const& reason) { return {text_of(reason), reason.code}; }

template <class T>
class [[nodiscard]] Result {
public:
    Result(T value) : v_(std::in_place_index<0>, std::move(value)) {}
    Result(Error error) : v_(std::in_place_index<1>, std::move(error)) {}
    explicit operator bool() const { return v_.index() == 0; }
    T& operator*() { return std::get<0>(v_); }
    T const& operator*() const { return std::get<0>(v_); }
    T* operator->() { return &std::get<0>(v_); }
    T const* operator->() const { return &std::get<0>(v_); }
    std::string const& error() const { return std::get<1>(v_).message; }
    Error const& failure() const { return std::get<1>(v_); }  // The message and its code, to pass on.

private:
    std::variant<T, Error> v_;
};

struct Done {};  // Result<Done>: it worked

}  // namespace clusterd
