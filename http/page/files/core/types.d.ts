// The parts of the REST API's responses that typed modules read; http/openapi/ has the rest. Not embedded.
// Times are RFC 3339 strings and durations are seconds.
export interface TaskError { kind: string; message: string }

export interface Attempt {
  attempt: number;
  node: string | null;
  worker: string | null;
  started_at: string;
  finished_at: string | null;
  error: TaskError | null;
  log_lines: number | null;
  worker_name?: string;
  worker_host?: string;
  worker_version?: string;
}

export interface Task {
  id: string;
  name: string;
  task_type: string;
  status: string;
  attempt: number;
  created_at: string;
  started_at: string | null;
  finished_at: string | null;
  error: TaskError | null;
  progress: {percent: number; message: string};
  origin: {kind: string; id: string | null};
  waits_for: string | null;
  waits_for_signals?: string[];
  held: boolean;
  skipped_undos: string[];
  unreached_steps: string[];
  rollback: string;
  rollback_message: string | null;
  approvals: {gate: string; by: string; reason: string; time: string}[];
  retry_of: string | null;
  retried_by: {id: string; status: string} | null;
  replaced_by: string | null;
  compensates: string | null;
  rollback_of: string | null;
  settling: boolean;
  subsystem: string;
  tags: string[];
  workflow: string | null;
  unique_key: string | null;
  generation?: number;
  pinned_version?: string;
  snapshot: object | null;
  snapshot_until: string | null;
  required_gates: string[];
  running_steps?: {name: string; since: string}[];
  /** Absent in lists, like `changes`. */
  attempts?: Attempt[];
  changes?: {time: string; status: string; attempt: number | null}[];
}

export interface Step {
  number: number;
  kind: 'run' | 'sleep' | 'wait' | 'child' | 'signal' | 'value' | 'rollback';
  name: string;
  status: string;
  attempt: number;
  started_at: string;
  finished_at: string | null;
  result: unknown;
  until?: string;
  signal?: string;
  child?: string;
  error?: string;
  undo?: string;
  undone_at?: string;
  defer?: boolean;
  in_doubt?: boolean;
}

export interface StepPage { steps: Step[]; total: number; next: number | null; rollback_task: string | null }

export interface LogLine { sequence: number; time: string; level: string; attempt: number; message: string; data: unknown }
export interface LogPage { entries: LogLine[]; next: number; more: boolean; complete: boolean }

export interface Workflow {
  id: string;
  name: string;
  status: string;
  compensation: string;
  created_at: string;
  finished_at: string | null;
  failed_task: string | null;
}

export interface WorkflowStep { id: string; name: string; status: string; held?: boolean; rollback: string; depends_on: string[] }

export interface FailureGroup {
  id: string;
  task_type: string;
  kind: string;
  pattern: string;
  count: number;
  retrying: number;
  held: number;
  first_seen: string;
  last_seen: string;
  trend: number[];
  example: {id: string; name: string; message: string; workflow: string | null};
  task_ids: string[];
  workers?: {name: string; host: string | null; version: string | null; count: number}[];
}

export interface FailurePage { groups: FailureGroup[]; total: number; total_groups: number; time: string; examined: number; complete: boolean }

export interface Stats {
  total_submitted: number;
  total_completed: number;
  total_failed: number;
  currently_running: number;
  by_status: Record<string, number>;
  by_type: Record<string, number>;
  counts: {task_type: string; status: string; priority: string; count: number}[];
  p95_execution_time?: Record<string, number>;
}

export interface Resource {
  monitor: string;
  resource_type: string;
  resource_id: string;
  readings: {name: string; value: number | null; status: string}[];
}

export interface Monitor {
  name: string;
  kind: string;
  status: string;
  paused: boolean;
  created_at: string | null;
  resources: Resource[];
}

/** An entry of a schedule's history. */
export interface Run { time: string; outcome: 'submitted' | 'missed' | 'skipped' | 'waiting' | 'refused'; status: string | null }

export interface Schedule {
  name: string;
  cron: string | null;
  paused: boolean;
  next: string | null;
  task: {tags?: string[]};
  last_run: Run | null;
  history?: Run[];
}

export interface Edge {
  name: string;
  status: 'online' | 'offline' | 'overdue';
  since: string;
  server: string | null;
  version: string | null;
  labels: Record<string, string>;
  offline: number;
  any_work: boolean;
  running: number;
  joined_at: string;
  clock_offset_ms: number;
  dropped: number;
}

export interface LiveEvent { kind: string; time: string; level: string; message: string; task?: Task }

/** What `useData` returns. */
export interface Data<T> { data: T | undefined; error: Error | null; loading: boolean; reload: () => void }

/** What app.js passes to a view: the URL's segments after the view's name, and its parameters. */
export interface ViewProps { path: string[]; query: URLSearchParams }
