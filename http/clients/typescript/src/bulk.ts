// The filter and the report of an action on many tasks.

import type { Connection } from './connection';
import { type Fields, toApi } from './fields';
import type { RetryReport, TaskFilter } from './types';

/** JSON would leave such a condition out, and the action would then take more tasks. */
export function refuseUnsetConditions(filter: unknown): void {
  for (const [name, value] of Object.entries(filter ?? {})) {
    if (value === undefined || value === null) {
      throw new TypeError(`the filter ${name} is ${value}; give it a value, or omit it to match any`);
    }
  }
}

export function bulkFilter(filter: TaskFilter): Fields {
  refuseUnsetConditions(filter);
  refuseUnsetConditions(filter.context);
  const { context, ...fields } = toApi(filter);
  const labels = Object.entries(context ?? {}).map(([name, value]) => [`context.${name}`, value]);
  return labels.length ? { ...fields, ...Object.fromEntries(labels) } : { ...fields, context };
}

/** Repeats the request until no task remains, and returns the sums of the responses. */
export async function runPages(connection: Connection, path: string, body: Fields): Promise<RetryReport> {
  const report: RetryReport = { matched: 0, done: 0, skipped: 0, failed: 0, failures: [] };
  let cursor: string | undefined;
  do {
    const call = { body: { ...body, cursor }, idempotent: false };
    const page = await connection.bodyOf<RetryReport & { next: string | null }>('POST', path, call);
    for (const count of ['matched', 'done', 'skipped', 'failed'] as const) report[count] += page[count];
    if (page.superseded) report.superseded = (report.superseded ?? 0) + page.superseded;
    report.failures.push(...page.failures);
    cursor = page.next ?? undefined;
  } while (cursor);
  return report;
}
