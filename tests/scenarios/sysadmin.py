"""A sysadmin moves from cron, monitors two servers, and gets exactly the right e-mails: sysadmin.py OVERWATCH."""

import contextlib
import email
import email.policy
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))

from home_node import Node
from waiting import WAIT, eventually

NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
SMTPD = shutil.which("aiosmtpd")
POSTGRES = max(Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None)
NO_DELAY = "group-wait = 0s, group-interval = 0s"

# The test starts the jobs itself, so none is due while it runs.
HOUR = (time.localtime().tm_hour + 12) % 24
CRONTAB = f"""\
# m h dom mon dow command
MAILTO=jobs@example.org
REPORT = "weekly numbers"
30 {HOUR} * * * $HOME/backup.sh
*/15 {HOUR} * * * date +\\%F >> $HOME/dates 2>&1
0 {HOUR} * * mon-fri echo "$REPORT" | tr a-z A-Z > report
0 {HOUR} * jan,jul sun find $HOME -name '*.tmp' -mtime +7 -delete
5 {HOUR} 1,15 * * cat > letter%first line%second line
"""

BACKUP = """\
#!/bin/sh
echo copying
test -e full || exit 0
echo 'cannot write archive: No space left on device' >&2
exit 3
"""


class Server:
    """A program that listens on a port, which stays reserved while the program is stopped."""

    def __init__(self, test, command, stop_signal=signal.SIGTERM, **options):
        self.reserved = socket.socket()
        self.reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.reserved.bind(("127.0.0.1", 0))
        self.port = self.reserved.getsockname()[1]
        self.command, self.stop_signal, self.options = command(self.port), stop_signal, options
        test.addCleanup(self.reserved.close)
        self.start()
        test.addCleanup(self.stop)

    def start(self):
        self.process = subprocess.Popen(self.command, **self.options)
        eventually(self.listens)

    def listens(self):
        assert self.process.poll() is None, f"{self.command} exited"
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def stop(self):
        self.process.send_signal(self.stop_signal)
        self.process.wait(WAIT)


class SysadminTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self)
        self.node.arguments = ["--name=host"]
        self.home = self.node.home
        self.home.chmod(0o755)
        self.smtp = Server(self, self.smtp_command)
        self.nginx = Server(self, self.nginx_command)
        self.postgres = self.start_postgres()
        self.node.start()

    def smtp_command(self, port):
        return [SMTPD, "-n", "-l", f"127.0.0.1:{port}", "-c", "aiosmtpd.handlers.Mailbox", self.home / "mail"]

    def nginx_command(self, port):
        paths = "".join(f"{x}_temp_path tmp;" for x in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        server = f"server {{ listen 127.0.0.1:{port}; return 200 ok; }}"
        config = self.home / "nginx.conf"
        config.write_text(f"daemon off; pid nginx.pid; events {{}} http {{ access_log off; {paths} {server} }}")
        return [NGINX, "-e", "stderr", "-p", self.home, "-c", config]

    def start_postgres(self):
        data = self.home / "postgres"
        data.mkdir()
        options = {"cwd": data, "stdout": subprocess.DEVNULL}
        if os.getuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(data, "nobody")
            options["user"] = "nobody"
        subprocess.run([POSTGRES.with_name("initdb"), "-N", "-A", "trust", "-U", "admin", data], check=True, **options)
        command = [POSTGRES, "-D", data, "-h", "127.0.0.1", "-k", "", "-F", "-p"]
        return Server(self, lambda port: [*command, str(port)], signal.SIGINT, **options)

    def overwatch(self, *arguments):
        """Runs a command and returns its JSON output."""
        done = self.node.run("--json", *arguments, code=None)
        self.assertIn(done.returncode, (0, 1) if arguments[0] in ("monitors", "alerts") else (0,), done.stderr)
        with contextlib.suppress(json.JSONDecodeError):
            return json.loads(done.stdout)
        return None

    def monitor_status(self, name):
        resources = (self.overwatch("monitors", "show", name) or {}).get("resources")
        return resources[0]["status"] if resources else None

    def run_job(self, name):
        task = self.overwatch("schedules", "run", name)["history"][0]["task"]
        return eventually(lambda: (shown := self.overwatch("show", task))["finished_at"] and shown)["status"]

    def mails(self):
        files = sorted((self.home / "mail" / "new").iterdir(), key=lambda file: file.stat().st_mtime_ns)
        return [email.message_from_bytes(file.read_bytes(), policy=email.policy.default) for file in files]

    def await_mail(self, number):
        eventually(lambda: len(self.mails()) >= number)
        return self.mails()[number - 1]

    def move_from_cron(self):
        (self.home / "backup.sh").write_text(BACKUP)
        (self.home / "backup.sh").chmod(0o755)
        (self.home / "jobs.cron").write_text(CRONTAB.replace("MAILTO", f"HOME={self.home}\nMAILTO"))
        self.config = self.home / ".config" / "overwatch" / "conf.d"
        self.overwatch("import", "--from", "crontab", "jobs.cron", "--smtp", f"smtp://127.0.0.1:{self.smtp.port}")
        self.overwatch("config", "reload")
        self.overwatch("apply", self.config / "jobs.json")

    def add_monitoring(self):
        imported = self.config / "jobs.conf"
        imported.write_text(imported.read_text().replace('kind = "email"', f'kind = "email", {NO_DELAY}'))
        (self.config / "ops.conf").write_text(
            f'receivers {{ ops {{ kind = "email", url = "smtp://127.0.0.1:{self.smtp.port}", encryption = "none"\n'
            f'to = ["ops@example.org"], from = "critical", monitors = ["web", "db"], {NO_DELAY} }} }}\n'
        )
        self.overwatch("config", "reload")
        for name, kind, target, server in (
            ("web", "service", "http://127.0.0.1:{}/", self.nginx),
            ("db", "database", "postgresql://admin@127.0.0.1:{}/postgres", self.postgres),
        ):
            target_url = target.format(server.port)
            self.overwatch("monitors", "add", name, "--kind", kind, "--target", target_url, "--every", "1s")
            eventually(lambda name=name: self.monitor_status(name) == "healthy")

    def test_each_failure_and_each_recovery_sends_one_mail(self):
        eventually(lambda: self.monitor_status("node"))
        self.move_from_cron()
        jobs = [x for x in self.overwatch("schedules")["schedules"] if x["name"].startswith("jobs-")]
        self.assertEqual([self.run_job(x["name"]) for x in jobs if x["next"]], ["completed"] * 5)
        self.assertEqual((self.home / "report").read_text(), "WEEKLY NUMBERS\n")
        self.assertEqual((self.home / "letter").read_text(), "first line\nsecond line\n")
        self.add_monitoring()

        (self.home / "full").touch()
        self.assertEqual(self.run_job("jobs-backup"), "failed")
        text = self.await_mail(1).get_content()
        for part in ("exit status 3", "No space left on device", f":{self.node.port}/"):
            self.assertIn(part, text)
        self.nginx.stop()
        self.await_mail(2)

        self.node.stop()
        self.node.start()
        eventually(lambda: self.monitor_status("web") == "unhealthy")
        self.assertEqual(self.run_job("jobs-backup"), "failed")
        self.postgres.stop()
        self.await_mail(3)

        (self.home / "full").unlink()
        self.assertEqual(self.run_job("jobs-backup"), "completed")
        self.await_mail(4)
        self.nginx.start()
        self.await_mail(5)
        self.postgres.start()
        self.await_mail(6)
        self.overwatch("notify", "test", "ops")

        web = "service web on host"
        db = f"database postgresql://127.0.0.1:{self.postgres.port}/postgres on host"
        self.assertEqual(
            [(mail["To"], mail["Subject"]) for mail in self.mails()],
            [
                ("jobs@example.org", "Unhealthy: schedule jobs-backup"),
                ("ops@example.org", f"Unhealthy: {web}"),
                ("ops@example.org", f"Unhealthy: {db}"),
                ("jobs@example.org", "Resolved: schedule jobs-backup"),
                ("ops@example.org", f"Resolved: {web}"),
                ("ops@example.org", f"Resolved: {db}"),
                ("ops@example.org", "Test notification for ops"),
            ],
        )

    def test_a_failed_dump_raises_an_alert_and_removes_no_backup(self):
        site, repository = self.home / "site", self.home / "repository"
        site.mkdir()
        (site / "index.html").write_text("shop")
        self.node.stop()
        self.node.arguments.append(f"--backup-roots={self.home}")
        self.node.start()
        database = {"database": "postgres", "host": "127.0.0.1", "port": self.postgres.port, "user": "admin"}
        payload = {"sources": [str(site)], "postgresql": [database], "destination": str(repository)}
        payload["keep"] = {"last": 1}
        nightly = "--cron", f"0 {HOUR} * * *", "--type", "data_backup", "--payload", json.dumps(payload)
        self.overwatch("schedules", "set", "nightly", *nightly)
        self.assertEqual(self.run_job("nightly"), "completed")

        self.postgres.stop()
        self.assertEqual([self.run_job("nightly") for _ in range(2)], ["failed"] * 2)
        eventually(lambda: "INCOMPLETE" in json.dumps(self.overwatch("alerts")))
        self.overwatch("backup", "prune", "--destination", repository, "--keep-last", "1")
        backups = self.overwatch("backup", "list", "--destination", repository)["result"]["backups"]
        self.assertEqual([x["complete"] for x in backups], [False, True])
        restored = self.home / "restored"
        self.overwatch("backup", "restore", backups[1]["backup"], "--destination", repository, "--target", restored)
        [dump] = restored.glob("@postgresql/*.dump")
        subprocess.run([POSTGRES.with_name("pg_restore"), "--list", dump], check=True, stdout=subprocess.DEVNULL)


if __name__ == "__main__":
    if not (NGINX and SMTPD and POSTGRES):
        print("skipped: needs the Debian packages nginx, postgresql and python3-aiosmtpd")
        sys.exit(77)
    unittest.main()
