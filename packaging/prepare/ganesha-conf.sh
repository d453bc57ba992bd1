#!/bin/sh
# Functions that read and edit nfs-ganesha's configuration, with the files that it includes. Names are in lower case.

# Calls on_block, on_value and on_directive for the text. `path` names the open blocks, such as export/fsal.
# shellcheck disable=SC2016
ganesha_scanner='
  function trimmed(words) { gsub(/^[ \t\r\n"\047]+|[ \t\r\n"\047]+$/, "", words); gsub(/[\t\r\n]/, " ", words); return words }
  function scan(  place, letter, words, name, start, quote, line) {
    for (place = 1; place <= size; ++place) {
      letter = substr(text, place, 1)
      if (quote != "") {
        words = words letter
        if (letter == quote) quote = ""
      } else if (letter == "#" || (letter == "%" && path == "")) {
        for (line = ""; place <= size && substr(text, place, 1) != "\n"; ++place) line = line substr(text, place, 1)
        sub(/#.*/, "", line)
        if (match(line, /^%[a-z]+/)) on_directive(substr(line, 2, RLENGTH - 1), trimmed(substr(line, RLENGTH + 1)))
      } else if (letter == "{") {
        if (path == "") ++serial
        path = path (path == "" ? "" : "/") tolower(trimmed(words))
        on_block(place)
        words = ""
      } else if (letter == "}") {
        sub(/\/?[^\/]*$/, "", path)
        words = name = ""
      } else if (letter == "=" && name == "") {
        name = tolower(trimmed(words)); start = place; words = ""
      } else if (letter == ";") {
        if (name != "") on_value(name, trimmed(words), start, place)
        words = name = ""
      } else {
        words = words letter
        if (letter == "\"" || letter == "\047") quote = letter
      }
    }
  }
  { text = text $0 "\n"; size += length($0) + 1 }
  size > 4194304 { print "The configuration of nfs-ganesha is larger than 4 MiB." >"/dev/stderr"; size = -1; exit 1 }'

ganesha_main_file() {
  given=$(sed -n 's/^OPTIONS=.*-f *\([^ "]*\).*/\1/p' "${root:-}/etc/default/nfs-ganesha" 2>/dev/null | tail -n 1)
  echo "${root:-}${given:-/etc/ganesha/ganesha.conf}"
}

# ganesha_read FILE prints lines with these fields, separated by tabs: file, number of the outer block, blocks, name, value.
# A block has a line without a name, and a directive has "%" as its block.
ganesha_read() (
  [ -f "$1" ] || exit 0
  includers="${2:-}:$(realpath -- "$1")"
  case ${2:-}: in *":${includers##*:}:"*) exit 0 ;; esac
  lines=$(file=$1 awk "$ganesha_scanner"'
    function row(blocks, name, value) { printf "%s\t%d\t%s\t%s\t%s\n", ENVIRON["file"], serial, blocks, name, value }
    function on_block(place) { row(path, "", "") }
    function on_value(name, value, start, end) { row(path, name, value) }
    function on_directive(name, value) { row("%", name, value) }
    END { if (size < 0) exit 1; scan() }' <"$1")
  printf '%s\n' "$lines"
  printf '%s\n' "$lines" | awk -F '\t' '$3 == "%" && $4 != "url" { print $5 }' | while IFS= read -r name; do
    case $name in /*) name=${root:-}$name ;; *) name=${1%/*}/$name ;; esac
    [ ! -d "$name" ] || name="$name/*"
    for each in $name; do ganesha_read "$each" "$includers"; done
  done
)

# These read the lines of ganesha_read from $ganesha.
ganesha_rows() { printf '%s\n' "${ganesha:-}" | awk -F '\t' "$@"; }

# ganesha_get BLOCK NAME prints the last value.
# shellcheck disable=SC2016
ganesha_get() { ganesha_rows -v block="$1" -v name="$2" '$3 == block && $4 == name { value = $5 } END { print value }'; }

# ganesha_says BLOCK NAME DEFAULT succeeds if the switch is on.
ganesha_says() {
  value=$(ganesha_get "$1" "$2")
  case ${value:-$3} in [Yy][Ee][Ss] | [Tt][Rr][Uu][Ee] | [Oo][Nn]) ;; *) return 1 ;; esac
}

# The directories that are exported from a local filesystem.
# shellcheck disable=SC2016
ganesha_directories() {
  ganesha_rows '
    $3 == "export" && $4 == "path" { path[$1, $2] = $5 }
    $3 == "export/fsal" && $4 == "name" && tolower($5) ~ /^(vfs|xfs)$/ { is_local[$1, $2] = 1 }
    END { for (each in is_local) if (each in path) print path[each] }' | sort -u
}

# ganesha_with FILE BLOCK NAME VALUE prints the file with that setting in each such block. It adds what is missing.
ganesha_with() {
  value=$4 awk -v block="$2" -v wanted="$3" "$ganesha_scanner"'
    function on_block(place) { if (path == tolower(block)) { brace[serial] = place; blocks++ } }
    function on_value(name, value, start, end) { if (path == tolower(block) && name == tolower(wanted)) { from[serial] = start; to[serial] = end } }
    function on_directive(name, value) { }
    END {
      if (size < 0) exit 1
      scan()
      setting = "\n\t" wanted " = " ENVIRON["value"] ";"
      for (each = serial; each > 0; --each)
        if (each in from) text = substr(text, 1, from[each]) " " ENVIRON["value"] substr(text, to[each])
        else if (each in brace) text = substr(text, 1, brace[each]) setting substr(text, brace[each] + 1)
      printf "%s%s", text, blocks ? "" : "\n" block " {" setting "\n}\n"
    }' <"$1"
}
