#include "resources/storage/quota.hpp"

#include "resources/common/inspection_tools.hpp"
#include "resources/storage/disk_identity.hpp"

#include <unistd.h>
#include <optional>

namespace clusterd {
namespace {

// An option without a value has an empty one.
std::optional<std::string> mount_option(std::string const& options, std::string const& name) {
    std::string const all = "," + options + ",";
    if (all.find("," + name + ",") != std::string::npos) return "";
    std::size_t const start = all.find("," + name + "=");
    if (start == std::string::npos) return std::nullopt;
    std::size_t const value = start + name.size() + 2;
    return all.substr(value, all.find(',', value) - value);
}

void add_mount_option(std::string& options, std::string const& name) {
    if (!mount_option(options, name)) options += (options.empty() ? "" : ",") + name;
}

std::string journalled_quota_file(std::string const& options, std::string const& kind) {
    return mount_option(options, kind == "user" ? "usrjquota" : "grpjquota").value_or("");
}

void plan_xfs_quotas(QuotaSubject const& subject, QuotaPlan& plan) {
    if (subject.desired == "yes")
        for (char const* const option : {"usrquota", "grpquota"}) add_mount_option(plan.options, option);
    plan.needs_kernel = plan.options.find("quota") != std::string::npos && !mount_option(plan.options, "noquota");
}

void plan_quota_files(QuotaSubject const& subject, QuotaPlan& plan) {
    constexpr std::size_t incompatible_features = 0x60;
    bool const has_crashed = (ext_superblock_field(subject.first_bytes, incompatible_features) & 0x4U) != 0;
    for (std::string const kind : {"user", "group"}) {
        bool const is_journalled = !journalled_quota_file(subject.options, kind).empty();
        bool const is_plain = kind == "user" ? mount_option(subject.options, "usrquota") || mount_option(subject.options, "quota")
                                             : mount_option(subject.options, "grpquota").has_value();
        if (is_journalled || is_plain) plan.files.push_back(kind);
        plan.is_stale = plan.is_stale || (has_crashed && is_plain && !is_journalled);
    }
}

}  // namespace

QuotaPlan plan_quotas(QuotaSubject const& subject) {
    constexpr std::size_t read_only_features = 0x64, user_inode = 0x240, group_inode = 0x244, project_inode = 0x26c;
    QuotaPlan plan{.options = subject.options, .files = {}};
    if (subject.type == "xfs") plan_xfs_quotas(subject, plan);
    if (!subject.type.starts_with("ext")) return plan;
    auto const field = [&subject](std::size_t offset) { return ext_superblock_field(subject.first_bytes, offset); };
    plan.needs_kernel = (field(read_only_features) & 0x100U) != 0;
    if (subject.desired == "no" || mount_option(subject.options, "noquota") || mount_option(subject.options, "ro")) return plan;
    if (!plan.needs_kernel) plan_quota_files(subject, plan);
    plan.adds_feature = subject.desired == "yes" && !plan.needs_kernel && plan.files.empty();
    if (!plan.needs_kernel && !plan.adds_feature) return plan;
    // The feature only counts the usage. These options enforce the limits.
    if (plan.adds_feature || field(user_inode) != 0) add_mount_option(plan.options, "usrquota");
    if (plan.adds_feature || field(group_inode) != 0) add_mount_option(plan.options, "grpquota");
    if (plan.needs_kernel && field(project_inode) != 0) add_mount_option(plan.options, "prjquota");
    return plan;
}

std::string quota_file_name(std::string const& options, std::string const& kind) {
    std::string const journalled = journalled_quota_file(options, kind);
    return journalled.empty() ? "aquota." + kind : journalled;
}

std::string obstacle_to_quotas(std::string const& type) {
    auto const exists = [](char const* path) { return ::access(path, F_OK) == 0; };
    if (type == "xfs")
        return exists("/proc/fs/xfs") && !exists("/proc/fs/xfs/xqm") ? "the running kernel does not support quotas on xfs" : "";
    if (exists("/sys/module/quota_v2") || run_for_inspection({"modprobe", "--dry-run", "quota_v2"}).exit_code == 0) return {};
    return "the running kernel lacks the module quota_v2, which quotas on " + type + " need";
}

}  // namespace clusterd
