#include "clusterd/programs/guard/silence.hpp"

#include <fcntl.h>
#include <linux/bpf.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace clusterd::guard {
namespace {

constexpr int loopback_index = 1;  // In every network namespace.

// The kernel refuses a request unless its unused bytes are zero, and an initializer clears only the union's first member.
bpf_attr empty_bpf_request() {
    bpf_attr request;
    std::memset(&request, 0, sizeof request);
    return request;
}

// The program passes a packet only if it leaves through the loopback interface. The group's own connections then outlast any
// keep-alive time.
int load_silencing_program() {
    constexpr std::array<bpf_insn, 5> instructions{{
        {.code = BPF_LDX | BPF_MEM | BPF_W, .dst_reg = BPF_REG_2, .src_reg = BPF_REG_1, .off = offsetof(__sk_buff, ifindex)},
        {.code = BPF_ALU64 | BPF_MOV, .dst_reg = BPF_REG_0, .imm = 0},
        {.code = BPF_JMP | BPF_JNE, .dst_reg = BPF_REG_2, .off = 1, .imm = loopback_index},
        {.code = BPF_ALU64 | BPF_MOV, .dst_reg = BPF_REG_0, .imm = 1},
        {.code = BPF_JMP | BPF_EXIT},
    }};
    bpf_attr request = empty_bpf_request();
    request.prog_type = BPF_PROG_TYPE_CGROUP_SKB;
    request.expected_attach_type = BPF_CGROUP_INET_EGRESS;
    request.insn_cnt = instructions.size();
    request.insns = reinterpret_cast<std::uintptr_t>(instructions.data());
    request.license = reinterpret_cast<std::uintptr_t>("Apache-2.0");
    return static_cast<int>(syscall(SYS_bpf, BPF_PROG_LOAD, &request, sizeof request));
}

}  // namespace

int silence_cgroup(char const* path) {
    int const program = load_silencing_program();
    if (program < 0) return -1;
    int link = -1;
    if (int const cgroup = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC); cgroup >= 0) {
        bpf_attr request = empty_bpf_request();
        request.link_create.prog_fd = program;
        request.link_create.target_fd = cgroup;
        request.link_create.attach_type = BPF_CGROUP_INET_EGRESS;
        link = static_cast<int>(syscall(SYS_bpf, BPF_LINK_CREATE, &request, sizeof request));
        close(cgroup);
    }
    close(program);
    return link;
}

// A child of the guard may have a copy of the descriptor, so closing it is not enough.
void end_silence(int silence) {
    if (silence < 0) return;
    bpf_attr request = empty_bpf_request();
    request.link_detach.link_fd = silence;
    syscall(SYS_bpf, BPF_LINK_DETACH, &request, sizeof request);
    close(silence);
}

}  // namespace clusterd::guard
