// See postgres_script.hpp.
#include "config/export/postgres_script.hpp"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

namespace clusterd::exporting {
namespace {

constexpr char const* postgres_script_head = R"sh(#!/bin/sh
# Hands a PostgreSQL server from clusterd to Pacemaker's agent pgsql. Run this script as root, with one of these arguments:
#   prepare  Run once on every node, after you have stopped clusterd and before you load cib.xml.
#   copy     Makes this node a replica of the running primary. Run on a new node, and on a former primary.
set -eu
)sh";

// Files in the server's directories are changed as the server's user, who could otherwise mislead root with a symbolic link.
constexpr char const* postgres_script_body = R"sh(
fail() {
    echo "$0: $*" >&2
    exit 1
}

as_user() {
    runuser -u "$user" -- "$@"
}

require_stopped_server() {
    if as_user "$programs/pg_ctl" status -D "$data" >/dev/null 2>&1; then
        fail "PostgreSQL is running in $data, so nothing was changed. $1"
    fi
}

install_agent() {
    mkdir -p /usr/lib/ocf/resource.d/exported
    cat >/usr/lib/ocf/resource.d/exported/pgsql <<'END'
#!/bin/sh
# Runs the agent pgsql. The agent calls "crm_attribute -p -v -INFINITY", which Pacemaker 2.1.5 misreads, so that no server starts.
# For an older feature set, the agent calls crm_master instead.
OCF_RESKEY_crm_feature_set=3.9.0 exec /usr/lib/ocf/resource.d/heartbeat/pgsql "$@"
END
    chmod 755 /usr/lib/ocf/resource.d/exported /usr/lib/ocf/resource.d/exported/pgsql
}

prepare() {
    require_stopped_server "Stop clusterd first. On a new node, stop the server that the package has started."
    [ -s "$password_file" ] || fail "$password_file is missing. Copy the file from another node."
    parent=$(dirname "$data")
    as_user test -w "$parent" || fail "the user $user cannot create directories in $parent. Allow that, and run this script again."
    if [ -n "$cluster" ]; then
        actual=$(pg_conftool --short "${cluster%/*}" "${cluster#*/}" show data_directory)
        [ "$actual" = "$data" ] || fail "the data is in $actual. Replace $data with that path in this script and in cib.xml."
        echo manual | as_user tee "$configuration/start.conf" >/dev/null
        systemctl daemon-reload
    fi
    as_user mkdir -p -m 700 "$agent_directory"
    sed -n '1 { s/\r.*//; s/[\\:]/\\&/g; s/^/*:*:*:clusterd_replication:/p; }' "$password_file" |
        as_user sh -c 'umask 077; cat >"$1"' sh "$agent_directory/pgpass"
    access="host replication clusterd_replication samenet scram-sha-256"
    if [ -e "$configuration/pg_hba.conf" ] && ! grep -qxF "$access" "$configuration/pg_hba.conf"; then
        as_user sed -i --follow-symlinks "1i $access" "$configuration/pg_hba.conf"
    fi
    # These settings would override the agent's settings, and an unused slot would keep the WAL forever.
    if [ -e "$data/postgresql.auto.conf" ]; then
        as_user sed -i -E '/^(primary_conninfo|primary_slot_name|synchronous_standby_names) *=/d' "$data/postgresql.auto.conf"
        as_user find "$data/pg_replslot" -maxdepth 1 -regextype posix-extended -regex '.*/clusterd_[0-9a-f]{16}' -exec rm -r {} +
    fi
    install_agent
    echo "This node is prepared for Pacemaker."
}

copy() {
    require_stopped_server "If the server is an outdated replica, put this node into standby first: crm_standby --update on"
    [ -e "$agent_directory/pgpass" ] || fail "this node is not prepared. Run this script with the argument 'prepare' first."
    ! mountpoint -q "$data" || fail "$data is a mount point, so it cannot be replaced. Keep the data in a directory below it."
    time=$(date +%Y%m%d-%H%M%S)
    as_user "$programs/pg_basebackup" --pgdata "$data.new-$time" --checkpoint fast --no-password \
        --dbname "host=$address port=$port user=clusterd_replication passfile=$agent_directory/pgpass"
    require_stopped_server "The new copy is in $data.new-$time."
    if [ -e "$data" ]; then
        as_user mv -T "$data" "$data.old-$time"
        echo "The previous data is in $data.old-$time. Remove that directory when you no longer need it."
    fi
    as_user mv -T "$data.new-$time" "$data"
    as_user rm -f "$agent_directory/PGSQL.lock"
    node=$(crm_node --name)
    cibadmin --delete --xml-text "<rsc_location id=\"${id}__empty-$node\"/>"
    crm_resource --cleanup --resource "$id" --node "$node"
    echo "Pacemaker can now start the replica on this node. Watch 'crm_mon -A'."
}

[ "$(id -u)" = 0 ] || fail "run this script as root."
cd /
case "${1-}" in
    prepare | copy) "$1" ;;
    *) fail "give the argument 'prepare' or 'copy'." ;;
esac
)sh";

}  // namespace

bool is_plain_shell_word(std::string const& text) {
    return std::ranges::all_of(text, [](char character) {
        return std::isalnum(static_cast<unsigned char>(character)) != 0 ||
               std::string_view("/._-:+@").find(character) != std::string_view::npos;
    });
}

std::string postgres_script(PostgresSetup const& setup) {
    std::pair<char const*, std::string> const variables[] = {{"id", setup.id},
                                                             {"cluster", setup.cluster},
                                                             {"data", setup.data},
                                                             {"configuration", setup.configuration},
                                                             {"agent_directory", setup.agent_directory()},
                                                             {"programs", setup.programs},
                                                             {"user", setup.user},
                                                             {"address", setup.address},
                                                             {"port", setup.port},
                                                             {"password_file", setup.password_file}};
    std::string script = postgres_script_head;
    for (auto const& [name, value] : variables) script += std::string(name) + "='" + value + "'\n";
    return script + postgres_script_body;
}

}  // namespace clusterd::exporting
