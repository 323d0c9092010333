// Looks up host names, and bridges an outage of the name server with the addresses that it gave before.

import * as dns from 'node:dns';
import { isIP } from 'node:net';

const SLOW_LOOKUP_MS = 1000;
const MAX_NAMES = 256;
const MAX_FAILED_ADDRESSES = 64;
const NO_SUCH_NAME = 'ENOTFOUND';
const NO_SUCH_NAME_MS = 600_000;

/**
 * The IP addresses of one host name. At most one lookup runs at a time.
 *
 * Every new connection asks the name server. Earlier addresses serve only while that is slow or fails. "No such name"
 * ends that after ten minutes, not at once: glibc also reports an outage so if `nsswitch.conf` has a source after DNS.
 */
export class HostName {
  #lookup: { answer: Promise<string[]>; began: number } | undefined;
  #answer: string[] = []; // the newest
  #missingSince: number | undefined; // the first "no such name" after it
  #working = ''; // the address of the newest connection
  #failed: string[] = []; // the most recent last

  constructor(readonly text: string) {}

  lookUpAhead(): void {
    if (!isIP(this.text) && !this.#answer.length) this.#runningLookup().answer.catch(() => {}); // a connection reports it
  }

  noteConnection(address: string): void {
    this.#working = address;
  }

  /** The address is tried last from now on, because a frozen or stopping node still accepts connections. */
  noteFailure(address: string): void {
    this.#failed = [...this.#failed.filter((other) => other !== address), address].slice(-MAX_FAILED_ADDRESSES);
  }

  /** Returns one or more addresses in the order to try. `timeoutMs` is the time for the whole connection. */
  async addresses(timeoutMs: number): Promise<string[]> {
    if (isIP(this.text)) return [this.text];
    const { answer, began } = this.#runningLookup();
    const patienceMs = Math.max(began + Math.min(SLOW_LOOKUP_MS, timeoutMs / 2) - performance.now(), 0);
    const inTime = await new Promise<string[] | undefined>((resolve) => {
      const timer = setTimeout(() => resolve(undefined), patienceMs).unref();
      answer.then(resolve, () => resolve(undefined)).then(() => clearTimeout(timer));
    });
    const addresses = inTime ?? (this.#answer.length ? this.#known() : await answer);
    return addresses.toSorted((a, b) => this.#failed.indexOf(a) - this.#failed.indexOf(b));
  }

  /** The addresses for an outage. The one that last worked is first, unless the name has moved since. */
  #known(): string[] {
    const [answer, working] = [this.#answer, this.#working];
    if (!working) return answer;
    return [...new Set(answer.includes(working) ? [working, ...answer] : [...answer, working])];
  }

  #runningLookup(): { answer: Promise<string[]>; began: number } {
    this.#lookup ??= { answer: this.#lookUp().finally(() => (this.#lookup = undefined)), began: performance.now() };
    return this.#lookup;
  }

  async #lookUp(): Promise<string[]> {
    try {
      this.#answer = await resolveName(this.text);
      this.#missingSince = undefined;
      return this.#answer;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === NO_SUCH_NAME && this.#answer.length) this.#noteMissing();
      throw error;
    }
  }

  #noteMissing(): void {
    if (this.#missingSince === undefined) {
      this.#missingSince = performance.now();
      // Without a lookup in between, the next outage would count as part of this one.
      setTimeout(() => this.#runningLookup().answer.catch(() => {}), NO_SUCH_NAME_MS).unref();
    } else if (performance.now() - this.#missingSince >= NO_SUCH_NAME_MS) {
      [this.#answer, this.#working] = [[], ''];
    }
  }
}

const names = new Map<string, HostName>(); // the most recently used last

/** Returns the object that all clients of this thread share for the URL's host. */
export function hostNameOf(url: URL): HostName {
  const text = url.hostname.replace(/^\[|\]$/g, '');
  const name = names.get(text) ?? new HostName(text);
  names.delete(text);
  names.set(text, name);
  if (names.size > MAX_NAMES) names.delete(names.keys().next().value as string);
  return name;
}

/** Does not wait. It is for a thread that may first connect much later, during an outage of the name server. */
export function lookUpHosts(urls: readonly string[]): void {
  for (const url of urls) hostNameOf(new URL(url)).lookUpAhead();
}

/** The address families take turns (RFC 8305), so that a filtered one delays a connection only once. */
async function resolveName(name: string): Promise<string[]> {
  const hints = process.platform === 'win32' ? 0 : dns.ADDRCONFIG; // as `net.connect` chooses them
  const found = await new Promise<dns.LookupAddress[]>((resolve, reject) => {
    dns.lookup(name, { all: true, hints }, (error, addresses) => (error ? reject(error) : resolve(addresses)));
  });
  if (!found.length) throw new Error(`the name ${name} has no address`);
  const turns = found.map(({ address, family }, index) => {
    return { address, turn: found.slice(0, index).filter((earlier) => earlier.family === family).length };
  });
  return [...new Set(turns.sort((a, b) => a.turn - b.turn).map(({ address }) => address))];
}
