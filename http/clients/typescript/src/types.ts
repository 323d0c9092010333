// The data that the client sends and returns. Fields are those of the REST API, in camelCase.

type Unit = 'ms' | 's' | 'm' | 'min' | 'h' | 'd' | 'w';

/**
 * A duration always has a unit, such as `'250ms'`, `'5m'`, `'1 h 30 min'` or `'PT1H'`. Durations that the cluster returns
 * are in seconds.
 */
export type Duration = `${number}${Unit}` | `${number}${Unit}${string}${Unit}` | `P${string}${'W' | 'D' | 'H' | 'M' | 'S'}`;

/** A `Date`, an RFC 3339 string, or an offset from now such as `'+5m'`. The cluster returns RFC 3339 strings. */
export type Time = Date | string;

export type Priority = 'critical' | 'high' | 'normal' | 'low' | 'background';
export type TaskStatus = 'pending' | 'queued' | 'running' | 'retrying' | 'completed' | 'failed' | 'cancelled';
export type RollbackStatus = 'none' | 'running' | 'done' | 'failed';
export type StepKind = 'run' | 'sleep' | 'wait' | 'child' | 'signal';
export type StepStatus = 'started' | 'waiting' | 'completed' | 'failed' | 'timed_out' | 'cancelled';
export type LogLevel = 'debug' | 'info' | 'warning' | 'error';
export type HealthStatus = 'healthy' | 'degraded' | 'unhealthy' | 'critical' | 'no_data';

export interface ClientOptions {
  /** One address, a list, or a comma-separated string. Default: `OVERWATCH_URL`, else `http://127.0.0.1:8765`. */
  url?: string | readonly string[];
  /** An access key. Default: `OVERWATCH_KEY`. */
  key?: string;
  /** A PEM file that replaces the default CAs. Default: `OVERWATCH_CA_FILE`. */
  caFile?: string;
  /** How long a request is retried across the addresses. Default: 30 s. */
  timeout?: Duration;
  /**
   * Sends a batch of submits while another is in flight. That shortens the wait of a submit, but it may be stored in
   * front of an earlier one that was not awaited. Default: false.
   */
  overlapSubmits?: boolean;
  /**
   * Receives the errors of background work, such as a refused heartbeat or an outage of over a minute. In a worker it also gets a
   * `TaskFailedError` for the last attempt of a task, whose `cause` is the handler's error. Default: `console.error`.
   */
  onError?: (error: unknown) => void;
  /** Receives the library's warnings, such as a failed attempt that is retried, a node's restart or an unknown option. Default: `console.warn`. */
  onWarning?: (message: string) => void;
}

/** The options of a task, with the meanings and defaults of `POST /tasks`. */
export interface TaskOptions {
  /** A UUID. Submits with the same id store one task. If that has another type, the submit throws `ConflictError`. */
  id?: string;
  /** Default: the task type. */
  name?: string;
  description?: string;
  priority?: Priority;
  subsystem?: string;
  tags?: readonly string[];
  assignedTo?: string;
  /** User ids, trace ids and the like. They reach the handler and every event. */
  context?: Record<string, string>;
  scheduledAt?: Time;
  /** For the whole task, including the time in the queue. */
  deadline?: Time;
  /** For each attempt. */
  timeout?: Duration;
  /** Short for `retry.maxAttempts`. */
  maxAttempts?: number;
  retry?: { maxAttempts?: number; backoff?: 'fixed' | 'exponential'; base?: Duration; max?: Duration; jitter?: number };
  /** With `hold`, a task whose attempts are used up keeps its steps and starts no undo, until it is retried or cancelled. */
  onExhausted?: 'fail' | 'hold';
  /** While a task holds this key, a submit with it returns that task. */
  uniqueKey?: string;
  uniqueFor?: Duration;
  /** What happens if another task holds `uniqueKey`. `replace` with `scheduledAt` is a debounce. */
  onConflict?: 'keep' | 'replace' | 'cancel';
  /**
   * Sends a signal to the task that holds `uniqueKey`, or submits the task with it, in one atomic request. The signals that
   * this task leaves untaken start a successor. `messageId` defaults to the id of the submit.
   */
  withSignal?: { name: string; data?: unknown; messageId?: string };
  /** How long replacements can postpone the start in total. */
  maxDelay?: Duration;
  /** A submit completes at once if the key has a result younger than `ttl`. */
  cache?: { key: string; ttl: Duration };
  /** `uniqueKey` and `cache.key` get the prefix `TASK_TYPE:`. If this is false, task types share them instead. */
  prefixKeys?: boolean;
  requiredGates?: readonly string[];
  onClosedGate?: 'fail' | 'wait';
  cancelOnGateClose?: boolean;
  /** Task ids, or in a workflow the names of its other tasks. */
  dependsOn?: readonly string[];
  onDependencyFailure?: 'fail' | 'cancel' | 'run';
  resources?: { cpu?: number; memoryMb?: number; io?: number; exclusive?: readonly string[] };
  /** At most `limit` tasks with this key run at once in the cluster. */
  concurrency?: Limits<{ key: string; limit?: number }>;
  /** Keeps its exclusive names, and its concurrency keys with the limit 1, through every wait. */
  keepLocks?: boolean;
  /** Stays in front at its locks, however long another task holds one of them. */
  keepOrder?: boolean;
  /** At most `limit` tasks with this key start in any `per`. */
  rate?: Limits<{ key: string; limit?: number; per?: Duration }>;
  fairnessKey?: string;
  placement?: { node?: string; labels?: Record<string, string> };
  snapshot?: { keys?: readonly string[]; files?: readonly string[] };
  keepSnapshot?: Duration;
}

declare const resultType: unique symbol;

/** A task that is not submitted yet, for workflows and schedules. `Task.spec` makes a typed one. */
export interface TaskSpec<Result = unknown> extends TaskOptions {
  taskType: string;
  payload?: object;
  /** Carries the result's type; it has no value. */
  readonly [resultType]?: Result;
}

export interface Progress {
  percent: number;
  message: string;
}

export interface TaskError {
  /** `exception`, `timeout`, `gate`, `lost`, `poison`, `rejected` or `dependency`. */
  kind: string;
  message: string;
}

/** The fields that identify a task in events and lists. */
export interface TaskSummary {
  id: string;
  name: string;
  taskType: string;
  subsystem: string;
  priority: Priority;
  tags: string[];
  assignedTo: string;
  context: Record<string, string>;
}

/** Something that an ended task still owes. */
export interface Unsettled {
  /** A `child` has completed, and its undos have not run. */
  kind: 'undo' | 'defer' | 'hook' | 'child' | 'signal';
  /** Of the step or signal, or `rollback` for the hook. */
  name: string;
  /** Of a signal: how many were not taken. Otherwise 1. */
  count: number;
  /** The id of the child. */
  task: string | null;
}

export interface TaskInfo<Result = unknown> extends TaskSummary {
  description: string;
  status: TaskStatus;
  /** The number of the newest attempt; 0 before the first. */
  attempt: number;
  progress: Progress | null;
  error: TaskError | null;
  cancelReason: string | null;
  /** Why it does not start, such as `gate:deploy`, `sleep:STEP`, `signal:NAME` or `children`. */
  waitsFor: string | null;
  /** All signals that it waits for now. */
  waitsForSignals?: string[];
  /** Only workers of this version continue it. */
  pinnedVersion?: string;
  /** Whether it waits for a retry or a cancel after a failure. Its status is then `pending`. */
  held?: boolean;
  onExhausted?: 'fail' | 'hold';
  /** The first 10 steps whose undo was skipped. */
  skippedUndos?: string[];
  /** The first 10 stored steps that its handler ended without reaching. */
  unreachedSteps?: string[];
  /** The first 10 steps that have been running for more than a few seconds. Lists omit it. */
  runningSteps?: { name: string; since: string }[];
  /** Of a cancelled entity: whether it had state, and how many signals were unread. */
  discards?: { state: boolean; signals: number };
  /** Up to 10 of each kind, once the task has ended. */
  unsettled?: Unsettled[];
  /** Whether the cluster is still working on `unsettled`. */
  settling?: boolean;
  /** The task that got its untaken signals. */
  successor?: string | null;
  /** The task that took its unique key through `onConflict`. It continues the work if this one is `cancelled`. */
  replacedBy?: string | null;
  createdAt: string;
  startedAt: string | null;
  finishedAt: string | null;
  /** Seconds that the newest attempt took. */
  executionTime: number | null;
  node: string | null;
  worker: string | null;
  /** Of the newest attempt's worker, where known. Lists omit them. */
  workerName?: string;
  workerHost?: string;
  workerVersion?: string;
  /** What submitted it, such as a `task` or a `schedule`. */
  origin: { kind: string; id: string | null };
  workflow: string | null;
  dependsOn: string[];
  uniqueKey: string | null;
  cached: boolean;
  rollback: RollbackStatus;
  /** The task that submitted it as a child. */
  parent?: string | null;
  /** The task whose undos it runs. */
  rollbackOf?: string | null;
  retryOf?: string | null;
  /** The generation of its durable steps. */
  generation?: number;
  /** Its newest retry. */
  retriedBy?: { id: string; status: 'unfinished' | 'completed' | 'failed' | 'cancelled' } | null;
  /** Lists leave out `payload` and `result`. */
  payload?: Record<string, unknown>;
  result?: Result | null;
}

type OneOrMore<T> = T | readonly T[];

/**
 * The members of one limit can be read without first ruling out a list. Programs read `key` as a `string`, and `any` is
 * the only type of an optional member that allows this.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above
type Limits<T> = T | (readonly T[] & Partial<Omit<T, 'key'>> & { key?: any });

/** A task must meet every condition, and any one value of a list. */
export interface TaskFilter {
  status?: OneOrMore<TaskStatus>;
  taskType?: OneOrMore<string>;
  priority?: OneOrMore<Priority>;
  tags?: OneOrMore<string>;
  assignedTo?: OneOrMore<string>;
  subsystem?: OneOrMore<string>;
  context?: Record<string, string>;
  workflow?: string;
  held?: boolean;
  waitsFor?: OneOrMore<'approval' | 'gate' | 'signal' | `gate:${string}` | `signal:${string}`>;
  pinnedVersion?: string;
  /** As stored, so with its `TASK_TYPE:` prefix. */
  uniqueKey?: string;
  fairnessKey?: string;
  createdFrom?: Time;
  createdTo?: Time;
  /** A part of the name. */
  q?: string;
}

/** A durable step, or a signal that the task has received. */
export interface Step {
  /** From 1, in the order of their first write. */
  number: number;
  kind: StepKind;
  name: string;
  status: StepStatus;
  attempt: number;
  startedAt: string;
  finishedAt: string | null;
  result: unknown;
  /** The end of a sleep, or the timeout of a wait. */
  until?: string;
  signal?: string;
  /** The id of the child's task. */
  child?: string;
  error?: string;
  undo?: string;
  /** Whether it is a defer. It has `undoneAt` once it has run. */
  defer?: boolean;
  undoneAt?: string;
  /** Its place in the order in which the task's steps ended. */
  position?: number;
  /** Of a signal. */
  messageId?: string;
  /** Whether its failure is replayed instead of running it again. */
  final?: boolean;
  /** Whether it was interrupted, so that its effect may or may not have happened. */
  inDoubt?: boolean;
  undoSkipped?: boolean;
  /** Whether the handler ended without calling it. */
  unreached?: boolean;
}

export interface RetryOptions {
  /** Discards the finished durable steps, so that they run again. */
  fresh?: boolean;
  /** Keeps stale steps. Retries even if a retry is under way or has succeeded, unless the task has steps and did not complete. */
  force?: boolean;
}

export interface BulkRetryOptions extends RetryOptions {
  /** Starts the retries evenly over this time, in their original order. Up to 30 days. */
  spread?: Duration;
}

export type BulkAction = 'cancel' | 'retry' | 'delete' | 'priority' | 'run_now' | 'unpin';

export interface BulkOptions extends BulkRetryOptions {
  /** Confirms that an empty filter is meant. */
  all?: boolean;
  /** Only counts the tasks. */
  dryRun?: boolean;
  /** For `cancel`. */
  reason?: string;
  /** For `priority`. */
  priority?: Priority;
}

export interface RetryReport {
  matched: number;
  done: number;
  skipped: number;
  failed: number;
  /** The tasks that were left out because a newer one has their unique key. */
  superseded?: number;
  /** Why tasks could not be changed. */
  failures: { id: string; error: { code: string; message: string } }[];
}

export interface FailureFilter extends Omit<TaskFilter, 'status' | 'waitsFor' | 'uniqueKey' | 'fairnessKey'> {
  /** Text in the error, the name or the output of a task. */
  q?: string;
  /** Groups, 1 to 1,000. Default: 100. */
  limit?: number;
  /** How long the node may search, up to 20 s. */
  scanTime?: Duration;
}

export interface FailureGroup {
  id: string;
  taskType: string;
  kind: string;
  /** The error message, with `<*>` for the parts that vary. */
  pattern: string;
  count: number;
  /** Of these, the tasks with a retry under way. */
  retrying: number;
  /** Of these, the held tasks. */
  held?: number;
  firstSeen: string;
  lastSeen: string;
  /** Failures per hour for the last 24 hours, oldest first. */
  trend: number[];
  example: { id: string; name: string; message: string; workflow: string | null };
  /** The newest 20. */
  taskIds: string[];
  /** Where those have failed, the most frequent first. */
  workers?: { name: string | null; host: string | null; version: string | null; count: number }[];
}

export interface Failures {
  groups: FailureGroup[];
  /** Failed tasks, including those of groups beyond the limit. */
  total: number;
  totalGroups: number;
  /** If false, the counts are lower bounds; repeat with a longer `scanTime`. */
  complete: boolean;
}

export interface WorkerVersion {
  version: string;
  /** Its attached workers. */
  workers: number;
  /** Its running attempts. */
  running: number;
  /** The unfinished tasks that are pinned to it, including rollback tasks. */
  pinned: number;
  taskTypes: string[];
  retiredTypes: string[];
  retiredAt: string | null;
}

export interface WorkerVersions {
  versions: WorkerVersion[];
  /** Their names. */
  drainedWorkers: string[];
}

export interface Retirement {
  version: string;
  retiredTypes: string[];
  /** The task types that the version still serves in full, because no other worker does. */
  keptTypes: string[];
}

export interface WorkerDrain {
  name: string;
  drained: boolean;
  /** How many attached workers have that name. */
  workers: number;
}

export interface LogEntry {
  sequence: number;
  time: string;
  level: LogLevel;
  attempt: number;
  message: string;
  data: unknown;
}

export interface WorkflowInfo {
  id: string;
  name: string;
  status: 'running' | 'completed' | 'failed' | 'cancelled';
  compensation: 'off' | 'ready' | 'running' | 'done' | 'failed';
  createdAt: string;
  finishedAt: string | null;
  failedTask: string | null;
  tasks: { name: string; id: string; status: TaskStatus; dependsOn: string[] }[];
}

/** When a schedule runs. */
export type Timing = ({ cron: string; interval?: never } | { interval: Duration; cron?: never }) & {
  /** An IANA name. Default: UTC. */
  timeZone?: string;
  missed?: 'skip' | 'once' | 'all';
  overlap?: 'allow' | 'skip' | 'queue';
};

export type ScheduleOptions = Timing & {
  startsAt?: Time;
  endsAt?: Time;
  description?: string;
  paused?: boolean;
};

export interface Schedule {
  name: string;
  description: string;
  cron: string | null;
  /** Seconds. */
  interval: number | null;
  timeZone: string;
  paused: boolean;
  /** The time of the next run. */
  next: string | null;
  lastTask: string | null;
  history: { time: string; outcome: string; task: string | null }[];
}

export interface Gate {
  name: string;
  kind: string;
  open: boolean;
  since: string | null;
  reason: string | null;
  history: { time: string; open: boolean; by: string | null; reason: string | null }[];
}

export interface KeyValue {
  key: string;
  /** Decode text with `new TextDecoder().decode(value)`. */
  value: Uint8Array;
  version: number;
}

export type EventKind =
  | `task_${'created' | 'queued' | 'started' | 'progress' | 'log' | 'retrying' | 'cancelling'}`
  | `task_${'completed' | 'failed' | 'cancelled' | 'deleted' | 'violation' | 'rollback' | 'changed' | 'approved'}`
  | `dispatch_${'stopped' | 'resumed'}`
  | `gate_${'opened' | 'closed'}`
  | `alert_${'raised' | 'changed' | 'resolved'}`
  | 'workflow_finished'
  | 'gap';

export interface OverwatchEvent {
  /** Pass it as `after` to resume after this event. */
  cursor: string;
  time: string;
  /** `gap` means that older events were no longer stored. Newer nodes may add kinds. */
  kind: EventKind;
  /** The progress message, log line or reason. */
  message: string;
  /** Null unless the event is about a task. The fields below are then absent. */
  task: TaskSummary | null;
  status?: TaskStatus;
  attempt?: number;
  progress?: Progress | null;
  error?: TaskError | null;
  level?: LogLevel;
}

export interface EventOptions {
  /** Default: all kinds. */
  kinds?: readonly EventKind[];
  taskId?: string;
  /** The cursor after which to start. Default: now. */
  after?: string;
  /** Ends the stream without an error. */
  signal?: AbortSignal;
}

export interface Threshold {
  warning?: number;
  critical?: number;
  /** The value at which an alert resolves. */
  clear?: number;
  /** How long the value must be bad before it raises an alert. */
  for?: Duration;
  badWhen?: 'high' | 'low';
}

export interface MonitorOptions {
  /** Such as `service`, `disk`, `process` or `heartbeat`. */
  kind: string;
  target?: string;
  description?: string;
  /** The options of the kind, with their names from the manual. */
  options?: Record<string, string | number | boolean>;
  node?: string;
  interval?: Duration;
  timeout?: Duration;
  /** By metric name. */
  thresholds?: Record<string, Threshold>;
  dependsOn?: readonly string[];
  paused?: boolean;
}

export interface Reading {
  name: string;
  value: number | null;
  unit: string;
  status: HealthStatus;
  time: string;
}

export interface Monitor {
  name: string;
  kind: string;
  target: string;
  /** Seconds. */
  interval: number;
  paused: boolean;
  status: HealthStatus;
  resources: {
    resourceType: string;
    resourceId: string;
    status: HealthStatus;
    problem: string | null;
    readings: Reading[];
  }[];
}

export interface MetricOptions extends Threshold {
  resourceType?: string;
  unit?: string;
  time?: Time;
}

export interface MetricHistory {
  unit: string;
  /** Seconds per point. */
  step: number;
  points: ({ time: string } & Record<'count' | 'min' | 'mean' | 'max' | 'p50' | 'p95' | 'p99', number>)[];
}

export interface Alert {
  id: string;
  state: 'open' | 'acknowledged' | 'resolved';
  severity: HealthStatus;
  message: string;
  monitor: string | null;
  resourceType: string;
  resourceId: string;
  metric: string | null;
  reading: Reading | null;
  startedAt: string;
  resolvedAt: string | null;
}

export interface AlertFilter {
  /** Default: open and acknowledged. */
  state?: OneOrMore<Alert['state']>;
  monitor?: string;
  resourceType?: string;
  resourceId?: string;
}

export interface HealthSummary {
  timestamp: string;
  monitoredAgents: number;
  monitoredWorkspaces: number;
  recentMetricsCount: number;
  metricsByStatus: Partial<Record<HealthStatus, number>>;
  activeAlertsCount: number;
  activeAlerts: { resourceType: string; resourceId: string; severity: HealthStatus; message: string }[];
}

export interface Stats {
  totalSubmitted: number;
  totalCompleted: number;
  totalFailed: number;
  totalCancelled: number;
  currentlyRunning: number;
  queueSize: number;
  /** Seconds. */
  averageExecutionTime: number;
  byStatus: Record<TaskStatus, number>;
  byType: Record<string, number>;
  byPriority: Record<Priority, number>;
  /** The stored tasks by type, status and priority. */
  counts?: { taskType: string; status: TaskStatus; priority: Priority; count: number }[];
}
