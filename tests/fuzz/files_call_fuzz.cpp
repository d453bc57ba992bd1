// Whatever the other node sends about files, the receiver does not crash and changes nothing outside its tree.
//
// The input is used as a parcel, as a call, as PEM, and as a script of well-formed changes, which get past the hashes: lines of "f
// PATH", "d PATH", "l PATH TARGET" or "x PATH", with an empty line after each change.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/files/model/pem.hpp"
#include "tests/unit/files/file_pair.hpp"

namespace {

using namespace clusterd;
using namespace clusterd::files;
namespace fs = std::filesystem;

void send(Replica& replica, std::string const& request) {
    ParcelServer().answer({.is_first = true, .is_last = true, .bytes = request},
                          [&](std::string const& call) { return replica.serve(call); });
}

void play_script(Replica& replica, std::string_view script) {
    Entry const file = replica.ledger().current.at("hard"), directory = replica.ledger().current.at("");
    for (int count = 0; count < 8 && !script.empty(); ++count) {
        CommitCall call{.agreement = {.from = hash_of(packed(replica.ledger().common))}, .state = replica.tree_state()};
        for (std::string_view line = pop_line(script); line.size() >= 2; line = pop_line(script)) {
            std::string const path(line.substr(2, line.find(' ', 2) - 2));
            Entry entry = line[0] == 'f' ? file : line[0] == 'x' ? Entry{} : directory;
            if (entry.exists()) entry.mode = 0701;
            if (line[0] == 'l')
                entry = {EntryKind::link, 0, file.user, file.group, {}, std::string(line.substr(line.rfind(' ') + 1))};
            call.agreement.changes[path] = entry;
            call.replaced[path] = entry_at(replica.ledger().current, path);
        }
        send(replica, request_of(SubmitCall{call}));
    }
}

void receive_in(fs::path const& base, std::string const& input) {
    fs::create_directory(base / "tree");
    fs::create_directory(base / "outside");
    std::ofstream(base / "outside/canary") << "alive";
    fs::create_symlink("../outside", base / "tree/out");
    fs::create_hard_link(base / "outside/canary", base / "tree/hard");
    auto const modes = [&] {
        return std::pair(fs::status(base / "outside").permissions(), fs::status(base / "outside/canary").permissions());
    };
    auto const before = modes();

    test::FailingDisk disk;
    Replica replica({.path = base / "tree"}, base / "archive", disk, {});
    replica.refresh();
    play_script(replica, input);
    send(replica, input);
    pem_state(input);
    if (auto const parcel = parcel_of_text(input)) send(replica, parcel->bytes);

    for (auto const& each : fs::directory_iterator(base))
        if (std::string const name = each.path().filename();
            name != "tree" && name != "outside" && name != "archive" && is_confined(name))
            std::abort();
    if (std::distance(fs::directory_iterator(base / "outside"), {}) != 1) std::abort();
    if (modes() != before || test::text_in(base / "outside/canary") != "alive") std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    // An escape that is found must not harm the machine.
    bool const was_root = ::geteuid() == 0 && ::seteuid(65534) == 0;
    std::string base = "/tmp/clusterd-fuzz-XXXXXX";
    if (::mkdtemp(base.data()) == nullptr) std::abort();
    receive_in(base, std::string(data, data + size));
    if (was_root && ::seteuid(0) != 0) std::abort();
    fs::remove_all(base);
    return 0;
}
