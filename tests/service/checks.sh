#!/usr/bin/env bash
# What run.sh has checked inside the system that it boots. Ends with "the checks ended well" or "the checks ended: <why>"; a
# reboot in between goes on with the next step.
set -euo pipefail

state=/var/lib/checks
conf=/etc/overwatch/overwatch.conf
api=http://127.0.0.1:8765/api/overwatch
mkdir -p "$state"
export HOME=/run/administrator
mkdir -p "$HOME"

end() {
  echo "the checks ended: $1"
  systemctl status --no-pager --full overwatch | tail -n 30 || true
  journalctl -u overwatch --no-pager -n 30 -o short-monotonic || true
  exit 1
}

# check WHAT COMMAND...: the command succeeds
check() {
  local what=$1
  shift
  "$@" > "$state/output" 2>&1 || {
    cat "$state/output"
    end "not so: $what"
  }
  echo "ok: $what"
}

refuse() {
  local what=$1
  shift
  ! "$@" > "$state/output" 2>&1 || end "not so: $what"
  echo "ok: $what"
}

# until WHAT COMMAND...: it succeeds within five minutes: the processor may be an emulated one
until_so() {
  local what=$1 end=$((SECONDS + 300))
  shift
  until "$@" > "$state/output" 2>&1; do
    ((SECONDS < end)) || {
      cat "$state/output"
      end "not so after five minutes: $what"
    }
  done
  echo "ok: $what"
}

status_says() { systemctl show -p StatusText overwatch | grep -q -- "$1"; }
log_says() { journalctl -u overwatch --no-pager --since "$since" | grep -q -- "$1"; }
now() { date '+%Y-%m-%d %H:%M:%S'; }
new_process() { [ "$(systemctl show -p MainPID --value overwatch)" != "$1" ] && systemctl is-active overwatch; }

configure() {
  cat > "$conf" << END
node { drain-timeout = 3s }
commands {
  hold { argv = ["/bin/sleep", "600"] }
  greet { argv = ["/bin/echo", "hello"] }
  $1
}
$2
END
}

# drop_in LINE...: more rights, as configuration.md says
drop_in() {
  systemctl reset-failed overwatch # the checks restart it more often than its start limit allows
  mkdir -p /etc/systemd/system/overwatch.service.d
  printf '%s\n' '[Service]' "$@" > /etc/systemd/system/overwatch.service.d/override.conf
  systemctl daemon-reload
  systemctl restart overwatch
}

has_colour() { [ "$(overwatch keys get colour)" = blue ]; }
completed() { overwatch --json stats | tr ',' '\n' | sed -n 's/.*"total_completed"://p'; }
more_completed() { [ "$(completed)" -gt "$1" ]; }
holds_again() { overwatch list-tasks | grep hold | grep -q running; }
log_has_fields() { journalctl -u overwatch OVERWATCH_COMPONENT=node PRIORITY=6 -o json | grep -q OVERWATCH_DATA_DIR; }
ended_well() { [ "$(systemctl show -p Result --value overwatch)" = success ]; }

run_command() { overwatch create-task "$1" --payload "{\"command\": \"$1\"}" --wait 5m; }

first_boot() {
  systemd-sysusers
  configure "" ""
  since=$(now)
  check "the service starts" systemctl enable --now overwatch
  check "a task runs when start has returned" run_command greet
  check "the CLI finds it" overwatch status
  overwatch schedules set tick --every 1s --type noop > /dev/null
  overwatch keys put colour blue > /dev/null
  overwatch create-task hold --payload '{"command": "hold"}' > /dev/null
  upgrade
  check "it says that it serves" status_says "serving http://127.0.0.1:8765"
  check "its log has fields" log_has_fields

  configure 'later { argv = ["/bin/echo", "later"] }' 'log { level = "debug" }'
  check "reload" systemctl reload overwatch
  check "a command that is new after it" run_command later
  configure '' 'log { level = "loud" }'
  since=$(now)
  refuse "a file with errors is no reload" systemctl reload overwatch
  check "the log says why" log_says "one of trace"
  check "it goes on" run_command later

  local pid
  pid=$(systemctl show -p MainPID --value overwatch)
  refuse "a restart with errors fails" systemctl restart overwatch
  check "and says why" status_says "failed to start: $conf"
  refuse "it is not tried again and again" systemctl is-active overwatch
  configure "" ""
  check "it starts with a good file" systemctl restart overwatch
  check "nothing is lost" has_colour

  drop_in 'WatchdogSec=20s'
  pid=$(systemctl show -p MainPID --value overwatch)
  sleep 30
  [ "$(systemctl show -p MainPID --value overwatch)" = "$pid" ] || end "the watchdog ended a node that lives"
  kill -STOP "$pid"
  until_so "a node that hangs is started again" new_process "$pid"
  monitors
  repairs
  rights
  touch "$state/booted"
  systemctl reboot --force
  sleep 60
}

# From the older program to the new one, while tasks run and a schedule ticks.
upgrade() {
  [ -e /opt/upgrades ] || return 0
  sleep 2
  local finished before after
  cp /opt/overwatch-new /usr/bin/overwatch.new && mv /usr/bin/overwatch.new /usr/bin/overwatch
  before=$(date +%s%N)
  check "the new version starts" systemctl restart overwatch
  after=$(date +%s%N)
  echo "restarted in $(((after - before) / 1000000)) ms, of which 3000 were for running tasks"
  check "its keys are there" has_colour
  check "its schedule is there" overwatch schedules show tick
  finished=$(completed)
  until_so "and ticks" more_completed "$finished"
  until_so "what ran runs again" holds_again
}

# reports TEXT ARGUMENT...: the JSON result of one check contains the text
reports() {
  local text=$1 result
  shift
  result=$(overwatch --json monitors test --timeout 1m "$@") || true # the exit code is 1 unless it is healthy
  echo "$result"
  [[ $result == *"$text"* ]]
}

healthy() { overwatch monitors test --timeout 1m "$@"; }

# Under the unit as it is shipped, monitors see the machine and not the sandbox.
monitors() {
  mkdir -p /tmp/agent_one /home/shared
  chown overwatch /home/shared
  check "a monitor sees the real /tmp" healthy --kind agent --target one
  check "and home directories" healthy --kind filesystem --target /home/shared
  check "the root disk is writable" reports '"read_only","value":0' --kind disk --target /
  check "ping works" healthy --kind service --target ping:127.0.0.1
  check "for the node's group only" grep -Px "$(id -g overwatch)\t$(id -g overwatch)" /proc/sys/net/ipv4/ping_group_range

  mount /dev/vdb /boot
  chown overwatch /boot
  drop_in
  check "a disk that only the sandbox protects is writable" reports '"read_only","value":0' --kind disk --target /boot
  check "as a path too" healthy --kind filesystem --target /boot
  umount /boot
  drop_in
  mount /dev/vdb /mnt
  check "a disk that is mounted later appears" healthy --kind filesystem --target /mnt
  mount -o remount,ro /mnt
  check "a read-only disk is reported" reports '"read_only","value":1' --kind disk --target /mnt
  check "without a disk error" healthy --kind disk --target /mnt
  check "its paths cannot be written" reports 'Read-only file system' --kind filesystem --target /mnt
  mount -o remount,rw,errors=remount-ro /mnt
  echo 1 > /sys/fs/ext4/vdb/trigger_fs_error
  check "a disk that the kernel made read-only is unhealthy" reports 'remounted read-only' --kind disk --target /mnt
  check "and so are its paths" reports 'Read-only file system' --kind filesystem --target /mnt
  umount /mnt

  check "another user's service has a memory estimate" reports estimated --kind process --option by=unit --target nginx.service
  check "a slice has the processes of its units" healthy --kind process --option by=unit --target system.slice
  check "an active unit without processes is healthy" healthy --kind process --option by=unit \
    --target systemd-sysctl.service
  check "also with least=0" healthy --kind process --option by=unit --option least=0 --target systemd-sysctl.service
}

repaired() { overwatch alerts history | grep http://127.0.0.1/ | grep -q resolved; }

# "Restarting services" in configuration.md.
repairs() {
  configure 'restart-nginx { argv = ["/bin/systemctl", "restart", "nginx"] }
  stop-nginx { argv = ["/bin/systemctl", "stop", "nginx"] }
  restart-other { argv = ["/bin/systemctl", "restart", "systemd-sysctl"] }' ''
  systemctl reload overwatch
  refuse "no unit may be restarted at first" run_command restart-nginx
  echo nginx.service >> /etc/overwatch/restartable-units
  check "a listed unit may" run_command restart-nginx
  refuse "it may not be stopped" run_command stop-nginx
  refuse "and no other unit restarted" run_command restart-other
  overwatch monitors add web --kind service --target http://127.0.0.1/ --repair restart-nginx --every 1s --check-after 2s
  systemctl kill --signal KILL nginx
  until_so "a repair resolves the alert for a dead nginx" repaired
  check "nginx serves again" curl -sf http://127.0.0.1/
  overwatch monitors remove web
}

# Each row of the table in configuration.md that needs no hardware.
rights() {
  mkdir -p /srv/reports /etc/reports /srv/backups /home/someone
  chown overwatch /srv/reports /etc/reports /srv/backups
  echo private > /home/someone/file
  chmod -R go= /home/someone
  configure 'write { argv = ["/usr/bin/touch", "/srv/reports/one"] }
  write-etc { argv = ["/usr/bin/touch", "/etc/reports/one"] }
  read { argv = ["/bin/cat", "/home/someone/file"] }' ''
  drop_in 'WatchdogSec=60s'
  check "a command writes where permissions allow it" run_command write
  refuse "but not in /etc" run_command write-etc
  refuse "and reads no private files" run_command read
  check "a monitor of a private directory has no data" reports 'no permission to read' --kind agent --target /home/someone
  drop_in 'ReadWritePaths=/etc/reports' 'ProtectSystem=strict' 'ProtectHome=read-only' 'ReadWritePaths=/tmp'
  check "with ReadWritePaths it writes there" run_command write-etc
  refuse "with ProtectSystem=strict it writes nowhere else" run_command write
  check "and monitors still see a writable disk" reports '"read_only","value":0' --kind disk --target /
  drop_in 'CapabilityBoundingSet=CAP_DAC_READ_SEARCH' 'AmbientCapabilities=CAP_DAC_READ_SEARCH'
  configure '' 'backup { sources = ["/home/someone"], destination = "/srv/backups" }'
  systemctl reload overwatch
  check "a backup reads what only its owner may" overwatch create-task backup --type data_backup --wait 5m
  check "and so does a monitor" healthy --kind agent --target /home/someone
  configure 'as-nobody { argv = ["/usr/bin/id", "-un"], user = "nobody" }' ''
  drop_in 'User=root' 'CapabilityBoundingSet=CAP_SETUID CAP_SETGID CAP_KILL CAP_CHOWN CAP_DAC_OVERRIDE'
  check "a command runs as another user" run_command as-nobody
  # What `overwatch import --service-as-root` sets up for cron jobs.
  configure 'as-root { argv = ["/usr/bin/touch", "/etc/written-by-root"], user = "root" }' ''
  drop_in 'User=root' 'Group=root' 'UMask=0022' 'PrivateDevices=no' 'ProtectClock=no' 'ExecStart=' \
    "ExecStart=+$(sed -n 's/^ExecStart=//p' /etc/systemd/system/overwatch.service)"
  check "outside the sandbox a command has root's rights" run_command as-root
  check "and ping still works" healthy --kind service --target ping:127.0.0.1
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost \
    -keyout "$HOME"/node.key -out "$HOME"/node.crt 2> /dev/null
  configure '' 'http { certificate = "/run/credentials/overwatch.service/node.crt"
  key = "/run/credentials/overwatch.service/node.key" }'
  drop_in "LoadCredential=node.crt:$HOME/node.crt" "LoadCredential=node.key:$HOME/node.key"
  check "a key that only root may read" curl -sSf --cacert "$HOME"/node.crt "https://localhost:8765/api/overwatch/health/ready"
  configure "" ""
  drop_in
}

second_boot() {
  until_so "the node is up after a reboot" curl -sf "$api/health/ready"
  check "with what it had" has_colour
  check "it stops" systemctl stop overwatch
  check "in order" ended_well
  echo "the checks ended well"
}

if [ -e "$state/booted" ]; then
  second_boot
else
  first_boot
fi
