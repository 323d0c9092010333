// Coordination between asynchronous functions of one thread.

/** Limits how many calls run at once. The others start in order. */
export class Semaphore {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(permits: number) {
    this.#free = permits;
  }

  async run<T>(action: () => Promise<T>, signal?: AbortSignal): Promise<T> {
    signal?.throwIfAborted();
    if (this.#free > 0) this.#free--;
    else await this.#queue(signal);
    try {
      return await action();
    } finally {
      const [next] = this.#waiting;
      if (next) next();
      else this.#free++;
    }
  }

  #queue(signal?: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const proceed = () => {
        this.#waiting.delete(proceed);
        signal?.removeEventListener('abort', proceed);
        if (signal?.aborted) reject(signal.reason);
        else resolve();
      };
      this.#waiting.add(proceed);
      signal?.addEventListener('abort', proceed);
    });
  }
}

/** Aborts `controller` when `signal` aborts. Returns the function that undoes the link. */
export function forwardAbort(signal: AbortSignal | undefined, controller: Pick<AbortController, 'abort'>): () => void {
  const abort = () => controller.abort(signal?.reason);
  if (signal?.aborted) abort();
  signal?.addEventListener('abort', abort);
  return () => signal?.removeEventListener('abort', abort);
}
