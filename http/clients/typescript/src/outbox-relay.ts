import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from './connection';
import { ApiError, messageOf, OverwatchError, UnavailableError } from './errors';
import { encode } from './json';
import { Outage } from './outage';
import { RowSender } from './outbox-sender';
import { ignoreErrors, type OutboxPool, OutboxTable, type Row, TABLE } from './outbox-table';
import { shorten } from './text';

const BATCH_ROWS = 100;
const MOST_ROWS = 2000; // of one batch, with those that other relays have locked
const REQUEST_ROWS = 1000;
const REQUEST_BYTES = 990_000; // below the default body limit of nginx
const TRY_MS = 2000;
const TRY_BYTES_PER_MS = 200;
const LONGEST_TRY_MS = 7000;
const SWEEP_MS = 15_000;
const LAST_ID = String(2n ** 63n - 1n);
const POLL_MS = 250;
const OUTAGE_POLL_MS = 1000;
const REPORT_REPEAT_MS = 60_000;
const RECOUNT_MS = 10_000;
const MAX_RETRY_SECONDS = 60;

/** Runs statements of a batch: in the batch's transaction, or in one of their own. */
type WithTable = <T>(action: (table: OutboxTable) => Promise<T>) => Promise<T>;

interface Batch {
  lockedRows: number;
  /** Whether it has had a row that is refused, or was earlier. */
  hasRefusals: boolean;
  /** The cluster cannot store some of its tasks now. Their rows and the later ones stay as they are. */
  outage?: UnavailableError;
}

/**
 * Moves the committed rows of an outbox to the cluster, for one worker.
 *
 * A row has its task's id, and is deleted only after the cluster has stored that task. A relay that dies in between leaves
 * the row for the next one, whose submit of the same id has no effect.
 *
 * Locks only divide the work. A relay also submits the older rows that other relays have locked, in front of its own, so
 * no row overtakes another. It keeps its locks for one short try, and waits for a slow or absent cluster without them.
 */
export class Relay {
  readonly #sender: RowSender;
  /** When to count the refused rows again, because someone may delete them. */
  #recountAt = Number.POSITIVE_INFINITY;
  /** When to submit the rows that others have locked, because their relay may be frozen. */
  #sweepAt = 0;
  /** It waits for the cluster outside a transaction. */
  #isPatient = false;

  constructor(
    private readonly connection: Connection,
    private readonly pool: OutboxPool,
    private readonly appName: string | undefined,
    private readonly signal: AbortSignal,
  ) {
    this.#sender = new RowSender(connection.transport, signal);
  }

  /** Relays until the signal aborts. It reports a lasting failure once a minute, and never rejects. */
  async run(): Promise<void> {
    const stopIgnoring = ignoreErrors(this.pool); // the relay keeps an idle connection there
    const outage = new Outage();
    let reportedAt = Number.NEGATIVE_INFINITY;
    while (!this.signal.aborted) {
      let pauseMs = OUTAGE_POLL_MS;
      try {
        pauseMs = (await this.#relayBatch()) ? 0 : POLL_MS;
        outage.end();
        reportedAt = Number.NEGATIVE_INFINITY;
      } catch (cause) {
        const now = performance.now();
        const mayBeRestart = cause instanceof UnavailableError && !outage.noteFailure();
        if (!this.signal.aborted && !mayBeRestart && now - reportedAt >= REPORT_REPEAT_MS) {
          reportedAt = now;
          this.#report(`cannot relay the table ${TABLE}; trying again: ${messageOf(cause)}`, cause);
        }
      }
      await sleep(pauseMs, undefined, { signal: this.signal }).catch(() => {}); // the abort ends the loop
    }
    stopIgnoring();
  }

  /** Returns whether the next batch should follow at once. */
  async #relayBatch(): Promise<boolean> {
    const isShortTry = !this.#isPatient;
    const inTransaction: WithTable = (action) => OutboxTable.transaction(this.pool, action);
    const { lockedRows, hasRefusals, outage } = await (isShortTry
      ? inTransaction((table) => this.#relayRows((action) => action(table), true))
      : this.#relayRows(inTransaction, false));
    if (outage) {
      this.#isPatient = true;
      if (isShortTry) return true;
      throw outage;
    }
    if (hasRefusals || performance.now() >= this.#recountAt) await this.#pushRefusedRows();
    return lockedRows >= BATCH_ROWS;
  }

  async #relayRows(withTable: WithTable, isShortTry: boolean): Promise<Batch> {
    const [ids, due] = await withTable(async (table) => {
      const locked = await table.lock(BATCH_ROWS);
      const lastId = locked.at(-1) ?? this.#sweep();
      return [locked, lastId ? await table.listDue(lastId, MOST_ROWS) : []] as const;
    });
    const batch: Batch = { lockedRows: ids.length, hasRefusals: false };
    for (const request of requestsOf(due)) {
      const rows = await withTable((table) => table.read(request.ids));
      const began = performance.now();
      try {
        const results = await this.#sender.send(rows, isShortTry ? Math.min(TRY_MS + request.bytes / TRY_BYTES_PER_MS, LONGEST_TRY_MS) : undefined);
        this.#isPatient &&= performance.now() - began > TRY_MS;
        await withTable(async (table) => this.#record(table, results, isShortTry ? ids : await table.lock(BATCH_ROWS, ids), batch));
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error;
        batch.outage = error;
      }
      if (batch.outage) break;
    }
    return batch;
  }

  /** Returns the last id of a sweep, if one is due. */
  #sweep(): string | undefined {
    if (performance.now() < this.#sweepAt) return undefined;
    this.#sweepAt = performance.now() + SWEEP_MS;
    return LAST_ID;
  }

  async #record(table: OutboxTable, results: Iterable<[Row, OverwatchError | undefined]>, locked: readonly string[], batch: Batch): Promise<void> {
    const stored: string[] = [];
    for (const [row, error] of results) {
      if (error instanceof UnavailableError) batch.outage = error;
      else if (locked.includes(row.id)) {
        batch.hasRefusals ||= error !== undefined || row.refusals !== '0';
        if (error) await this.#keepRefused(table, row, error);
        else stored.push(row.id);
      }
    }
    if (batch.outage) this.connection.transport.tryNextAddress();
    await table.delete(stored);
  }

  /** The row is tried again later, because a key, a task type or the row itself can be repaired. */
  async #keepRefused(table: OutboxTable, row: Row, refusal: OverwatchError): Promise<void> {
    const seconds = Math.min(2 ** Number(row.refusals), MAX_RETRY_SECONDS);
    const reason = shorten(refusal.message);
    await table.postpone(row.id, reason, seconds);
    this.#report(`the cluster refused task ${row.task_id}: ${reason}. It stays in ${TABLE} as row ${row.id} and is submitted again in ${seconds} s`, refusal);
  }

  /** The metric raises a warning from 1 on. */
  async #pushRefusedRows(): Promise<void> {
    this.#recountAt = performance.now() + RECOUNT_MS;
    const value = await OutboxTable.transaction(this.pool, (table) => table.countRefused());
    const resource = this.appName ? `outbox.${this.appName}` : 'outbox';
    const body = encode({ resource_id: resource, name: 'refused_rows', value, warning: 1, bad_when: 'high' });
    try {
      await this.connection.transport.request('POST', '/monitors/values', { body, signal: this.signal });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.#report(`cannot report the ${value} refused rows of ${TABLE}: ${error.message}`, error);
    }
    if (!value) this.#recountAt = Number.POSITIVE_INFINITY;
  }

  #report(message: string, cause: unknown): void {
    try {
      this.connection.onError(new OverwatchError(message, { cause }));
    } catch {
      console.error(`overwatch: ${message}`); // the application's callback must not end the relay
    }
  }
}

/** Divides rows into the lists of ids that fit in one request each, so that only one of them is in memory at a time. */
function* requestsOf(rows: readonly { id: string; bytes: number }[]): Generator<{ ids: string[]; bytes: number }> {
  let ids: string[] = [];
  let size = 0;
  for (const { id, bytes } of rows) {
    if (ids.length >= REQUEST_ROWS || (ids.length && size + bytes > REQUEST_BYTES)) {
      yield { ids, bytes: size };
      [ids, size] = [[], 0];
    }
    ids.push(id);
    size += bytes;
  }
  if (ids.length) yield { ids, bytes: size };
}
