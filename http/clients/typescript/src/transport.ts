// Requests to a cluster: addresses, credentials, connection reuse, retries and failover.

import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Body, ReceivedBody } from './body';
import { ApiError, errorFromProblem, messageOf, OutcomeUnknownError, type Problem, UnavailableError } from './errors';
import { milliseconds } from './fields';
import { decode } from './json';
import { headerOf } from './response-parser';
import { type HttpSocket, SocketPool } from './sockets';
import { TryTimer } from './try-timer';
import type { ClientOptions } from './types';

const API = '/api/overwatch';
const LOCAL_URL = 'http://127.0.0.1:8765';
const CONNECT_MS = 5000;
const SPARE_SILENCE_MS = 2000;
const MAX_PAUSE_MS = 1000;
const NO_BYTES = Buffer.alloc(0);
const CERTIFICATE_ERROR = /CERT|ISSUER|SIGNATURE/; // in an error's code

// Besides reads, the requests whose late copy cannot undo a later call: an id or an attempt's token fences each of them.
const SAFE_WHEN_LATE = /^(POST \/(tasks(\/batch|\/wait)?|workflows|workers(\/sync|\/steps)?)$|POST \/tasks\/[^/]+\/signals\/.*[?&]message_id=|DELETE \/workers\/)/;

// For error responses without the API's error object, such as those of a proxy.
const CODE_BY_STATUS: Record<number, string> = {
  400: 'malformed',
  401: 'unauthorized',
  403: 'forbidden',
  408: 'unavailable',
  413: 'too_large',
  429: 'overloaded',
  502: 'timed_out',
  503: 'unavailable',
  504: 'timed_out',
};

/** The errors for responses that may say nothing about their request, such as the 404 of a proxy without a backend. */
export const doubtfulRefusals = new WeakSet<Error>();

/** How to reach a cluster. It can be sent to another thread. */
export interface Settings {
  urls: string[];
  key: string;
  ca: string | undefined;
  timeoutMs: number;
}

/** Validates the options, and takes the missing ones from the environment. */
export function resolveSettings(options: ClientOptions): Settings {
  const { env } = process;
  const url = options.url ?? (env.OVERWATCH_URL || LOCAL_URL);
  const urls = (typeof url === 'string' ? url.split(/[\s,]+/).filter(Boolean) : url).map(normalizeUrl);
  if (!urls.length) throw new TypeError(`url is empty; give one or more addresses such as ${LOCAL_URL}`);
  const key = (options.key ?? env.OVERWATCH_KEY ?? '').trim();
  if (/[^ -~]/.test(key)) throw new TypeError('key has characters other than printable ASCII; pass only the secret');
  const caFile = options.caFile ?? env.OVERWATCH_CA_FILE;
  const timeoutMs = milliseconds('timeout', options.timeout ?? '30s');
  if (timeoutMs < 1) throw new RangeError(`timeout is '${options.timeout}'; the minimum is '1ms'`);
  return { urls, key, ca: caFile ? readFileSync(caFile, 'utf8') : undefined, timeoutMs };
}

function normalizeUrl(text: string): string {
  if (text.includes('@')) throw new TypeError('url contains credentials; pass the access key as `key`');
  const absolute = text.includes('://') ? text : `http://${text}`;
  if (!/^https?:\/\/[^?#]+$/i.test(absolute) || !URL.canParse(absolute)) {
    throw new TypeError(`url is '${text}'; expected http://HOST:PORT or https://HOST:PORT, with an optional path`);
  }
  const url = new URL(absolute).href.replace(/\/+$/, '');
  return url.endsWith(API) ? url.slice(0, -API.length) : url;
}

export interface RequestOptions {
  body?: Body;
  /** Default: `application/json`. */
  contentType?: string;
  /** Replaces `decode` for a successful response. It must keep no reference to the bytes. */
  decode?: (bytes: Buffer) => unknown;
  /** If false, the request is repeated only if it certainly had no effect. */
  idempotent?: boolean;
  /** If false, one address is tried, once. */
  retry?: boolean;
  timeoutMs?: number;
  /** How long the node may hold the request on purpose. It is added to the timeout. */
  waitMs?: number;
  /** A response that keeps arriving has so long from its beginning, even beyond the timeout. */
  arrivalMs?: number;
  /** For so long, each 429 begins the timeout anew. */
  overloadMs?: number;
  /** See `IdleSockets` for the spare. */
  mayTakeSpare?: boolean;
  signal?: AbortSignal;
  /** Expects server-sent events. The reply's body is then a `Readable` of text. */
  stream?: boolean;
}

export interface Reply<T> {
  body: T;
  /** `name` is in lower case. */
  header(name: string): string | undefined;
}

interface Address {
  url: string;
  prefix: string;
  pool: SocketPool;
}

/** Why one try failed. */
interface Failure {
  error: UnavailableError;
  /** Only of a 429. */
  retryAfterMs?: number;
  untrusted?: boolean;
}

/** One request, and what its tries have found. */
interface Call {
  readonly method: string;
  readonly path: string;
  readonly options: RequestOptions;
  readonly began: number;
  deadline: number;
  /** Only its first try does. */
  mayTakeSpare: boolean;
  /** Away from a silent connection to the only address. It does so once. */
  mayMove: boolean;
  /** By URL. */
  readonly failures: Map<string, Failure>;
  /** Of the last failure. */
  code: string;
  maybeApplied?: boolean;
  ended?: boolean;
  /** It does nothing once that try has a result. */
  abortNewestTry?: () => void;
}

/** Sends requests to the address that last worked. Idle connections do not keep the process alive. */
export class Transport {
  readonly timeoutMs: number;
  readonly #addresses: Address[];
  #current = 0;

  constructor({ urls, key, ca, timeoutMs }: Settings) {
    this.timeoutMs = timeoutMs;
    const headers = key ? `authorization: Bearer ${key}\r\n` : '';
    const connectMs = Math.ceil(Math.min(CONNECT_MS, timeoutMs));
    this.#addresses = urls.map((url) => {
      const root = new URL(url + API);
      return { url, prefix: root.pathname, pool: new SocketPool(root, headers, ca, connectMs) };
    });
  }

  /** The address that gets the next request. */
  get url(): string {
    return (this.#addresses[this.#current] as Address).url;
  }

  /** The address may be that of a TCP balancer, where only a new connection can reach another node. */
  tryNextAddress(keepsConnections = false): void {
    if (!keepsConnections) (this.#addresses[this.#current] as Address).pool.retireConnections();
    this.#current = (this.#current + 1) % this.#addresses.length;
  }

  /** Returns the decoded response. Tries the addresses in turn until the timeout. */
  async request<T>(method: string, path: string, options: RequestOptions = {}): Promise<Reply<T>> {
    const { idempotent = true, retry = true, timeoutMs = this.timeoutMs, waitMs = 0, mayTakeSpare = false } = options;
    const began = performance.now();
    const deadline = began + timeoutMs + waitMs;
    const mayMove = retry && idempotent && this.#addresses.length === 1 && (method === 'GET' || SAFE_WHEN_LATE.test(`${method} ${path}`));
    const call: Call = { method, path, options, began, deadline, mayTakeSpare, mayMove, failures: new Map(), code: '' };
    try {
      const reply = await this.#tryInTurn<T>(call);
      if (reply) return reply;
    } finally {
      call.ended = true;
      call.abortNewestTry?.();
    }
    const reasons = [...call.failures].map(([url, { error }]) => `${url}: ${error.message}`).join('; ');
    throw new (call.maybeApplied ? OutcomeUnknownError : UnavailableError)(`${method} ${path.split('?')[0]} failed (${reasons})`, call.code);
  }

  /**
   * Returns nothing when it gives up. If a try is silent, the call is repeated beside it. The try stays open until the
   * repetition ends, because its node may only be slow. Whichever of them gets a response first therefore decides.
   */
  async #tryInTurn<T>(call: Call): Promise<Reply<T> | undefined> {
    const { idempotent = true, retry = true, timeoutMs = this.timeoutMs, waitMs = 0, arrivalMs = 0, overloadMs = 0, signal } = call.options;
    const count = this.#addresses.length;
    const share = retry && idempotent ? timeoutMs / Math.min(count, 3) : timeoutMs; // a frozen node must not use it all
    const third = timeoutMs / 3;
    for (let tries = 1; !call.ended; tries++) {
      signal?.throwIfAborted();
      const index = this.#current;
      const address = this.#addresses[index] as Address;
      const { connection, isSpare } = address.pool.take(call.mayTakeSpare);
      call.mayTakeSpare = false;
      const limitMs = Math.min(share + waitMs, Math.max(call.deadline - performance.now(), share / 4));
      const silenceMs = isSpare ? Math.min(SPARE_SILENCE_MS, third) : call.mayMove ? third : Number.POSITIVE_INFINITY;
      let repetition: Promise<Reply<T> | undefined> | undefined;
      const timer = new TryTimer(connection, { limitMs, arrivalMs, stallMs: share, silenceMs, waitMs }, () => {
        const { abortNewestTry: abortThisTry } = call;
        if (!isSpare) call.mayMove = false;
        if (waitMs) call.deadline = Math.max(call.deadline, performance.now() + waitMs + third); // the next node may hold it as long
        this.#avoid(index, connection);
        repetition = this.#tryInTurn<T>(call);
        repetition.then(abortThisTry, abortThisTry);
      });
      const result = await this.#exchange<T>(call, address, connection, timer);
      if (!('error' in result)) return result;
      signal?.throwIfAborted();
      call.maybeApplied ||= result.error instanceof OutcomeUnknownError && call.method !== 'GET';
      if (repetition || call.ended) return repetition;
      call.failures.set(address.url, result);
      call.code = result.error.code;
      if (result.retryAfterMs !== undefined) {
        call.deadline = Math.max(call.deadline, Math.min(performance.now() + result.retryAfterMs + timeoutMs, call.began + overloadMs));
      }
      this.#avoid(index, connection);
      const backoffMs = isSpare ? 0 : Math.min(50 * 2 ** (tries / count), MAX_PAUSE_MS) * (0.5 + Math.random() / 2);
      const pauseMs = tries % count ? 0 : Math.max(backoffMs, result.retryAfterMs ?? 0);
      const untrusted = tries >= count && [...call.failures.values()].every((failure) => failure.untrusted);
      if (!retry || untrusted || (call.maybeApplied && !idempotent) || performance.now() + pauseMs >= call.deadline) break;
      await sleep(pauseMs, undefined, { signal }).catch(() => signal?.throwIfAborted());
    }
    return undefined;
  }

  /**
   * Leaves the address after a failure, unless a concurrent request has already done so. The failure of a new
   * connection says nothing about the open ones: a proxy that is stopping still serves those.
   */
  #avoid(index: number, connection: HttpSocket): void {
    connection.avoidAddress();
    if (index === this.#current) this.tryNextAddress(connection.requests === 1);
  }

  /** One try. It rejects only if the node refuses the request. */
  #exchange<T>(call: Call, address: Address, connection: HttpSocket, timer: TryTimer) {
    const { method, path, options } = call;
    const { body = '', contentType = 'application/json', signal, stream } = options;
    return new Promise<Reply<T> | Failure>((resolve, reject) => {
      let ended = false;
      let status = 0;
      let head = '';
      let whole: Buffer = NO_BYTES; // a body that one read has brought
      let received: ReceivedBody | undefined;
      let events: Readable | undefined;
      const header = (name: string) => headerOf(head, name);
      const abort = () => ended || connection.abort(new Error('aborted'));
      const end = () => {
        ended = true;
        timer.cancel();
        signal?.removeEventListener('abort', abort);
      };
      const fail = (failure: Failure) => {
        connection.close();
        resolve(failure);
      };
      const abortUnlessStreaming = () => events || abort(); // not in the assignment; see "Garbage" in the README
      call.abortNewestTry = abortUnlessStreaming;
      address.pool.send(connection, method, address.prefix + path, body, contentType, {
        onHead(statusCode, lines) {
          status = statusCode;
          head = lines;
          if (!stream || !header('content-type')?.startsWith('text/event-stream')) return;
          timer.cancel();
          events = new Readable({ encoding: 'utf8', read: () => connection.resume() }).on('close', abort);
          resolve({ body: events as T, header });
        },
        onBody(piece, last) {
          if (events) events.push(Buffer.from(piece)) || connection.pause();
          else if (last && !received) whole = piece;
          else {
            received ??= new ReceivedBody(Number(header('content-length')) || 0);
            received.append(piece);
          }
        },
        onError(cause) {
          end();
          const untrusted = CERTIFICATE_ERROR.test(String((cause as NodeJS.ErrnoException).code));
          const message = messageOf(cause) + (untrusted ? ' (set caFile or OVERWATCH_CA_FILE to trust its CA)' : '');
          fail({ error: new (connection.connected ? OutcomeUnknownError : UnavailableError)(message), untrusted });
          events?.destroy();
        },
        onEnd() {
          end();
          if (events) {
            connection.close();
            events.push(null);
            return;
          }
          const bytes = received?.bytes ?? whole;
          const decoded = status === 204 ? null : tryDecode(bytes, status < 300 ? options.decode : undefined);
          if (status < 300 && (decoded === undefined || stream)) {
            return fail({ error: new OutcomeUnknownError(`not a response of Overwatch: ${bytes.toString('utf8', 0, 80)}`) });
          }
          if (status < 300) return resolve({ body: decoded as T, header });
          const error = errorFromProblem(problemOf(status, bytes.toString(), decoded));
          const hasCode = typeof (decoded as { error?: Partial<Problem> } | null | undefined)?.error?.code === 'string';
          if (status !== 413 && (error.constructor === ApiError || !hasCode)) doubtfulRefusals.add(error);
          const retryAfterMs = status === 429 ? Number(header('retry-after')) * 1000 || 0 : undefined;
          if (error instanceof UnavailableError) fail({ error, retryAfterMs });
          else reject(error);
        },
      });
      signal?.addEventListener('abort', abort);
    });
  }
}

function tryDecode(bytes: Buffer, parse: RequestOptions['decode']): unknown {
  try {
    return parse ? parse(bytes) : decode(bytes.toString());
  } catch {
    return undefined;
  }
}

function problemOf(status: number, text: string, decoded: unknown): Problem {
  const problem = (decoded as { error?: Partial<Problem> } | null | undefined)?.error;
  const plain = text.slice(0, 1000).replace(/(<head>.*<\/head>|<[^>]*>|\s)+/gs, ' ');
  const message = problem?.message ?? `HTTP ${status}: ${plain.trim().slice(0, 200)}`;
  // A 408 has the code `timed_out`, but the node has not read the request.
  const code = (status === 408 || status === 429 ? undefined : problem?.code) ?? CODE_BY_STATUS[status] ?? '';
  return { code, message, errors: problem?.errors };
}
