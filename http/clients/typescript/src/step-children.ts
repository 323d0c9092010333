// A task's children: submitting them, pairing them with their stored records, and waiting for them.

import { inspect } from 'node:util';
import { earlierForms } from './added-fields';
import { ChildFailedError } from './errors';
import type { Default } from './input-defaults';
import { encode } from './json';
import { outputOf, readValue } from './schemas';
import { type Arguments, areSame, argumentsOf } from './step-arguments';
import { batches } from './step-batches';
import { asEarlierChild, earlierChild, findsChildren, isEarlier, reportsOf } from './step-earlier';
import { ReplayError, refusedCall } from './step-errors';
import type { StepRecords, StoredStep } from './step-records';
import type { Call, Condition } from './step-scheduler';
import type { TaskSpec } from './types';

export interface ChildRef extends Arguments {
  readonly name: string;
  readonly spec: TaskSpec;
  /** The name of its call without the item, if that has one. */
  readonly base: string | undefined;
  readonly undoWithParent: boolean;
}

export function changedArguments(problem: string): ReplayError {
  const fix = 'This task has to pass what its stored children have: after a deploy, keep the former code behind ctx.version, then retry the task';
  return new ReplayError(`${problem}. ${fix}. For new tasks, compute lists, times and random ids in a step`);
}

function childRef(name: string, spec: TaskSpec, base: string | undefined, undoWithParent: boolean): ChildRef {
  if (!spec?.taskType) throw new TypeError(`child '${name}' is ${inspect(spec)}; use task.spec(payload)`);
  if (spec.withSignal) throw refusedCall(`child '${name}' has withSignal; submit it with task.submit inside a step`);
  return { name, spec, base, undoWithParent, ...argumentsOf(spec) };
}

/** Makes the child stand for a stored one. */
const pairedWith = (child: ChildRef, { name, note }: StoredStep): ChildRef =>
  note?.args ? { ...child, name, args: note.args, varying: note.varying } : { ...child, name };

const indexInMap = ({ name }: StoredStep): number => Number(name.slice(name.lastIndexOf('[') + 1, -1));

/** Returns a child's result, or throws its failure. */
export function childResult({ name, status, child = '', error = '', result = null }: StoredStep, spec: TaskSpec): unknown {
  if (status !== 'completed') throw new ChildFailedError(name, child, status === 'cancelled', error);
  return readValue(result, 'result', outputOf(spec));
}

export class Children {
  /** The stored and the earlier children of each map, by the map's name. */
  readonly #maps = new Map<string, StoredStep[]>();
  /** The node wakes the task when the awaited children of one group have all ended. */
  readonly #groups = new Map<string, number>();
  /** The writes that tell the node how the newest call differs from the one before a retry. */
  #reports: string[] = [];

  /** `passedDefaults` returns what the input schema has added to the parent's payload. */
  constructor(
    private readonly records: StepRecords,
    private readonly passedDefaults: () => readonly Default[],
  ) {}

  /** Notes a record that another attempt has stored. */
  learn(record: StoredStep): void {
    const child = record.kind === 'child' ? record : findsChildren(this.records) && asEarlierChild(record);
    const map = child ? /^(.*)\[\d+\]$/s.exec(child.name)?.[1] : undefined;
    if (child && map !== undefined) append(this.#maps, map, child);
  }

  /** The numbers of groups belong to one attempt. */
  forgetGroups(): void {
    this.#groups.clear();
  }

  /** Throws `ReplayError` if an attempt of this task has given the child other arguments. `report` must follow. */
  single({ name, base }: Call, spec: TaskSpec, undoWithParent: boolean): ChildRef {
    const child = childRef(name, spec, base, undoWithParent);
    const known = this.#find(name);
    if (!known) return child;
    if (areSame(known.note, child)) return pairedWith(child, known);
    for (const earlier of earlierForms(spec, this.passedDefaults())) if (areSame(known.note, argumentsOf(earlier))) return pairedWith(child, known);
    if (isEarlier(this.records, known)) {
      this.#reports = reportsOf(this.records, 'changed', [known]);
      return child;
    }
    throw changedArguments(`child '${name}' now has another task type or payload than when it was submitted`);
  }

  /** Gives each spec the stored child with the same arguments, or a free name. `report` must follow. */
  many({ name, base }: Call, specs: Iterable<TaskSpec>, undoWithParent: boolean): ChildRef[] {
    const wanted = Array.from(specs, (spec, index) => childRef(`${name}[${index}]`, spec, base, undoWithParent));
    const { candidates: members, surplus } = this.#membersOf(name, wanted);
    const unpaired = new Map(members.map((record) => [record.name, record]));
    const paired = wanted.map((child) => {
      const record = unpaired.get(child.name);
      return record && areSame(record.note, child) && unpaired.delete(child.name) ? pairedWith(child, record) : undefined;
    });
    const byArgs = new Map<string | undefined, StoredStep[]>();
    for (const record of unpaired.values()) append(byArgs, record.note?.varying?.rest ?? record.note?.args, record);
    const pair = (index: number, form: Arguments) => {
      const candidates = byArgs.get(form.varying?.rest ?? form.args) ?? [];
      const found = candidates.findIndex(({ note }) => areSame(note, form));
      const [moved] = found < 0 ? [] : candidates.splice(found, 1);
      if (moved && unpaired.delete(moved.name)) paired[index] = pairedWith(wanted[index] as ChildRef, moved);
      return moved !== undefined;
    };
    for (const [index, child] of wanted.entries()) if (!paired[index]) pair(index, child);
    for (const [index, { spec }] of wanted.entries()) {
      if (paired[index] || !unpaired.size) continue;
      for (const earlier of earlierForms(spec, this.passedDefaults())) if (pair(index, argumentsOf(earlier))) break;
    }
    const added = paired.indexOf(undefined);
    const dropped = added < 0 ? [] : [...unpaired.values(), ...surplus];
    const own = dropped.find((record) => !isEarlier(this.records, record));
    if (own) throw changedArguments(`item ${added} of map '${name}' is new, and the arguments of '${own.name}' are gone`);
    this.#reports = reportsOf(this.records, 'dropped', dropped);
    let spare = wanted.length;
    return wanted.map((child, index) => {
      let free = child.name;
      while (!paired[index] && this.#find(free)) free = `${name}[${spare++}]`;
      return paired[index] ?? { ...child, name: free };
    });
  }

  /** Returns the write to await before the children of the newest call are used, if there is one. It may hold the task. */
  report(name: string, isDry: boolean): Promise<void> | undefined {
    const writes = this.#reports.splice(0);
    return writes.length && !isDry ? this.records.write(name, writes) : undefined;
  }

  #find(name: string): StoredStep | undefined {
    return this.records.get('child', name) ?? earlierChild(this.records, name);
  }

  /** Of several children with the same arguments, those that need not run again are used first. The others are `surplus`. */
  #membersOf(map: string, wanted: readonly ChildRef[]): { candidates: StoredStep[]; surplus: StoredStep[] } {
    const all = this.#maps.get(map) ?? [];
    const candidates = all.filter(({ kind }) => kind === 'child');
    const surplus: StoredStep[] = [];
    if (!findsChildren(this.records)) return { candidates, surplus };
    const missing = new Map<string | undefined, number>();
    const count = (args: string | undefined, step: number) => missing.set(args, (missing.get(args) ?? 0) + step);
    for (const { args } of wanted) count(args, 1);
    for (const { note } of candidates) if (missing.has(note?.args)) count(note?.args, -1);
    for (const mark of all.filter(({ kind, name }) => kind === 'mark' && !this.records.get('child', name))) {
      const left = missing.get(mark.note?.args);
      (left === undefined || left > 0 ? candidates : surplus).push(mark);
      if (left !== undefined) count(mark.note?.args, -1);
    }
    return { candidates: candidates.sort((a, b) => indexInMap(a) - indexInMap(b)), surplus };
  }

  /** The condition that all of `children` have ended. */
  ended(group: string, children: readonly ChildRef[]): Condition {
    const waiting = () => children.filter(({ name }) => !this.records.ended('child', name));
    const announce = () => this.write(waiting(), group);
    const poll = async () => {
      const [first] = waiting();
      if (first) await this.write([first], group);
      if (first && this.records.ended('child', first.name)) await announce();
    };
    return { met: () => !waiting().length, announce, poll };
  }

  /** Asks the node to cancel the child, unless that has ended or is being cancelled. Returns nothing in these cases. */
  cancel({ name }: ChildRef): Promise<void> | undefined {
    const record = this.records.get('child', name);
    if (record?.status !== 'waiting' || record.final) return undefined;
    return this.records.write(name, [encode({ kind: 'child', name, op: 'cancel', final: true })]);
  }

  /** Submits those that are not stored. With `group`, the attempt waits for them. */
  async write(children: readonly ChildRef[], group?: string): Promise<void> {
    const { records } = this;
    const { store } = records;
    if (group !== undefined && !this.#groups.has(group)) this.#groups.set(group, this.#groups.size + 1);
    const waits = `"wait":${group !== undefined}${group ? `,"group":${this.#groups.get(group)}` : ''}`;
    const writes = children.map(({ name, spec, args, varying, base, undoWithParent }) => {
      const start = `{"kind":"child","name":${encode(name)},${waits}`;
      if (records.get('child', name)) return `${start}}`;
      const task = store.encodeTask({ ...spec, subsystem: spec.subsystem ?? records.assignment.subsystem });
      return `${start},"task":${task}${undoWithParent ? ',"undo":"child"' : ''},"note":${encode({ args, varying, base })}}`;
    });
    let done = 0;
    for (const batch of batches(writes)) {
      const members = children.slice(done, done + batch.length);
      done += batch.length;
      records.host.throwIfStopped();
      const specs = members.map(({ spec }) => spec);
      await store.withTypes(specs, () => records.write(members[0]?.name ?? '', batch));
    }
  }
}

function append<Key, Value>(lists: Map<Key, Value[]>, key: Key, value: Value): void {
  if (!lists.get(key)?.push(value)) lists.set(key, [value]);
}
