// Preloaded into User-Mode Linux 6.1, so that it runs on processors with AMX.
//
// It keeps a process's vector registers in a buffer of a fixed size, but the host accepts only the processor's whole XSAVE
// area. This fills the rest with zeros, which is the state of the AMX registers in a process that has not asked for them.
#include <elf.h>
#include <linux/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <cstring>

extern "C" long ptrace(int request, pid_t pid, void* address, void* data) {
    static char area[1 << 16];  // The host reads only what it needs. The guest kernel has one thread, and small stacks.
    iovec whole = {area, sizeof area};
    if (request == PTRACE_SETREGSET && reinterpret_cast<long>(address) == NT_X86_XSTATE) {
        auto const* given = static_cast<iovec const*>(data);
        std::memcpy(area, given->iov_base, given->iov_len);
        data = &whole;
    }
    if (request < PTRACE_PEEKTEXT || request > PTRACE_PEEKUSR) return syscall(SYS_ptrace, request, pid, address, data);
    long word = 0;
    return syscall(SYS_ptrace, request, pid, address, &word) < 0 ? -1 : word;
}
