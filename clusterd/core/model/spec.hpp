// The validated configuration: what config/ makes of the XML, immutable from then on.
//
// Everything here is already checked (names unique, dependencies acyclic, addresses well formed, timing consistent),
// so the core asks no questions. Strings that only a driver or agent understands stay in `attributes`.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/time.hpp"

#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace clusterd {

struct LinkSpec {
    std::string address;  // IPv4 or IPv6 literal, no prefix
    std::uint16_t port = 7780;
    bool operator==(LinkSpec const&) const = default;
};

// links[i] of one node talks to links[i] of the other.
struct NodeSpec {
    std::string name;
    std::vector<LinkSpec> links;
    std::vector<std::size_t> private_links = {};  // Replication is not encrypted on the links with these indexes.
    bool operator==(NodeSpec const&) const = default;
};

// protocol.md, "Parties and constants".
struct Timing {
    std::string profile = "default";
    Duration heartbeat = std::chrono::milliseconds(50);
    Duration suspect = std::chrono::milliseconds(300);
    Duration permit = std::chrono::milliseconds(1000);
    Duration kill = std::chrono::milliseconds(250);
    int rho_permille = 10;  // relative clock drift allowed for
    Duration wait{0};       // Set only while the timing changes: a permit of either node may last this long (transition.hpp).
    Duration longest_permit() const { return wait > permit ? wait : permit; }
    // P(1+rho): how long the other side's permit can last on my clock.
    Duration permit_with_drift() const { return longest_permit() + longest_permit() * rho_permille / 1000; }
    bool operator==(Timing const&) const = default;
};

// The machine's watchdog device, the same path on both nodes; an empty one: none is used.
struct WatchdogSpec {
    std::string device;
    Duration timeout{0};
    bool operator==(WatchdogSpec const&) const = default;
};

struct NetworkSpec {
    std::string name;
    std::string interface;
    std::vector<std::string> ping;  // the network is well while one of them answers; empty: carrier only
    bool operator==(NetworkSpec const&) const = default;
};

// `depends`: names with and / or / parentheses. A leaf has `name`; all/any have children.
struct Dependency {
    enum class Kind : std::uint8_t { name, all, any };
    Kind kind = Kind::all;  // `all` of nothing = no dependency
    std::string name;
    std::vector<Dependency> children;
    bool operator==(Dependency const&) const = default;
};

struct HealthSpec {
    std::string type;  // an agent: http, tcp, process, exec, ...
    std::map<std::string, std::string> attributes;
    Duration every = std::chrono::seconds(1);
    Duration timeout = std::chrono::seconds(1);
    int failures = 2;          // this many `failed` in a row make the resource fail
    int unknown_failures = 0;  // this many `unknown` in a row do, too; 0 = never
    // After a start, failures are ignored for this long or until the check has passed once.
    Duration start_period{0};
    bool start_period_adapts = false;  // The file sets none, so it may be shortened after a failure of this check (StartPeriod).
    bool operator==(HealthSpec const&) const = default;
};

struct RestartSpec {
    int limit = 3;  // restarts on this node within `period` (sliding); 0 = never restart here
    Duration period = std::chrono::minutes(15);
    Duration delay{0};
    bool operator==(RestartSpec const&) const = default;
};

// Where something stands in the file, for messages. It moves with every line above it, so it is no difference between two configurations.
class Line {
public:
    Line() = default;
    explicit Line(int number) : number_(number) {}
    Line& operator=(int number) { return number_ = number, *this; }
    operator int() const { return number_; }
    friend bool operator==(Line, Line) { return true; }

private:
    int number_ = 0;
};

// Names and values. Copies share them until one is changed: there may be thousands of resources, and several rooms hold what they are.
class AttributeMap {
public:
    using Map = std::map<std::string, std::string>;
    AttributeMap() = default;
    AttributeMap(Map all) : map_(std::make_shared<Map>(std::move(all))) {}
    AttributeMap(std::initializer_list<Map::value_type> all) : AttributeMap(Map(all)) {}

    operator Map const&() const { return map(); }
    Map::const_iterator begin() const { return map().begin(); }
    Map::const_iterator end() const { return map().end(); }
    Map::const_iterator find(std::string const& name) const { return map().find(name); }
    std::string const& at(std::string const& name) const { return map().at(name); }
    bool contains(std::string const& name) const { return map().contains(name); }
    std::size_t size() const { return map().size(); }
    bool empty() const { return map().empty(); }
    std::string& operator[](std::string const& name) { return own()[name]; }
    void erase(std::string const& name) { own().erase(name); }
    bool operator==(AttributeMap const& o) const { return map_ == o.map_ || map() == o.map(); }

private:
    // Inside a function, GCC and clang would give it different names, and the tests link code of both.
    static inline Map const none_;

    Map const& map() const { return map_ ? *map_ : none_; }
    Map& own() {
        if (!map_ || map_.use_count() != 1) map_ = std::make_shared<Map>(map());
        return *map_;
    }
    std::shared_ptr<Map> map_;
};

// What the core knows about a resource's type. It never looks at the type's name.
// config/ copies the traits from the type's descriptor. They are not stored or sent, so an agent host does not have them.
struct ResourceTraits {
    bool floating_address = false;    // It is an IP address that moves with the group, and its start can be prepared.
    bool leads_clients_here = false;  // It only directs traffic to the node, so a warm resource may run without it.
    bool on_shared_disk = false;      // It uses a disk that both nodes reach, unless it depends on a mirrored resource.
    bool reservable = false;          // With protection="reservation", the disk itself rejects the other node's writes.
    bool mirrored = false;            // Each node has its own copy of the data, which the attribute `drbd` names.
    bool copied = false;              // Each node has its own copy of the data, which is marked under the resource's name.
    bool replicated = false;          // A server runs on both nodes, and "online" means primary (copies.hpp).
    bool acknowledges_early = false;  // That server acknowledges a write before the replica has it.
    bool agent_replicates = false;    // An agent decides which copy may be promoted, so the core keeps no marks.
    bool shares_data = false;         // It writes data that both nodes use, in a way that no trait above describes.
    bool only_delays_address = false;  // An address waits for it, and stays without it while it leads to anything else.
    bool may_freeze = false;           // Once its processes are frozen and the gates are closed, it reaches nobody (freezing.hpp).
    bool uses_block_device() const { return on_shared_disk || mirrored; }
    bool holds_shared_data() const { return uses_block_device() || copied || shares_data; }  // The same files are used on either node.
    bool operator==(ResourceTraits const&) const = default;
};

// Which values the XML sets itself. They win over a unit's own (obeys_unit). Like a Line, this is no change to show.
struct WrittenLimits {
    bool start = false, stop = false, restart = false;
    friend bool operator==(WrittenLimits, WrittenLimits) { return true; }
};

// Tells the core which attributes may change while the resource stays online. config/ takes that from the type's descriptor.
struct LiveAttributes {
    bool (*contain)(std::string_view type, std::string_view attribute) = nullptr;  // Null means none.
    friend bool operator==(LiveAttributes, LiveAttributes) { return true; }       // They follow from the type.
};

struct ResourceSpec {
    std::string name;
    std::string type;
    Line line;
    AttributeMap attributes;  // the type's own, after defaults
    Dependency depends;
    std::array<bool, 2> possible{true, true};
    std::vector<HealthSpec> health;
    RestartSpec restart;
    bool affects_group = true;
    Duration retry_after = std::chrono::minutes(1);  // first retry of what stays failed; doubles up to retry_at_most
    Duration retry_at_most = std::chrono::hours(1);
    Duration online_timeout = std::chrono::minutes(3);
    Duration offline_timeout = std::chrono::minutes(3);
    Duration hold_warning = std::chrono::minutes(15);  // A longer hold counts as forgotten.
    WrittenLimits written;
    bool isolate = false;
    bool repairable = false;  // If it disappears, it is started again without stopping its dependents.
    ResourceTraits traits;
    ReplicationSpec replication;  // It applies only with the trait `replicated`.
    LiveAttributes live_attributes = {};
    bool operator==(ResourceSpec const&) const = default;
};

struct FailbackSpec {
    enum class Kind : std::uint8_t { never, immediate, window };
    Kind kind = Kind::never;
    int from_minute = 0;  // window, minutes of the day; to < from spans midnight
    int to_minute = 0;
    bool operator==(FailbackSpec const&) const = default;
};

// A check of a group. It runs on both nodes, and its results decide which node is healthier (penalty.hpp).
struct GroupCheckSpec {
    HealthSpec health;
    std::string label;     // It is unique within the group.
    int rise = 1;          // A failing check passes again after this many passes in a row.
    int weight = 100;
    bool is_fault = true;  // The file sets no weight, so a standby on which the check fails runs the `fail` hooks.
    bool operator==(GroupCheckSpec const&) const = default;
};

enum class HookEvent : std::uint8_t { start, stop, fail, shutdown };

// A command that a node runs when its role for a group changes (placement/group_role.hpp).
struct HookSpec {
    enum class Arguments : std::uint8_t { none, keepalived, keepalived_group };
    std::array<bool, 4> events{true, true, true, false};  // Indexed by HookEvent.
    std::string command, user;
    Duration timeout = std::chrono::seconds(10);
    Arguments arguments = Arguments::none;
    std::string instance;  // This and `priority` are values for those arguments.
    int priority = 100;
    bool runs_on(HookEvent event) const { return events[static_cast<std::size_t>(event)]; }
    bool operator==(HookSpec const&) const = default;
};

// A file or tree that is kept equal on both nodes. It is no resource, and the core ignores it (config/file_sets.hpp).
struct FilesSpec {
    std::string name = {};
    std::string path = {};  // Absolute, without a final slash.
    std::string validate = {};
    std::string reload = {};  // A resource of the same group, or empty.
    std::vector<std::string> exclude = {};
    Line line = {};
    bool operator==(FilesSpec const&) const = default;
};

// The groups that stay together, as places in Spec::groups (companions.hpp). They follow from `with`, so they are no difference.
struct Companions {
    std::shared_ptr<std::vector<std::size_t> const> places;  // It is null for a group that is on its own.
    friend bool operator==(Companions const&, Companions const&) { return true; }
};

struct GroupSpec {
    enum class Start : std::uint8_t { automatic, manual, as_was };
    std::string name;
    Line line;
    std::vector<ResourceSpec> resources;  // in the file's order
    std::optional<NodeIndex> preferred;
    std::array<bool, 2> possible{true, true};  // where every resource is possible
    FailbackSpec failback;
    int failover_limit = 2;  // within failover_period (sliding); 0 = never fails over by failure
    Duration failover_period = std::chrono::hours(6);
    bool failover_backoff = false;  // The file sets no limit, so failovers beyond failover_limit are delayed, not forbidden.
    Duration ride_out = std::chrono::milliseconds(500);  // How long a blocked group stays beside a node that could run it.
    Start start = Start::automatic;
    int priority = 0;          // higher first
    bool shares_data = false;  // Its service uses shared or replicated data, so it never fails over on the gateway vote.
    std::string apart, after;  // names of groups, or empty
    std::string with = {};     // The group on whose node this group stays, or empty.
    Companions companions = {};
    std::vector<GroupCheckSpec> checks = {};
    std::vector<HookSpec> hooks = {};
    std::vector<FilesSpec> files = {};
    std::string follows_replica;  // The replicated resource of another group whose replica this group runs beside, or empty.
    bool client_check = true;     // The nodes test whether clients could reach the group. The results move nothing.
    Duration finish_connections{0};  // After a planned move, open connections may finish on the old owner for this long.
    Duration storage_timeout = std::chrono::seconds(60);  // The group leaves a node whose storage completes no I/O for this long.
    bool operator==(GroupSpec const&) const = default;
};

// A device that can take a node's power away, and the program that speaks with it: <fence>.
struct FenceSpec {
    NodeIndex node = NodeIndex::a;
    ResourceSpec device;  // name, type `fence`, attributes agent, param:NAME, param-file:NAME: hosts treat it as a resource that nobody owns
    Duration timeout = std::chrono::seconds(30);  // of one attempt
    Duration every = std::chrono::minutes(1);     // it is tried whether the device answers
    bool always = false;  // a lost node is switched off also where nothing waits for that
    bool operator==(FenceSpec const&) const = default;
};

// What a node needs to talk to an HTTP witness, the quorum disk that is a URL. Paths of files; empty: none.
struct WitnessSpec {
    std::string header_file;       // further headers of each request, for secrets
    std::string ca_file;           // trusted instead of the system's
    std::string certificate_file;  // this node's own
    std::string certificate_key_file;
    std::string s3_key_file;       // requests are signed with it (AWS Signature 4): a line ACCESS-KEY:SECRET-KEY
    std::string s3_region;
    bool operator==(WitnessSpec const&) const = default;
};
// The name of a witness in etcd is this prefix, followed by the members' URLs with a space between them.
inline constexpr std::string_view etcd_witness_prefix = "etcd:";
inline bool is_etcd_witness(std::string_view quorum_disk) { return quorum_disk.starts_with(etcd_witness_prefix); }
// Whether a quorum disk's name is the URL of a witness.
inline bool is_witness(std::string_view quorum_disk) {
    return quorum_disk.starts_with("http://") || quorum_disk.starts_with("https://") || is_etcd_witness(quorum_disk);
}

// What decides which node continues when the nodes lose each other, in a pair that has neither a quorum disk nor a witness.
struct TiebreakerSpec {
    enum class Kind : std::uint8_t { none, fence, gateway };
    Kind kind = Kind::none;
    std::string gateway;  // An IPv4 or IPv6 address. It is set only for Kind::gateway.
    bool operator==(TiebreakerSpec const&) const = default;
};

struct Spec {
    std::string cluster;
    std::uint64_t version = 1;
    std::array<NodeSpec, 2> nodes;
    std::optional<std::string> quorum_disk;  // absolute path, or the URL of an HTTP witness
    WitnessSpec witness;
    TiebreakerSpec tiebreaker;
    Timing timing;
    WatchdogSpec watchdog;
    std::vector<NetworkSpec> networks;
    std::vector<FenceSpec> fences;  // those of one node are tried in this order
    std::vector<GroupSpec> groups;
    std::size_t most_on_probation = 1000;  // The list must fit into a report and onto the quorum disk. Only the simulator changes it.
    bool has_marker = true;  // Without it, the peer may know neither freezing nor the last node (config/defaults_marker.hpp).
    bool operator==(Spec const&) const = default;
};

// A configuration as it is stored and sent: by its hash. `spec` is what config/ made of `xml`.
struct Config {
    Hash hash{};
    std::string xml;
    Spec spec;
};
using ConfigPtr = std::shared_ptr<Config const>;

}  // namespace clusterd
