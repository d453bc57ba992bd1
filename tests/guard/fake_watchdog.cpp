// A watchdog device for one guard (LD_PRELOAD), as sbd's tests have one: a plain file FAKE_WATCHDOG that answers the kernel's ioctls.
// What is done with it is written into it: k for each feeding; the guard's own writes (the magic close, V) stand in it anyway.
// While somebody has a lock on the file FAKE_WATCHDOG.hangs, every request waits, as with a management controller that doesn't answer.
#undef _FORTIFY_SOURCE  // it would define open()
#include <fcntl.h>
#include <linux/watchdog.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <cerrno>
#include <cstdarg>
#include <cstdlib>
#include <cstring>

namespace {

bool is_the_watchdog(int fd) {
    char const* const wanted = getenv("FAKE_WATCHDOG");
    char link[64] = "/proc/self/fd/", target[512] = {};
    char digits[16];
    int n = 0;
    for (unsigned rest = static_cast<unsigned>(fd); n == 0 || rest > 0; rest /= 10) digits[n++] = static_cast<char>('0' + rest % 10);
    for (char* at = link + std::strlen(link); n > 0;) *at++ = digits[--n];
    return wanted && readlink(link, target, sizeof target - 1) > 0 && std::strcmp(target, wanted) == 0;
}

int at_least() {
    char const* const text = getenv("FAKE_WATCHDOG_MIN");
    return text ? std::atoi(text) : 1;
}

bool is_kind(char const* kind) {
    char const* const text = getenv("FAKE_WATCHDOG_KIND");
    return text && std::strcmp(text, kind) == 0;
}

void wait_for_the_hardware() {
    char path[512] = {};
    std::strncat(path, getenv("FAKE_WATCHDOG"), sizeof path - 8);
    int const fd = open(std::strcat(path, ".hangs"), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return;
    flock(fd, LOCK_SH);
    close(fd);
}

}  // namespace

// A plain file has the device number 0:0.
extern "C" int open(char const* path, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    int const mode = va_arg(arguments, int);
    va_end(arguments);
    if (is_kind("nowayout") && std::strcmp(path, "/sys/dev/char/0:0/nowayout") == 0) {
        int const fd = static_cast<int>(syscall(SYS_memfd_create, "nowayout", 0));
        return pwrite(fd, "1\n", 2, 0) == 2 ? fd : -1;
    }
    return static_cast<int>(syscall(SYS_openat, AT_FDCWD, path, flags, mode));
}

extern "C" int ioctl(int fd, unsigned long request, ...) noexcept {
    va_list arguments;
    va_start(arguments, request);
    void* const argument = va_arg(arguments, void*);
    va_end(arguments);
    if (!is_the_watchdog(fd)) return static_cast<int>(syscall(SYS_ioctl, fd, request, argument));
    wait_for_the_hardware();
    switch (request) {
        case WDIOC_GETSUPPORT: {
            auto* const info = static_cast<watchdog_info*>(argument);
            info->options = WDIOF_SETTIMEOUT | (is_kind("no-magic-close") ? 0 : WDIOF_MAGICCLOSE) | WDIOF_KEEPALIVEPING;
            std::strcpy(reinterpret_cast<char*>(info->identity), "a file");
            return 0;
        }
        case WDIOC_SETTIMEOUT: {
            int& seconds = *static_cast<int*>(argument);
            if (seconds < at_least() && is_kind("itco")) return errno = EINVAL, -1;
            if (seconds < at_least()) seconds = at_least();
            return 0;
        }
        case WDIOC_GETTIMEOUT:
            *static_cast<int*>(argument) = 30;
            return 0;
        case WDIOC_KEEPALIVE:
            return lseek(fd, 0, SEEK_END) >= 0 && write(fd, "k", 1) == 1 ? 0 : -1;
        default:
            errno = ENOTTY;
            return -1;
    }
}
