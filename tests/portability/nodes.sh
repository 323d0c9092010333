#!/usr/bin/env bash
# Checks that run nodes. run.sh starts them in a network namespace of their own, because the ports are fixed.
#
#   nodes.sh store DIR WRITER READER    READER opens a store that WRITER left after kill -9, and then WRITER reopens it
#   nodes.sh cluster DIR FIRST SECOND   both programs form one cluster with TLS, which survives the loss of its first node
#   nodes.sh tarball DIR PROGRAM ROOT   PROGRAM, which runs in the system ROOT, needs only glibc, CAs and time zones from it
#
# DIR is an empty directory that all programs can write to.
set -euo pipefail

here=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")" && pwd)
readonly here directory=$2
readonly limit=120 # seconds; emulated nodes are slow
readonly first_url=http://127.0.0.1:8761
declare -A pids=()

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  tail -n 10 "$directory"/*.log >&2
  exit 1
}

# prints TEXT COMMAND...: the command succeeds and its output contains the text.
prints() {
  local output
  output=$("${@:2}" 2>&1) || fail "${*:2} exited with $?: $output"
  [[ $output == *"$1"* ]] || fail "${*:2} did not print '$1': $output"
}

# occurs COUNT TEXT COMMAND...: true if the command prints the text that often.
occurs() {
  (($("${@:3}" | grep -oF -- "$2" | wc -l) == $1))
}

await() {
  local deadline=$((SECONDS + limit))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < deadline)) || fail "still false after $limit s: $*"
    sleep 0.5
  done
}

# start NAME PROGRAM: starts a node with DIR/NAME.conf.
start() {
  "$2" start --config-file "$directory/$1.conf" --data-dir "$directory/$1" >>"$directory/$1.log" 2>&1 &
  pids[$1]=$!
}

stop() {
  kill -TERM "${pids[$1]}"
  wait "${pids[$1]}" || fail "node $1 exited with $?"
  unset "pids[$1]"
}

crash() {
  kill -KILL "${pids[$1]}"
  wait "${pids[$1]}" 2>/dev/null || true
  unset "pids[$1]"
}

# configure_single [HTTP_OPTIONS]
configure_single() {
  cat >"$directory/a.conf" <<CONF
node { name = "a" }
http {
  port = 8761
  ${1:-}
}
commands {
  hello { argv = ["/bin/echo", "hello from a command"] }
  libraries { argv = ["/bin/sh", "-c", "env; cat /proc/self/maps"] }
}
CONF
}

start_single() {
  start a "$1"
  await "$1" --url "$first_url" status --ready
}

# write_records PROGRAM LABEL: some records end in SST files, the others only in the write-ahead log.
write_records() {
  local cli=("$1" --url "$first_url")
  prints "hello from a command" "${cli[@]}" create-task "compacted $2" --payload '{"command": "hello"}' --follow
  prints "$2" "${cli[@]}" schedules set "$2" --cron "0 12 1 7 *" --time-zone Asia/Calcutta --type noop
  "${cli[@]}" maintenance run --action compact >/dev/null || fail "the compaction failed"
  prints completed "${cli[@]}" create-task "logged $2" --type noop --wait
  prints "$2" "${cli[@]}" keys put "$2" "välue of $2"
}

read_records() {
  local cli=("$1" --url "$first_url")
  prints "compacted $2" "${cli[@]}" list-tasks --status completed --json
  prints "logged $2" "${cli[@]}" list-tasks --status completed --json
  prints "-07-01T06:30:00" "${cli[@]}" schedules next "$2" --count 1 --json
  prints "välue of $2" "${cli[@]}" keys get "$2"
}

check_store() {
  configure_single
  start_single "$1"
  write_records "$1" first
  crash a
  start_single "$2"
  read_records "$2" first
  write_records "$2" second
  crash a
  start_single "$1"
  read_records "$1" first
  read_records "$1" second
  stop a
}

check_cluster() {
  local a=("$1" --url "$first_url") b=("$2" --url http://127.0.0.1:8762) node
  "$2" cluster init-ca "$directory/ca" >/dev/null
  for node in a b c; do
    "$1" cluster issue "$directory/ca" "$node" --host 127.0.0.1 >/dev/null
    sed "/^cluster {/a certificate = \"$directory/ca/$node.crt\", key = \"$directory/ca/$node.key\", ca = \"$directory/ca/ca.crt\"" \
      "$here/../../config/cluster/$node.conf" >"$directory/$node.conf"
  done
  start a "$1"
  start b "$2"
  start c "$1"
  await occurs 24 '"role":"voter"' "${a[@]}" cluster status --json
  await "${b[@]}" status --ready
  prints completed "${a[@]}" create-task "from a to b" --type system_health --node b --wait
  prints completed "${b[@]}" create-task "from b to a" --type system_health --node a --wait
  prints before "${a[@]}" keys put before "written through a"

  # Without a, every write needs both kinds of node.
  crash a
  await occurs 0 '"leader":"a"' "${b[@]}" cluster status --json
  await occurs 0 '"leader":null' "${b[@]}" cluster status --json
  "${b[@]}" cluster transfer b --partition 0 >/dev/null || fail "partition 0 cannot be transferred to b"
  await occurs 1 '"partition":0,"leader":"b"' "${b[@]}" cluster status --json
  prints "written through a" "${b[@]}" keys get before
  prints after "${b[@]}" keys put after "written through b"
  prints completed "${b[@]}" create-task "without a" --type noop --node c --wait

  start a "$1"
  await "${a[@]}" status --ready
  prints "written through b" "${a[@]}" keys get after
  for node in a b c; do
    stop "$node"
  done
}

# The system's CA file is where Debian, Fedora and openSUSE each have it.
check_certificates() {
  local https=("$1" --url https://127.0.0.1:8761 status --ready) file
  rm -rf -- "$2/etc/ssl" "$2/etc/pki"
  ! "${https[@]}" >/dev/null 2>&1 || fail "a certificate of an unknown CA was accepted"
  for file in etc/ssl/certs/ca-certificates.crt etc/pki/tls/certs/ca-bundle.crt etc/ssl/ca-bundle.pem; do
    install -D -m 644 -- "$directory/ca/ca.crt" "$2/$file"
    "${https[@]}" >/dev/null || fail "the CA in /$file was not trusted"
    rm -- "$2/$file"
  done
}

check_tarball() {
  local cli=("$1" --url "$first_url") foreign output
  prints "build type: " "$1" version
  "$1" cluster init-ca "$directory/ca" >/dev/null
  "$1" cluster issue "$directory/ca" a --host 127.0.0.1 >/dev/null
  configure_single "certificate = \"$directory/ca/a.crt\", key = \"$directory/ca/a.key\""
  start_single "$1"

  grep -q '/lib/overwatch/libcaf_core' "/proc/${pids[a]}/maps" || fail "the node does not use the bundled CAF"
  foreign=$(grep '\.so' "/proc/${pids[a]}/maps" |
    grep -vE '/lib/overwatch/|/(ld-linux[^/]*|libc|libm|libdl|librt|libpthread|libresolv)\.so') &&
    fail "the node uses libraries of the system: $foreign"

  output=$("${cli[@]}" create-task libraries --payload '{"command": "libraries"}' --follow) || fail "the command failed: $output"
  [[ $output == *libc.so* && $output == *OVERWATCH_TASK_ID=* ]] || fail "the command's output is incomplete: $output"
  [[ $output != *LD_* && $output != */lib/overwatch* ]] || fail "a command inherited the library path: $output"

  prints summer "${cli[@]}" schedules set summer --cron "0 12 1 7 *" --time-zone Europe/Berlin --type noop
  prints "-07-01T10:00:00" "${cli[@]}" schedules next summer --count 1 --json
  check_certificates "$@"
  stop a
}

trap '((${#pids[@]} == 0)) || kill -KILL "${pids[@]}"' EXIT
ip link set lo up
"check_$1" "${@:3}"
