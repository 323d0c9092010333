// @ts-check
// Numbers as text.

/** `3,223` @type {(n: number) => string} */
export const count = (n) => n.toLocaleString('en');

/** `1 task`, `3,223 tasks` @type {(n: number, one: string, many?: string) => string} */
export const plural = (n, one, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

/** `94.6%`. Only exactly 100 is shown as 100%. @type {(value: number) => string} */
export const percent = (value) => `${Math.min(value < 100 ? 99.9 : Infinity, Math.round(value * 10) / 10)}%`;

const short = new Intl.NumberFormat('en', {notation: 'compact', maximumFractionDigits: 1});

/** `0.5`, `12`, `3.2K` @type {(n: number) => string} */
export const compact = (n) => short.format(n);

/**
 * A group of one has nothing to generalize, so it shows its message.
 * @type {(group: {count: number, pattern: string, kind: string, example: {message: string}}) => string}
 */
export const failureTitle = (group) => (group.count === 1 && group.example.message) || group.pattern || group.kind;

/**
 * An alert's message names the resource, such as a URL. This puts the monitor's name in front, unless the message has it.
 * @type {(alert: {message: string, monitor: string | null, resource_type: string, resource_id: string}) => string}
 */
export const alertTitle = ({message, monitor, resource_type: type, resource_id: id}) =>
  (monitor && monitor !== type && monitor !== id ? `${monitor}: ${message}` : message);

/** Describes an attached worker. @type {(name?: string, host?: string | null, version?: string | null) => string | undefined} */
export const workerText = (name, host, version) => name && `${name}${host ? ` on ${host}` : ''}${version ? `, version ${version}` : ''}`;
