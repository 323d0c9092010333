// The SQL for the table `overwatch_outbox` in PostgreSQL. Its columns are those of the Python library's outbox.

/** Runs one statement, whose parameters are `$1`, `$2` and so on, in the application's transaction. */
export type OutboxQuery = (text: string, values: unknown[]) => PromiseLike<unknown>;

/** What emits `error` when a connection breaks. Without a listener, that would end the process. */
export interface ErrorSource {
  on?(event: 'error', listener: () => void): unknown;
  off?(event: 'error', listener: () => void): unknown;
}

/** The part of a `PoolClient` of `pg` that the relay uses. */
export interface OutboxConnection extends ErrorSource {
  query(text: string, values?: unknown[]): PromiseLike<{ rows: unknown[] }>;
  /** With `destroy`, it closes the connection instead of keeping it for the next caller. */
  release(destroy?: boolean): unknown;
}

/** The part of a `Pool` of `pg` that the relay uses. */
export interface OutboxPool extends ErrorSource {
  connect(): PromiseLike<OutboxConnection>;
}

export const TABLE = 'overwatch_outbox';

const RESPONSE_MS = 30_000;

/** Begins each transaction, so that the server ends that of a relay that is frozen or has closed a silent connection. */
const LIMITS = `SELECT set_config('idle_in_transaction_session_timeout', '15s', true), set_config('lock_timeout', '15s', true)`;

/** Every column is read as text, so that the application's type parsers have no effect. */
export type Row = Record<'id' | 'task_id' | 'task' | 'declares_type' | 'refusals', string>;

/** The database's clock, on which all workers agree. */
const NOW = 'extract(epoch FROM clock_timestamp())::float8';

/** It names every column but `id`, because a table that Django or SQLAlchemy has created has no defaults. */
export function insertRow(query: OutboxQuery, taskId: string, task: string, declaresType: boolean): PromiseLike<unknown> {
  const columns = 'task_id, task, declares_type, created_at, refusals, error, retry_at';
  return query(`INSERT INTO ${TABLE} (${columns}) VALUES ($1, $2, $3, now(), 0, '', 0)`, [taskId, task, declaresType]);
}

/** Keeps a broken connection from ending the process, until the returned function is called. The next query reports it. */
export function ignoreErrors(source: ErrorSource): () => void {
  const ignore = () => {};
  source.on?.('error', ignore);
  return () => void source.off?.('error', ignore);
}

/** By default, `pg` waits forever on a silent connection. */
function inTime<T>(response: PromiseLike<T>): Promise<T> {
  let timer: NodeJS.Timeout;
  return new Promise<T>((resolve, reject) => {
    timer = setTimeout(() => reject(new Error(`no response from the database in ${RESPONSE_MS / 1000} s`)), RESPONSE_MS).unref();
    response.then(resolve, reject);
  }).finally(() => clearTimeout(timer));
}

async function connect(pool: OutboxPool): Promise<OutboxConnection> {
  const connecting = Promise.resolve(pool.connect());
  try {
    return await inTime(connecting);
  } catch (error) {
    connecting.then((late) => late.release()).catch(() => {}); // the caller reports the first failure
    throw error;
  }
}

/** The table, as one transaction of a relay sees it. The transaction changes only the rows that it has locked. */
export class OutboxTable {
  private constructor(private readonly connection: OutboxConnection) {}

  /** Commits if `action` resolves. Otherwise it closes the connection, which rolls back in whatever state that is. */
  static async transaction<T>(pool: OutboxPool, action: (table: OutboxTable) => Promise<T>): Promise<T> {
    const connection = await connect(pool);
    const stopIgnoring = ignoreErrors(connection);
    try {
      await inTime(connection.query('BEGIN ISOLATION LEVEL READ COMMITTED'));
      await inTime(connection.query(LIMITS));
      const result = await action(new OutboxTable(connection));
      await inTime(connection.query('COMMIT'));
      stopIgnoring();
      connection.release();
      return result;
    } catch (error) {
      connection.release(true);
      throw error;
    }
  }

  /** Locks the oldest due rows, of all or of `ids`, that no other relay has locked, and returns their ids in order. */
  async lock(count: number, ids?: readonly string[]): Promise<string[]> {
    const among = ids ? 'AND id = ANY($2::bigint[])' : '';
    const text = `SELECT id::text FROM ${TABLE} t WHERE retry_at <= ${NOW} ${among} ORDER BY t.id LIMIT $1 FOR UPDATE SKIP LOCKED`;
    return (await this.#rows<'id'>(text, ids ? [count, ids] : [count])).map((row) => row.id);
  }

  /**
   * Lists the oldest due rows up to an id, whether or not they are locked. It is one statement, so that it has the earlier
   * rows of each transaction of which it has any.
   */
  async listDue(lastId: string, count: number): Promise<{ id: string; bytes: number }[]> {
    const text = `SELECT id::text, octet_length(task)::text AS bytes FROM ${TABLE} t WHERE retry_at <= ${NOW} AND id <= $1::bigint ORDER BY t.id LIMIT $2`;
    return (await this.#rows<'id' | 'bytes'>(text, [lastId, count])).map(({ id, bytes }) => ({ id, bytes: Number(bytes) }));
  }

  /** It leaves out the rows that another relay has deleted in the meantime. */
  read(ids: readonly string[]): Promise<Row[]> {
    const columns = 'id::text, task_id::text, task, declares_type::text, refusals::text';
    return this.#rows(`SELECT ${columns} FROM ${TABLE} t WHERE id = ANY($1::bigint[]) ORDER BY t.id`, [ids]);
  }

  async delete(ids: readonly string[]): Promise<void> {
    if (ids.length) await this.#rows(`DELETE FROM ${TABLE} WHERE id = ANY($1::bigint[])`, [ids]);
  }

  async postpone(id: string, error: string, seconds: number): Promise<void> {
    const text = `UPDATE ${TABLE} SET error = $2, refusals = refusals + 1, retry_at = ${NOW} + $3 WHERE id = $1`;
    await this.#rows(text, [id, error.replaceAll('\0', '\uFFFD'), seconds]); // a column of text cannot hold NUL
  }

  async countRefused(): Promise<number> {
    const [row] = await this.#rows<'count'>(`SELECT count(*)::text FROM ${TABLE} WHERE refusals > 0`, []);
    return Number(row?.count);
  }

  async #rows<Column extends string>(text: string, values: unknown[]): Promise<Record<Column, string>[]> {
    return (await inTime(this.connection.query(text, values))).rows as Record<Column, string>[];
  }
}
