// The directories above the files that follow a group. One that keeps somebody out must do so on both nodes.
#include "clusterd/features/data/job/access/access_job.hpp"
#include "clusterd/features/data/machine/files/disk/metadata.hpp"
#include "clusterd/features/data/machine/files/disk/tree.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/file_sets.hpp"
#include "config/text/words.hpp"
#include "resources/data/seal.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <algorithm>
#include <memory>

namespace clusterd::access_job {
namespace {

using procedures::AccessStep;
using procedures::ParentRights;

constexpr char access_acl[] = "system.posix_acl_access", default_acl[] = "system.posix_acl_default";

bool keeps_somebody_out(ParentRights const& rights) {
    return (rights.mode & 011U) != 011U || !rights.acl.empty();
}

bool admits_more(ParentRights const& own, ParentRights const& model) {
    bool const group_matters = ((own.mode >> 3U) & 7U) != (own.mode & 7U) || !own.acl.empty();
    return keeps_somebody_out(model) &&
           ((own.mode & ~model.mode & 077U) != 0 || own.acl != model.acl || (own.user != model.user && own.user != "root") ||
            (own.group != model.group && group_matters));
}

bool only_narrows(ParentRights const& own, ParentRights const& model) {
    return !keeps_somebody_out(own) ||
           (own.user == model.user && own.group == model.group && own.acl == model.acl && (model.mode & ~own.mode) == 0);
}

std::string rights_in_words(ParentRights const& rights) {
    return fmt::format("{}:{} {:04o}{}", rights.user, rights.group, rights.mode, rights.acl.empty() ? "" : " with an ACL");
}

files::Entry with_rights(files::Entry entry, ParentRights const& rights) {
    entry.user = rights.user;
    entry.group = rights.group;
    entry.mode = rights.mode;
    for (auto const& [name, value] :
         {std::pair<std::string, std::string>(access_acl, rights.acl), {default_acl, rights.default_acl}}) {
        entry.attributes.erase(name);
        if (!value.empty()) entry.attributes[name] = value;
    }
    return entry;
}

class Parents {
public:
    Parents(procedures::AccessOrder const& order, procedures::AccessReport& report)
        : order_(order), report_(report), leaves_(order.known_paths.begin(), order.known_paths.end()) {}

    void run() {
        for (procedures::AccessPath const& each : order_.paths) add_parents_of(each);
        for (auto const& [path, use] : uses_) {
            if (order_.peers)
                for (ParentRights const& model : order_.peers->parents)
                    if (model.path == path) compare(model, use);
            if (auto const own = rights_of(path)) report_.facts.parents.push_back(*own);
        }
    }

private:
    struct Use {
        bool follows = true;     // This node owns nothing below it.
        bool is_needed = false;  // A <files> creates its own parents.
    };

    void add_parents_of(procedures::AccessPath const& each) try {
        files::Tree const tree(each.path);
        leaves_.insert(tree.real_path());
        for (std::string const& parent : tree.parents())
            uses_[parent] = {uses_[parent].follows && each.follows, uses_[parent].is_needed || each.is_data};
    } catch (files::Failure const&) {
        return;  // The element itself reports a link that cannot be trusted.
    }

    std::optional<ParentRights> rights_of(std::string const& path) {
        UniqueFd const directory = files::open_real_directory(path);
        if (!directory) return std::nullopt;
        files::Entry entry = metadata_.read(directory.get(), path);
        return ParentRights{path, entry.user, entry.group, entry.mode, entry.attributes[access_acl], entry.attributes[default_acl]};
    }

    // Other rights could shut out a program of this node, or expose its files.
    bool holds_other_files(std::string const& path) const {
        auto const is_set_aside_by_seal = [&path](std::string const& leaf) { return path == folder_beside_seal(leaf); };
        if (leaves_.contains(path) || std::ranges::any_of(leaves_, is_set_aside_by_seal)) return false;
        UniqueFd const directory = files::open_real_directory(path);
        if (!directory || std::ranges::none_of(leaves_, [&path](std::string const& leaf) { return lies_within(leaf, path); }))
            return true;
        return std::ranges::any_of(files::names_in_directory(directory.get(), path), [&](std::string const& name) {
            return name != "lost+found" && holds_other_files(files::joined(path, name));
        });
    }

    // Empty if this node has all the accounts.
    std::string missing_account(ParentRights const& rights) try {
        metadata_.check_accounts(with_rights({}, rights), rights.path);
        return {};
    } catch (files::Failure const& failure) {
        return failure.what();
    }

    // Root takes the place of an unknown account. Without its ACL, a directory admits only its owner.
    ParentRights with_known_accounts(ParentRights rights) {
        if (!missing_account({.user = rights.user, .group = "root"}).empty()) rights.user = "root";
        if (!missing_account({.user = "root", .group = rights.group}).empty()) rights.group = "root";
        if (missing_account(rights).empty()) return rights;
        return {rights.path, rights.user, rights.group, rights.acl.empty() ? rights.mode : rights.mode & 0700U};
    }

    void set_rights(UniqueFd const& directory, ParentRights const& rights) {
        metadata_.write(directory.get(), with_rights(metadata_.read(directory.get(), rights.path), rights), rights.path);
        ::fsync(files::open_in(directory.get(), ".", O_RDONLY).get());
    }

    // The directory gets its name only when it has its rights.
    void create(ParentRights const& model) {
        UniqueFd const above = files::open_real_directory(files::parent_of(model.path));
        if (!above) return;
        std::string const draft = fmt::format("{}{}", files::temporary_prefix, ::getpid());
        if (::mkdirat(above.get(), draft.c_str(), 0700) != 0) files::fail_to("create", model.path);
        std::shared_ptr<void> const tidy(nullptr, [&](void*) { ::unlinkat(above.get(), draft.c_str(), AT_REMOVEDIR); });
        set_rights(files::open_in(above.get(), draft, O_PATH | O_DIRECTORY), with_known_accounts(model));
        if (::renameat(above.get(), draft.c_str(), above.get(), files::name_of(model.path).c_str()) != 0 && errno != ENOTEMPTY &&
            errno != EEXIST)
            files::fail_to("create", model.path);
        procedures::value_or_stop(os::sync_directory_of(model.path));
    }

    void compare(ParentRights const& model, Use const& use) {
        if (use.is_needed && order_.step != AccessStep::preview && !rights_of(model.path)) create(model);
        auto const own = rights_of(model.path);
        if (own ? !admits_more(*own, model) : !keeps_somebody_out(model)) return;
        if (std::string const missing = missing_account(model); !missing.empty())
            return report_.problems.push_back(
                {fmt::format("{} on {} cannot get the rights that it has on {}.", model.path, order_.node, order_.peer),
                 fmt::format("On {}, {}.", order_.node, missing)});
        if (!own) return;
        if (!use.follows || (order_.step == AccessStep::watch && !only_narrows(*own, model)) || holds_other_files(model.path))
            return report_difference(*own, model);
        report_.changes.push_back(fmt::format("{} on {} gets the rights that it has on {}: {}", model.path, order_.node,
                                              order_.peer, rights_in_words(model)));
        if (order_.step != AccessStep::preview) set_rights(files::open_real_directory(model.path), model);
    }

    void report_difference(ParentRights const& own, ParentRights const& model) {
        std::string const path = join_words({model.path});
        report_.problems.push_back(
            {fmt::format("{} may admit more users on {} ({}) than on {} ({}).", model.path, order_.node, rights_in_words(own),
                         order_.peer, rights_in_words(model)),
             own.acl != model.acl
                 ? fmt::format(
                       "Make them equal: give the output of 'getfacl -p {}' on one node to 'setfacl --restore=-' on the other.",
                       path)
                 : fmt::format("Make them equal, for example with 'chown {0}:{1} {2}; chmod {3:o} {2}' on {4}.", model.user,
                               model.group, path, model.mode, order_.node)});
    }

    procedures::AccessOrder const& order_;
    procedures::AccessReport& report_;
    std::set<std::string> leaves_;
    std::map<std::string, Use> uses_;  // By the parent's path.
    files::Metadata metadata_;
};

}  // namespace

void examine_parents(procedures::AccessOrder const& order, procedures::AccessReport& report) {
    Parents(order, report).run();
}

}  // namespace clusterd::access_job
