// Decides which idle connection a request may use, and closes the others.

const FRESH_MS = 2000;
const SPARE_MS = 45_000; // a node closes an idle connection after 75 s, and common proxies after 60 s

export interface Closable {
  readonly closed: boolean;
  close(): void;
}

interface Idle<S> {
  socket: S;
  monotonic: number;
  wall: number;
}

/** The monotonic clock stands still while the machine is suspended, and the wall clock may be set back. */
function idleMs({ monotonic, wall }: Idle<unknown>): number {
  return Math.max(performance.now() - monotonic, Date.now() - wall);
}

/**
 * The idle connections to one address. Its timer does not keep the process alive.
 *
 * Any request may take a fresh one. Of the older ones, only the newest stays open, as the spare. A firewall may have
 * dropped it without notice, so it is only for a request that can be repeated.
 */
export class IdleSockets<S extends Closable> {
  readonly #fresh: Idle<S>[] = []; // the newest last
  #spare: Idle<S> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #retired = false;

  add(socket: S): void {
    if (this.#retired) {
      socket.close();
      return;
    }
    this.#fresh.push({ socket, monotonic: performance.now(), wall: Date.now() });
    if (!this.#timer) this.#sweep();
  }

  takeFresh(): S | undefined {
    for (let newest = this.#fresh.at(-1); newest && idleMs(newest) < FRESH_MS; newest = this.#fresh.at(-1)) {
      this.#fresh.pop();
      if (!newest.socket.closed) return newest.socket;
    }
    return undefined;
  }

  takeSpare(): S | undefined {
    this.#sweep();
    const socket = this.#spare?.socket;
    this.#spare = undefined;
    return socket;
  }

  /** Closes them, and every connection that is added later. */
  retire(): void {
    this.#retired = true;
    for (const { socket } of this.#fresh.splice(0)) socket.close();
    this.#closeSpare();
  }

  #sweep(): void {
    for (let oldest = this.#fresh[0]; oldest && idleMs(oldest) >= FRESH_MS; oldest = this.#fresh[0]) {
      this.#fresh.shift();
      if (oldest.socket.closed) continue;
      this.#closeSpare();
      this.#spare = oldest;
    }
    if (this.#spare && (this.#spare.socket.closed || idleMs(this.#spare) >= SPARE_MS)) this.#closeSpare();
    clearTimeout(this.#timer);
    const [oldest] = this.#fresh;
    const dueMs = oldest ? Math.ceil(FRESH_MS - idleMs(oldest)) : FRESH_MS;
    this.#timer = oldest || this.#spare ? setTimeout(() => this.#sweep(), Math.max(dueMs, 1)).unref() : undefined;
  }

  #closeSpare(): void {
    this.#spare?.socket.close();
    this.#spare = undefined;
  }
}
