// A library that is preloaded into nfs-ganesha, so that its grace period ends soon after the last client has reclaimed.
//
// Only the server's reaper thread ends a grace period, and it sleeps for half a lease between its checks. No setting, signal or
// D-Bus method wakes it. This library wakes it more often after a start. The server's own rule still decides, so no lock is at
// risk. The library does nothing in another program, or in a version of the server that lacks one of the two functions.
#include <dlfcn.h>
#include <pthread.h>
#include <csignal>
#include <ctime>

namespace {

using Function = void (*)();

constexpr long shortest_pause_ms = 50;
constexpr long last_wake_ms = 50'000;  // From then on, the reaper's own checks are as frequent.

// The server logs each check during the grace period, so the pauses grow to a tenth of the time since the start.
void* wake_reaper_repeatedly(void* wake_reaper) {
    for (long elapsed_ms = 0; elapsed_ms < last_wake_ms;) {
        long const pause_ms = elapsed_ms > 10 * shortest_pause_ms ? elapsed_ms / 10 : shortest_pause_ms;
        timespec const pause{.tv_sec = pause_ms / 1000, .tv_nsec = pause_ms % 1000 * 1'000'000};
        ::nanosleep(&pause, nullptr);
        elapsed_ms += pause_ms;
        reinterpret_cast<Function>(wake_reaper)();
    }
    return nullptr;
}

// The server takes its signals in one thread, and needs them blocked in all others.
void start_thread(void* wake_reaper) {
    sigset_t all{};
    sigset_t before{};
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_t thread{}; ::pthread_create(&thread, nullptr, wake_reaper_repeatedly, wake_reaper) == 0) ::pthread_detach(thread);
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

// The server calls this once, after it has forked and has read the records of its clients.
extern "C" void nfs_wait_for_grace_enforcement() {
    if (void* const original = ::dlsym(RTLD_NEXT, "nfs_wait_for_grace_enforcement")) reinterpret_cast<Function>(original)();
    if (void* const wake_reaper = ::dlsym(RTLD_NEXT, "reaper_wake")) start_thread(wake_reaper);
}
