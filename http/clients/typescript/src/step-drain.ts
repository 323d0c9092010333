// Decides whether an attempt of a draining worker may begin another step, which the end of the drain could cut off.

export class Drain {
  /** Whether it has kept a step from beginning. The task then has to be released, because it waits for nothing. */
  hasPostponed = false;
  #longestMs = 0;
  #halfAt = Number.POSITIVE_INFINITY;
  #endsAt = Number.POSITIVE_INFINITY;

  begin(timeoutMs: number): void {
    this.#halfAt = performance.now() + timeoutMs / 2;
    this.#endsAt = this.#halfAt + timeoutMs / 2;
  }

  noteTry(ms: number): void {
    this.#longestMs = Math.max(this.#longestMs, ms);
  }

  /** Returns true after half of the drain, or when less is left than the attempt's longest try has taken. */
  postponesTry(): boolean {
    this.hasPostponed ||= performance.now() >= Math.min(this.#halfAt, this.#endsAt - this.#longestMs);
    return this.hasPostponed;
  }
}
