import { inspect } from 'node:util';
import { App } from './app';
import { isMuted, mutedError } from './current';
import { lengthOf } from './fields';
import { newId } from './ids';
import { encode } from './json';
import { Relay } from './outbox-relay';
import { insertRow, type OutboxPool, type OutboxQuery } from './outbox-table';
import { checkSubmit } from './submit-checks';
import type { Duration, TaskSpec } from './types';

const QUERY_EXAMPLE = '(text, values) => transaction.query(text, values)';

/**
 * Submits tasks in a PostgreSQL transaction of the application: a committed one submits each task exactly once and in
 * order, and one that rolls back submits nothing. The tasks are rows of the table `overwatch_outbox`, which every running
 * worker of the app relays to the cluster.
 */
export class Outbox {
  readonly #app: App;

  /** Workers read the table through `pool`, such as a `Pool` of `pg`. Creating the outbox opens no connection. */
  constructor(app: App, pool: OutboxPool) {
    if (!(app instanceof App)) throw new TypeError(`app is ${brief(app)}; write new Outbox(app, pool)`);
    // A single client of `pg` has a method `connect` too.
    if (typeof pool?.connect !== 'function' || 'escapeLiteral' in pool) {
      throw new TypeError(`pool is ${brief(pool)}; give a Pool of pg, or an object with its method connect()`);
    }
    this.#app = app;
    app.background.add((connection, signal) => new Relay(connection, pool, app.name, signal).run());
  }

  /**
   * Adds a task to the transaction in which `query` runs its statement, and resolves with the task's id. The cluster knows
   * that id once a worker has relayed the committed row.
   */
  async submit(query: OutboxQuery, spec: TaskSpec): Promise<string> {
    if (typeof query !== 'function') throw new TypeError(`query is ${brief(query)}; give a function such as ${QUERY_EXAMPLE}`);
    if (typeof spec?.taskType !== 'string' || 'submit' in spec) throw new TypeError(`spec is ${brief(spec)}; use task.spec(payload)`);
    if (isMuted()) throw mutedError('a submit through the outbox');
    const { client, types } = this.#app;
    const fields = client.connection.taskFields(spec);
    checkSubmit(fields);
    for (const name of ['scheduled_at', 'deadline']) fields[name] = fromNow(fields[name]);
    // Outside a step nothing is awaited before the query, so the rows are written in the order of the calls.
    const comingId = client.idOfTaskInStep(fields);
    const id = comingId ? await comingId : ((fields.id as string | undefined) ?? newId());
    if (client.recorder.isActive) return client.recorder.add(fields, id);
    const written = insertRow(query, id, encode({ ...fields, id }), types.has(spec.taskType));
    if (typeof written?.then !== 'function') {
      throw new TypeError(`query has returned ${brief(written)}; it must run the statement and return a promise, as in ${QUERY_EXAMPLE}`);
    }
    await written;
    return id;
  }
}

/** It shows no members of an object, which for a connection include the password. */
const brief = (value: unknown) => (typeof value === 'string' ? 'a string' : inspect(value, { depth: -1 }));

/** A time such as `+5m` counts from the call, not from the relay. Any other value is left to the node. */
function fromNow(time: unknown): unknown {
  if (typeof time !== 'string' || !time.startsWith('+')) return time;
  try {
    return new Date(Date.now() + lengthOf('time', time.slice(1) as Duration)).toISOString();
  } catch {
    return time;
  }
}
