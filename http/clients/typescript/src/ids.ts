// Task ids are UUIDv7 in Overwatch's layout: 48 bits of time, 12 of sequence, 16 of partition and 46 random.

import { createHash, randomFillSync } from 'node:crypto';

const HEX_DIGITS = Buffer.from('0123456789abcdef');
const RANDOM_BYTES = 6;

const text = Buffer.from('00000000-0000-7000-8000-000000000000'); // ids are assembled here, without temporary strings

function writeHex(value: number, start: number, digits: number): void {
  for (let i = 0; i < digits; i++) text[start + i] = HEX_DIGITS[(value >> (4 * (digits - 1 - i))) & 15] as number;
}

/** `time` has the id's first two groups. */
function format(time: Buffer, sequence: number, partition: number, random: Buffer, offset: number): string {
  text.set(time);
  writeHex(sequence, 15, 3);
  writeHex(0x8000 | (partition >> 2), 19, 4);
  writeHex(((partition & 3) << 22) | (((random[offset] as number) & 0x3f) << 16) | random.readUInt16BE(offset + 1), 24, 6);
  writeHex(random.readUIntBE(offset + 3, 3), 30, 6);
  return text.toString('latin1');
}

const entropy = Buffer.alloc(RANDOM_BYTES * 512);
let entropyUsed = entropy.length;
let lastMs = 0;
const lastTime = Buffer.from('00000000-0000');
let sequence = 0;

/** Ids of one thread increase. */
export function newId(partition = 0): string {
  const now = Date.now();
  if (now > lastMs || ++sequence > 0xfff) {
    lastMs = Math.max(now, lastMs + 1);
    text.set(lastTime); // `childId` may have left a time without its hyphen
    writeHex(Math.floor(lastMs / 0x10000), 0, 8);
    writeHex(lastMs % 0x10000, 9, 4);
    text.copy(lastTime);
    sequence = 0;
  }
  if (entropyUsed === entropy.length) {
    randomFillSync(entropy);
    entropyUsed = 0;
  }
  entropyUsed += RANDOM_BYTES;
  return format(lastTime, sequence, partition, entropy, entropyUsed - RANDOM_BYTES);
}

/** Returns the same id for the same seed. It has the time of the id `timeOf`, or else an arbitrary one. */
export function derivedId(seed: string, timeOf = ''): string {
  const hash = createHash('sha256').update(seed).digest();
  const time = Buffer.from(/^[\da-f]{8}-[\da-f]{4}/.exec(timeOf)?.[0] ?? `${hash.toString('hex', 8, 12)}-${hash.toString('hex', 12, 14)}`);
  return format(time, hash.readUInt16BE(6), 0, hash, 0);
}

/** Derives an id from the parent's, so that a repeated attempt submits nothing twice. */
export function childId(parentId: string, index: number): string {
  const hash = createHash('sha256').update(`${parentId}/${index}`).digest();
  return format(Buffer.from(parentId.slice(0, 13)), Math.min(index, 0xfff), 0, hash, 0);
}

/** Returns a short fingerprint. */
export const digest = (text: string): string => createHash('sha256').update(text).digest('base64url').slice(0, 16);
