// The suite shared-disks has real quotas, which need a kernel that supports them.
#include "resources/storage/quota.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::string ext4_superblock(bool has_user_quota, bool needs_recovery) {
    std::string bytes(2048, '\0');
    bytes.replace(1024 + 0x38, 2, "\x53\xef");
    bytes[1024 + 0x60] = needs_recovery ? '\4' : '\0';
    bytes[1024 + 0x65] = has_user_quota ? '\1' : '\0';
    bytes[1024 + 0x240] = has_user_quota ? '\3' : '\0';
    return bytes;
}

TEST(QuotaPlan, LeavesAFilesystemWithoutQuotasAlone) {
    for (char const* const type : {"ext4", "xfs"}) {
        QuotaPlan const plan = plan_quotas({type, "noatime", "", ext4_superblock(false, true)});
        EXPECT_EQ(plan.options, "noatime");
        EXPECT_FALSE(plan.adds_feature || plan.needs_kernel || !plan.files.empty());
    }
}

TEST(QuotaPlan, EnforcesWhatTheFeatureCounts) {
    EXPECT_EQ(plan_quotas({"ext4", "noatime", "", ext4_superblock(true, false)}).options, "noatime,usrquota");
    EXPECT_EQ(plan_quotas({"ext4", "", "no", ext4_superblock(true, false)}).options, "");
    EXPECT_TRUE(plan_quotas({"ext4", "usrquota", "", ext4_superblock(true, true)}).files.empty());
}

TEST(QuotaPlan, AddsTheFeatureOnlyOnRequestAndNotBesideQuotaFiles) {
    QuotaPlan const plan = plan_quotas({"ext4", "", "yes", ext4_superblock(false, false)});
    EXPECT_TRUE(plan.adds_feature);
    EXPECT_EQ(plan.options, "usrquota,grpquota");
    EXPECT_FALSE(plan_quotas({"ext4", "usrquota", "yes", ext4_superblock(false, false)}).adds_feature);
}

TEST(QuotaPlan, CountsAgainOnlyAfterACrashWithPlainFiles) {
    EXPECT_TRUE(plan_quotas({"ext4", "grpquota", "", ext4_superblock(false, true)}).is_stale);
    EXPECT_FALSE(plan_quotas({"ext4", "grpquota", "", ext4_superblock(false, false)}).is_stale);
    QuotaPlan const journalled = plan_quotas({"ext3", "usrjquota=limits,jqfmt=vfsv1", "", ext4_superblock(false, true)});
    EXPECT_FALSE(journalled.is_stale);
    EXPECT_EQ(journalled.files, std::vector<std::string>{"user"});
    EXPECT_EQ(quota_file_name(journalled.options, "user"), "limits");
}

}  // namespace
}  // namespace clusterd
