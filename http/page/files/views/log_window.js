// @ts-check
// A bounded, contiguous part of a task's log that can be moved through a log of any size.
import {get} from '../core/api.js';

/** @import {LogLine, LogPage} from '../core/types.js' */

const pageLines = 500;
const maxLines = 2000;
const maxCharacters = 4_000_000;

/** The sequence number of an attempt's first line. @type {(attempt: number) => number} */
export const firstLine = (attempt) => attempt * 2 ** 32 + 1;

/** The number of a line within its attempt. @type {(sequence: number) => number} */
export const lineNumber = (sequence) => sequence % 2 ** 32;

/** As many lines from the start as fit into a window. @type {(lines: LogLine[]) => LogLine[]} */
function keepFirst(lines) {
  let characters = 0;
  return lines.slice(0, maxLines).filter((line) => {
    characters += line.message.length;
    return characters <= maxCharacters;
  });
}

/** @type {(lines: LogLine[]) => LogLine[]} */
const keepLast = (lines) => keepFirst([...lines].reverse()).reverse();

/** Call one method at a time. */
export class LogWindow {
  /** @type {LogLine[]} */
  lines = [];
  /** Whether the log may have lines before and after `lines`. */
  earlier = false;
  later = false;
  /** False if some output is on an unreachable node. */
  complete = true;

  /**
   * @param {string} id of the task
   * @param {string} search if not empty, the window holds only the lines that the node finds for this text
   * @param {AbortSignal} signal
   */
  constructor(id, search, signal) {
    /** @type {(query: object) => Promise<LogPage>} */
    this.read = async (query) => {
      const page = await get(`tasks/${id}/logs`, {limit: pageLines, q: search, ...query}, signal);
      this.complete = page.complete;
      return page;
    };
    /** Where reading forward continues. */
    this.next = 0;
  }

  /** Moves to the newest lines. */
  async toEnd() {
    const page = await this.read({});
    Object.assign(this, {lines: page.entries, earlier: page.more, later: false, next: page.next});
  }

  /** Moves to the first lines. */
  async toStart() {
    const page = await this.read({oldest: true});
    Object.assign(this, {lines: page.entries, earlier: false, later: page.more, next: page.next});
  }

  /** Moves to a line and its surroundings. @param {number} sequence */
  async toLine(sequence) {
    const page = await this.read({oldest: true, after: sequence - 1});
    if (page.entries.length === 0) return this.toEnd();
    Object.assign(this, {lines: page.entries, earlier: true, later: page.more, next: page.next});
    return this.addEarlier(100);
  }

  /** Appends the next page, and drops lines from the start if the window is full. */
  async addLater() {
    const page = await this.read({oldest: true, after: this.next});
    this.append(page.entries);
    Object.assign(this, {later: page.more, next: Math.max(this.next, page.next)});
  }

  /**
   * Takes in what the task has written since the last read. While `following`, the window skips ahead if it has fallen behind.
   * Otherwise it keeps the lines that the user is reading.
   * @param {boolean} following
   */
  async refresh(following) {
    if (this.later) return;
    const page = await this.read({after: this.next});
    if (page.entries.length === 0) return;
    const all = [...this.lines, ...page.entries];
    if (!following && (page.more || keepFirst(all).length < all.length)) {
      this.later = true;
      return;
    }
    if (page.more) Object.assign(this, {lines: [], earlier: true});
    this.append(page.entries);
    this.next = page.next;
  }

  /**
   * Prepends up to `wanted` lines. The API only reads forward, so this reads from an estimated position up to the first line. If
   * there is nothing in between, at the start of an attempt or after dropped output, it reads from further back.
   */
  async addEarlier(wanted = pageLines) {
    const first = this.lines[0];
    const starts = [first.sequence - Math.min(wanted + 1, lineNumber(first.sequence)), firstLine(Math.max(0, first.attempt - 1)) - 1, 0];
    /** @type {LogLine[]} */
    let found = [];
    for (const [i, start] of starts.entries()) {
      for (let after = start, more = true; more && after < first.sequence - 1;) {
        const page = await this.read({oldest: true, after, limit: i === 0 ? wanted : 10000});
        found = [...found, ...page.entries.filter((line) => line.sequence < first.sequence)].slice(-wanted);
        [after, more] = [page.next, page.more];
      }
      if (found.length > 0) break;
    }
    // Half of the window stays, so the line that the user is reading does too.
    while (keepFirst([...found, ...found]).length < 2 * found.length) found = found.slice(Math.ceil(found.length / 4));
    const all = [...found, ...this.lines];
    this.lines = keepFirst(all);
    this.earlier = found.length > 0 && found[0].sequence > firstLine(1);
    if (this.lines.length < all.length) Object.assign(this, {later: true, next: this.lines[this.lines.length - 1].sequence});
  }

  /** @param {LogLine[]} entries */
  append(entries) {
    const all = [...this.lines, ...entries];
    this.lines = keepLast(all);
    this.earlier ||= this.lines.length < all.length;
  }
}
