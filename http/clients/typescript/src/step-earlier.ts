// The children that a task had before a retry, or before it was resumed. The node describes them in marks. The
// library reports in other marks which of them the handler changes or drops, and the node refuses those while work stands
// in the way. `docs/protocols.md` describes these marks.

import { encode } from './json';
import type { StoredStep } from './stored-step';

const EARLIER_MARK = 'earlier child ';

type Marks = { get(kind: 'mark', name: string): StoredStep | undefined };

/** Whether the node has stored the marks. */
export const findsChildren = (records: Marks): boolean => records.get('mark', 'finds children') !== undefined;

/** If the record is the mark of an earlier child, returns it under that child's name. */
export function asEarlierChild(record: StoredStep | undefined): StoredStep | undefined {
  if (record?.kind !== 'mark' || !record.name.startsWith(EARLIER_MARK)) return undefined;
  return { ...record, name: record.name.slice(EARLIER_MARK.length) };
}

export const earlierChild = (records: Marks, name: string): StoredStep | undefined =>
  findsChildren(records) ? asEarlierChild(records.get('mark', EARLIER_MARK + name)) : undefined;

/** Whether the child may get other arguments or be dropped, because no attempt of this task relies on it. */
export const isEarlier = (records: Marks, { kind, attempt }: StoredStep): boolean => findsChildren(records) && (kind === 'mark' || attempt === 0);

/** Returns the writes of the reports that are not stored yet. */
export function reportsOf(records: Marks, verb: 'changed' | 'dropped', children: readonly StoredStep[]): string[] {
  const names = children.map(({ number }) => `${verb} child ${number}`).filter((name) => !records.get('mark', name));
  return names.map((name) => encode({ kind: 'mark', name, final: false }));
}
