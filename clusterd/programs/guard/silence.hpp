// Keeps the sockets of a frozen cgroup from sending to other machines. The kernel would otherwise acknowledge data and keep-alive
// probes for them, so that a server elsewhere would keep their sessions and locks.
#pragma once

namespace clusterd::guard {

// The result is a descriptor, so the silence cannot outlast the guard. It is -1 if the kernel refuses BPF programs, as it does in
// an unprivileged container.
[[nodiscard]] int silence_cgroup(char const* path);
void end_silence(int silence);

}  // namespace clusterd::guard
