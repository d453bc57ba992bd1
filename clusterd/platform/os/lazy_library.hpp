// Calls into a shared library that is loaded at the first call. A linked library costs every process memory for its relocated data
// and for that of its own dependencies, even if the process never calls the library.
//
// The first call reads files, so code that must never wait for a disk has to link its libraries instead.
#pragma once

#include <dlfcn.h>
#include <atomic>
#include <cerrno>
#include <type_traits>

namespace clusterd::os {

// `Signature` is the type of the C function. If the function cannot be loaded, the call returns -ELIBACC or a null pointer, and the
// next call tries again.
template <class Signature>
class LazyFunction {
public:
    constexpr LazyFunction(char const* library, char const* name) : library_(library), name_(name) {}

    bool available() const { return find() != nullptr; }

    template <class... Arguments>
    auto operator()(Arguments... arguments) const {
        using Returned = std::invoke_result_t<Signature*, Arguments...>;
        if (Signature* const function = find()) return function(arguments...);
        if constexpr (std::is_same_v<Returned, int>)
            return -ELIBACC;
        else
            return Returned();
    }

private:
    Signature* find() const {
        if (Signature* const known = function_.load(std::memory_order_acquire)) return known;
        void* const handle = ::dlopen(library_, RTLD_NOW | RTLD_LOCAL);  // The library is never unloaded.
        auto* const found = reinterpret_cast<Signature*>(handle != nullptr ? ::dlsym(handle, name_) : nullptr);
        function_.store(found, std::memory_order_release);
        return found;
    }

    char const* library_;
    char const* name_;
    mutable std::atomic<Signature*> function_{nullptr};
};

// Deduction drops the function's attributes, which a template argument must not have.
template <class Signature>
LazyFunction<Signature> lazy_function_like(Signature* function);

}  // namespace clusterd::os

// Declares an object with the name of a library's function. Within the object's namespace, the object hides the function.
#define CLUSTERD_LAZY_FUNCTION(library, name) \
    inline constinit decltype(::clusterd::os::lazy_function_like(&::name)) name(library, #name)
