// JSON with exact 64-bit integers. The native functions do the work unless a value needs a bigint.

const fits64Bits = (value: bigint) => value >= -(2n ** 63n) && value < 2n ** 64n;

/** It is not recursive, so that V8 inlines it and only containers cost a call. */
function hasUnsafeNumber(value: unknown): boolean {
  if (typeof value === 'number') return value > Number.MAX_SAFE_INTEGER || value < Number.MIN_SAFE_INTEGER;
  return typeof value === 'object' && value !== null && containsUnsafeNumber(value);
}

function containsUnsafeNumber(container: object): boolean {
  if (Array.isArray(container)) {
    for (let index = 0; index < container.length; index++) if (hasUnsafeNumber(container[index])) return true;
    return false;
  }
  for (const key in container) if (hasUnsafeNumber((container as Record<string, unknown>)[key])) return true;
  return false;
}

/** Like `JSON.parse`, but a 64-bit integer that a number cannot hold safely becomes a bigint. */
export function decode(text: string): unknown {
  const parsed: unknown = JSON.parse(text);
  if (!hasUnsafeNumber(parsed)) return parsed; // this takes less time than searching the text for long numbers
  return JSON.parse(text, readBigint);
}

function readBigint(_key: string, value: unknown, { source = '' }: { source?: string }): unknown {
  if (typeof value !== 'number' || Number.isSafeInteger(value) || !/^-?\d{16,20}$/.test(source)) return value;
  const exact = BigInt(source);
  return fits64Bits(exact) ? exact : value;
}

/** Like `JSON.stringify`, but a bigint becomes an integer and `undefined` becomes `null`. */
export function encode(value: unknown): string {
  try {
    return JSON.stringify(value) ?? 'null';
  } catch {
    return JSON.stringify(value, writeBigint);
  }
}

function writeBigint(key: string, value: unknown): unknown {
  if (typeof value !== 'bigint') return value;
  if (!fits64Bits(value)) throw new RangeError(`"${key}": ${value} does not fit in 64 bits; send it as a string`);
  return JSON.rawJSON(String(value));
}
