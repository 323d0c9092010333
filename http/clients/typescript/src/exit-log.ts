// Names the attempts that end with this process. A poison task fails at the node, which later tells another worker.

import { type Assignment, titleOf } from './attempt';

interface Source {
  running(): Assignment[];
  warn(message: string): void;
}

const sources = new Set<Source>();

function logLosses(code: number): void {
  for (const { running, warn } of sources) {
    for (const assignment of running()) warn(`${titleOf(assignment)} is lost: the worker's process exits with code ${code}`);
  }
}

/** Returns the function that ends it. All workers share one listener, because Node.js warns of more than ten. */
export function logLossesAtExit(source: Source): () => void {
  if (!sources.size) process.on('exit', logLosses);
  sources.add(source);
  return () => {
    sources.delete(source);
    if (!sources.size) process.off('exit', logLosses);
  };
}
