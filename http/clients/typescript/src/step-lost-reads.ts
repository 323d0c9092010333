// Reading what a stored error lacks is an error instead of `undefined`.

import { ReplayError } from './step-errors';
import { isLost, type LostReads, type Missing } from './step-failures';

/** `onRefusal` gets the error for such a read before it is thrown. */
export function refuseLostReads(step: string, onRefusal: (error: ReplayError) => void): LostReads {
  const refuse = (path: string): never => {
    const fix = 'catch the error inside the step and return what the handler needs';
    const ifFinal = 'If the handler has gone on from this error, it is final: keep catching it outside too, without reading that property';
    const error = new ReplayError(`the error of step '${step}' is stored without '${path}', which is not a small JSON value; ${fix}. ${ifFinal}`);
    onRefusal(error);
    throw error;
  };
  const ofMember = (kept: object, missing: Missing, name: string) =>
    new Proxy(kept, { get: (target, key) => (isLost(target, missing, key) ? refuse(`${name}.${key}`) : Reflect.get(target, key)) });
  const ofError = (error: Error, missing: readonly string[]) => {
    for (const key of missing) {
      // Node.js reads these two when it prints an error, so only their members are refused.
      const isPrinted = key === 'cause' || key === 'errors';
      const set = (value: unknown) => Object.defineProperty(error, key, { value, enumerable: true, writable: true });
      const property = isPrinted ? { value: ofMember({}, true, key), writable: true } : { get: () => refuse(key), set };
      Object.defineProperty(error, key, { ...property, configurable: true });
    }
  };
  return { ofError, ofMember };
}
