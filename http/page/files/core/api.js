// Requests to the node that served the page. Addresses are relative, so a proxy may serve it on a path of its own.
const root = new URL('api/overwatch/', document.baseURI);

/** `/hours/0/time_zone` as `Hours, item 1, time zone`. */
const fieldTitle = (pointer) => pointer.split('/').filter(Boolean).map((x) => (/\D/.test(x) ? x.replaceAll('_', ' ') : `item ${Number(x) + 1}`)).join(', ')
  .replace(/^./, (x) => x.toUpperCase());

const unknownField = 'unknown field';

/** `message` after the title of its field. An unknown field is quoted as it was typed. */
export function aboutField(pointer, message) {
  const titled = (field, text) => [fieldTitle(field), text].filter(Boolean).join(': ');
  if (!pointer || !message.startsWith(unknownField)) return titled(pointer, message);
  const last = pointer.lastIndexOf('/');
  const name = pointer.slice(last + 1).replaceAll('~1', '/').replaceAll('~0', '~');
  return titled(pointer.slice(0, last), `${unknownField} "${name}"${message.slice(unknownField.length)}`);
}

/**
 * The node's message without JSON pointers, and without advice about requests.
 * @type {(text: string) => string}
 */
export const plainMessage = (text) => text.replace(/(^|; )(\/[\w/~.-]+): /g, (all, before, pointer) => (/^\/(status|force|fresh|id)$/.test(pointer) ? before
  : /^\/[^/]+(\/\d+)?$|\/\d+\//.test(pointer) ? `${before}${fieldTitle(pointer)}: ` : all)).replace(/[;,] [^;,]*\b(GET|PUT|POST|DELETE) \/[^;]*/g, '');

/**
 * A refusal: `message` is a sentence for people, `fields` has [{field, message}] of a body that was wrong. `isUnknown`: the change may
 * have been made.
 */
export class Refusal extends Error {
  constructor(status, problem, isUnknown = false) {
    const fields = problem.errors || [];
    const told = fields.reduce((text, {field}) => text.replace(`${field}: ${unknownField}`, () => aboutField(field, unknownField))
      .replace(`${field}: `, (pointer) => (field.lastIndexOf('/') > 0 ? `${fieldTitle(field)}: ` : pointer)), problem.message || '');
    super(plainMessage(told) || `The node returned HTTP ${status}`);
    this.status = status;
    this.code = problem.code || '';
    this.fields = fields;
    this.isUnknown = isUnknown;
  }
}

const outdated = new Set();

/** Calls `f` when all that views show may be out of date. Returns how to end that. */
export function onOutdated(f) {
  outdated.add(f);
  return () => outdated.delete(f);
}

let isSignedOut = false; // views stay, so that forms keep their input, but they send nothing

export function signedIn() {
  if (!isSignedOut) return;
  isSignedOut = false;
  outdated.forEach((f) => f());
}

const listeners = new Set();

/** Calls `f` when the node wants to know who one is. Returns how to end that. */
export function onSignedOut(f) {
  listeners.add(f);
  return () => listeners.delete(f);
}

/** The node has asked who one is. */
export function signedOut() {
  isSignedOut = true;
  listeners.forEach((f) => f());
}

/** In these parameters, a comma separates values and `\,` is a comma. */
export const isList = (name) => /^(status|priority|task_type|tags|assigned_to|subsystem|waits_for)$/.test(name);

/** A value may be an array, whose elements are literal. Empty and missing ones are left out. */
export function appendQuery(search, query) {
  for (const [name, value] of Object.entries(query))
    for (const one of [value].flat())
      if (one !== undefined && one !== null && one !== '') search.append(name, one !== value && isList(name) ? String(one).replaceAll(',', '\\,') : one);
}

export function address(path, query = {}) {
  const url = new URL(path.replace(/^\//, ''), root);
  appendQuery(url.searchParams, query);
  return url;
}

const isUnsafeInteger = (value, source) => /^-?\d+$/.test(source) && !Number.isSafeInteger(value);

/**
 * Parses JSON that will be sent to the node. A number that JavaScript would write differently keeps its text, as `JSON.rawJSON`.
 * A browser without that throws instead of rounding.
 * @param {string} text
 */
export function parseJson(text) {
  const value = JSON.parse(text, (_, x, context) =>
    (JSON.rawJSON && typeof x === 'number' && String(x) !== context.source ? JSON.rawJSON(context.source) : x));
  const long = !JSON.rawJSON && text.replace(/"(\\.|[^"\\])*"/g, '').match(/[\d.]{16,}/);
  if (long) throw new Error(`this browser could round ${long[0]}; update it, or use the command line`);
  return value;
}

// Payloads keep the text of every number, because forms submit them again. Elsewhere views compute with numbers, so only
// integers beyond 2^53 keep theirs.
function parseResponse(text) {
  if (!JSON.rawJSON || !/"(payload|metadata)":|\d{16}/.test(text)) return JSON.parse(text);
  const settle = (x) => {
    if (JSON.isRawJSON(x)) return isUnsafeInteger(Number(x.rawJSON), x.rawJSON) ? x : Number(x.rawJSON);
    if (x && typeof x === 'object') for (const key of Object.keys(x)) if (key !== 'payload' && key !== 'metadata') x[key] = settle(x[key]);
    return x;
  };
  return settle(parseJson(text));
}

async function request(method, path, {query, body, signal, limit = 35000, whole, headers, keepalive} = {}) {
  const isSession = path === 'access/session';
  if (isSignedOut && !isSession) throw new Refusal(401, {message: 'You were signed out. Try again.'});
  const changes = method !== 'GET' && !isSession && !body?.dry_run && !query?.dry_run;
  const unanswered = (status, message) => {
    if (!changes) return new Refusal(status, {message});
    outdated.forEach((f) => f());
    return new Refusal(status, {message: 'No response arrived, so the outcome is unknown. Check the current state before you try again.'}, true);
  };
  const stop = AbortSignal.timeout(limit);
  let answer;
  let text;
  try {
    answer = await fetch(address(path, query), {
      method, keepalive,
      signal: signal ? AbortSignal.any([signal, stop]) : stop,
      headers: {...headers, ...(body !== undefined && {'Content-Type': 'application/json'})},
      body: body === undefined ? undefined : JSON.stringify(body),
    });
    text = await answer.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    throw unanswered(0, stop.aborted ? 'The request timed out' : 'The node is unreachable');
  }
  let value = null;
  try {
    value = text ? parseResponse(text) : null;
  } catch {
    value = text;
  }
  if (answer.ok) return whole ? {value, headers: answer.headers} : value;
  if (answer.status === 401) signedOut();
  if (answer.status === 504 || (answer.status >= 500 && !value?.error)) // the latter comes from a proxy
    throw unanswered(answer.status, value?.error?.message ?? `The node is unreachable (HTTP ${answer.status})`);
  throw new Refusal(answer.status, value?.error || {});
}

export const get = (path, query, signal) => request('GET', path, {query, signal});
/** The resources at these paths, without those that were deleted. */
export const getExisting = async (paths, signal) => (await Promise.all(paths.map((path) => get(path, {}, signal)
  .catch((error) => (error.status === 404 ? [] : Promise.reject(error)))))).flat();

/** A part of a list whose cursor is in the headers: {rows, next: the cursor of the next part or null, cut: more match than were looked at}. */
export async function page(path, query, signal) {
  const {value, headers} = await request('GET', path, {query, signal, whole: true});
  return {rows: value, next: headers.get('Overwatch-Next-Cursor'), cut: headers.get('Overwatch-Cut-Short') === 'true'};
}

export const post = (path, body = {}, query) => request('POST', path, {body, query});
export const put = (path, body, query) => request('PUT', path, {body, query});

/** A POST that outlives the page. */
export const postOnLeaving = (path) => request('POST', path, {body: {}, keepalive: true}).catch(() => {});

/** The node's time, which the browser's clock need not have. */
export const nodeTime = async () => (await get('health')).timestamp;

// A UUID of version 7 for partition 0, as in messages/task_id.hpp. It has the node's time, because lists are sorted by id.
async function newId() {
  const random = [...crypto.getRandomValues(new Uint8Array(7))].map((x) => x.toString(16).padStart(2, '0')).join('');
  const time = Date.parse(await nodeTime()).toString(16).padStart(12, '0');
  return `${time}7${random.slice(0, 3)}80000${random.slice(3)}`.replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}

const unconfirmed = new Map(); // the ids of submits without a response, by their content
const unconfirmedMs = 3600000;

/**
 * Creates a task, workflow or rollout. After a lost response, the same content is sent with the same id, so it is created once.
 * `isOlder` in the result: nothing was created, because this task holds the unique key.
 */
export async function submit(path, body) {
  const content = JSON.stringify([path, body]);
  const id = body?.id ?? unconfirmed.get(content) ?? await newId();
  try {
    const {value, headers} = await request('POST', path, {body: {...body, id}, whole: true});
    unconfirmed.delete(content);
    return {...value, isOlder: headers.has('Overwatch-Existing') && value.id !== id};
  } catch (error) {
    if (!error.isUnknown) throw error;
    unconfirmed.set(content, id);
    setTimeout(() => unconfirmed.delete(content), unconfirmedMs);
    throw new Refusal(error.status, {message: 'No response arrived, so the outcome is unknown. It is safe to submit the same again, because it is created only once.'}, true);
  }
}

/** A definition and its entity tag: {value, tag}. */
export async function getTagged(path, signal) {
  const {value, headers} = await request('GET', path, {signal, whole: true});
  return {value, tag: headers.get('ETag')?.replace(/^W\/|-(gzip|br|zstd)(?="$)/g, '') ?? null}; // a compressing proxy alters the tag
}

const precondition = (tag) => (tag ? {'If-Match': tag} : {'If-None-Match': '*'});

/** Replaces the definition that has `tag`, or any with `*`. With null it creates one, and never overwrites. A conflict has status 412. */
export const putIf = (path, body, tag) => request('PUT', path, {body, headers: precondition(tag)});
export const removeIf = (path, tag) => request('DELETE', path, {headers: precondition(tag)});

export const patch = (path, body) => request('PATCH', path, {body});
export const remove = (path, query) => request('DELETE', path, {query});
