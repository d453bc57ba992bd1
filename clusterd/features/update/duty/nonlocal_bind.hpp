// Switches the kernel's ip_nonlocal_bind on for a while, so that a server can listen on an address before the address arrives.
// The machine does not answer for such an address. A setting that was on already is left alone.
#pragma once

#include <string>

namespace clusterd {

class NonlocalBind {
public:
    // Files in `run_dir` record what was changed, so this undoes what a worker that died has left.
    explicit NonlocalBind(std::string run_dir);
    ~NonlocalBind() { restore(); }
    NonlocalBind(NonlocalBind const&) = delete;
    NonlocalBind& operator=(NonlocalBind const&) = delete;

    // If this fails, a server that needs it reports that it cannot bind.
    void allow();
    void restore();

private:
    std::string marker_prefix_;
    bool is_allowed_ = true;
};

}  // namespace clusterd
