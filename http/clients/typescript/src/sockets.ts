// The HTTP/1.1 connections to one address. Each carries one request at a time, and is then reused.

import type { Socket } from 'node:net';
import { type Body, chunksOf } from './body';
import { type Destination, Dial } from './dial';
import { hostNameOf } from './host-names';
import { IdleSockets } from './idle-sockets';
import { type ResponseListener, ResponseParser } from './response-parser';

const TCP_KEEP_ALIVE_MS = 60_000;
const JOINED_BYTES = 16_384; // up to here, copying a body costs less than writing it as a second chunk

// For all sockets of this thread: each read is parsed before the next.
const READ_BUFFER = Buffer.allocUnsafe(65_536);

/** Gets `onEnd` or `onError` once, and nothing after that. Neither is called during `SocketPool.send`. */
export interface RequestListener extends ResponseListener {
  onEnd(): void;
  onError(error: Error): void;
}

/** One connection. It keeps the process alive only while it has a request. */
export class HttpSocket {
  /** The number of requests that it has been given. */
  requests = 0;
  /** The size of the body of its newest request. */
  bodyBytes = 0;
  /** When it last began a request or received bytes. */
  progressAt = 0;
  responseBegan: number | undefined;
  #socket: Socket | undefined;
  #address = '';
  #request: { listener: RequestListener; parser: ResponseParser } | undefined;
  #firstRequest: Body = '';
  readonly #dial: Dial;

  constructor(
    private readonly destination: Destination,
    private readonly idle: IdleSockets<HttpSocket>,
  ) {
    const onread = { buffer: READ_BUFFER, callback: (size: number) => this.#receive(READ_BUFFER.subarray(0, size)) };
    this.#dial = new Dial(destination, onread, {
      onConnected: (socket, address) => this.#open(socket, address),
      onError: (error) => this.abort(error),
    });
  }

  /** Before this is true, no request can have been sent. */
  get connected(): boolean {
    return this.#socket !== undefined;
  }

  get closed(): boolean {
    return this.#socket?.destroyed ?? false;
  }

  send(request: Body, bodyBytes: number, listener: RequestListener): void {
    this.#request = { listener, parser: new ResponseParser(listener) };
    this.requests++;
    this.bodyBytes = bodyBytes;
    this.progressAt = performance.now();
    this.responseBegan = undefined;
    if (this.#socket) write(this.#socket.ref(), request);
    else this.#firstRequest = request;
  }

  pause(): void {
    this.#socket?.pause();
  }

  resume(): void {
    this.#socket?.resume();
  }

  close(): void {
    this.#dial.cancel();
    this.#socket?.destroy();
  }

  /** Closes the connection, and fails its request if it has one. */
  abort(error: Error): void {
    const listener = this.#request?.listener;
    this.#request = undefined;
    this.close();
    listener?.onError(error);
  }

  /** New connections prefer the other IP addresses of the host name. */
  avoidAddress(): void {
    if (this.#address) this.destination.name.noteFailure(this.#address);
  }

  #open(socket: Socket, address: string): void {
    this.#socket = socket;
    this.#address = address;
    this.progressAt = performance.now();
    socket
      .setNoDelay()
      .setKeepAlive(true, TCP_KEEP_ALIVE_MS)
      .on('error', (error) => this.abort(error))
      .on('end', () => {
        if (this.#request?.parser.endsWithConnection) this.#end(false);
        else this.abort(new Error('the other side closed the connection'));
      })
      .on('close', () => this.abort(new Error('the connection was closed')));
    write(socket, this.#firstRequest);
    this.#firstRequest = '';
  }

  #receive(bytes: Buffer): boolean {
    const parser = this.#request?.parser;
    this.progressAt = performance.now();
    this.responseBegan ??= this.progressAt;
    try {
      if (!parser) throw new Error('a response without a request');
      parser.feed(bytes);
    } catch (error) {
      this.abort(error as Error);
      return true;
    }
    // A server that refuses a request may respond before it has read all of it.
    if (parser.complete) this.#end(parser.keepAlive && this.#socket?.writableLength === 0);
    return true;
  }

  #end(reusable: boolean): void {
    const listener = this.#request?.listener;
    this.#request = undefined;
    this.#socket?.unref();
    if (reusable && listener) this.idle.add(this);
    else this.close();
    listener?.onEnd();
  }
}

/** Node.js encodes the corked strings into one buffer, which it frees without the garbage collector. */
function write(socket: Socket, request: Body): void {
  if (typeof request === 'string') {
    socket.write(request);
    return;
  }
  socket.cork();
  for (const chunk of request) socket.write(chunk);
  socket.uncork();
}

export class SocketPool {
  readonly #destination: Destination;
  readonly #afterPath: string;
  #idle = new IdleSockets<HttpSocket>();

  /** `headers` has the header lines for every request, each ending with CRLF. */
  constructor(url: URL, headers: string, ca: string | undefined, connectMs: number) {
    const secure = url.protocol === 'https:';
    this.#destination = { name: hostNameOf(url), port: Number(url.port || (secure ? 443 : 80)), secure, ca, connectMs };
    this.#afterPath = ` HTTP/1.1\r\nhost: ${url.host}\r\n${headers}`;
  }

  /** Returns an idle or new connection, which must be passed to `send` at once. See `IdleSockets` for the spare. */
  take(mayTakeSpare: boolean): { connection: HttpSocket; isSpare: boolean } {
    const fresh = this.#idle.takeFresh();
    const spare = mayTakeSpare && !fresh ? this.#idle.takeSpare() : undefined;
    return { connection: fresh ?? spare ?? new HttpSocket(this.#destination, this.#idle), isSpare: spare !== undefined };
  }

  /** `path` is percent-encoded. The connection belongs to this request until the listener's last call. */
  send(connection: HttpSocket, method: string, path: string, body: Body, contentType: string, listener: RequestListener): void {
    const chunks = typeof body === 'string' ? [body] : chunksOf(body);
    const bytes = chunks.reduce((sum, chunk) => sum + Buffer.byteLength(chunk), 0);
    const head = `${method} ${path}${this.#afterPath}content-type: ${contentType}\r\ncontent-length: ${bytes}\r\n\r\n`;
    connection.send(chunks.length === 1 && bytes <= JOINED_BYTES ? head + chunks[0] : [head, ...chunks], bytes, listener);
  }

  /** No connection that is open now gets another request. */
  retireConnections(): void {
    this.#idle.retire();
    this.#idle = new IdleSockets();
  }
}
