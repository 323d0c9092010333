// A PostgreSQL server of Debian's, with temporary data. It has the manual's table for the outbox, and the table `notes`.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { HOST, until } from './support.mjs';

const VERSIONS = '/usr/lib/postgresql';
const NOBODY = 65534;
const PORT = 15432; // `HOST` is this process's own, so the port is free again after a restart

export class Postgres {
  url = `postgresql://test@${HOST}:${PORT}/postgres`;
  #programs = join(VERSIONS, String(Math.max(...readdirSync(VERSIONS).map(Number))), 'bin');
  #data = mkdtempSync(join(tmpdir(), 'overwatch-postgres-'));
  /** PostgreSQL refuses to run as root. */
  #options = { cwd: this.#data, stdio: 'ignore', ...(process.getuid() === 0 && { uid: NOBODY, gid: NOBODY }) };
  #server;
  #exited;
  #kill = () => this.#server?.kill('SIGQUIT');

  static async create() {
    const postgres = new Postgres();
    if (postgres.#options.uid) chownSync(postgres.#data, NOBODY, NOBODY);
    const settings = ['-N', '-A', 'trust', '-U', 'test', '-E', 'UTF8', '--no-locale'];
    execFileSync(join(postgres.#programs, 'initdb'), [...settings, postgres.#data], postgres.#options);
    process.on('exit', postgres.#kill);
    await postgres.start();
    await postgres.column(/```sql\n(.*?)```/s.exec(readFileSync('typescript.md', 'utf8'))[1]);
    await postgres.column('CREATE TABLE notes (text text)');
    return postgres;
  }

  async start() {
    this.#server = spawn(join(this.#programs, 'postgres'), ['-D', this.#data, '-h', HOST, '-p', String(PORT), '-k', '', '-F'], this.#options);
    this.#exited = once(this.#server, 'exit');
    await until(() => {
      assert.equal(this.#server.exitCode, null, 'PostgreSQL has exited');
      return this.column('SELECT 1').catch(() => false);
    });
  }

  /** By default, the server terminates its sessions. With SIGTERM it waits until their clients have left. */
  async stop(signal = 'SIGINT') {
    this.#server.kill(signal);
    await this.#exited;
  }

  /** A pool's `end` resolves before its connections have closed, and terminating one would raise an uncaught error. */
  async remove() {
    await this.stop('SIGTERM');
    process.off('exit', this.#kill);
    rmSync(this.#data, { recursive: true });
  }

  /** Runs a statement on a new connection, and returns the first column of its result. */
  async column(text, values) {
    const client = new pg.Client(this.url);
    await client.connect();
    try {
      return (await client.query({ text, values, rowMode: 'array' })).rows.map(([value]) => value);
    } finally {
      await client.end();
    }
  }
}
