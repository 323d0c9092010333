// Requests to the node that served the page. Addresses are relative, so a proxy may serve it on a path of its own.
const root = new URL('api/overwatch/', document.baseURI);

/** A refusal: `message` is a sentence for people, `fields` has [{field, message}] of a body that was wrong. */
export class Refusal extends Error {
  constructor(status, problem) {
    super(problem.message || `The node returned HTTP ${status}`);
    this.status = status;
    this.code = problem.code || '';
    this.fields = problem.errors || [];
  }
}

const listeners = new Set();

/** Calls `f` when the node wants to know who one is. Returns how to end that. */
export function onSignedOut(f) {
  listeners.add(f);
  return () => listeners.delete(f);
}

/** The node has asked who one is. */
export const signedOut = () => listeners.forEach((f) => f());

/** `query`: a value may be a list; empty and missing ones are left out. */
export function address(path, query = {}) {
  const url = new URL(path.replace(/^\//, ''), root);
  for (const [name, value] of Object.entries(query))
    for (const one of [value].flat())
      if (one !== undefined && one !== null && one !== '') url.searchParams.append(name, one);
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

async function request(method, path, {query, body, signal, limit = 35000, whole, headers} = {}) {
  const stop = AbortSignal.timeout(limit);
  let answer;
  try {
    answer = await fetch(address(path, query), {
      method,
      signal: signal ? AbortSignal.any([signal, stop]) : stop,
      headers: {...headers, ...(body !== undefined && {'Content-Type': 'application/json'})},
      body: body === undefined ? undefined : JSON.stringify(body),
    });
  } catch (error) {
    if (signal?.aborted) throw error;
    throw new Refusal(0, {message: stop.aborted ? 'The request timed out' : 'The node is unreachable'});
  }
  const text = await answer.text();
  let value = null;
  try {
    value = text ? parseResponse(text) : null;
  } catch {
    value = text;
  }
  if (answer.ok) return whole ? {value, headers: answer.headers} : value;
  if (answer.status === 401) signedOut();
  throw new Refusal(answer.status, value?.error || {});
}

export const get = (path, query, signal) => request('GET', path, {query, signal});

/** A part of a list whose cursor is in the headers: {rows, next: the cursor of the next part or null, cut: more match than were looked at}. */
export async function page(path, query, signal) {
  const {value, headers} = await request('GET', path, {query, signal, whole: true});
  return {rows: value, next: headers.get('Overwatch-Next-Cursor'), cut: headers.get('Overwatch-Cut-Short') === 'true'};
}

export const post = (path, body = {}, query) => request('POST', path, {body, query});
export const put = (path, body, query) => request('PUT', path, {body, query});

/** A definition and its entity tag: {value, tag}. */
export async function getTagged(path, signal) {
  const {value, headers} = await request('GET', path, {signal, whole: true});
  return {value, tag: headers.get('ETag')?.replace(/^W\/|-(gzip|br|zstd)(?="$)/g, '') ?? null}; // a compressing proxy alters the tag
}

const precondition = (tag) => (tag ? {'If-Match': tag} : {'If-None-Match': '*'});

/** Replaces the definition that has `tag`. With null it creates one, and never overwrites. A conflict has status 412. */
export const putIf = (path, body, tag) => request('PUT', path, {body, headers: precondition(tag)});
export const removeIf = (path, tag) => request('DELETE', path, {headers: precondition(tag)});

export const patch = (path, body) => request('PATCH', path, {body});
export const remove = (path, query) => request('DELETE', path, {query});
