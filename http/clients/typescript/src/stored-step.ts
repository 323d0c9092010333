// The record of a step, as the node stores it.

import type { ErrorDetails } from './step-failures';
import type { StepKind, StepStatus } from './types';

export type RecordKind = StepKind | 'mark' | 'value' | 'rollback';

/** What this library keeps with a record. */
export interface Note {
  /** Of a call with an item: its name without the item. */
  base?: string;
  /** That call is `waitForFirst`. */
  first?: boolean;
  /** Of a step that will be tried again: its failed tries, and the sleep in front of the next. */
  tries?: number;
  pause?: { name: string; seconds: number; endsAt?: number };
  /** Of a wait: an attempt ended without receiving its signal, so a replay has to wait again. */
  released?: boolean;
  error?: ErrorDetails;
  /** Of a published value: the prefix of the idempotency keys at that time, and how often the handler had published it. */
  scope?: string;
  count?: number;
  /** Of a published value: a step, an undo or a defer wrote it. */
  in_step?: boolean;
  /** The fingerprint of a child's type and payload. */
  args?: string;
  /** The codec values in that payload whose form varies, and the fingerprint of the rest. */
  varying?: { rest: string; values: unknown[] };
}

/** A step with the API's field names. */
export interface StoredStep {
  number: number;
  kind: RecordKind;
  name: string;
  status: StepStatus;
  /** The attempt that wrote it, or 0 if a retry has taken it over. */
  attempt?: number;
  started_at?: string;
  finished_at?: string | null;
  result?: unknown;
  child?: string;
  signal?: string;
  position?: number;
  error?: string;
  /** Whether the handler has moved past this failure. */
  final?: boolean;
  note?: Note;
  undo?: string;
  /** Its undo is a defer, which is owed at every ending. */
  defer?: boolean;
  in_doubt?: boolean;
  /** The prefix of its idempotency key, if that is not the task's. */
  scope?: string;
  /** Of a step: its function may be running until then. */
  until?: string | null;
  undone_at?: string | null;
  /** A test has supplied the result, so no earlier attempt made this call. */
  supplied?: boolean;
}
