// A map for entries that come and go by the thousand per second.
//
// A long-lived `Map` or `Set` would keep them all until the next full garbage collection. V8 replaces the table of a
// collection again and again as entries are added and deleted. Once a table is in the old generation, so are its
// successors, and each one that has been replaced still points to its entries. Every scavenge then has to copy those.

const MIN_DELETIONS = 128;

/**
 * It moves its entries to a new `Map` often enough for that to stay in the young generation. A loop over it may delete
 * only the entries that it has reached, and must add none.
 */
export class TransientMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value);
  }

  delete(key: Key): boolean {
    if (!this.#entries.delete(key)) return false;
    if (++this.#deletions >= this.#entries.size + MIN_DELETIONS) {
      this.#entries = new Map(this.#entries);
      this.#deletions = 0;
    }
    return true;
  }

  keys(): MapIterator<Key> {
    return this.#entries.keys();
  }

  values(): MapIterator<Value> {
    return this.#entries.values();
  }

  [Symbol.iterator](): MapIterator<[Key, Value]> {
    return this.#entries.entries();
  }
}
