// Any bytes as a record of accounts, as the account files and as sudoers. No record makes a node touch a privileged account.
#include "clusterd/features/data/machine/accounts/applying.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::accounts;
    std::string const text(reinterpret_cast<char const*>(data), size);
    parse_sudoers(text);
    Record const facts = facts_of(parse_tables(text, text, text));
    if (auto const again = parse_record(record_text(facts)); size < longest_record / 16 && (!again || *again != facts))
        std::abort();
    auto record = parse_record(text);
    if (!record) return 0;
    if (size > longest_record || *parse_record(record_text(*record)) != *record) std::abort();
    Look const look{.tables = parse_tables("root:x:0:0::/root:/bin/sh\nboss:x:1000:1000::/home/boss:/bin/sh\n",
                                           "root:x:0:\nsudo:x:27:boss\nboss:x:1000:\n", ""),
                    .selections = {{.users = {"*"}, .groups = {"*"}}}};
    Memory memory;
    record_changes(*record, memory, look);
    for (AccountCommand const& command : plan_application(*record, memory, look, "beta", "alpha").commands) {
        std::string const& last = command.words.back();
        if (command.account.name == "root" || command.account == Key{Kind::uid, "boss"} || last.starts_with('-')) std::abort();
        if (command.words[0] == "gpasswd" && (last == "sudo" || last == "root")) std::abort();
        for (std::string const& word : command.words)
            if (word == "--gid=0" || word == "--gid=27" || word == "--uid=0" || word == "--unlock") std::abort();
    }
    return 0;
}
