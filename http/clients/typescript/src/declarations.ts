// What a worker declares when it registers: the constraints of its task types, and the schedules of its app.

import { type Fields, milliseconds, taskFields, toApi } from './fields';
import { decode, encode } from './json';
import type { TaskOptions, TaskSpec, Timing } from './types';

/** Returns a schedule as a worker declares it. */
export function scheduleBody(app: string, spec: TaskSpec, timing: Timing): Fields {
  const { cron, interval, timeZone = 'UTC', missed = 'once', overlap = 'skip' } = timing;
  if ((cron === undefined) === (interval === undefined)) {
    throw new TypeError(`a schedule of '${spec.taskType}' needs either cron or interval`);
  }
  const seconds = interval === undefined ? undefined : milliseconds('interval', interval) / 1000;
  if (seconds !== undefined && seconds < 1) throw new RangeError(`interval is '${interval}'; the minimum is '1s'`);
  const unique = { uniqueKey: undefined, uniqueFor: undefined, onConflict: undefined, maxDelay: undefined };
  const perSubmit = { id: undefined, scheduledAt: undefined, ...unique };
  const task = taskFields({ ...spec, ...perSubmit });
  const description = `Declared in the code of the app ${app}.`;
  return decode(encode({ description, cron, interval: seconds, time_zone: timeZone, missed, overlap, task })) as Fields;
}

/** Returns the options of a handler that bind every task of its type, if it has any. */
function constraintsOf(options: TaskOptions = {}): Fields | undefined {
  const { requiredGates, resources, concurrency, rate, onClosedGate, cancelOnGateClose, keepLocks, keepOrder } = options;
  const lists = Object.entries({ requiredGates, exclusive: resources?.exclusive, concurrency, rate })
    .map(([name, value]) => [name, [value ?? []].flat()] as const)
    .filter(([, list]) => list.length);
  if (!lists.length) return undefined;
  return toApi({ ...Object.fromEntries(lists), onClosedGate, cancelOnGateClose, keepLocks, keepOrder });
}

/** `types` are all of the app. `schedules` is undefined if the worker leaves them to others. */
export function declarationsOf(
  types: ReadonlyMap<string, { options?: TaskOptions }>,
  served: readonly string[],
  schedules: Record<string, Fields> | undefined,
): Fields {
  const scheduled = new Set(Object.values(schedules ?? {}).map(({ task }) => (task as Fields).task_type as string));
  const constraints = served.map((type) => [type, constraintsOf(types.get(type)?.options)]);
  return {
    types: Object.fromEntries(constraints.filter(([, each]) => each)),
    schedules,
    other_types: [...scheduled.difference(new Set(served))].filter((type) => types.has(type)),
  };
}
