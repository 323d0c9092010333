import { inspect } from 'node:util';
import { InvalidRequestError } from './errors';
import type { Fields } from './fields';
import { encode } from './json';

const PAYLOAD_BYTES = 1 << 20;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;

function refuse(field: string, message: string): never {
  throw new InvalidRequestError(`/${field}: ${message}`, 'invalid');
}

/** Throws what a node would for the id, the sizes and the signal, for a submit that reaches none or reaches it only later. */
export function checkSubmit(fields: Fields): void {
  const { id, payload } = fields;
  const signal = fields.signal as Fields | undefined;
  if (id !== undefined && !(typeof id === 'string' && UUID.test(id))) {
    refuse('id', `expected a UUID (omit the id to generate one), got ${inspect(id)}`);
  }
  for (const [field, value] of Object.entries({ payload, 'signal/data': signal?.data })) {
    const bytes = Buffer.byteLength(encode(value));
    if (bytes > PAYLOAD_BYTES) refuse(field, `expected at most ${PAYLOAD_BYTES} bytes of JSON, got ${bytes}; store the data and pass its location`);
  }
  if (!signal) return;
  if (!fields.unique_key) refuse('signal', 'needs a unique_key, which finds the task to signal');
  if (fields.unique_for || fields.cache || (fields.on_conflict ?? 'keep') !== 'keep') {
    refuse('signal', 'not with unique_for, cache, or on_conflict other than keep');
  }
}
