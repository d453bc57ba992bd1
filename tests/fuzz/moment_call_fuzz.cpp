// Whatever the other node sends as a moment, the standby does not crash and changes nothing outside the folder `files`.
//
// The input is used as a line, as a call, as records, and as a script of well-formed records: lines of "f PATH", "u PATH",
// "d PATH", "l PATH TARGET" or "x PATH", with an empty line for a commit.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/copies/model/parcel_lines.hpp"
#include "clusterd/features/data/machine/copies/receiving/moment_receiver.hpp"

#include <filesystem>
#include <fstream>

namespace {

using namespace clusterd;
using namespace clusterd::copying;
namespace fs = std::filesystem;

void send(MomentReceiver& receiver, std::string const& request) {
    try {
        receiver.serve(files::request_of(BeginCall{.open = {.homes = {"app"}}}));
        receiver.serve(request);
        receiver.serve(
            files::request_of(request.size() % 2 == 0 ? MomentCall{.broken = {"app"}} : MomentCall{{.emptied = {"app"}}}));
    } catch (Failure const&) {
        // A refusal is a right answer.
    }
}

RecordsCall scripted_moment(std::string_view& script) {
    RecordsCall call;
    std::uint64_t file = 0;
    for (std::string_view line = pop_line(script); line.size() >= 2; line = pop_line(script)) {
        std::string const path = "app/files/" + std::string(line.substr(2, line.find(' ', 2) - 2));
        Item item{{files::EntryKind::directory, 0701, "#" + std::to_string(::geteuid()), "#" + std::to_string(::getegid())}};
        if (line[0] == 'l') item.entry.kind = files::EntryKind::link;
        if (line[0] == 'l') item.entry.target = line.substr(line.rfind(' ') + 1);
        if (line[0] == 'f' || line[0] == 'u') {
            item.entry.kind = files::EntryKind::file;
            append_record(call.records,
                          {.kind = line[0] == 'f' ? RecordKind::create : RecordKind::use, .file = ++file, .path = path});
            append_record(call.records, {.kind = RecordKind::write, .file = file, .bytes = "dead"});
        }
        RecordKind const kind = line[0] == 'x' ? RecordKind::remove : RecordKind::set;
        append_record(call.records, {.kind = kind, .file = file, .path = path, .bytes = files::packed(item)});
    }
    return call;
}

void receive_in(fs::path const& base, std::string const& input) {
    fs::create_directories(base / "app/files");
    fs::create_directory(base / "outside");
    std::ofstream(base / "outside/canary") << "alive";
    fs::create_symlink("../../outside", base / "app/files/out");
    fs::create_symlink("../../outside/canary", base / "app/files/bird");
    auto const outside = [&] {
        std::string word;
        std::ifstream(base / "outside/canary") >> word;
        return std::tuple(word, fs::status(base / "outside").permissions(), fs::status(base / "outside/canary").permissions(),
                          std::distance(fs::directory_iterator(base / "outside"), {}));
    };
    auto const before = outside();

    Homes const homes(base, {"app"});
    CopyHistory history(homes, base / "app", base / "app");
    std::ofstream(base / "app/copy-position") << input;
    homes.set_state("app", {CopyOrigin::received});
    MomentReceiver receiver(homes, history, "group", {"app"}, {[] {}, [](auto&&...) {}, [](auto&&...) {}});
    std::string_view script = input;
    for (int count = 0; count < 4 && !script.empty(); ++count) send(receiver, files::request_of(scripted_moment(script)));
    send(receiver, input);
    send(receiver, files::request_of(RecordsCall{input}));
    parcel_of_line(input);
    BlockDigests(input).packed();

    for (auto const& each : fs::directory_iterator(base))
        if (std::string const name = each.path().filename(); name != "app" && name != "outside" && name != "%incoming")
            std::abort();
    if (outside() != before) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    // An escape that is found must not harm the machine. Each moment flushes its filesystem, so that is one in memory.
    bool const was_root = ::geteuid() == 0 && ::seteuid(65534) == 0;
    std::string base = "/dev/shm/clusterd-fuzz-XXXXXX";
    if (::mkdtemp(base.data()) == nullptr) std::abort();
    receive_in(base, std::string(data, data + std::min<std::size_t>(size, 65536)));
    if (was_root && ::seteuid(0) != 0) std::abort();
    fs::remove_all(base);
    return 0;
}
