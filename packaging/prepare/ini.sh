#!/bin/sh
# Functions for the prepare-* programs that read and edit files with [sections] and lines NAME = VALUE.
# As in smb.conf, neither case nor spaces matter in a name.

# shellcheck disable=SC2016
ini_rules='
  function plain(text) { gsub(/[ \t\r]/, "", text); return tolower(text) }
  function is_heading() { return $0 ~ /^[ \t]*\[.*\]/ }
  function heading(  text) { text = $0; sub(/^[ \t]*\[/, "", text); sub(/\].*/, "", text); return text }
  function is_wanted() { return inside && index($0, "=") && plain(substr($0, 1, index($0, "=") - 1)) == plain(ENVIRON["name"]) }
  is_heading() { inside = plain(heading()) == plain(ENVIRON["section"]) }'

# ini_sections FILE prints one name in each line.
ini_sections() {
  awk "$ini_rules"' is_heading() && !seen[plain(heading())]++ { print heading() }' <"$1"
}

# ini_get FILE SECTION NAME prints the last value, and fails if there is none.
ini_get() {
  section=$2 name=$3 awk "$ini_rules"'
    is_wanted() { found = 1; value = substr($0, index($0, "=") + 1) }
    END { if (!found) exit 1; gsub(/^[ \t]+|[ \t\r]+$/, "", value); print value }' <"$1"
}

# ini_set FILE SECTION NAME VALUE replaces the value, or adds it below the section's heading. It creates what is missing.
ini_set() (
  file=$(realpath -m -- "$1")
  [ -e "$file" ] || : >"$file"
  if ini_get "$file" "$2" "$3" >/dev/null; then exists=1; else exists=0; fi
  cp -p -- "$file" "$file.clusterd~"
  section=$2 name=$3 value=$4 awk -v done=$exists "$ini_rules"'
    function setting(indent) { print indent ENVIRON["name"] " = " ENVIRON["value"]; done = 1 }
    is_wanted() { match($0, /^[ \t]*/); setting(substr($0, 1, RLENGTH)); next }
    { print }
    inside && !done { setting("   ") }
    END { if (!done) { print "[" ENVIRON["section"] "]"; setting("   ") } }' <"$file" >"$file.clusterd~" &&
    sync -- "$file.clusterd~" && mv -- "$file.clusterd~" "$file"
)
