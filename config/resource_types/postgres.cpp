// The descriptor of the resource type <postgres>.
#include "config/common_attributes.hpp"
#include "config/resource_types/replication.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

bool is_debian_cluster_name(std::string const& text) {
    std::size_t const slash = text.find_first_not_of("0123456789");
    if (slash == 0 || slash == std::string::npos || text[slash] != '/') return false;
    std::string const name = text.substr(slash + 1);
    constexpr char const* allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.";
    return !name.empty() && name.front() != '.' && name.find_first_not_of(allowed) == std::string::npos;
}

void validate_postgres_resource(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    if (given.given("data") == given.given("cluster"))
        element.error(R"(set either the attribute 'data' (a data directory) or the attribute 'cluster' (such as "15/main"))");
    std::string const cluster = given.text("cluster");
    if (given.given("cluster") && !is_debian_cluster_name(cluster))
        element.attribute_error("cluster",
                                quoted(cluster) + R"( is not VERSION/NAME, such as "15/main"; 'pg_lsclusters' lists the clusters)");
    for (std::string const attribute : {"data", "cluster"}) {
        std::string const value = given.text(attribute);
        if (given.given(attribute)) element.require_unique(attribute, "postgres " + value, "the database " + quoted(value));
    }
    element.require_unique("port", "postgres-port " + given.text("port"), "the port " + given.text("port"));
}

}  // namespace

TypeInfo postgres_type() {
    Attribute password_file = password_file_attribute();
    password_file.description =
        "a file whose first line is the password that clusterd gives to the replication role; the file must be the same on both "
        "nodes and be owned by root with mode 0600";
    password_file.required = true;
    std::vector<Attribute> attributes{
        {.name = "cluster",
         .kind = AttributeKind::text,
         .description = "a cluster of Debian or Ubuntu as VERSION/NAME, such as 15/main; its configuration is in /etc/postgresql"},
        {.name = "data",
         .kind = AttributeKind::path,
         .description = "a data directory that also contains postgresql.conf, or an empty directory; use it instead of the "
                        "attribute 'cluster'"},
        password_file,
        server_port_attribute("5432"),
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the user account that owns the data and runs the server; the database superuser must have the same name",
         .default_value = "postgres"},
        {.name = "programs",
         .kind = AttributeKind::path,
         .description = "the directory of postgres, pg_rewind and the other programs; by default, the packaged directory for the "
                        "data's version"},
        {.name = "slot-limit",
         .kind = AttributeKind::integer,
         .description = "how many MiB of WAL the primary keeps for an absent replica; a replica that needs more gets a new base "
                        "backup",
         .default_value = "4096",
         .min = "1",
         .max = "16777216"},
    };
    return {
        .name = "postgres",
        .description =
            "a PostgreSQL server on both nodes: the primary on the group's owner, and a streaming replica on the other node",
        .needs_root = true,
        .attributes = with_replication_attributes(std::move(attributes), "no"),
        .example = R"(<postgres name="pg" cluster="15/main" password-file="/etc/clusterd/secrets/pg"/>)",
        .traits = {.replicated = true, .may_freeze = true},
        .validate = validate_postgres_resource,
    };
}

}  // namespace clusterd
