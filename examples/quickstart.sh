#!/usr/bin/env bash
# Builds Overwatch, starts a node and runs a tour of its features.
#
#   examples/quickstart.sh [--once] [--port N] [--data-dir DIR] [--binary FILE]
#
#   --once           stop the node at the end; exit 0 if every task finished as expected, otherwise 1
#   --port N         port to listen on at 127.0.0.1 (default: 8765)
#   --data-dir DIR   the node's data directory (default: a new one; an existing one keeps its data)
#   --binary FILE    run this overwatch binary instead of building one
#   --help           show this help
#
# Installs missing Debian packages (as root, or with sudo) without prompting. Without --once, the node
# stays in the foreground until Ctrl-C.
set -euo pipefail

root=$(cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.." && pwd)
readonly root
readonly batch_size=1000
# Seconds: until a node serves, and until a task of the tour has ended.
readonly start_limit=60
readonly task_limit=60
# Characters of a result in the summary.
readonly excerpt=80

once=no
port=8765
binary=
data_dir=
new_data_dir=no
node_pid=
worker_pid=
unexpected=() # what did not end as it should
summary=()    # a line per task, and one per result

# shellcheck source=examples/trial_build.sh
source "$root/examples/trial_build.sh"
# shellcheck source=examples/control_tour.sh
source "$root/examples/control_tour.sh"
# shellcheck source=examples/built_in_tour.sh
source "$root/examples/built_in_tour.sh"
# shellcheck source=examples/repair_tour.sh
source "$root/examples/repair_tour.sh"
# shellcheck source=examples/vehicle_tour.sh
source "$root/examples/vehicle_tour.sh"

bold=""
plain=""
if [[ -t 1 && -z ${NO_COLOR:-} ]]; then
  bold=$'\e[1m' plain=$'\e[0m'
fi

fail() {
  printf 'quickstart: %s\n' "$*" >&2
  exit 1
}

usage() {
  sed -n '2,13s/^# \{0,1\}//p' "$root/examples/quickstart.sh"
}

title() {
  printf '\n%s%s%s\n' "$bold" "$*" "$plain"
}

# -- the node ----------------------------------------------------------------

port_is_taken() {
  (exec 3<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null
}

stop_node() {
  stop_worker
  [[ -z $data_dir ]] || stop_shop
  stop_van
  [[ -n $node_pid ]] || return 0
  kill -TERM "$node_pid" 2>/dev/null || true
  wait "$node_pid" 2>/dev/null || true
  node_pid=
}

build() {
  if [[ -n $binary ]]; then
    [[ -f $binary && -x $binary ]] || fail "--binary takes an overwatch program, and $binary is not executable"
    overwatch=$(realpath -- "$binary")
    return
  fi
  title "Build"
  build_trial
}

# A text as a string of the configuration file.
quoted() {
  local text=${1//\\/\\\\}
  printf '"%s"' "${text//\"/\\\"}"
}

# Programs that user_task may run are named in the node's configuration; no request can add one.
write_config() {
  cat >"$data_dir/node.conf" <<CONF
snapshots {
  roots = [$(quoted "$data_dir/node.site")]
}
commands {
  hello {
    description = "prints a greeting"
    argv = ["/bin/echo", "hello from overwatch"]
  }
  inventory {
    description = "counts files and lines of the source tree"
    argv = [$(quoted "$root/examples/inventory.sh"), $(quoted "$root")]
  }
  third_time_lucky {
    description = "fails twice, then succeeds"
    argv = [$(quoted "$root/examples/third_time_lucky.sh")]
  }
  damage {
    description = "damages the files of a web site, then fails"
    argv = [$(quoted "$root/examples/damage.sh"), $(quoted "$data_dir/node.site")]
  }
  publish {
    description = "changes a web site"
    argv = ["/bin/sh", "-c", $(quoted "echo 'version 2' > '$data_dir/node.site/index.html'")]
  }
  count_slowly {
    description = "runs for ten minutes unless it is stopped"
    argv = ["sleep", "600"]
  }
  start_shop {
    description = "starts the shop in the background"
    argv = ["/bin/sh", "-c", $(quoted "sleep 3600 >'$data_dir/node.shop.log' 2>&1 & echo \$! >'$data_dir/node.shop.pid'; echo 'the shop is open'")]
    background = "leave"
  }
}
CONF
}

start_node() {
  title "Start a node"
  if [[ -z $data_dir ]]; then
    data_dir=$(mktemp -d "${TMPDIR:-/tmp}/overwatch.XXXXXX")
    new_data_dir=yes
  fi
  mkdir -p -- "$data_dir"
  data_dir=$(cd -- "$data_dir" && pwd)
  make_site
  make_scratch
  start_van
  write_config
  built_in_config >>"$data_dir/node.conf"
  vehicle_config >>"$data_dir/node.conf"
  # A session of its own: Ctrl-C reaches this script, which stops the node in order.
  setsid "$overwatch" start --config-file "$data_dir/node.conf" --data-dir "$data_dir" \
    --http "127.0.0.1:$port" --log-file "$data_dir/node.log" &
  node_pid=$!
  local deadline=$((SECONDS + start_limit))
  until curl --silent --fail --max-time 2 --output /dev/null "$api/health/ready"; do
    kill -0 "$node_pid" 2>/dev/null || fail "the node did not start. Last lines of its log:
$(tail -n 15 "$data_dir/node.log" 2>/dev/null)"
    ((SECONDS < deadline)) || fail "the node is not ready after $start_limit s; its log is $data_dir/node.log"
    sleep 0.1
  done
  printf 'The node is listening on %s. Its data and log are in %s\n' "$url" "$data_dir"
}

# -- tasks -------------------------------------------------------------------

# Shows a command as one would type it, then runs it against our node.
run() {
  local word shown=overwatch
  [[ $port == 8765 ]] || shown+=" --url $url"
  for word in "$@"; do
    [[ $word =~ ^[A-Za-z0-9_.:=+-]+$ ]] || word="'$word'"
    shown+=" $word"
  done
  printf '\n$ %s\n' "$shown"
  "$overwatch" --url "$url" "$@"
}

# Submits a task with the arguments of create-task; its id is in `task` afterwards.
submit() {
  local output
  task=
  output=$(run create-task "$@") || fail "the node rejected a task:
$output"
  printf '%s\n' "$output"
  [[ $output =~ task[[:space:]]([0-9a-f-]{36}) ]] || fail "no task id in the output"
  task=${BASH_REMATCH[1]}
}

# The first value of a field in the JSON text on standard input, without quotes.
field() {
  local text
  text=$(cat)
  if [[ $text =~ \"$1\":[[:space:]]*(\"([^\"]*)\"|[^,\}]*) ]]; then
    printf '%s' "${BASH_REMATCH[2]:-${BASH_REMATCH[1]}}"
  fi
}

# Waits for the end of a task and notes whether it ended as `expected`.
#   judge TITLE TASK EXPECTED
judge() {
  local name=$1 id=$2 expected=$3 record status seconds
  record=$(curl --silent --show-error --max-time $((task_limit + 5)) "$api/tasks/$id?wait=$task_limit") || record=
  status=$(field status <<<"$record")
  seconds=$(field execution_time <<<"$record")
  [[ $seconds =~ ^[0-9]+(\.[0-9]{1,3})? ]] && seconds=${BASH_REMATCH[0]} || seconds=-
  summary+=("$(printf '%-28s %-10s %8s   %s' "$name" "${status:-unknown}" "$seconds" "$id")")
  # The result is the last member of a task.
  if [[ $record =~ \"result\":(.*)\}$ && ${BASH_REMATCH[1]} != null ]]; then
    summary+=("$(printf '%-28s %s' "" "$(shorten "${BASH_REMATCH[1]}")")")
  fi
  [[ $status == "$expected" ]] || unexpected+=("$name ($id) is ${status:-unknown}, not $expected")
}

shorten() {
  if ((${#1} > excerpt)); then
    printf '%s ...' "${1:0:excerpt}"
  else
    printf '%s' "$1"
  fi
}

# Submits a task and prints its log, its progress and its result as they come.
#   follow TITLE EXPECTED NAME create-task options...
follow() {
  local name=$1 expected=$2 output=$data_dir/node.out
  shift 2
  run create-task "$@" --follow | tee "$output" || true # the exit code says how it ended; judge asks the node
  [[ $(<"$output") =~ task[[:space:]]([0-9a-f-]{36}) ]] || fail "no task id in the output"
  judge "$name" "${BASH_REMATCH[1]}" "$expected"
  rm -f -- "$output"
}

wait_until_running() {
  local deadline=$((SECONDS + task_limit)) status
  until status=$(curl --silent --max-time 5 "$api/tasks/$1" | field status) && [[ $status == running ]]; do
    ((SECONDS < deadline)) || break
    sleep 0.1
  done
}

stop_worker() {
  [[ -n $worker_pid ]] || return 0
  kill -TERM "$worker_pid" 2>/dev/null || true
  wait "$worker_pid" || unexpected+=("the Python worker failed; its log is $data_dir/node.worker.log")
  worker_pid=
}

show_python() {
  local setup=(env -u OVERWATCH_KEY "OVERWATCH_URL=$url" "PYTHONPATH=$root/http/clients/python:$root/examples")
  printf '\n$ export OVERWATCH_URL=%s PYTHONPATH=http/clients/python:examples\n' "$url"
  printf '$ python3 -m overwatch worker shop:app &\n$ python3 examples/shop.py\n'
  "${setup[@]}" python3 -B -m overwatch worker shop:app 2>"$data_dir/node.worker.log" &
  worker_pid=$!
  "${setup[@]}" python3 -B "$root/examples/shop.py" || unexpected+=("the Python example failed")
  follow "Python handler" completed "price of a tea" --type price --payload '{"items": ["tea"]}'
  stop_worker
}

tour() {
  title "1. Submit 1,000 tasks in one request"
  run_batch

  title "2. Run a high-priority health check"
  follow "health check" completed "check this machine" --type system_health --priority high

  title "3. Measure this machine's performance"
  follow "performance check" completed "measure this machine" --type performance_check

  title "4. Run your own program as a named command"
  follow "named command" completed "count the sources" --payload '{"command": "inventory"}'

  title "5. Retry a failing task with exponential backoff"
  follow "command that fails twice" completed "third time lucky" --payload '{"command": "third_time_lucky"}' \
    --max-attempts 5 --backoff exponential:500ms:5s

  title "6. Delay a task by three seconds and ask why it is waiting"
  submit "check later" --type system_health --at +3s
  local later=$task
  run why "$later" || unexpected+=("overwatch why failed for task $later")
  judge "scheduled check" "$later" completed
  run logs "$later" || unexpected+=("the log of task $later cannot be read")

  title "7. Cancel a running task"
  submit "count for ten minutes" --payload '{"command": "count_slowly"}'
  local slow=$task
  wait_until_running "$slow"
  run cancel "$slow" || unexpected+=("task $slow cannot be cancelled")
  judge "cancelled command" "$slow" cancelled

  title "8. Roll back the file changes of a failed task"
  show_rollback

  title "9. Undo a completed task"
  show_undo

  title "10. Hold a task until a gate opens"
  show_gate

  title "11. Run a workflow of dependent tasks"
  show_workflow

  title "12. Create a schedule and list the built-in rules"
  show_schedule

  title "13. Back up directories twice, then verify, restore and compare"
  show_backup

  title "14. Run maintenance, starting with a dry run"
  show_maintenance

  title "15. Scan a directory that has two security problems"
  show_security

  title "16. Detect a dead service, repair it and show the alert's timeline"
  show_repair

  title "17. Diagnose and monitor a simulated car, then clear its trouble code"
  show_vehicle

  title "18. Run your own handlers with a Python worker and client"
  show_python
}

print_summary() {
  local line program shown directory
  printf -v program '%q' "$overwatch"
  printf -v directory '%q' "$data_dir"
  shown=$program
  [[ $port == 8765 ]] || shown+=" --url $url"
  title "Summary"
  printf '%-28s %-10s %8s   %s\n' "task" "status" "seconds" "id"
  for line in "${summary[@]}"; do
    printf '%s\n' "$line"
  done
  if ((${#unexpected[@]} > 0)); then
    title "Unexpected results"
    printf -- '- %s\n' "${unexpected[@]}"
  fi
  [[ $once == no ]] || return 0
  title "Next steps"
  printf 'The web UI is at %s. The data directory, with the node log, is %s.\n\n' "$url" "$data_dir"
  printf '  %s\n' \
    "$shown list-tasks" \
    "$shown watch" \
    "$shown create-task 'my first task' --type system_health --wait" \
    "curl $api/status" \
    "curl -X POST $api/tasks/health-check" \
    "curl -N $api/events"
  printf '\nCtrl-C stops the node. To start it again with the same data:\n\n  %s\n' \
    "$program start --config-file $directory/node.conf --data-dir $directory --http 127.0.0.1:$port"
}

# -- from top to bottom --------------------------------------------------------

need_value() {
  [[ -n ${2:-} ]] || {
    printf 'quickstart: %s needs a value\n' "$1" >&2
    exit 2
  }
}

while (($# > 0)); do
  case "$1" in
    --once) once=yes ;;
    --port)
      need_value "$@"
      port=$2
      shift
      ;;
    --data-dir)
      need_value "$@"
      data_dir=$2
      shift
      ;;
    --binary)
      need_value "$@"
      binary=$2
      shift
      ;;
    -h | --help)
      usage
      exit 0
      ;;
    *)
      printf 'quickstart: unknown argument %s\n\n' "$1" >&2
      usage >&2
      exit 2
      ;;
  esac
  shift
done
if ! [[ $port =~ ^[1-9][0-9]{0,4}$ ]] || ((port > 65535)); then
  printf 'quickstart: --port takes a number from 1 to 65535, not %s\n' "$port" >&2
  exit 2
fi
readonly url=http://127.0.0.1:$port
readonly api=$url/api/overwatch

port_is_taken && fail "another program is listening on 127.0.0.1:$port. Choose a different port, such as --port 18765"

trap stop_node EXIT
trap 'exit 130' INT TERM HUP

build
start_node
tour
print_summary

if [[ $once == yes ]]; then
  stop_node
  if ((${#unexpected[@]} > 0)); then
    printf '\nThe data and the node log are kept in %s\n' "$data_dir"
    exit 1
  fi
  if [[ $new_data_dir == yes ]]; then
    rm -rf -- "$data_dir" "$scratch"
  fi
  printf '\nAll tasks finished as expected.\n'
  exit 0
fi

stopping=no
trap 'stopping=yes' INT TERM HUP
status=0
wait "$node_pid" || status=$? # also returns when a signal came
if [[ $stopping == no ]]; then
  node_pid=
  ((status == 0)) || fail "the node exited unexpectedly with code $status; its log is $data_dir/node.log"
  printf '\nThe node was stopped.\n'
  exit 0
fi
printf '\nStopping the node ...\n'
trap '' INT TERM HUP
stop_node
