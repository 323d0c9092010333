// The name and the item of a call identify it. Its record is named `NAME` or `NAME(ITEM)`.

import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import { ReplayError } from './step-errors';
import { checkName } from './step-names';
import type { StoredStep } from './step-records';
import type { Identity, Naming, Replay } from './step-rules';

const ITEM_NAME_BYTES = 240; // it leaves room for the index of a map's member
const HASH_DIGITS = 32;

function nameWithItem(given: string, item: unknown): string {
  const isText = typeof item === 'string' && item.isWellFormed();
  if (!isText && typeof item !== 'bigint' && !Number.isSafeInteger(item)) {
    throw new ReplayError(`the item of step '${given}' is ${inspect(item)}; give a string or an integer`);
  }
  const name = `${given}(${item})`;
  if (Buffer.byteLength(name) <= ITEM_NAME_BYTES) return name;
  return `${given}(${createHash('sha256').update(String(item)).digest('hex').slice(0, HASH_DIGITS)})`;
}

export class Identities implements Naming {
  /** `KIND:NAME` of the calls and records that have an item, without it. */
  readonly #withItem = new Set<string>();
  /** The labels of those that have none. */
  readonly #withoutItem = new Set<string>();

  constructor(private readonly replay: Replay) {}

  learn({ kind, name, note }: StoredStep): void {
    if (note?.base === undefined) this.#withoutItem.add(`${kind}:${name}`);
    else this.#withItem.add(`${note.first ? 'first' : kind}:${note.base}`);
  }

  /** Throws `ReplayError` if a replay could confuse the call with another. */
  take(kind: string, given: string, item: unknown): Identity {
    checkName(given);
    const family = `${kind}:${given}`;
    const hasItem = item !== undefined;
    const name = hasItem ? nameWithItem(given, item) : given;
    const isMapped = kind === 'child' && this.#withoutItem.has(`${family}[0]`);
    if (hasItem ? this.#withoutItem.has(family) || isMapped : this.#withItem.has(family)) {
      const fix = 'keep each call that it has stored as it was, behind ctx.version if necessary, and give the other calls a new name';
      throw new ReplayError(`this task has step '${given}' with and without an item; ${fix}`);
    }
    const exact = hasItem || kind === 'run' || kind === 'child';
    if (exact && this.replay.names.isTaken(`${kind}:${name}`)) {
      const fix = 'give each call its own item, such as { item: order.id }, but never its position in a list that may change';
      const others = `give the other calls ${hasItem ? 'other items' : 'a new name with an item'}, then retry the task`;
      const ifHeld = `If the task is held, it has stored the first call: keep that call as it is for the entry that it ran for, ${others}`;
      throw new ReplayError(`step '${name}' is called twice; ${fix}. ${ifHeld}`);
    }
    (hasItem ? this.#withItem : this.#withoutItem).add(family);
    return { name, exact, base: hasItem ? given : undefined };
  }
}
