import { AccessDeniedError, ApiError, errorFromProblem, InvalidRequestError, messageOf, OutcomeUnknownError, type OverwatchError, type Problem } from './errors';
import { type Fields, pathOf } from './fields';
import { decode, encode } from './json';
import type { Row } from './outbox-table';
import type { Transport } from './transport';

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

  constructor(
    private readonly transport: Transport,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns the result for each row. It rejects if no node responds. */
  async send(rows: readonly Row[]): Promise<Map<Row, Result>> {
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
      await this.transport.request('PUT', pathOf('task-types', taskType), { signal: this.signal });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error; // otherwise the submit reports the failure for each task
    }
    if (this.#declared.size >= REMEMBERED_TYPES) this.#declared.clear();
    this.#declared.add(taskType);
  }

  async #store(lines: readonly Line[]): Promise<Result[]> {
    const options = { body: lines.map((line) => line.json).join('\n'), contentType: 'application/x-ndjson', signal: this.signal };
    try {
      const { tasks } = (await this.transport.request<{ tasks: { error?: Problem }[] }>('POST', '/tasks/batch', options)).body;
      if (tasks?.length !== lines.length) throw new OutcomeUnknownError('the response does not list every task');
      return tasks.map(({ error }) => (error ? errorFromProblem(error) : undefined));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      if (lines.length === 1 || error instanceof AccessDeniedError) return lines.map(() => error);
      // One task that the node cannot parse voids the whole request.
      const half = lines.length >> 1;
      return [...(await this.#store(lines.slice(0, half))), ...(await this.#store(lines.slice(half)))];
    }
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
