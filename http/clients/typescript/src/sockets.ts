// The HTTP/1.1 connections to one address. Each carries one request at a time, and is then reused.

import * as net from 'node:net';
import * as tls from 'node:tls';
import { type Body, chunksOf } from './body';
import { type ResponseListener, ResponseParser } from './response-parser';

const IDLE_MS = 2000; // a node closes idle connections after 5 s or more
const TCP_KEEP_ALIVE_MS = 60_000;
const JOINED_BYTES = 16_384; // up to here, copying a body costs less than writing it as a second chunk

// For all sockets of this thread: each read is parsed before the next.
const READ_BUFFER = Buffer.allocUnsafe(65_536);

/** Gets `onEnd` or `onError` once, and nothing after that. Neither is called during `SocketPool.send`. */
export interface RequestListener extends ResponseListener {
  onEnd(): void;
  onError(error: Error): void;
}

export interface Destination {
  url: URL;
  /** Header lines for every request, each ending with CRLF. */
  headers: string;
  ca: string | undefined;
  connectMs: number;
}

/** One connection. It keeps the process alive only while it has a request. */
export class HttpSocket {
  readonly socket: net.Socket;
  /** Before this is set, no request can have been sent. */
  connected = false;
  /** The number of requests that it has been given. */
  requests = 0;
  idleSince = 0;
  #request: { listener: RequestListener; parser: ResponseParser } | undefined;
  #firstRequest: Body = '';

  constructor(
    { url, ca, connectMs }: Destination,
    private readonly idle: HttpSocket[],
    readonly generation: number,
  ) {
    const secure = url.protocol === 'https:';
    const host = url.hostname.replace(/^\[|\]$/g, '');
    const onread = { buffer: READ_BUFFER, callback: (size: number) => this.#receive(READ_BUFFER.subarray(0, size)) };
    const options = { host, port: Number(url.port || (secure ? 443 : 80)), onread };
    const servername = net.isIP(host) ? undefined : host;
    this.socket = secure ? tls.connect({ ...options, ca, servername }) : net.connect(options);
    const timer = setTimeout(() => this.abort(new Error(`no connection in ${connectMs} ms`)), connectMs).unref();
    this.socket
      .on(secure ? 'secureConnect' : 'connect', () => {
        clearTimeout(timer);
        this.connected = true;
        this.socket.setNoDelay().setKeepAlive(true, TCP_KEEP_ALIVE_MS);
        this.#write(this.#firstRequest);
        this.#firstRequest = '';
      })
      .on('error', (error) => this.abort(error))
      .on('end', () => {
        if (this.#request?.parser.endsWithConnection) this.#end(false);
        else this.abort(new Error('the other side closed the connection'));
      })
      .on('close', () => {
        clearTimeout(timer);
        this.abort(new Error('the connection was closed'));
        if (idle.includes(this)) idle.splice(idle.indexOf(this), 1);
      });
  }

  send(request: Body, listener: RequestListener): void {
    this.#request = { listener, parser: new ResponseParser(listener) };
    this.requests++;
    this.socket.ref();
    if (this.connected) this.#write(request);
    else this.#firstRequest = request;
  }

  /** Closes the connection, and fails its request if it has one. */
  abort(error: Error): void {
    const listener = this.#request?.listener;
    this.#request = undefined;
    this.socket.destroy();
    listener?.onError(error);
  }

  /** Node.js encodes the corked strings into one buffer, which it frees without the garbage collector. */
  #write(request: Body): void {
    if (typeof request === 'string') {
      this.socket.write(request);
      return;
    }
    this.socket.cork();
    for (const chunk of request) this.socket.write(chunk);
    this.socket.uncork();
  }

  #receive(bytes: Buffer): boolean {
    const parser = this.#request?.parser;
    try {
      if (!parser) throw new Error('a response without a request');
      parser.feed(bytes);
    } catch (error) {
      this.abort(error as Error);
      return true;
    }
    // A server that refuses a request may respond before it has read all of it.
    if (parser.complete) this.#end(parser.keepAlive && this.socket.writableLength === 0);
    return true;
  }

  #end(reusable: boolean): void {
    const listener = this.#request?.listener;
    this.#request = undefined;
    this.idleSince = performance.now();
    this.socket.unref();
    if (reusable && listener) this.idle.push(this);
    else this.socket.destroy();
    listener?.onEnd();
  }
}

export class SocketPool {
  readonly #idle: HttpSocket[] = [];
  readonly #destination: Destination;
  readonly #afterPath: string;
  #generation = 0;

  constructor(destination: Destination) {
    this.#destination = destination;
    this.#afterPath = ` HTTP/1.1\r\nhost: ${destination.url.host}\r\n${destination.headers}`;
  }

  /** `path` is percent-encoded. The result belongs to this request until the listener's last call. */
  send(method: string, path: string, body: Body, contentType: string, listener: RequestListener): HttpSocket {
    const socket = this.#takeIdle() ?? new HttpSocket(this.#destination, this.#idle, this.#generation);
    const chunks = typeof body === 'string' ? [body] : chunksOf(body);
    const bytes = chunks.reduce((sum, chunk) => sum + Buffer.byteLength(chunk), 0);
    const head = `${method} ${path}${this.#afterPath}content-type: ${contentType}\r\ncontent-length: ${bytes}\r\n\r\n`;
    socket.send(chunks.length === 1 && bytes <= JOINED_BYTES ? head + chunks[0] : [head, ...chunks], listener);
    return socket;
  }

  /** No connection that is open now gets another request. */
  retireConnections(): void {
    this.#generation++;
  }

  #takeIdle(): HttpSocket | undefined {
    for (let next = this.#idle.pop(); next; next = this.#idle.pop()) {
      if (!next.socket.destroyed && next.generation === this.#generation && performance.now() - next.idleSince < IDLE_MS) return next;
      next.socket.destroy();
    }
    return undefined;
  }
}
