// The bodies of requests and responses. Large ones are copied as rarely as possible, and are never one string: V8 maps
// new memory for each string of more than 128 KiB.

const LARGE_PIECE_CHARACTERS = 2048;
const CHUNK_CHARACTERS = 32_768;
const MAX_RESERVED_BYTES = 64 << 20; // on the word of a header

/** JSON text, whole or in pieces. */
export type Body = string | readonly string[];

/** Joins the small pieces, because each chunk of a write has a cost of its own. */
export function chunksOf(pieces: readonly string[]): string[] {
  const chunks: string[] = [];
  let joined = '';
  for (const piece of pieces) {
    const isLarge = piece.length >= LARGE_PIECE_CHARACTERS;
    if (joined && (isLarge || joined.length >= CHUNK_CHARACTERS)) {
      chunks.push(joined);
      joined = '';
    }
    if (isLarge) chunks.push(piece);
    else joined += piece;
  }
  if (joined) chunks.push(joined);
  return chunks;
}

/** Collects the pieces of a response in one buffer. */
export class ReceivedBody {
  #buffer: Buffer;
  #length = 0;

  /** `expectedBytes` is 0 if the length is not known. */
  constructor(expectedBytes: number) {
    this.#buffer = Buffer.allocUnsafe(Math.min(expectedBytes, MAX_RESERVED_BYTES));
  }

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#length);
  }

  append(piece: Buffer): void {
    const length = this.#length + piece.length;
    if (length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(2 * length);
      larger.set(this.bytes);
      this.#buffer = larger;
    }
    this.#buffer.set(piece, this.#length);
    this.#length = length;
  }
}
