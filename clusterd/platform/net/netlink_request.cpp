// See netlink_request.hpp.
#include "clusterd/platform/net/netlink_request.hpp"

#include <netlink/errno.h>
#include <netlink/netlink.h>
#include <sys/socket.h>
#include <cerrno>
#include <string>

namespace clusterd::net {
namespace {

int store_request_error(sockaddr_nl* /*from*/, nlmsgerr* error, void* to) {
    *static_cast<int*>(to) = -error->error;
    return NL_STOP;
}

int pass_response(nl_msg* message, void* each) {
    (*static_cast<std::function<void(nlmsghdr*)>*>(each))(nlmsg_hdr(message));
    return NL_OK;
}

}  // namespace

Result<int> send_request(int protocol, nl_msg* request, std::function<void(nlmsghdr*)> each) {
    std::unique_ptr<nl_sock, decltype(&nl_socket_free)> const socket(nl_socket_alloc(), nl_socket_free);
    if (!socket) return Error{"not enough memory for a netlink socket"};
    int kernel_error = 0;
    int status = nl_connect(socket.get(), protocol);
    if (status >= 0) {
        int const on = 1;  // Without this option, the kernel ignores the filters of a dump.
        setsockopt(nl_socket_get_fd(socket.get()), SOL_NETLINK, NETLINK_GET_STRICT_CHK, &on, sizeof on);
        nl_socket_modify_err_cb(socket.get(), NL_CB_CUSTOM, store_request_error, &kernel_error);
        if (each) nl_socket_modify_cb(socket.get(), NL_CB_VALID, NL_CB_CUSTOM, pass_response, &each);
        status = nl_send_auto(socket.get(), request);
    }
    if (status >= 0) status = each ? nl_recvmsgs_default(socket.get()) : nl_wait_for_ack(socket.get());
    if (status == -NLE_DUMP_INTR) return EAGAIN;
    if (status < 0 && kernel_error == 0)
        return Error{std::string("the netlink request to the kernel failed: ") + nl_geterror(status)};
    return kernel_error;
}

}  // namespace clusterd::net
