// A process cannot look up a class by its name, yet `error instanceof Declined` must give the same answer in a replay.
// Subclasses inherit this test from `Error`. It differs from the built-in one only for replayed errors.

import type { ErrorClass } from '../context';

let replayed: WeakMap<object, { names: readonly string[]; onMatch(): void }> | undefined;

/** Makes the error an instance of every class with one of these names. */
export function matchClassesByName(error: Error, names: readonly string[], onMatch: () => void): void {
  if (!replayed) {
    const builtIn = Function.prototype[Symbol.hasInstance];
    function hasInstance(this: ErrorClass, candidate: object): boolean {
      if (builtIn.call(this, candidate)) return true;
      const known = replayed?.get(candidate);
      if (!known?.names.includes(this.name)) return false;
      Object.setPrototypeOf(candidate, this.prototype); // it gains the methods
      known.onMatch();
      return true;
    }
    Reflect.defineProperty(Error, Symbol.hasInstance, { value: hasInstance, configurable: true });
    replayed = new WeakMap();
  }
  replayed.set(error, { names, onMatch });
}
