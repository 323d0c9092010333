// What a worker has to report about one attempt, as JSON text.

import type { Context, DurableSteps, StopReason } from './context';
import type { Problem } from './errors';
import { encode } from './json';
import { logEntries, shorten } from './text';

const RESULT_BYTES = 1 << 20;
const LONE_SURROGATE = /(?<!\\)(\\\\)*\\ud[89a-f]/; // JSON escapes no other
const ENTRIES_PER_REPORT = 1000;
const LOG_BYTES_PER_REPORT = 400_000;
const LOG_BUFFER_BYTES = 16 << 20;

export const TOO_OLD = 'the cluster is too old for this library; upgrade every server first';

export type AttemptCounts = Pick<Context, 'failedAttempts' | 'maxAttempts'>;

/** What a handler is told about its attempt. `key` identifies the attempt within the worker. */
export type Assignment = Omit<Context, 'signal' | 'progress' | 'log' | 'rollingBack' | 'payload' | keyof DurableSteps> & {
  key: string;
  /** A string is JSON that has not been parsed yet. */
  payload: Context['payload'] | string;
  /** Whether it may have stored steps. */
  resumed: boolean;
  /** The task whose undos it runs. */
  rollbackOf: string | undefined;
  /** The cluster lacks a part of the steps protocol, so the attempt must not run. */
  isTooOld?: boolean;
  onExhausted?: 'fail' | 'hold';
  /** Whether the cluster can pin its task. The executor clears it unless the handler asks for that. */
  pins?: boolean;
};

/** `result` is JSON text. `trace` is the error with its stack trace. Only a handler that has ended reports `tookSignal`. */
export type Outcome = (
  | { result: string }
  | { message: string; retryable: boolean; retryAfterMs?: number; trace?: string; tookSignal?: boolean }
  | { suspended: true }
  | { released: true }
) & { seconds?: number };

/** What the worker's own log needs of a failed attempt. */
export interface Failure extends Pick<Assignment, 'id' | 'name' | 'attempt'> {
  kind: 'exception' | 'timeout' | 'poison';
  message: string;
  /** Whether it fails or holds the task; `undefined` if only the task can tell. */
  isLast: boolean | undefined;
  trace: string | undefined;
}

export type Command =
  | { kind: 'run'; assignments: Assignment[] }
  | { kind: 'stop'; key: string; reason: StopReason }
  | { kind: 'drain'; timeoutMs: number };

export type Report =
  | { kind: 'log'; key: string; entries: string[] }
  | { kind: 'progress'; key: string; percent: number; message: string }
  | { kind: 'end'; key: string; outcome: Outcome };

export type Named = { id: string; token: string };

type Renamed = 'key' | 'taskType' | 'timeoutMs' | 'rollbackOf' | 'isTooOld' | 'onExhausted' | 'pins' | keyof AttemptCounts;

/** An attempt in the response to a claim. */
export type Claimed = Omit<Assignment, Renamed> & {
  failed_attempts?: number;
  max_attempts?: number;
  can_keep_keys?: boolean;
  can_return_rate?: boolean;
  can_pin?: boolean;
  on_exhausted?: Assignment['onExhausted'];
  rollback_of?: string | null;
  task_type: string;
  limit: number;
  exclusive: boolean;
  keeps_names?: true;
};

/** The response to `POST /workers/sync`. */
export interface SyncReply {
  finished: (Named & { durable: boolean; error: Problem | null })[];
  attempts: Claimed[];
  stop: (Named & { reason: StopReason })[];
  rejected: { field: string; error: Problem }[];
  /** Tasks of the worker's types that have failed as poison. No other worker learns of them. */
  poisoned?: Pick<Failure, 'id' | 'name' | 'attempt' | 'message'>[];
}

/** What the supervisor needs of an attempt that the event loop has claimed, to renew it and to log its end. */
export type Begun = Pick<Claimed, 'id' | 'token' | 'name' | 'attempt' | 'failed_attempts' | 'max_attempts'>;

export function begunOf({ id, token, name, attempt, failed_attempts, max_attempts }: Claimed): Begun {
  return { id, token, name, attempt, failed_attempts, max_attempts };
}

/** How the worker's log names an attempt. */
export const titleOf = ({ id, name, attempt }: Pick<Assignment, 'id' | 'name' | 'attempt'>) => `attempt ${attempt} of task ${name} (${id})`;

export const keyOf = ({ id, token }: Named) => `${id}/${token}`;

export function assignmentOf(claimed: Claimed): Assignment {
  const { id, token, attempt, name, subsystem, priority, tags, payload, context, parents } = claimed;
  return {
    key: keyOf(claimed),
    taskType: claimed.task_type,
    timeoutMs: claimed.limit * 1000,
    resumed: claimed.resumed,
    rollbackOf: claimed.rollback_of ?? undefined,
    isTooOld: !claimed.can_keep_keys && claimed.task_type !== 'noop', // its claim has no flags
    onExhausted: claimed.on_exhausted,
    pins: claimed.can_pin,
    failedAttempts: claimed.failed_attempts ?? 0,
    maxAttempts: claimed.max_attempts ?? 1,
    id,
    token,
    attempt,
    name,
    subsystem,
    priority,
    tags,
    payload,
    context,
    parents,
  };
}

const timeMember = (seconds: number | undefined) => (seconds === undefined ? '' : `,"execution_time":${seconds.toFixed(6)}`);

/** The JSON members of a completed attempt, with a leading comma. */
export const resultMembers = (result: string, seconds: number | undefined) => `,"result":${result}${timeMember(seconds)}`;

/** A node confirms such a result, and fails its task. */
function errorOfResult(json: string): { message: string; retryable: false } | undefined {
  const isLarge = json.length > RESULT_BYTES / 3 && Buffer.byteLength(json) > RESULT_BYTES;
  if (!isLarge && !(json.includes('\\ud') && LONE_SURROGATE.test(json))) return undefined;
  return { message: isLarge ? 'the result exceeds 1 MiB; store it and return its location' : 'the result has invalid Unicode', retryable: false };
}

function isLastByCount({ failedAttempts, maxAttempts }: Assignment, tookSignal = true): boolean | undefined {
  if (failedAttempts + 1 < maxAttempts) return false;
  return tookSignal && failedAttempts ? undefined : true; // an entity's count begins anew with each message
}

/** Flattens assignments for another thread: cloning objects costs much more than cloning their values. */
export function packAssignments(assignments: readonly Assignment[]): unknown[] {
  const values: unknown[] = [];
  for (const x of assignments) {
    values.push(x.id, x.token, x.attempt, x.taskType, x.name, x.subsystem, x.priority, x.timeoutMs, x.resumed);
    values.push(x.rollbackOf, x.payload, x.tags.length ? x.tags : undefined, x.parents.length ? x.parents : undefined);
    values.push(Object.keys(x.context).length ? x.context : undefined, x.isTooOld, x.onExhausted);
    values.push(x.pins, x.failedAttempts, x.maxAttempts);
  }
  return values;
}

export function unpackAssignments(values: readonly unknown[]): Assignment[] {
  const assignments: Assignment[] = [];
  let index = 0;
  const next = <T>() => values[index++] as T;
  while (index < values.length) {
    const named: Named = { id: next(), token: next() };
    assignments.push({
      key: keyOf(named),
      id: named.id,
      token: named.token,
      attempt: next(),
      taskType: next(),
      name: next(),
      subsystem: next(),
      priority: next(),
      timeoutMs: next(),
      resumed: next(),
      rollbackOf: next(),
      payload: next(),
      tags: next() ?? [],
      parents: next() ?? [],
      context: next() ?? {},
      isTooOld: next(),
      onExhausted: next(),
      pins: next(),
      failedAttempts: next(),
      maxAttempts: next(),
    });
  }
  return assignments;
}

/** A claimed attempt, with everything about it that has not been reported yet. */
export class Attempt {
  readonly assignment: Assignment;
  /** The JSON members that identify it. */
  readonly name: string;
  /** Whether it must never run twice at once. */
  readonly exclusive: boolean;
  /** Whether it keeps exclusive names for as long as its handler ignores a cancel or a time limit. */
  readonly keepsNames: boolean;
  /** False while it is listed only to keep those names. */
  hasSlot = true;
  stopReason: StopReason | undefined;
  /** Unless it completes, its task is queued again without a failure. */
  handBack = false;
  /** The worker has logged that it has lost the attempt. */
  lost = false;
  /** JSON members, with a leading comma. */
  outcome = '';
  /** Likewise, for the next heartbeat. */
  progress = '';
  /** Likewise, for the outcome. A heartbeat does not clear it, because another node may get the outcome. */
  lastProgress = '';
  /** When its oldest log entry or progress that has been in no request was added. */
  newsSince: number | undefined;
  /** Its outcome, if that is an error. */
  error: Extract<Outcome, { message: string }> | undefined;
  /** A request with its log entries or its outcome is in flight. */
  sending = false;
  /** The node has refused its first outcome. */
  refused = false;
  /** Its outcome needs no more requests. */
  forgotten = false;
  readonly entries: string[] = [];
  #entryBytes = 0;
  #droppedEntries = 0;
  #handBackStatus = 'released';
  readonly #canReturnRate: boolean;

  /** `renewedAt` is when the request that last extended its lease was sent. */
  constructor(
    claimed: Claimed,
    public renewedAt: number,
  ) {
    this.assignment = assignmentOf(claimed);
    this.name = `"id":"${claimed.id}","token":${encode(claimed.token)}`;
    this.exclusive = claimed.exclusive;
    this.keepsNames = claimed.keeps_names === true;
    this.#canReturnRate = claimed.can_return_rate === true;
  }

  /** No handler has got it, so its start need not count under its task's rate. */
  handBackUnstarted(): void {
    this.handBack = true;
    if (this.#canReturnRate) this.#handBackStatus = 'unstarted';
  }

  get ended(): boolean {
    return this.outcome !== '';
  }

  /** An error is no failure if the attempt is handed back or lost, or its task was cancelled. */
  get failure(): Failure | undefined {
    const { error, stopReason } = this;
    if (!error || this.lost || (this.handBack && !this.refused) || stopReason === 'cancelled') return undefined;
    const { id, name, attempt } = this.assignment;
    const { message, retryable, trace } = error;
    const kind = stopReason === 'timeout' || stopReason === 'deadline' ? 'timeout' : 'exception';
    const isLast = !retryable || stopReason === 'deadline' || isLastByCount(this.assignment, error.tookSignal);
    return { id, name, attempt, kind, message, trace, isLast };
  }

  end(outcome: Outcome): void {
    const time = timeMember(outcome.seconds);
    if ('message' in outcome) this.error = outcome;
    else if ('result' in outcome) this.error = errorOfResult(outcome.result);
    if ('result' in outcome) {
      this.outcome = resultMembers(outcome.result, outcome.seconds);
    } else if ('suspended' in outcome) {
      this.outcome = `,"status":"suspended"${time}`;
    } else if ('released' in outcome) {
      this.outcome = `,"status":"released"${time}`;
    } else if (this.handBack && !this.refused) {
      this.outcome = `,"status":"${this.#handBackStatus}"`;
    } else {
      const delay = outcome.retryAfterMs === undefined ? '' : `,"retry_after":${outcome.retryAfterMs / 1000}`;
      const message = encode(shorten(outcome.message));
      this.outcome = `,"status":"failed","message":${message},"retryable":${outcome.retryable}${delay}${time}`;
    }
  }

  setProgress(percent: number, message: string): void {
    const text = encode(message);
    this.progress = `,"progress":${percent},"message":${text}`;
    this.lastProgress = `,"progress":${percent},"progress_message":${text}`;
  }

  append(entry: string): void {
    if (this.#entryBytes > LOG_BUFFER_BYTES) {
      this.#droppedEntries++;
      return;
    }
    this.entries.push(entry);
    this.#entryBytes += Buffer.byteLength(entry);
  }

  /** Whether the log needs more than one report. */
  get hasBacklog(): boolean {
    return this.entries.length > ENTRIES_PER_REPORT || this.#entryBytes > LOG_BYTES_PER_REPORT;
  }

  /** The size of a report with its outcome and its whole log. */
  get reportBytes(): number {
    return this.name.length + Buffer.byteLength(this.outcome + this.lastProgress) + this.#entryBytes;
  }

  /** Returns a JSON object with `members` and the oldest log entries, and the number of these. */
  report(members: string): { json: string; count: number } {
    const most = Math.min(this.entries.length, ENTRIES_PER_REPORT);
    let count = 0;
    for (let bytes = 0; count < most && bytes <= LOG_BYTES_PER_REPORT; count++) {
      bytes += Buffer.byteLength(this.entries[count] ?? '');
    }
    return { json: `{${this.name}${members}${count ? `,"log":[${this.entries.slice(0, count)}]` : ''}}`, count };
  }

  forgetEntries(count: number): void {
    for (const entry of this.entries.splice(0, count)) this.#entryBytes -= Buffer.byteLength(entry);
    if (!this.#droppedEntries || this.#entryBytes > LOG_BUFFER_BYTES) return;
    const notice = `${this.#droppedEntries} log lines were dropped: the worker's buffer of 16 MiB was full`;
    this.#droppedEntries = 0;
    for (const entry of logEntries(notice, 'warning')) this.append(entry);
  }
}
