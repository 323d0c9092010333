#!/usr/bin/env bash
# The part of the tour that shows the closed loop: a service dies, a monitor notices it, a named command has it started
# again, the monitor checks it, and the alert tells the story.
# Read by quickstart.sh, whose functions and variables it uses; does nothing by itself.
# shellcheck disable=SC2154 # of quickstart.sh: data_dir, api, unexpected, summary
set -euo pipefail

# Seconds until the shop is well again.
readonly repair_limit=30

# The node started the shop, and leaves it running.
stop_shop() {
  [[ -s $data_dir/node.shop.pid ]] || return 0
  kill "$(<"$data_dir/node.shop.pid")" 2>/dev/null || true
  rm -f -- "$data_dir/node.shop.pid"
}

# Waits until a request below the API has an answer with this text in it.
#   await_answer PATH TEXT
await_answer() {
  local deadline=$((SECONDS + repair_limit)) answer
  until answer=$(curl --silent --max-time 5 "$api/$1") && [[ $answer == *"$2"* ]]; do
    ((SECONDS < deadline)) || return 1
    sleep 0.2
  done
}

show_repair() {
  local victim id begin=$SECONDS
  run create-task "open the shop" --payload '{"command": "start_shop"}' --follow ||
    unexpected+=("the shop was not started")
  run monitors add shop --kind process --target "$data_dir/node.shop.pid" --option by=pid-file --every 1s \
    --repair start_shop --check-after 1s || unexpected+=("the monitor was rejected")
  await_answer monitors/shop '"status":"healthy","resources":[{' || unexpected+=("the monitor does not report the shop as healthy")

  victim=$(<"$data_dir/node.shop.pid")
  printf '\n$ kill -KILL %d\n' "$victim"
  kill -KILL "$victim"
  if ! await_answer 'alerts?state=resolved&monitor=shop' '"state":"resolved"'; then
    unexpected+=("the shop was not repaired within $repair_limit s")
    run alerts || true
    return 0
  fi
  id=$(curl --silent --max-time 5 "$api/alerts?state=resolved&monitor=shop&limit=1" | field id)
  run alerts show "$id" || unexpected+=("alert $id cannot be shown")
  kill -0 "$(<"$data_dir/node.shop.pid")" 2>/dev/null || unexpected+=("the shop is not running")
  summary+=("$(printf '%-28s %-10s %8d   %s' "killed service" "repaired" $((SECONDS - begin)) "$id")")
}
