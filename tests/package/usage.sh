#!/usr/bin/env bash
# What people do with an installed package, in its system: package_test.sh runs it there.
#
#   usage.sh first|later
#
# The service is started as its unit says, by hand: nothing else runs in this system.
set -euo pipefail

readonly unit=/lib/systemd/system/overwatch.service
readonly configuration=/etc/overwatch/overwatch.conf
readonly limit=60 # seconds

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  tail -n 15 /var/log/node.log >&2 || true
  exit 1
}

# A person whose only right is the membership of the service's group.
person() {
  setpriv --reuid nobody --regid nogroup --clear-groups env HOME=/nonexistent overwatch "$@"
}

start() {
  local command
  command=$(sed -n 's/^ExecStart=//p' "$unit")
  install -d -o overwatch -g overwatch -m 700 /var/lib/overwatch # StateDirectory
  # shellcheck disable=SC2086 # a line of words
  setpriv --reuid overwatch --regid overwatch --init-groups $command >>/var/log/node.log 2>&1 &
  node=$!
  until person status --ready >/dev/null 2>&1; do
    kill -0 "$node" 2>/dev/null || fail "the node has ended"
    ((SECONDS < limit)) || fail "the node does not answer"
    sleep 0.1
  done
}

stop() {
  kill -TERM "$node"
  wait "$node" || fail "the node ended with $?"
}

# says TEXT COMMAND...: what the command prints has the text.
says() {
  local text=$1 output
  shift
  output=$("$@") || fail "$* ended with $?: $output"
  [[ $output == *"$text"* ]] || fail "$* says nothing of '$text': $output"
}

first() {
  local refusal
  start
  ! refusal=$(person list-tasks 2>&1) || fail "an account outside the group needs no key"
  [[ $refusal == *"usermod -aG overwatch nobody"* ]] || fail "the refusal does not name the group: $refusal"
  usermod -aG overwatch nobody
  says completed person create-task "after the installation" --type system_health --wait
  person gates set deploy --kind manual --closed --reason "kept over upgrades" >/dev/null
  person schedules set nightly --cron "0 3 * * *" --type noop >/dev/null
  says "is valid" person config check "$configuration"
  says "hello from overwatch" person create-task "say hello" --payload '{"command": "hello"}' --follow
  stop
}

# By now the node has another port, and everybody finds it.
later() {
  says 8899 cat "$configuration"
  start
  says "after the installation" person list-tasks
  says "kept over upgrades" person gates show deploy
  says nightly person schedules
  stop
}

"$1"
