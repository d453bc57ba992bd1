// The <files> element, and the paths that `clusterctl check` objects to.
#include "config/parse.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::string errors_of_files(std::string const& attributes) {
    std::string const xml =
        "<cluster name='c'><node name='a'><link address='10.0.0.1'/></node><node name='b'><link address='10.0.0.2'/></node>"
        "<group name='g'><service name='s' unit='nginx.service'/><dummy name='d'/><files name='site' path='/srv/site'/>"
        "<postgres name='pg' data='/srv/pg' password-file='/etc/clusterd/pg'/><files name='f' " +
        attributes + "/></group></cluster>";
    std::string errors;
    for (Problem const& problem : parse_config(xml, "cluster.xml").problems)
        if (!problem.warning) errors += problem.message;
    return errors;
}

TEST(FilesElement, AcceptsAServicesOwnFiles) {
    for (char const* attributes : {"path='/etc/nginx/' validate='/usr/sbin/nginx -t' reload='s' exclude='local/*'",
                                   "path='/etc/ssh' exclude='ssh_host_*'", "path='/etc/networks'", "path='/srv/pg/pg_hba.conf'"})
        EXPECT_EQ(errors_of_files(attributes), "") << attributes;
}

TEST(FilesElement, RefusesWhatMustNotBeCopied) {
    std::map<std::string, std::string> const cases{
        {"path='/'", "identity"},
        {"path='/etc//nginx/../machine-id'", "identity"},
        {"path='/etc/ssh'", "host key"},
        {"path='/etc/network/interfaces'", "network"},
        {"path='/var/lib/mysql/shop'", "database"},
        {"path='/srv/pg'", "the data of pg"},
        {"path='/srv/site/index.html'", "overlaps"},
        {"path='/etc/nginx/*.conf'", "patterns are not expanded"},
        {"path='/etc/nginx' exclude='/etc/nginx/local'", "relative"},
        {"path='/etc/nginx' reload='d'", "cannot be reloaded"},
        {"path='/etc/nginx' reload='x'", "no resource"},
    };
    for (auto const& [attributes, error] : cases)
        EXPECT_THAT(errors_of_files(attributes), ::testing::HasSubstr(error)) << attributes;
}

}  // namespace
}  // namespace clusterd
