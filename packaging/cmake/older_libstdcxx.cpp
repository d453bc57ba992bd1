// The one function of libstdc++ 12 that the programs use and that libstdc++ 11 has only under an older symbol version.
// Portable programs bring their own definition, so that the linker does not ask for GLIBCXX_3.4.30.
#include <pthread.h>
#include <condition_variable>
#include <mutex>

void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
    ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}
