#include "clusterd/features/standby/job/trial/name_relay.hpp"

#include "clusterd/features/standby/job/trial/sandbox_network.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/net/connection.hpp"
#include "clusterd/platform/net/dns_answer.hpp"

#include <fmt/format.h>

#include <arpa/nameser.h>
#include <sched.h>
#include <sys/socket.h>
#include <array>
#include <cstring>
#include <sstream>
#include <utility>

namespace clusterd::trial {
namespace {

constexpr std::size_t most_name_servers = 3, most_relayed_questions = 500;

std::string stand_in_address(std::size_t index) {
    return fmt::format("169.254.53.{}", index + 1);
}

// A message with room for one descriptor.
struct SocketParcel {
    SocketParcel() {
        message.msg_iov = &part;
        message.msg_iovlen = 1;
        message.msg_control = room.data();
        message.msg_controllen = room.size();
    }
    unsigned char index = 0;
    iovec part{&index, 1};
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> room{};
    msghdr message{};
};

void send_stand_in(int link, std::size_t index) {
    run_ip({"address", "add", stand_in_address(index) + "/29", "dev", "names"});
    Endpoint const at = endpoint(stand_in_address(index), 53);
    UniqueFd const socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    must(::bind(socket.get(), reinterpret_cast<sockaddr const*>(&at.address), at.size) == 0, "bind a name server's stand-in");
    SocketParcel parcel;
    parcel.index = static_cast<unsigned char>(index);
    cmsghdr* const header = CMSG_FIRSTHDR(&parcel.message);
    *header = {.cmsg_len = CMSG_LEN(sizeof(int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    int const number = socket.get();
    std::memcpy(CMSG_DATA(header), &number, sizeof number);
    must(::sendmsg(link, &parcel.message, 0) == 1, "reach the supervisor");
}

// The same question under a header of our own, without further records. It is empty for anything but a plain question.
std::string bare_question(std::string_view bytes) {
    ns_msg message;
    ns_rr record;
    if (ns_initparse(reinterpret_cast<unsigned char const*>(bytes.data()), static_cast<int>(bytes.size()), &message) != 0 ||
        ns_msg_getflag(message, ns_f_opcode) != ns_o_query || ns_parserr(&message, ns_s_qd, 0, &record) != 0)
        return {};
    auto question = write_dns_question({.name = ns_rr_name(record), .id = static_cast<std::uint16_t>(ns_msg_id(message))});
    if (!question) return {};
    std::size_t const type = question->size() - NS_QFIXEDSZ;
    (*question)[type] = static_cast<char>(record.type >> 8U);
    (*question)[type + 1] = static_cast<char>(record.type & 0xffU);
    return *question;
}

}  // namespace

NameRelay::NameRelay() {
    std::string const settings = text_of_file("/etc/resolv.conf");
    for (std::string_view const line : split_lines(settings)) {
        std::istringstream words{std::string(line)};
        if (std::string key, address; words >> key >> address && key == "nameserver" && servers_.size() < most_name_servers)
            servers_.push_back({address});
    }
    if (servers_.empty()) servers_.push_back({"127.0.0.1"});
    std::array<int, 2> ends{};
    must(::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends.data()) == 0, "create a socket");
    sockets_in_.reset(ends[0]);
    sockets_out_.reset(ends[1]);
}

// A name server on the machine itself may be the tried service, so it stays in the list after the stand-ins.
void NameRelay::connect_sandbox() const {
    UniqueFd const own(::open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC));
    must(own && ::unshare(CLONE_NEWNET) == 0, "create a network namespace");
    std::string const sandbox = fmt::format("/proc/1/fd/{}", own.get());
    bool const is_linked = static_cast<bool>(
        try_ip({"link", "add", "name", "names", "up", "type", "veth", "peer", "name", "trial-names", "netns", sandbox}));
    std::string settings;
    for (std::size_t index = 0; is_linked && index < servers_.size(); ++index) {
        send_stand_in(sockets_out_.get(), index);
        settings += "nameserver " + stand_in_address(index) + "\n";
    }
    must(::setns(own.get(), CLONE_NEWNET) == 0, "return to the sandbox's network");
    if (!is_linked) return;
    run_ip({"address", "add", stand_in_address(most_name_servers) + "/29", "dev", "trial-names"});
    run_ip({"link", "set", "dev", "trial-names", "up"});
    std::string const original = text_of_file("/etc/resolv.conf");
    for (std::string_view const line : split_lines(original))
        if (!line.starts_with("nameserver") || line.find("127.0.0.1") != std::string_view::npos) settings.append(line).append("\n");
    std::error_code ignored;
    if (std::filesystem::is_symlink("/etc/resolv.conf", ignored)) std::filesystem::remove("/etc/resolv.conf", ignored);
    UniqueFd const file(::open("/etc/resolv.conf", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
    (void)os::write_all(file.get(), settings);
}

std::vector<pollfd> NameRelay::descriptors() const {
    std::vector<pollfd> all{{sockets_in_.get(), POLLIN, 0}};
    for (Server const& server : servers_)
        for (int const fd : {server.inner.get(), server.outer.get()}) all.push_back({fd, POLLIN, 0});
    return all;
}

void NameRelay::relay() {
    take_socket();
    for (Server& server : servers_) {
        if (server.inner) pass_question(server);
        if (server.outer) pass_answer(server);
    }
}

void NameRelay::take_socket() {
    SocketParcel parcel;
    if (::recvmsg(sockets_in_.get(), &parcel.message, MSG_CMSG_CLOEXEC) != 1 || CMSG_FIRSTHDR(&parcel.message) == nullptr) return;
    int number = -1;
    std::memcpy(&number, CMSG_DATA(CMSG_FIRSTHDR(&parcel.message)), sizeof number);
    Server& server = servers_.at(parcel.index);
    server.inner.reset(number);
    Endpoint const to = endpoint(server.address, 53);
    server.outer.reset(::socket(to.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    if (::connect(server.outer.get(), reinterpret_cast<sockaddr const*>(&to.address), to.size) != 0) server.outer.reset();
}

void NameRelay::pass_question(Server& server) {
    std::array<char, 1500> bytes{};
    Asked asked;
    socklen_t size = sizeof asked.client;
    ssize_t const count =
        ::recvfrom(server.inner.get(), bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr*>(&asked.client), &size);
    if (count > 0) asked.question = bare_question({bytes.data(), static_cast<std::size_t>(count)});
    if (asked.question.empty()) return;
    server.waiting[asked.question.substr(0, 2)] = asked;
    if (++questions_ > most_relayed_questions) return answer_with_failure(server);
    note(asked.question, {});
    if (::send(server.outer.get(), asked.question.data(), asked.question.size(), 0) < 0) answer_with_failure(server);
}

void NameRelay::pass_answer(Server& server) {
    constexpr char truncated = 0x02;
    std::array<char, 4096> bytes{};
    ssize_t const count = ::recv(server.outer.get(), bytes.data(), bytes.size(), 0);
    if (count < 0 && errno != EAGAIN) return answer_with_failure(server);
    if (count < NS_HFIXEDSZ) return;
    auto const asked = server.waiting.extract(std::string(bytes.data(), 2));
    if (!asked) return;
    auto const size = static_cast<std::size_t>(count);
    bytes[2] = static_cast<char>(bytes[2] & ~truncated);  // The stand-in has no TCP, so the first records must do.
    note(asked.mapped().question, {bytes.data(), size});
    sockaddr_in const& client = asked.mapped().client;
    ::sendto(server.inner.get(), bytes.data(), size, 0, reinterpret_cast<sockaddr const*>(&client), sizeof client);
}

void NameRelay::answer_with_failure(Server& server) {
    for (auto& [id, asked] : std::exchange(server.waiting, {})) {
        asked.question.replace(2, 2, "\x81\x82");  // A response with the code SERVFAIL.
        ::sendto(server.inner.get(), asked.question.data(), asked.question.size(), 0,
                 reinterpret_cast<sockaddr const*>(&asked.client), sizeof asked.client);
    }
}

void NameRelay::note(std::string const& question, std::string_view answer) {
    ns_msg message;
    ns_rr record;
    if (ns_initparse(reinterpret_cast<unsigned char const*>(question.data()), static_cast<int>(question.size()), &message) != 0 ||
        ns_parserr(&message, ns_s_qd, 0, &record) != 0 || (record.type != ns_t_a && record.type != ns_t_aaaa))
        return;
    LookedUpName const asked{ns_rr_name(record), record.type == ns_t_aaaa};
    LookedUpName& known = names_.try_emplace(asked.name, asked).first->second;
    auto const read = read_dns_answer(answer, {asked.name, asked.v6, static_cast<std::uint16_t>(ns_msg_id(message))});
    if (read && !read->addresses.empty() && !(known.found && asked.v6)) known = {asked.name, asked.v6, true};
}

std::vector<std::string> NameRelay::servers() const {
    std::vector<std::string> all;
    all.reserve(servers_.size());
    for (Server const& server : servers_) all.push_back(server.address);
    return all;
}

std::vector<LookedUpName> NameRelay::names() const {
    std::vector<LookedUpName> all;
    all.reserve(names_.size());
    for (auto const& [name, known] : names_) all.push_back(known);
    return all;
}

}  // namespace clusterd::trial
