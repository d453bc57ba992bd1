// The descriptor of the resource type <mariadb>.
#include "config/resource_types/replication.hpp"
#include "config/types.hpp"
#include "config/validation.hpp"

namespace clusterd {
namespace {

constexpr std::size_t longest_mariadb_socket = 100;  // The kernel allows 107 bytes, and a rebuild appends a suffix.

void validate_mariadb(ElementValidation const& element) {
    ElementAttributes const& given = element.given;
    std::string const socket = given.text("socket");
    if (socket.size() > longest_mariadb_socket)
        element.attribute_error("socket", "the path is longer than 100 bytes; choose a shorter path");
    if (given.text("user") == "root")
        element.attribute_error("user", "MariaDB does not run as root; use the owner of the data directory, usually mysql");
    element.require_unique("data", "data " + given.text("data"), "the data directory " + quoted(given.text("data")));
    element.require_unique("socket", "socket " + socket, "the socket " + quoted(socket));
    element.require_unique("port", "replicated-port " + given.text("port"), "the port " + given.text("port"));
}

}  // namespace

TypeInfo mariadb_type() {
    std::vector<Attribute> attributes{
        {.name = "password-file",
         .kind = AttributeKind::path,
         .description = "a file whose first line is the password for the replication account that clusterd creates; the file must "
                        "be the same on both nodes and be owned by root with mode 0600",
         .required = true,
         .secret_file = true},
        {.name = "data",
         .kind = AttributeKind::path,
         .description = "the data directory on each node; clusterd initializes an empty directory",
         .default_value = "/var/lib/mysql"},
        {.name = "config",
         .kind = AttributeKind::path,
         .description = "the server's only configuration file; by default, the server reads its usual files, such as "
                        "/etc/mysql/my.cnf"},
        {.name = "port",
         .kind = AttributeKind::integer,
         .description = "the TCP port for clients and for replication",
         .default_value = "3306",
         .min = "1",
         .max = "65535"},
        {.name = "listen",
         .kind = AttributeKind::text,
         .description = "the value of the server's option bind-address; the server must listen on the node's link address and on "
                        "the group's address",
         .default_value = "*"},
        {.name = "socket",
         .kind = AttributeKind::path,
         .description = "the server's Unix socket, through which clusterd logs in as root",
         .default_value = "/run/mysqld/mysqld.sock"},
        {.name = "user",
         .kind = AttributeKind::text,
         .description = "the system user who runs the server and owns the data directory",
         .default_value = "mysql"},
        {.name = "binlog-format",
         .kind = AttributeKind::choice,
         .description = "row: the server logs rows instead of statements, whatever its own files say; large tables then need a key",
         .choices = {"row"}},
    };
    return {
        .name = "mariadb",
        .description = "a MariaDB server that runs as the primary on the group's owner and as a replica on the other node",
        .needs_root = true,
        .attributes = with_replication_attributes(std::move(attributes), "no"),
        .example = R"(<mariadb name="db" password-file="/etc/clusterd/secrets/mariadb"/>)",
        .traits = {.replicated = true, .may_freeze = true},
        .validate = validate_mariadb,
    };
}

}  // namespace clusterd
