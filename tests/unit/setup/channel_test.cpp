// The messages between setup and its helpers, and the encryption of `clusterctl join`.
#include "clusterd/programs/clusterctl/procedures/channel.hpp"

#include "clusterd/features/setup/command/remote/messages.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"
#include "tests/unit/setup/sample_machines.hpp"

#include <sys/socket.h>
#include <future>

namespace clusterd::tool::setup {
namespace {

struct CipherPair {
    JoinCipher setup{JoinCipher::Side::setup};
    JoinCipher join{JoinCipher::Side::join};

    CipherPair(std::string const& setup_code, std::string const& join_code) {
        EXPECT_TRUE(setup.accept_hello(join.hello(), setup_code));
        EXPECT_TRUE(join.accept_hello(setup.hello(), join_code));
    }
};

TEST(SetupChannel, AMessageIsOneLineWhateverItContains) {
    std::string bytes;
    for (int byte = 0; byte < 256; ++byte) bytes += static_cast<char>(byte);
    std::string const line = request_line({7, ActionCall{packed(InstallFile{"a b", {bytes}})}});
    EXPECT_EQ(line.find('\n'), std::string::npos);
    EXPECT_EQ(unpack<InstallFile>(parse_request_line(line)->call->action.body).content.bytes, bytes);
    auto const response = parse_response_line(response_line({.text = pack(sample_machines()[1])}));
    EXPECT_EQ(unpack<MachineFacts>(response->text).units.at(0).ports.at(1).port, 80);
    EXPECT_THAT(error_text(parse_request_line(std::string(longest_setup_line + 1, ' '))), testing::HasSubstr("16 MiB"));
}

TEST(SetupChannel, OnlyTheSameCodeOpensALine) {
    std::string const code = new_join_code();
    ASSERT_TRUE(is_join_code(code));
    CipherPair same(code, code);
    EXPECT_EQ(same.join.open(same.setup.seal("key")), "key");
    EXPECT_EQ(same.setup.open(same.join.seal("")), "");
    CipherPair different(code, new_join_code());
    EXPECT_FALSE(different.join.open(different.setup.seal("key")));
    EXPECT_FALSE(different.setup.open(different.join.seal("greeting")));
}

TEST(SetupChannel, ALineCannotBeChangedRepeatedReflectedOrUsedInAnotherConnection) {
    std::string const code = new_join_code();
    CipherPair pair(code, code);
    std::string const first = pair.setup.seal("first");
    std::string const second = pair.setup.seal("second");
    std::string changed = first;
    changed.back() = changed.back() == '0' ? '1' : '0';
    EXPECT_FALSE(pair.join.open(changed));
    EXPECT_FALSE(pair.join.open(second));
    EXPECT_FALSE(pair.setup.open(first));
    EXPECT_FALSE(CipherPair(code, code).join.open(first));
    EXPECT_EQ(pair.join.open(first), "first");
    EXPECT_FALSE(pair.join.open(first));
}

TEST(SetupChannel, AnEndlessLineEndsTheConnection) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
    UniqueFd const sender(ends[1]);
    std::future<void> sending;
    Channel receiver{UniqueFd(ends[0])};
    sending = std::async(std::launch::async, [&] {
        std::string const bytes = "short\n" + std::string(3 * longest_setup_line, 'x');
        ::send(sender.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    });
    EXPECT_EQ(receiver.receive(std::chrono::minutes(1)), "short");
    EXPECT_FALSE(receiver.receive(std::chrono::minutes(1)));
    EXPECT_TRUE(receiver.has_ended());
}

}  // namespace
}  // namespace clusterd::tool::setup
