// Passes results from the event loop to the supervisor through shared memory. A message per result would wake that
// thread each time, and results that were kept for one message would wait behind a handler that blocks the loop.

import type { Begun, Outcome } from './attempt';

const CAPACITY_BYTES = 256 << 10;

// The first character of each line is its kind.
const RESULT = 'R';
const BORROWING = 'B';
const STARTS = 'S';

/** `borrowing` and `starts` are the two ends of a request of `DirectPath`. */
export type SharedEntry =
  | { kind: 'result'; key: string; outcome: Outcome }
  | { kind: 'borrowing' }
  | { kind: 'starts'; started: Begun[] };

/** One thread adds entries, and one calls `take`. An `add` method returns false if the entry was not added. */
export class SharedResults {
  /** Whether every entry before the newest one had been taken when that was added. */
  lastWasFirst = false;
  readonly #used: Int32Array;
  readonly #bytes: Buffer;

  constructor(readonly memory = new SharedArrayBuffer(CAPACITY_BYTES)) {
    this.#used = new Int32Array(memory, 0, 1);
    this.#bytes = Buffer.from(memory, this.#used.byteLength);
  }

  /** `result` is JSON without indentation. */
  add(key: string, result: string, seconds: number): boolean {
    return this.#append(`${RESULT}${key}\t${Math.round(seconds * 1e6)}\t${result}\n`);
  }

  /** It succeeds only if the supervisor will take it together with the entry before it. */
  addBorrowing(): boolean {
    return this.#append(`${BORROWING}\n`, true);
  }

  addStarts(started: Begun[]): boolean {
    return this.#append(`${STARTS}${JSON.stringify(started)}\n`);
  }

  #append(line: string, onlyAfterOthers = false): boolean {
    for (;;) {
      const start = Atomics.load(this.#used, 0);
      if (start + line.length * 3 > this.#bytes.length || (onlyAfterOthers && start === 0)) return false;
      const end = start + this.#bytes.write(line, start);
      this.lastWasFirst = start === 0;
      if (Atomics.compareExchange(this.#used, 0, start, end) === start) return true; // otherwise `take` has emptied it
    }
  }

  take(): SharedEntry[] {
    let text = '';
    for (let start = 0, end = Atomics.load(this.#used, 0); end > start; ) {
      text += this.#bytes.toString('utf8', start, end);
      start = end;
      end = Atomics.compareExchange(this.#used, 0, start, 0);
    }
    const lines = text.split('\n');
    lines.pop();
    return lines.map(parseEntry);
  }
}

function parseEntry(line: string): SharedEntry {
  if (line[0] === BORROWING) return { kind: 'borrowing' };
  if (line[0] === STARTS) return { kind: 'starts', started: JSON.parse(line.slice(1)) };
  const second = line.indexOf('\t') + 1;
  const third = line.indexOf('\t', second) + 1;
  const outcome = { result: line.slice(third), seconds: Number(line.slice(second, third)) / 1e6 };
  return { kind: 'result', key: line.slice(1, second - 1), outcome };
}
