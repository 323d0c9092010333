// Splits the bytes of one HTTP/1.1 response (RFC 9112) into its headers and its body.

const MAX_HEAD_BYTES = 65_536;
const HEAD_END = Buffer.from('\r\n\r\n');
const LINE_END = Buffer.from('\r\n');
const STATUS_LINE = /^HTTP\/1\.[01] [1-5]\d\d[ \r]/;
const FRAMING = /\r\n(content-length|transfer-encoding|connection):[ \t]*([^\r]*)/gi;

export interface ResponseListener {
  /** `head` is the status line and the headers. */
  onHead(status: number, head: string): void;
  /** `piece` is valid only until the next read of any socket. `last` is set if this read completes the response. */
  onBody(piece: Buffer, last: boolean): void;
}

/** Returns the first header of that name. `name` is in lower case. */
export function headerOf(head: string, name: string): string | undefined {
  const start = head.toLowerCase().indexOf(`\r\n${name}:`);
  return start < 0 ? undefined : head.slice(start + name.length + 3, head.indexOf('\r\n', start + 2)).trim();
}

const notHttp = (text: string) => new Error(`not an HTTP response: ${JSON.stringify(text.slice(0, 40))}`);

export class ResponseParser {
  /** Whether the connection can carry another request after this response. */
  keepAlive = false;
  #expects: 'head' | 'body' | 'chunk size' | 'chunk end' | 'trailer' | 'nothing' = 'head';
  /** Of the body or the current chunk. Infinite if the end of the connection ends the body. */
  #bytesLeft = 0;
  #incompleteLine: Buffer | undefined;

  constructor(private readonly listener: ResponseListener) {}

  get complete(): boolean {
    return this.#expects === 'nothing';
  }

  get endsWithConnection(): boolean {
    return this.#bytesLeft === Number.POSITIVE_INFINITY;
  }

  /** Takes the next bytes, and keeps no reference to them. Throws if they are not HTTP. */
  feed(received: Buffer): void {
    const bytes = this.#incompleteLine ? Buffer.concat([this.#incompleteLine, received]) : received;
    this.#incompleteLine = undefined;
    for (let at = 0; at < bytes.length; ) {
      if (this.complete) {
        this.keepAlive = false;
        return;
      }
      if (this.#bytesLeft) {
        const piece = bytes.subarray(at, at + this.#bytesLeft);
        at += piece.length;
        this.#bytesLeft -= piece.length;
        if (!this.#bytesLeft && this.#expects === 'body') this.#expects = 'nothing';
        this.listener.onBody(piece, this.complete);
        continue;
      }
      const delimiter = this.#expects === 'head' ? HEAD_END : LINE_END;
      const end = bytes.indexOf(delimiter, at);
      if (end < 0) {
        this.#keepIncomplete(Buffer.from(bytes.subarray(at)));
        return;
      }
      if (this.#expects === 'head') this.#readHead(bytes.toString('latin1', at, end + LINE_END.length));
      else this.#readChunkLine(bytes.toString('latin1', at, end));
      at = end + delimiter.length;
    }
  }

  #keepIncomplete(line: Buffer): void {
    const start = line.toString('latin1', 0, 40);
    if (this.#expects === 'head' && !'HTTP/'.startsWith(start.slice(0, 5))) throw notHttp(start);
    if (line.length > MAX_HEAD_BYTES) throw new Error('the headers of the response exceed 64 KiB');
    this.#incompleteLine = line;
  }

  #readHead(head: string): void {
    if (!STATUS_LINE.test(head)) throw notHttp(head);
    const status = Number(head.slice(9, 12));
    if (status < 200) return; // the final response follows
    let length = Number.POSITIVE_INFINITY;
    let chunked = false;
    this.keepAlive = head[7] === '1';
    FRAMING.lastIndex = 0;
    for (let field = FRAMING.exec(head); field; field = FRAMING.exec(head)) {
      const name = (field[1] as string).toLowerCase();
      const value = field[2] as string;
      if (name === 'connection') this.keepAlive &&= !/\bclose\b/i.test(value);
      else if (name === 'transfer-encoding' && /^chunked\s*$/i.test(value)) chunked = true;
      else if (name === 'content-length' && /^\d{1,15}\s*$/.test(value)) length = Number(value);
      else throw notHttp(`${name}: ${value}`);
    }
    const isEmpty = status === 204 || status === 304 || (length === 0 && !chunked);
    this.#expects = isEmpty ? 'nothing' : chunked ? 'chunk size' : 'body';
    this.#bytesLeft = this.#expects === 'body' ? length : 0;
    this.listener.onHead(status, head);
  }

  #readChunkLine(line: string): void {
    if (this.#expects === 'trailer') {
      if (!line) this.#expects = 'nothing';
    } else if (this.#expects === 'chunk end' && !line) {
      this.#expects = 'chunk size';
    } else if (this.#expects === 'chunk size' && /^[\da-f]{1,12}\s*(;|$)/i.test(line)) {
      this.#bytesLeft = Number.parseInt(line, 16);
      this.#expects = this.#bytesLeft ? 'chunk end' : 'trailer';
    } else {
      throw notHttp(line);
    }
  }
}
