#!/usr/bin/env bash
# The part of the tour that shows a car: read by its diagnostic socket, and looked after by a monitor. The car is played
# from a file, by an adapter as one buys it for a few euros.
# Read by quickstart.sh, whose functions and variables it uses; does nothing by itself.
# shellcheck disable=SC2154 # of quickstart.sh: data_dir, root, overwatch, start_limit, api, unexpected, summary
set -euo pipefail

van_pid=
van_adapter=

# Plays the van on a free port.
start_van() {
  local deadline=$((SECONDS + start_limit))
  : >"$data_dir/node.van" # there before it is read
  setsid "$overwatch" vehicles play "$root/examples/vehicles/van-standing.vehicle" --listen 127.0.0.1:0 >"$data_dir/node.van" &
  van_pid=$!
  until [[ $(<"$data_dir/node.van") =~ tcp:127\.0\.0\.1:[0-9]+ ]]; do
    if ! kill -0 "$van_pid" 2>/dev/null || ((SECONDS >= deadline)); then
      fail "the simulated van did not start"
    fi
    sleep 0.1
  done
  van_adapter=${BASH_REMATCH[0]}
}

stop_van() {
  [[ -n $van_pid ]] || return 0
  kill -TERM "$van_pid" 2>/dev/null || true
  wait "$van_pid" 2>/dev/null || true
  van_pid=
}

vehicle_config() {
  cat <<CONF
vehicles {
  van { adapter = $(quoted "$van_adapter"), description = "simulated" }
}
CONF
}

show_vehicle() {
  local begin=$SECONDS report
  run vehicles diagnose van || unexpected+=("the van cannot be read")
  report=$("$overwatch" --url "$url" --json vehicles diagnose van) || report=
  [[ $report == *P0301* ]] || unexpected+=("the van's trouble code was not read")
  run vehicles live van --values coolant_temp,battery_voltage --every 500ms --for 2s ||
    unexpected+=("the values of the van cannot be read")

  # Each stored code is an alert, which ends when the code is cleared.
  run monitors add van --kind vehicle --target van --every 2s || unexpected+=("the van's monitor was rejected")
  await_answer 'alerts?state=open&monitor=van' P0301 || unexpected+=("the van's trouble code raised no alert")
  run alerts || true
  run vehicles clear van --approve --reason "new ignition coil" || unexpected+=("the van's trouble codes were not cleared")
  await_answer 'alerts?state=resolved&monitor=van' P0301 || unexpected+=("clearing the trouble code did not resolve the alert")
  run monitors remove van || unexpected+=("the monitor of the van cannot be removed")
  summary+=("$(printf '%-28s %-10s %8d   %s' "car with a fault" "cleared" $((SECONDS - begin)) "$van_adapter")")
}
