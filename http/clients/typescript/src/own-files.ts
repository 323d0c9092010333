// The files of this package that a worker starts as a thread or a process. Tools that copy a program's files follow
// `require.resolve`, and bundlers accept it. They would refuse a path, and with it a program that only submits.

import { existsSync } from 'node:fs';
import { OverwatchError } from './errors';

function locate(resolve: () => string): string {
  try {
    const path = resolve(); // in a bundle, it throws or returns the id of a module
    if (existsSync(path)) return path;
  } catch {}
  const fix = 'mark @overwatch/client as external in the bundler, or list it in serverExternalPackages of Next.js';
  throw new OverwatchError(`a worker needs the files of its package, and cannot run from a bundle; ${fix}`);
}

export const supervisorFile = (): string => locate(() => require.resolve('./supervisor.js'));
export const childFile = (): string => locate(() => require.resolve('./child.js'));
