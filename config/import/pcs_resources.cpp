// `pcs resource` and `pcs stonith`. Later commands change what earlier commands have created.
#include "config/import/pcs_command.hpp"
#include "config/text/characters.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

// pcs looks a name without a class up among the installed agents, and ignores the case.
std::string full_agent_name(std::string const& name) {
    if (name.find(':') != std::string::npos) return name;
    for (std::string const& known : split_at("heartbeat:IPaddr2 heartbeat:IPaddr heartbeat:Filesystem heartbeat:LVM "
                                             "heartbeat:LVM-activate heartbeat:Route heartbeat:VirtualDomain heartbeat:Dummy "
                                             "linbit:drbd pacemaker:ping pacemaker:controld pacemaker:Stateful "
                                             "pacemaker:ClusterMon pacemaker:remote",
                                             " "))
        if (ascii_lower(known).ends_with(":" + ascii_lower(name))) return "ocf:" + known;
    return "ocf:heartbeat:" + name;
}

class PcsResources {
public:
    PcsResources(PcsCommand& command, Statement& root, Draft& draft)
        : command_(command), place_(command.place), root_(root), draft_(draft) {}

    bool apply(bool is_fence) {
        std::string const verb = command_.next();
        if (verb == "create") return create(is_fence);
        if (verb == "defaults") return defaults("rsc_defaults");
        if (verb == "op") return command_.accept("defaults") ? defaults("op_defaults") : change_operation();
        if (verb == "level") return add_level();
        if (verb == "group" && command_.accept("add")) return add_members();
        if (verb == "ungroup" || (verb == "group" && command_.accept("remove delete"))) return ungroup();
        if (is_one_of(verb, "clone promotable master")) return clone(verb);
        if (is_one_of(verb, "update meta utilization")) return update(verb);
        if (is_one_of(verb, "move move-with-constraint ban clear")) return move(verb);
        if (!is_one_of(verb, "delete remove unclone enable disable manage unmanage")) return false;
        while (!command_.done()) change_state(verb, command_.next());
        return true;
    }

private:
    Statement* find(std::string const& id) {
        draft_.spend(root_.children.size() / 8);
        for (Statement& each : root_.children)
            if (each.word() == id && is_one_of(each.keyword, "primitive group clone master")) return &each;
        return nullptr;
    }

    // The rest of a command about an unknown resource is read into a statement that is thrown away.
    Statement& existing(std::string const& id) {
        if (Statement* const found = find(id)) return *found;
        draft_.report(place_, Level::differs, "no earlier command creates " + valid_name(id) + ", so this command is left out");
        return discarded_;
    }

    // Returns the id of the group or clone that has the member.
    std::string parent_of(std::string const& id) {
        for (Statement const& each : root_.children) {
            if (each.keyword == "primitive") continue;
            draft_.spend(1 + each.children.size() / 8);
            for (Statement const& child : each.children)
                if (child.keyword == "member" && child.word() == id) return each.word();
        }
        return {};
    }

    bool create(bool is_fence) {
        Statement primitive{place_, "primitive", {command_.next()}, {}};
        std::string const id = primitive.word();
        if (command_.at_pair()) return false;
        std::string agent = is_fence ? "stonith:" + command_.next() : full_agent_name(command_.next());
        bool const is_ocf = agent.starts_with("ocf:");
        for (std::string const part : {"class", "provider"}) {
            if (part == "provider" && !is_ocf) break;
            primitive.add(place_, part, {agent.substr(0, agent.find(':'))});
            agent.erase(0, agent.find_first_not_of(':', agent.find(':')));
        }
        primitive.add(place_, "type", {agent});
        read_sections(primitive, false);
        if (command_.options.contains("--disabled")) set_meta(primitive, "target-role=Stopped");
        if (find(id) != nullptr) {
            draft_.remark(primitive, Level::differs, "an earlier command creates this resource, and only that command is used");
            while (!command_.done()) command_.next();
            return true;
        }
        root_.children.push_back(std::move(primitive));
        if (is_one_of(command_.peek(), "clone promotable master")) add_clone(command_.next(), id, "");
        for (std::string const keyword : {"group", "before", "after"})
            if (command_.accept(keyword)) command_.options["--" + keyword] = command_.next();
        if (command_.options.contains("--group")) add_member(command_.options["--group"], id);
        if (Statement* const created = find(id)) read_sections(*created, false);
        return true;
    }

    void read_sections(Statement& resource, bool updates) {
        while (true) {
            draft_.spend(resource.children.size());
            if (command_.accept("params")) continue;
            if (command_.accept("op")) {
                while (!command_.done() && !is_one_of(command_.peek(), "op meta params clone promotable master group bundle"))
                    add_operation(resource, updates);
            } else if (command_.accept("meta") || (command_.at_pair() && resource.keyword != "primitive")) {
                command_.read_pairs(only_child(resource, "meta_attributes", place_));
            } else if (command_.at_pair()) {
                command_.read_pairs(only_child(resource, "instance_attributes", place_));
            } else {
                return;
            }
        }
    }

    Statement read_operation() {
        if (command_.at_pair()) throw Refusal{place_, "the name of an operation, such as monitor, is missing after 'op'"};
        Statement operation{place_, "op", {command_.next()}, {}};
        operation.add(place_, "name", operation.words);
        command_.read_pairs(operation);
        return operation;
    }

    void add_operation(Statement& resource, bool replaces) {
        Statement operation = read_operation();
        if (child_word(operation, "name") == "monitor" && child_word(operation, "interval").empty())
            operation.add(place_, "interval", {"60s"});
        draft_.spend(resource.children.size());
        auto const same = std::ranges::find_if(resource.children, [&](Statement const& each) {
            return each.keyword == "op" && child_word(each, "name") == child_word(operation, "name") &&
                   child_word(each, "role") == child_word(operation, "role");
        });
        (replaces && same != resource.children.end() ? *same : resource.children.emplace_back()) = std::move(operation);
    }

    bool change_operation() {
        std::string const verb = command_.next();
        if (!is_one_of(verb, "add remove delete") || command_.rest().size() < 2) return false;
        Statement& resource = existing(command_.next());
        if (verb == "add") {
            add_operation(resource, false);
            return true;
        }
        Statement const wanted = read_operation();
        draft_.spend(resource.children.size());
        std::erase_if(resource.children, [&](Statement const& each) {
            auto const has = [&](Statement const& pair) { return child_word(each, pair.keyword) == pair.word(); };
            return each.keyword == "op" && std::ranges::all_of(wanted.children, has);
        });
        return true;
    }

    bool update(std::string const& verb) {
        Statement& resource = existing(command_.next());
        if (verb != "update") command_.read_pairs(only_child(resource, verb == "meta" ? "meta_attributes" : verb, place_));
        read_sections(resource, true);
        return true;
    }

    bool defaults(std::string const& keyword) {
        command_.accept("update config");
        command_.read_pairs(only_child(only_child(root_, keyword, place_), "meta_attributes", place_));
        return true;
    }

    bool add_level() {
        if (!command_.accept("add")) return command_.done() || command_.accept("config verify");
        Statement& level = root_.add(place_, "fencing-level");
        level.add(place_, "index", {command_.next()});
        std::string const target = command_.next();
        level.add(place_, is_one_of(target, "regexp%* attrib%*") ? "target-pattern" : "target",
                  {target.substr(target.find('%') + 1)});
        std::string devices;
        while (!command_.done() && !command_.accept("id=*")) devices += command_.next() + ",";
        level.add(place_, "devices", {devices});
        return true;
    }

    bool add_members() {
        std::string const group = command_.next();
        while (!command_.done() && !command_.at_pair()) add_member(group, command_.next());
        return true;
    }

    void add_member(std::string const& group, std::string const& id) {
        leave_parent(id, group);
        Statement* const found = find(group);
        std::vector<Statement>& members = (found != nullptr ? *found : root_.add(place_, "group", {group})).children;
        bool const after = command_.options.contains("--after");
        std::string& neighbour = command_.options[after ? "--after" : "--before"];
        auto const next =
            std::ranges::find_if(members, [&](auto const& each) { return each.keyword == "member" && each.word() == neighbour; });
        members.insert(after && next != members.end() ? next + 1 : next, Statement{place_, "member", {id}, {}});
        if (after) neighbour = id;
    }

    // A group or a clone disappears with its last member, unless it is `kept`.
    void leave_parent(std::string id, std::string const& kept = {}) {
        for (std::string name = parent_of(id); !name.empty(); name = parent_of(id)) {
            Statement* const parent = find(name);
            if (parent == nullptr) return;
            std::erase_if(parent->children, [&](Statement const& each) { return each.keyword == "member" && each.word() == id; });
            if (name == kept || !child_word(*parent, "member").empty()) return;
            erase_with_constraints(name);
            id = name;
        }
    }

    void erase_with_constraints(std::string const& id) {
        auto const refers = [&](Statement const& each) {
            draft_.spend(1);
            return each.word() == id && is_one_of(each.keyword, "rsc with-rsc first then resource_ref");
        };
        std::erase_if(root_.children, [&](Statement const& each) {
            return (each.word() == id && each.keyword != "node") || std::ranges::any_of(each.children, refers);
        });
        for (Statement& constraint : root_.children)
            for (Statement& set : constraint.children)
                if (set.keyword == "resource_set") std::erase_if(set.children, refers);
    }

    void remove(std::string const& id) {
        leave_parent(id);
        for (std::vector<std::string> open{id}; !open.empty();) {
            std::string const next = open.back();
            open.pop_back();
            Statement const* const resource = find(next);
            if (resource == nullptr) continue;
            for (Statement const& child : resource->children)
                if (child.keyword == "member") open.push_back(child.word());
            draft_.remark(*resource, Level::note, "line " + std::to_string(place_.line) + " deletes this resource");
            erase_with_constraints(next);
        }
    }

    bool ungroup() {
        std::string const group = command_.next();
        if (command_.done() && existing(group).keyword == "group") erase_with_constraints(group);
        while (!command_.done()) leave_parent(command_.next());
        return true;
    }

    bool clone(std::string const& kind) {
        std::string const first = command_.next();
        if (kind == "master" && at_name())
            add_clone(kind, command_.next(), first);
        else
            add_clone(kind, first, "");
        return true;
    }

    bool at_name() const { return !command_.done() && !command_.at_pair() && !is_one_of(command_.peek(), "meta op"); }

    void add_clone(std::string const& kind, std::string const& member, std::string id) {
        if (id.empty()) id = at_name() ? command_.next() : member + (kind == "master" ? "-master" : "-clone");
        leave_parent(member);
        Statement& made = root_.add(place_, kind == "master" ? kind : "clone", {id});
        made.add(place_, "member", {member});
        if (kind == "promotable") set_meta(made, "promotable=true");
        while (command_.accept("meta") || command_.at_pair()) command_.read_pairs(only_child(made, "meta_attributes", place_));
    }

    void set_meta(Statement& resource, std::string const& pair) {
        PcsCommand(place_, std::span(&pair, 1)).read_pairs(only_child(resource, "meta_attributes", place_));
    }

    void change_state(std::string const& verb, std::string const& id) {
        if (is_one_of(verb, "delete remove")) return remove(id);
        Statement& resource = existing(id);
        if (verb == "unclone") return is_one_of(resource.keyword, "clone master") ? erase_with_constraints(id) : leave_parent(id);
        if (verb == "disable") return set_meta(resource, "target-role=Stopped");
        if (verb == "unmanage") return set_meta(resource, "is-managed=false");
        std::string const pair = verb == "enable" ? "target-role=" : "is-managed=";
        set_meta(resource, pair);
        // pcs treats a clone and its member as one resource.
        if (Statement* const parent = find(parent_of(id)); parent != nullptr && parent->keyword != "group") set_meta(*parent, pair);
        if (Statement* const member = find(child_word(resource, "member")); member != nullptr && resource.keyword != "group")
            set_meta(*member, pair);
    }

    bool move(std::string const& verb) {
        std::string const id = command_.done() ? "" : command_.next();
        std::string const node = at_name() ? command_.next() : "";
        std::erase_if(root_.children, [&](Statement const& each) {
            if (!each.word().starts_with("cli-") || child_word(each, "rsc") != id) return false;
            if (verb.starts_with("move") && each.word().starts_with("cli-prefer-")) return true;
            return node.empty() || child_word(each, "node") == node;
        });
        if (verb == "clear") return true;
        if (node.empty()) return false;
        Statement& location =
            root_.add(place_, "rsc_location", {verb == "ban" ? "cli-ban-" + id + "-on-" + node : "cli-prefer-" + id});
        location.add(place_, "rsc", {id});
        location.add(place_, "node", {node});
        location.add(place_, "score", {verb == "ban" ? "-INFINITY" : "INFINITY"});
        if (command_.options.contains("--master") || command_.options.contains("--promoted"))
            location.add(place_, "role", {"Promoted"});
        if (verb == "move") location.add(place_, "move");
        return true;
    }

    PcsCommand& command_;
    Place place_;
    Statement& root_;
    Draft& draft_;
    Statement discarded_;
};

}  // namespace

bool apply_pcs_resource(PcsCommand& command, bool is_fence, Statement& root, Draft& draft) {
    return PcsResources(command, root, draft).apply(is_fence);
}

}  // namespace clusterd::importing
