#!/bin/sh
# What prepare-nfs-kernel and prepare-nfs-ganesha have in common.
# shellcheck disable=SC2034 # Those programs use the variables.

root=${CLUSTERD_PREPARE_ROOT:-} # Tests bring their own files.
hooks=/usr/libexec/clusterd/nfs-hooks
monitored_clients=/var/lib/nfs/sm
# An idle client notices a move only when it renews its lease. Linux does that after two thirds of it, but at most every 5 s.
lease_seconds=10 grace_seconds=20
lease_text="Shorten the lease to $lease_seconds s and the grace period to $grace_seconds s, so that clients wait only seconds after a move"
locks_text="Give the NFS server one name on both nodes, and let clients reclaim their locks"

# Clients take two servers with one name for the same server, so it must differ between clusters.
server_name() { printf 'clusterd-%.40s\n' "${address:-${CLUSTERD_GROUP:-}}" | tr -c 'A-Za-z0-9.\n' -; }

drop_in_of() { echo "/etc/systemd/system/$1.service.d/zz-clusterd-nfs.conf"; }

# Status gives no address, so that of the unit's drop-in counts then.
address_for() {
  echo "${CLUSTERD_ADDRESS:-$(sed -n 's/^ExecStartPost=.*" //p' "$root$(drop_in_of "$1")" 2>/dev/null)}"
}

# write_file PATH replaces the file with the standard input.
write_file() (
  file=$(realpath -m -- "$1")
  mkdir -p -- "${file%/*}"
  [ ! -e "$file" ] || cp -p -- "$file" "$file.clusterd~"
  cat >"$file.clusterd~" && sync -- "$file.clusterd~" && mv -- "$file.clusterd~" "$file"
)

reload_units() { [ -n "$root" ] || systemctl daemon-reload; }

has_nfs3_locks() { [ -n "$(ls -A "$root$monitored_clients" 2>/dev/null)" ]; }

# plan_directories reads the exported directories, and prints them as data.
plan_directories() {
  while IFS= read -r path; do
    [ ! -d "$root$path" ] || printf 'data %s\n' "$path"
  done
}

note_new_handles() {
  mountpoint -q "$root$monitored_clients" ||
    echo "note A directory that is copied to new storage gets new file handles, so its clients must mount it again, at the group's address."
}

note_kerberos() {
  echo "note /etc/krb5.keytab is not copied. Put the key of the group's name (nfs/NAME) into it on both nodes."
}

# run_command plan | apply NAME... calls the program's function `plan`, or `apply` for each name.
run_command() {
  case ${1:-} in
    plan) plan ;;
    apply)
      shift
      for setting; do apply "$setting"; done
      ;;
    *) echo "Usage: ${0##*/} plan | apply NAME..." >&2 && exit 2 ;;
  esac
}

unknown_setting() { echo "There is no setting $1." >&2 && exit 2; }
