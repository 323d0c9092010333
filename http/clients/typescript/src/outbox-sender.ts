import { AccessDeniedError, ApiError, errorFromProblem, InvalidRequestError, messageOf, OutcomeUnknownError, type OverwatchError, type Problem, UnavailableError } from './errors';
import { type Fields, pathOf } from './fields';
import { decode, encode } from './json';
import type { Row } from './outbox-table';
import { doubtfulRefusals, type RequestOptions, type Transport } from './transport';

const REMEMBERED_TYPES = 1000;

/** Nothing means that the cluster has stored the task. */
type Result = OverwatchError | undefined;

interface Line {
  row: Row;
  taskType: string;
  json: string;
}

/**
 * Submits rows of the outbox, in their order. Unlike a `Submitter` it has no queue, so a backlog delays none of the
 * application's own submits, and its signal ends everything that it does.
 */
export class RowSender {
  readonly #declared = new Set<string>();
  /** Of the current `send`, if that is a short try. */
  #deadline: number | undefined;

  constructor(
    private readonly transport: Transport,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Returns the result for each row, or rejects in an outage. With `limitMs`, it makes one try of at most that long.
   * Otherwise each request has the client's timeout.
   */
  async send(rows: readonly Row[], limitMs?: number): Promise<Map<Row, Result>> {
    this.#deadline = limitMs === undefined ? undefined : performance.now() + Math.min(limitMs, this.transport.timeoutMs);
    const results = new Map<Row, Result>();
    const lines: Line[] = [];
    for (const row of rows) {
      try {
        lines.push(lineOf(row));
      } catch (error) {
        results.set(row, new InvalidRequestError(`the column task is not a task in JSON: ${messageOf(error)}`, 'malformed'));
      }
    }
    // If a type were declared only after its refusal, the tasks of other types would overtake its tasks.
    for (const { row, taskType } of lines) if (row.declares_type === 'true') await this.#declare(taskType);
    const stored = lines.length ? await this.#store(lines) : [];
    for (const [index, { row, taskType }] of lines.entries()) {
      const result = stored[index];
      if (result instanceof ApiError && result.code === 'unknown_type') this.#declared.delete(taskType);
      results.set(row, result);
    }
    return results;
  }

  async #declare(taskType: string): Promise<void> {
    if (this.#declared.has(taskType)) return;
    try {
      await this.#write('PUT', pathOf('task-types', taskType));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error; // otherwise the submit reports the failure for each task
    }
    if (this.#declared.size >= REMEMBERED_TYPES) this.#declared.clear();
    this.#declared.add(taskType);
  }

  async #store(lines: readonly Line[]): Promise<Result[]> {
    const options = { body: lines.map((line) => line.json).join('\n'), contentType: 'application/x-ndjson' };
    try {
      const { tasks } = await this.#write<{ tasks: { error?: Problem }[] }>('POST', '/tasks/batch', options);
      if (tasks?.length !== lines.length) throw new OutcomeUnknownError('the response does not list every task');
      return tasks.map(({ error }) => (error ? errorFromProblem(error) : undefined));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (lines.length === 1 || (error instanceof AccessDeniedError && !doubtfulRefusals.has(error))) return lines.map(() => error);
      // The request is too large, or one task has voided all of it.
      const half = lines.length >> 1;
      return [...(await this.#store(lines.slice(0, half))), ...(await this.#store(lines.slice(half)))];
    }
  }

  /** A doubtful refusal is an outage, unless it repeats while the same address serves reads. */
  async #write<T>(method: string, path: string, options: RequestOptions = {}): Promise<T> {
    const { url } = this.transport;
    // The number of reads varies, so that a balancer that alternates its backends fails one of them.
    for (let reads = 1; ; reads++) {
      try {
        return await this.#request<T>(method, path, options);
      } catch (error) {
        if (!(error instanceof ApiError && doubtfulRefusals.has(error))) throw error;
        for (let read = 0; read < reads; read++) {
          if ((await this.#canRead()) && this.transport.url === url) continue;
          if (this.transport.url === url) this.transport.tryNextAddress();
          throw new UnavailableError(`${method} ${path} failed (${url}: ${error.message})`);
        }
        if (reads === 2) throw error;
      }
    }
  }

  async #canRead(): Promise<boolean> {
    try {
      await this.#request('GET', '/cluster', { retry: false });
      return true;
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      return !doubtfulRefusals.has(error); // the access key may allow only submits
    }
  }

  async #request<T>(method: string, path: string, options: RequestOptions): Promise<T> {
    const timeoutMs = this.#deadline === undefined ? undefined : this.#deadline - performance.now();
    if (timeoutMs !== undefined && timeoutMs <= 0) throw new UnavailableError(`no time is left for ${method} ${path}`);
    return (await this.transport.request<T>(method, path, { ...options, timeoutMs, signal: this.signal })).body;
  }
}

/** Someone may have edited the row. Its text is kept if possible, because a number such as Python's `1.0` would change. */
function lineOf(row: Row): Line {
  const fields = decode(row.task) as Fields | null;
  const taskType = fields?.task_type;
  if (typeof taskType !== 'string' || !/^[!-~]+$/.test(taskType)) throw new TypeError('it has no valid task_type');
  const json = fields?.id === row.task_id ? row.task.replace(/[\r\n]/g, ' ') : encode({ ...fields, id: row.task_id });
  return { row, taskType, json };
}
