// Concurrent branches that await something other than a step can reach a shared step name in another order in a replay.
// Their journal entries are therefore tagged with the branch, which only the asynchronous stack trace reveals.

import type { Entry, Journal } from '../step-journal';
import type { Branches } from '../step-rules';

const STACK_FRAMES = 50;

/** Returns the index of the calling branch in the nearest `Promise.all`, `allSettled` or `any`, after an `await`. */
function currentBranch(): number | undefined {
  const { prepareStackTrace, stackTraceLimit } = Error;
  type Site = { getPromiseIndex?(): number | null };
  try {
    Reflect.set(Error, 'stackTraceLimit', STACK_FRAMES);
    Reflect.set(Error, 'prepareStackTrace', (_: Error, sites: Site[]) => sites);
    const sites = new Error().stack as unknown;
    const indexes = Array.isArray(sites) ? sites.map((site: Site) => site.getPromiseIndex?.()) : [];
    return indexes.find((index) => typeof index === 'number') ?? undefined;
  } finally {
    Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
    Reflect.set(Error, 'prepareStackTrace', prepareStackTrace);
  }
}

/** The calls of one kind and given name. */
interface Family {
  /** The calls that followed an `await` of something else, for as long as they all came from one branch. */
  untagged: Entry[];
  branch?: number;
  /** Several branches have made such calls, so each entry names its branch. */
  tagged: boolean;
}

export class BranchTags implements Branches {
  /** By `KIND:GIVEN`. */
  readonly #families = new Map<string, Family>();
  /** The labels of the tagged entries by `BRANCH:KIND:GIVEN`, in the order of their calls. */
  readonly #byBranch = new Map<string, string[]>();

  constructor(private readonly journal: Journal) {
    for (const { label, branch } of journal.entries.values()) {
      if (branch === undefined) continue;
      const key = `${branch}:${label.replace(/#\d+$/, '')}`;
      const labels = this.#byBranch.get(key) ?? [];
      labels.push(label);
      this.#byBranch.set(key, labels);
    }
  }

  branchOfCaller(first: string, isTagged: boolean, inTurn: boolean): number | undefined {
    if (isTagged) this.#family(first).tagged = true;
    return !inTurn || this.#families.get(first)?.tagged ? currentBranch() : undefined;
  }

  labelsOf(first: string, branch: number): readonly string[] {
    return this.#byBranch.get(`${branch}:${first}`) ?? [];
  }

  /** A name that only one branch uses gets no tag, so that a deploy may move that branch. */
  tag(first: string, entry: Entry, branch: number): void {
    const family = this.#family(first);
    family.branch ??= branch;
    const earlier = family.branch;
    family.tagged ||= earlier !== branch;
    if (!family.tagged) {
      family.untagged.push(entry);
      return;
    }
    for (const each of family.untagged.splice(0)) this.journal.save(Object.assign(each, { branch: earlier }), true);
    this.journal.save(Object.assign(entry, { branch }), true);
  }

  #family(first: string): Family {
    const family = this.#families.get(first) ?? { untagged: [], tagged: false };
    this.#families.set(first, family);
    return family;
  }
}
