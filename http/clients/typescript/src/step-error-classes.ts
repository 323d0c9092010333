// Which class of a step's option `errors` a stored error has. A process can find a class only by its name, and names do
// not always identify one: two modules may use the same, and a minifier assigns them anew in each build.

import type { ErrorClass } from './context';
import { digest } from './ids';

/** What the option `errors` was when the step failed. */
export interface Listing {
  /** The fingerprint of its names. */
  names: string;
  /** The position of the error's closest class in it, and in the error's own `classes`. */
  at?: number;
  depth?: number;
  /** Another class in it has the same name. */
  isShared?: boolean;
}

const MINIFIED_LENGTH = 3;

const looksMinified = (name: string) => name.length <= MINIFIED_LENGTH;
const fingerprint = (listed: readonly ErrorClass[]) => digest(String(listed.map(({ name }) => name)));
const named = (listed: readonly ErrorClass[], name: string) => [...new Set(listed)].filter((type) => type.name === name);

/** `classes` are the application's own classes of an error, from the closest up. */
export function listingOf(classes: readonly ErrorClass[], listed: readonly ErrorClass[]): Listing {
  const names = fingerprint(listed);
  const type = classes.find((each) => listed.includes(each));
  if (!type) return { names };
  return { names, at: listed.indexOf(type), depth: classes.indexOf(type), isShared: named(listed, type.name).length > 1 || undefined };
}

/** Two builds can also give the same list of short names to different classes, which no replay can notice. */
export function warnOfMinifiedName(host: { advise(topic: string, message: string): void }, listing: Listing | undefined, listed: readonly ErrorClass[] = []): void {
  const name = listed[listing?.at ?? -1]?.name;
  if (name === undefined || !looksMinified(name)) return;
  const fix = "keep class names in the build, as with esbuild's --keep-names";
  host.advise('minified', `the error class '${name}' seems to be minified, so the next build may not identify its stored errors; ${fix}`);
}

/**
 * Returns the listed class of an error whose own classes have these names. It returns the name instead if the error had a
 * listed class that can no longer be identified. Versions before 0.6.0 stored no `listing`.
 */
export function findListed(names: readonly string[], listing: Listing | undefined, listed: readonly ErrorClass[]): ErrorClass | string | undefined {
  if (!listing) return names.flatMap((name) => named(listed, name))[0];
  const { at = -1, depth, isShared } = listing;
  if (listing.names === fingerprint(listed)) return listed[at];
  for (const [index, name] of names.entries()) {
    const [type, ...others] = named(listed, name);
    const isCertain = type && !others.length && (!looksMinified(name) || (index === depth && type === listed[at]));
    if (index === depth) return isCertain && !isShared ? type : name;
    if (isCertain) return type;
  }
  return undefined;
}
