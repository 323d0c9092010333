// Task ids are UUIDv7 in Overwatch's layout: 48 bits of time, 12 of sequence, 16 of partition and 46 random.

import { createHash, randomUUID } from 'node:crypto';

const hex = (value: number, digits: number) => value.toString(16).padStart(digits, '0');

/** `time` is the id's first two groups, and `random` has 12 hexadecimal digits. */
function format(time: string, sequence: number, partition: number, random: string): string {
  const low = hex(((partition & 3) << 2) | (Number.parseInt(random.charAt(0), 16) & 3), 1) + random.slice(1);
  return `${time}-7${hex(sequence, 3)}-${hex(0x8000 | (partition >> 2), 4)}-${low}`;
}

let lastMs = 0;
let lastTime = '';
let sequence = 0;

/** Ids of one thread increase. */
export function newId(partition = 0): string {
  const now = Date.now();
  if (now > lastMs || ++sequence > 0xfff) {
    lastMs = Math.max(now, lastMs + 1);
    lastTime = hex(lastMs, 12).replace(/^.{8}/, '$&-');
    sequence = 0;
  }
  return format(lastTime, sequence, partition, randomUUID().slice(-12));
}

/** Derives an id from the parent's, so that a repeated attempt submits nothing twice. */
export function childId(parentId: string, index: number): string {
  const digest = createHash('sha256').update(`${parentId}/${index}`).digest('hex');
  return format(parentId.slice(0, 13), Math.min(index, 0xfff), 0, digest.slice(0, 12));
}
