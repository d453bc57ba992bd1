#include "resources/replication/redis/copy_comparison.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/redis/key_digests.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <set>
#include <sstream>
#include <thread>

namespace clusterd::redis {
namespace {

constexpr std::chrono::milliseconds longest_write_pause{5000};
constexpr std::chrono::milliseconds longest_scheduled_write_pause{200};
constexpr Duration comparison_login_timeout = std::chrono::seconds(2);
constexpr Duration catch_up_timeout = std::chrono::seconds(30);
constexpr char const* keys_per_batch = "100";

std::int64_t clock_ms(BulkSession& server) {
    Reply const time = server.ask({"TIME"});
    return std::strtoll(time.item(0).text.c_str(), nullptr, 10) * 1000 +
           std::strtoll(time.item(1).text.c_str(), nullptr, 10) / 1000;
}

// Each line of the verdict has "=" or "!", and the name of a part. The replica reports those signs as its digests.
Digests digests_from_verdict(std::string const& verdict, bool on_primary) {
    Digests digests;
    std::istringstream lines(verdict);
    for (std::string line; std::getline(lines, line) && !line.empty();)
        digests[line.substr(1)] = on_primary ? "=" : line.substr(0, 1);
    return digests;
}

class KeyComparison {
public:
    explicit KeyComparison(Settings settings) : settings_(std::move(settings)), primary_(settings_, "127.0.0.1", interruption()) {}

    Result<std::string> verdict(ComparisonLink& link) {
        link_ = &link;
        deadline_ = forever;
        replica_ = std::make_unique<BulkSession>(settings_, settings_.replication.peer_address, interruption());
        primary_fields_expire_ = has_expiring_fields(primary_);
        replica_fields_expire_ = has_expiring_fields(*replica_);
        std::string text;
        auto const note = [&text](bool equal, std::string const& part) { text += (equal ? "=" : "!") + part + "\n"; };
        std::set<std::string> databases = Info(primary_.ask({"INFO", "keyspace"}).text).databases();
        databases.merge(Info(replica_->ask({"INFO", "keyspace"}).text).databases());
        for (std::string const& database : databases) {
            primary_.ask({"SELECT", database});
            replica_->ask({"SELECT", database});
            note(keys_are_equal(primary_) && keys_are_equal(*replica_), "database " + database);
        }
        auto const functions_agree = [this] { return functions_digest(primary_) == functions_digest(*replica_); };
        note(functions_agree() || holds_during_pause(functions_agree), "functions");
        note(accounts_digest(primary_) == accounts_digest(*replica_), "ACL users");
        if (!problem().empty()) return Error{problem()};
        return text;
    }

private:
    std::function<std::string()> interruption() {
        return [this]() -> std::string {
            if (link_ != nullptr && link_->cancelled()) return "the comparison was cancelled";
            if (boot_now() < deadline_) return {};
            if (link_ == nullptr) return "Redis did not respond in time";
            if (link_->gives_way()) return "a key that changes or differs could not be read without making clients wait";
            return "a key that changes or differs could not be read within a write pause of 5s; try again when there is less load";
        };
    }

    [[nodiscard]] std::chrono::milliseconds write_pause() const {
        return link_->gives_way() ? longest_scheduled_write_pause : longest_write_pause;
    }

    [[nodiscard]] std::string const& problem() const {
        if (!primary_.problem().empty()) return primary_.problem();
        return replica_->problem().empty() ? problem_ : replica_->problem();
    }

    void await_replica() {
        if (!link_->replica_follows()) return;
        LogPosition const target = Info(primary_.ask({"INFO", "replication"}).text).position();
        Instant const until = boot_now() + catch_up_timeout;
        while (problem().empty()) {
            Info const replica(replica_->ask({"INFO", "replication"}).text);
            if (replica.link_is_up() && replica.position().reaches(target)) return;
            if (!replica.link_is_up() || boot_now() > until)
                problem_ = "the replica does not keep up; try again when it is current";
            std::this_thread::sleep_for(std::chrono::microseconds(200));
        }
    }

    bool holds_during_pause(std::function<bool()> const& condition) {
        await_replica();
        if (!problem().empty()) return false;
        deadline_ = boot_now() + write_pause();
        primary_.ask({"CLIENT", "PAUSE", std::to_string(write_pause().count()), "WRITE"});
        await_replica();
        bool const holds = condition();
        primary_.ask({"CLIENT", "UNPAUSE"});  // This fails if the pause has run out.
        deadline_ = forever;
        return holds;
    }

    bool unchanging_key_is_equal(std::span<std::string const> key) {
        KeyDigest const original = key_digests(primary_, key, primary_fields_expire_).front();
        KeyDigest const copied = key_digests(*replica_, key, replica_fields_expire_).front();
        if (original == copied) return true;
        // Each server hides expired data by its own clock.
        if (std::min(original.first_expiry_ms, copied.first_expiry_ms) <= std::max(clock_ms(primary_), clock_ms(*replica_)))
            return true;
        if (original.opaque && original.type == copied.type)
            problem_ = "the servers dump a value of the module type " + original.type + " differently, so it cannot be compared";
        return false;
    }

    bool batch_is_equal(std::span<std::string const> keys) {
        if (keys.empty() || !problem().empty()) return keys.empty();
        // A shard refuses a command whose keys have different hash slots.
        for (std::string const& key : keys) primary_.queue({"WATCH", key});
        for (std::size_t count = 0; count < keys.size(); ++count) primary_.receive();
        await_replica();
        bool const equal =
            key_digests(primary_, keys, primary_fields_expire_) == key_digests(*replica_, keys, replica_fields_expire_);
        primary_.ask({"MULTI"});
        primary_.ask({"TIME"});
        bool const unchanged = !primary_.ask({"EXEC"}).items.empty();
        if (equal && unchanged) return true;
        if (keys.size() == 1) return holds_during_pause([&] { return unchanging_key_is_equal(keys); });
        return batch_is_equal(keys.first(keys.size() / 2)) && batch_is_equal(keys.subspan(keys.size() / 2));
    }

    // Of the replica's keys, only those that the primary lacks are compared.
    bool keys_are_equal(BulkSession& listed) {
        bool const lists_replica = &listed != &primary_;
        for (std::string cursor = "0"; problem().empty();) {
            Reply const page = listed.ask({"SCAN", cursor, "COUNT", keys_per_batch});
            for (Reply const& key : page.item(1).items)
                if (lists_replica) primary_.queue({"EXISTS", key.text});
            std::vector<std::string> keys;
            for (Reply const& key : page.item(1).items)
                if (!lists_replica || primary_.receive().text != "1") keys.push_back(key.text);
            if (!batch_is_equal(keys)) return false;
            cursor = page.item(0).text;
            if (cursor == "0") return true;
        }
        return false;
    }

    Settings const settings_;
    ComparisonLink* link_ = nullptr;
    Instant deadline_ = boot_now() + comparison_login_timeout;
    BulkSession primary_;
    std::unique_ptr<BulkSession> replica_;
    bool primary_fields_expire_ = false;
    bool replica_fields_expire_ = false;
    std::string problem_;
};

}  // namespace

DigestJob make_digest_job(Settings const& settings) {
    return [comparison = std::make_shared<KeyComparison>(settings)](ComparisonLink& link) -> Result<Digests> {
        auto const verdict = link.on_primary() ? comparison->verdict(link) : link.receive(forever);
        if (!verdict) return verdict.failure();
        if (link.on_primary()) link.send(*verdict);
        return digests_from_verdict(*verdict, link.on_primary());
    };
}

}  // namespace clusterd::redis
