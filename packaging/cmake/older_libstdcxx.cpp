// What GCC's headers expect of libstdc++, and libstdc++ 11 lacks. older_libstdcxx.cmake takes the rest from GCC's own archive.
#include <cxxabi.h>
#include <pthread.h>
#include <condition_variable>
#include <exception>
#include <ios>
#include <mutex>

// libstdc++ 11 has this function only under an older symbol version.
void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
    ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}

// The compiler calls this when an exception leaves a noexcept function.
[[noreturn]] void call_terminate(void* exception) noexcept asm("__cxa_call_terminate");
void call_terminate(void* exception) noexcept {
    if (exception != nullptr) abi::__cxa_begin_catch(exception);
    std::terminate();
}

// <iostream> refers to this symbol to ask for a library that constructs std::cout itself. An older one must be told to.
void streams_are_constructed() asm("_ZSt21ios_base_library_initv");
void streams_are_constructed() {}
[[gnu::init_priority(101)]] static std::ios_base::Init const streams;
