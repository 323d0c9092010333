// What the examples of docs/typescript.md take for granted. `run.sh` appends them to a copy of this file.

import { App } from '@overwatch/client';
import * as pg from 'pg';

export const errors: unknown[] = [];
export const app = new App({ timeout: '90s', onError: (error) => errors.push(error), onWarning() {} });
export const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
export const poolOf = (_tenant: string | undefined) => pool;

export const sendReceipt = app.task('send-receipt', async (_ctx, { orderId }: { orderId: number }) => {
  await pool.query('INSERT INTO notes VALUES ($1)', [orderId]);
});
