// Jest runs a test in a realm of its own, so the errors of Node.js's modules are no instances of the test's `Error`.

export const BUILT_IN_ERRORS = [Error, AggregateError, EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/** Returns this realm's counterpart of a built-in error class, and any other class unchanged. */
function localClass(type: unknown): unknown {
  const local = typeof type === 'function' && BUILT_IN_ERRORS.find(({ name }) => name === type.name);
  return local && String(type) === String(local) ? local : type; // the source of both is `[native code]`
}

/** Returns the classes of an object, from its own up. */
export function classesOf(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return [];
  const classes = [];
  for (let each = Object.getPrototypeOf(value); each; each = Object.getPrototypeOf(each)) classes.push(localClass(each.constructor));
  return classes;
}

export const isError = (value: unknown): value is Error => value instanceof Error || classesOf(value).includes(Error);

export const isAggregateError = (value: unknown): value is AggregateError => classesOf(value).includes(AggregateError);
