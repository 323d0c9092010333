// The size of one write of steps.

export const WRITE_STEPS = 1000;
export const WRITE_BYTES = 400_000; // a write is closed after this, to fit the default limit of nginx

/** Splits JSON texts into lists that each fit one write. */
export function* batches(writes: readonly string[]): Generator<string[]> {
  let batch: string[] = [];
  let bytes = 0;
  for (const write of writes) {
    if (batch.length === WRITE_STEPS || bytes > WRITE_BYTES) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(write);
    bytes += Buffer.byteLength(write);
  }
  if (batch.length) yield batch;
}
