"""Valid requests. Each `$name` is replaced by one of the `Fixtures` of the node that gets the request."""

import re

from node import MOCK

PLAIN = {"name": "n", "task_type": "job"}
HOURS = [{"days": ["mon-fri", "sun"], "from": "22:00", "to": "06:00"}]
WHO = {"by": "ann", "reason": "why"}
TEMPLATE = {
    **PLAIN,
    "description": "d",
    "subsystem": "billing",
    "priority": "high",
    "payload": {"n": 1.5},
    "tags": ["t", "u"],
    "assigned_to": "ann",
    "context": {"user_id": "u1"},
    "deadline": "+2h",
    "timeout": "10m",
    "required_gates": ["shut"],
    "on_closed_gate": "wait",
    "retry": {"max_attempts": 3, "backoff": "exponential", "base": "2s", "max": "1m", "jitter": 0.2},
    "on_exhausted": "hold",
    "keep_locks": True,
    "resources": {"cpu": 0.1, "memory_mb": 10, "io": 0.1, "exclusive": ["x"]},
    "concurrency": {"key": "c", "limit": 2},
    "fairness_key": "acme",
    "rate": {"key": "r", "limit": 5, "per": "1m"},
    "placement": {"node": "a", "labels": {"role": "web"}},
    "cancel_on_gate_close": True,
}
TASKS = [
    PLAIN,
    TEMPLATE,
    {
        **PLAIN,
        "id": "$new_id",
        "priority": 1,
        "scheduled_at": "2031-01-01T10:00:00Z",
        "depends_on": ["$queued"],
        "on_dependency_failure": "run",
    },
    {**PLAIN, "unique_key": "$new", "unique_for": "1h", "on_conflict": "keep"},
    {**PLAIN, "unique_key": "$new", "signal": {"name": "s", "data": 1, "message_id": "m"}},
    {
        **PLAIN,
        "unique_key": "$new",
        "on_conflict": "replace",
        "scheduled_at": "+1h",
        "max_delay": "2h",
        "origin": {"kind": "task", "id": "$queued"},
    },
    {
        **PLAIN,
        "cache": {"key": "k", "ttl": "1h"},
        "cpu_requirement": 0.1,
        "memory_requirement": 5,
        "io_requirement": 0.1,
    },
    {**PLAIN, "metadata": {"m": "v"}, "snapshot": {"keys": ["app/"], "files": []}, "keep_snapshot": "1h"},
]
THRESHOLD = {"warning": 500, "critical": 2000, "clear": 400, "for": "1m", "bad_when": "high"}
WEB = {"kind": "service", "target": f"http://{MOCK}/"}
HOOK = {"kind": "webhook", "options": {"url": f"http://{MOCK}/hook"}}
DEFINITIONS = {
    "gates": [
        {"kind": "manual", "description": "d", "open": True, **WHO},
        {"kind": "approval"},
        # With a metric of the machine, its load would decide whether the gate closes.
        {"kind": "health", "condition": {"metric": "running_tasks", "above": 90, "margin": 5, "for": "30s"}},
        {"kind": "health", "condition": {"metric": "custom/freezer/celsius", "below": -30.5}},
        {"kind": "window", "windows": HOURS, "time_zone": "Europe/Berlin"},
    ],
    "schedules": [
        {
            "cron": "0 3 1 6 mon-fri",
            "time_zone": "Europe/Berlin",
            "missed": "all",
            "overlap": "queue",
            "description": "d",
            "paused": True,
            "starts_at": "2031-01-01T10:00:00Z",
            "ends_at": "2032-01-01T10:00:00Z",
            "task": PLAIN,
        },
        {"interval": "1h", "each_node": True, "task": {**PLAIN, "placement": {"labels": {"role": "web"}}}},
        {"interval": 3600, "task": TEMPLATE},
    ],
    "rules": [
        {
            "description": "d",
            "enabled": False,
            "condition": "false",
            "make": "return {name = 'x'}",
            "for": "1m",
            "cooldown": "10m",
            "on": ["workflow_finished"],
        },
        {"condition": "false", "task": TEMPLATE},
        {"condition": "false", "task": {**PLAIN, "unique_key": "u", "scheduled_at": "+1h"}},
    ],
    "silences": [
        {
            "monitor": "web*",
            "resource_type": "service",
            "resource_id": "r*",
            "metric": "up",
            "node": "a",
            "starts_at": "2031-01-01T10:00:00Z",
            "ends_at": "2032-01-01T10:00:00Z",
            **WHO,
        },
        {"monitor": "web", "reason": "r", "ends_at": "+2h"},
        {"monitor": "*", "reason": "r", "hours": HOURS, "time_zone": "Europe/Berlin"},
    ],
    "monitors": [
        {
            **WEB,
            "name": "$name",
            "description": "d",
            "interval": "30s",
            "timeout": "5s",
            "node": "a",
            "paused": True,
            "depends_on": ["system"],
            "by": "ann",
            "options": {
                "method": "POST",
                "header.Authorization": "Bearer s3cret",
                "status": "200-299",
                "redirects": 3,
                "verify": False,
                "failures": "3",
                "tags": "db,web",
            },
            "thresholds": {"latency_ms": THRESHOLD},
            "repair": {"command": "hello", "most_per_hour": 3, "check_after": "1m"},
        },
        {
            **WEB,
            "paused": True,
            "node_labels": {"role": "web"},
            "time_zone": "Europe/Berlin",
            "thresholds": {"latency_ms": [{"warning": 5}, {"warning": 9, "hours": HOURS}]},
        },
        {**WEB, "paused": True, "repair": {"task": TEMPLATE}},
        {
            "kind": "heartbeat",
            "paused": True,
            "target": "backup",
            "options": {"cron": "30 2 * * *", "grace": "45m", "max-runtime": "30m"},
        },
        {"kind": "custom", "paused": True, "options": {"command": "hello", "format": "nagios"}},
        {"kind": "process", "paused": True, "target": "no-such-process", "options": {"by": "name", "least": 2}},
        {"kind": "file", "paused": True, "target": "$folder", "options": {"mode": "0640"}},
    ],
    "receivers": [
        {**HOOK, "paused": True},
        {
            "kind": "webhook",
            "paused": True,
            "options": {
                **HOOK["options"],
                "from": "critical",
                "tags": ["db"],
                "after": "30m",
                "repeat": "1h",
                "token": "s3cret",
                "header.X-Key": "s3cret",
                "standard-severities": False,
                "body": '{"text": "{{text}}"}',
            },
        },
        {
            "kind": "email",
            "paused": True,
            "options": {
                "url": f"smtp://{MOCK}",
                "to": ["ops@example.org"],
                "user": "u",
                "password": "s3cret",
                "monitors": ["none"],
            },
        },
        {"kind": "command", "paused": True, "options": {"command": "hello"}},
    ],
}
UPDATES = {  # of the first definition of each kind
    "gates": ("PUT", {"open": False, **WHO}),
    "rules": (
        "PUT",
        {
            "enabled": True,
            "condition": "nil",
            "cooldown": "5m",
            "task": PLAIN,
            "on": ["gate_closed"],
            "description": "e",
        },
    ),
    "monitors": (
        "PUT",
        {
            "interval": "1m",
            "options": {"method": "PUT", "header.Authorization": "***"},
            "thresholds": {"latency_ms": {"warning": 300}},
            "repair": {"most_per_hour": 2},
            "depends_on": ["disk"],
            "description": "e",
            "node": "b",
        },
    ),
    "receivers": ("PATCH", {"kind": "webhook", "options": {"url": "***", "tags": ["db"], "from": "critical"}}),
}
ATTEMPT = {"id": "$running", "token": "$token"}
LINES = ["text", {"level": "warning", "message": "m"}]
STEPS = [
    {"kind": "run", "name": "s", "result": {"n": 1}, "undo": "u", "execution_time": 0.5},
    {"kind": "sleep", "name": "s", "duration": "1h", "keep_locks": True},
    {"kind": "wait", "name": "s", "signal": "go", "duration": "1h"},
    {"kind": "child", "name": "s", "task": PLAIN, "wait": True},
    {"kind": "value", "name": "v", "result": 1},
]
RETRY = [{"fresh": True}, {"force": True}]
BODIES = {  # operations without an entry get the document's examples
    "POST /tasks": TASKS,
    "POST /tasks/batch": [[PLAIN, {**PLAIN, "priority": 1}]],
    "PATCH /tasks/$queued": [
        {"priority": "high", "scheduled_at": "+1h", "deadline": "2031-01-01T10:00:00Z", "tags": ["t"]}
    ],
    "POST /tasks/wait": [{"ids": ["$failed"], "wait": "1s"}],
    "POST /tasks/bulk": [
        {"action": "priority", "priority": "low", "ids": ["$queued"], "reason": "r"},
        {
            "action": "retry",
            "filter": {"status": "failed", "task_type": "other", "tags": ["t"], "created_from": "-1h"},
            "dry_run": True,
            "spread": "1m",
        },
    ],
    "POST /tasks/$failed/retry": RETRY,
    "POST /workflows/$cancelled_workflow/retry": RETRY,
    "POST /failures/$group/retry": [{"dry_run": True, "spread": "1m", "filter": {"tags": ["none"]}}],
    "POST /workflows": [
        {
            "name": "w",
            "id": "$new_id",
            "compensate": True,
            "tasks": [{**PLAIN, "compensation": PLAIN}, {**PLAIN, "name": "b", "depends_on": ["n"], "priority": "low"}],
        }
    ],
    "POST /rollouts": [
        {
            "nodes": ["a"],
            "parallel": 5,
            "max_failures": 1,
            "wait_offline": True,
            "by": "ann",
            "task": {"name": "r", "payload": {"command": "hello"}, "timeout": "10m"},
        }
    ],
    "POST /rollouts/$rollout/cancel": [{"by": "ann"}],
    "POST /rollouts/$cancelled_rollout/resume": [{"by": "ann"}],
    "POST /access/keys": [
        {
            "name": "$new",
            "role": "operator",
            "task_types": ["job"],
            "subsystem": "s",
            "fairness_key": "f",
            "requests_per_minute": 60,
            "expires_at": "+90d",
            "by": "ann",
        }
    ],
    "POST /access/session": [{"key": "$secret"}],
    "POST /edges/tokens": [
        {
            "labels": {"role": "web"},
            "offline": "72h",
            "any_work": True,
            "uses": 20,
            "expires_in": "1d",
            "addresses": [MOCK],
            "by": "ann",
        },
        {"node": "van"},
        {"fleet": True},
    ],
    "PUT /cluster/nodes/$new": [{"address": MOCK}],
    "POST /cluster/partitions/0/transfer": [{"node": "a"}],
    "PATCH /edges/$edge": [{"labels": {"role": "van"}, "offline": "72h", "any_work": False, "by": "ann"}],
    "POST /silences": DEFINITIONS["silences"],
    "POST /alerts/$alert/resolve": [{**WHO, "for": "1h"}],
    "POST /monitors/test": [
        {**WEB, "timeout": "5s", "thresholds": {"latency_ms": {"warning": 50_000}}},
        {"name": "one"},
    ],
    "POST /monitors/values": [
        {
            "resource_type": "custom",
            "resource_id": "$new",
            "name": "waiting",
            "value": 12,
            "unit": "mails",
            **THRESHOLD,
            "time": "-1s",
        },
        [{"resource_type": "heartbeat", "resource_id": "beat"}],
    ],
    "POST /receivers/one/test-draft": [HOOK],
    "PATCH /limits/rate:mail": [{"limit": 100, "per": "1m", "paused": True}, {"hold": "1m"}],
    "POST /workers": [
        {
            "name": "w",
            "types": {"idle": 8},
            "subsystems": ["s"],
            "lease": "30s",
            "prefetch": 2,
            "labels": {"gpu": "yes"},
            "resources": {"memory_mb": 100},
        }
    ],
    "POST /workers/sync": [
        {"worker": "$worker", "heartbeat": [ATTEMPT], "finish": [ATTEMPT], "wait": 0, "withdraw": False}
    ],
    "POST /workers/$worker/claim": [{"limit": 1}],
    "POST /workers/$worker/heartbeat": [{"attempts": [{**ATTEMPT, "progress": 50, "message": "m", "log": LINES}]}],
    "POST /workers/$worker/finish": [
        {"attempts": [{**ATTEMPT, "status": "completed", "result": {"n": 1}, "execution_time": 0.5, "log": LINES}]},
        {"attempts": [{**ATTEMPT, "status": "failed", "message": "m", "retryable": False, "retry_after": "1m"}]},
    ],
    "POST /workers/steps": [{"attempts": [{**ATTEMPT, "steps": [x]}]} for x in STEPS],
    "POST //api/v1/tasks": [{"problem_id": "p", "parameters": {"max_steps": 3, "timeout_minutes": 5}, "priority": 5}],
    "POST //api/v1/workers/register": [
        {"worker_id": "worker-001-kind", "backend_type": "kind", "capabilities": {"n": 1}, "metadata": {}}
    ],
    "POST //api/v1/workers/$executor/heartbeat": [{"status": "idle"}],
}
PATH_VALUES = [  # the first match wins
    (r"/tasks/{id}/(retry|logs|snapshot|rollback)|DELETE /tasks/{id}$", "$failed"),
    (r"/tasks/{id}/(hold-limit|steps|values)", "$running"),
    (r"/tasks/{id}/approve", "$gated"),
    (r"/tasks/{id}/run-now", "$delayed"),
    (r"/workflows/{id}/retry", "$cancelled_workflow"),
    (r"/rollouts/{id}/resume", "$cancelled_rollout"),
    (r"/edges/{name}", "$edge"),
    (r"/api/tasks/{id}", "$heady"),
    (r"/v1/tasks/{task_id}", "$problem"),
    (r"/tasks/{(id|task)}", "$queued"),
    (r"/alerts/{id}", "$alert"),
    (r"/workflows/{id}", "$workflow"),
    (r"/rollouts/{id}", "$rollout"),
    (r"/v1/workers/{worker}", "$executor"),
    (r"{worker}", "$worker"),
    (r"{group}", "$group"),
    (r"/access/keys/{name}", "$key"),
    (r"/limits/{name}", "rate:mail"),
    (r"/pools/{type}", "noop"),
    (r"{type}", "other"),
    (r"{number}", "0"),
    (r"(PUT|DELETE) /cluster/nodes/{name}", "$new"),
    (r"/cluster/nodes/{name}", "a"),
    (r"/ping/{name}", "beat"),
    (r"/ping/.*{token}", "$ping"),
    (r"{token}", "$join_token"),
    (r"{signal}", "start"),
    (r"DELETE /(gates|schedules|rules|silences|monitors|receivers|keys)/{", "spare"),
    (r"{", "one"),
]
# These replies depend on the machine, or on the order in which a node did its own work.
HAS_ONLY_A_SHAPE = re.compile(
    r"GET [^$]*$(?<!/one)|/why|/alerts/|/join-tokens|/edges/|/mcp"
    r"|/stats|/generate|/test|/stop|/start|/cleanup|/drain|nodes/a/resume|/scale|/import"
)
CHANGES_THE_NODE = re.compile(r"(POST|PUT) .*(/stop|/start|/drain|nodes/a/resume|/config|/access|/scale|/cleanup)$")
