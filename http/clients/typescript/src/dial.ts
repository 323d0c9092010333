// Opens a socket to whichever address of a host name accepts it first.

import * as net from 'node:net';
import * as tls from 'node:tls';
import type { HostName } from './host-names';

const NEXT_ADDRESS_MS = 250; // RFC 8305

export interface Destination {
  name: HostName;
  port: number;
  secure: boolean;
  ca: string | undefined;
  connectMs: number;
}

/** Gets one call, and none before the constructor of `Dial` has returned. */
export interface DialListener {
  onConnected(socket: net.Socket, address: string): void;
  onError(error: Error): void;
}

/**
 * Begins with the next address whenever one fails or is slow. A slow one stays in the race, which it would not with
 * `autoSelectFamily`. TLS verifies the name, whichever address is used. It keeps the process alive until it ends.
 */
export class Dial {
  readonly #racing = new Set<net.Socket>();
  readonly #errors: Error[] = [];
  readonly #limit: NodeJS.Timeout;
  #next: NodeJS.Timeout | undefined;
  #untried: string[] = [];
  #ended = false;

  constructor(
    private readonly destination: Destination,
    private readonly onread: net.OnReadOpts,
    private readonly listener: DialListener,
  ) {
    const { name, connectMs } = destination;
    this.#limit = setTimeout(() => this.#fail(this.#handshakeError ?? new Error(`no connection in ${connectMs} ms`)), connectMs);
    const begin = (addresses: string[]) => {
      this.#untried = addresses;
      this.#tryNext();
    };
    name.addresses(connectMs).then(begin).catch((error) => this.#fail(error));
  }

  /** The listener gets no call after this. */
  cancel(): void {
    this.#ended = true;
    clearTimeout(this.#limit);
    clearTimeout(this.#next);
    for (const socket of this.#racing) socket.destroy();
    this.#racing.clear();
  }

  /** It explains more than the failures of addresses where no node listens. */
  get #handshakeError(): Error | undefined {
    return this.#errors.find((error) => (error as NodeJS.ErrnoException).syscall !== 'connect');
  }

  #tryNext(): void {
    clearTimeout(this.#next);
    if (this.#ended) return;
    const address = this.#untried.shift();
    if (address) {
      this.#connect(address);
      if (this.#untried.length) this.#next = setTimeout(() => this.#tryNext(), NEXT_ADDRESS_MS);
    } else if (!this.#racing.size) {
      this.#fail(this.#handshakeError ?? new AggregateError(this.#errors));
    }
  }

  #connect(address: string): void {
    const { name, port, secure, ca } = this.destination;
    const options = { host: address, port, onread: this.onread };
    const servername = net.isIP(name.text) ? undefined : name.text;
    const socket = secure ? tls.connect({ ...options, ca, servername }) : net.connect(options);
    this.#racing.add(socket);
    socket.on('error', (error) => {
      if (!this.#racing.delete(socket)) return;
      this.#errors.push(error);
      this.#tryNext();
    });
    socket.once(secure ? 'secureConnect' : 'connect', () => {
      if (!this.#racing.delete(socket)) return;
      this.cancel();
      name.noteConnection(address);
      this.listener.onConnected(socket, address);
    });
  }

  #fail(error: Error): void {
    if (this.#ended) return;
    this.cancel();
    this.listener.onError(error);
  }
}
