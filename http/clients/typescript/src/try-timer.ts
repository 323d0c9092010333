// The time limits of one try of a request.

import type { HttpSocket } from './sockets';

// The kernel's buffers and proxies hide the progress of an upload, so a request gets the time that a slow link needs.
const UPLOAD_BYTES_PER_MS = 10;

export interface TryLimits {
  /** Then the try fails. */
  limitMs: number;
  /** A response that has begun gets `arrivalMs` from then, even beyond the limit, unless it pauses for `stallMs`. */
  arrivalMs: number;
  stallMs: number;
  /** After so long without progress, the try counts as silent. It may be infinite. */
  silenceMs: number;
  /** How much longer the node may take to begin its response, in addition to the time for the upload. */
  waitMs: number;
}

/** Aborts the connection at its limit. Before that, it reports a silence once, and leaves the connection open. */
export class TryTimer {
  readonly #began = performance.now();
  #silenceMs: number;
  #timer: NodeJS.Timeout;

  constructor(
    private readonly connection: HttpSocket,
    private readonly limits: TryLimits,
    private readonly onSilence: () => void,
  ) {
    this.#silenceMs = limits.silenceMs;
    this.#timer = this.#checkIn(Math.min(limits.limitMs, limits.silenceMs));
  }

  cancel(): void {
    clearTimeout(this.#timer);
  }

  /** An unreferenced timer is cheaper to clear, and the connection keeps the process alive. */
  #checkIn(ms: number): NodeJS.Timeout {
    return setTimeout(() => this.#check(), Math.ceil(ms)).unref();
  }

  #check(): void {
    const { limitMs, arrivalMs, stallMs, waitMs } = this.limits;
    const { progressAt, responseBegan, connected, bodyBytes } = this.connection;
    const now = performance.now();
    const arrivalEnd = responseBegan === undefined ? 0 : Math.min(responseBegan + arrivalMs, progressAt + stallMs);
    const end = Math.max(this.#began + limitMs, arrivalEnd);
    if (now >= end) {
      this.connection.abort(new Error(`no response in ${Math.round(limitMs)} ms`));
      return;
    }
    const silentAt = progressAt + this.#silenceMs + (connected && responseBegan === undefined ? waitMs + bodyBytes / UPLOAD_BYTES_PER_MS : 0);
    if (now >= silentAt) {
      this.#silenceMs = Number.POSITIVE_INFINITY;
      this.#timer = this.#checkIn(end - now);
      this.onSilence();
    } else {
      this.#timer = this.#checkIn(Math.min(end, silentAt) - now);
    }
  }
}
