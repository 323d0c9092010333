// Applies codecs and the schemas of a task type around its handlers.

import type { Context } from './context';
import { type InputKeeper, scopes } from './current';
import { NonRetryableError } from './errors';
import { readValue, type Schema, writeValue } from './schemas';
import { ReplayError } from './step-errors';
import { fromJson, InvalidValueError } from './values';

/** A handler with state. One instance serves all concurrent attempts. */
export interface TaskHandler<Payload = Record<string, unknown>, Result = unknown> {
  /** Whether this handler takes the task. If not, the next one is asked. Default: true. */
  canHandle?(ctx: Context, payload: Payload): boolean | Promise<boolean>;
  execute(ctx: Context, payload: Payload): Result | Promise<Result>;
  /** See `Rollback`. It replaces that of the task definition. */
  rollback?(ctx: Context, error: unknown): unknown;
}

type Payload = Record<string, unknown>;

/** Another attempt would get the same payload, or repeat the handler's effects to return the same result. */
async function failIfInvalid(convert: () => unknown): Promise<unknown> {
  try {
    return await convert();
  } catch (cause) {
    throw cause instanceof InvalidValueError ? new NonRetryableError(cause.message, { cause }) : cause;
  }
}

/** @internal Returns a handler that takes and returns JSON. */
export function withConversion(handler: TaskHandler, input: Schema | undefined, output: Schema | undefined): TaskHandler {
  const withPayload = <T>(ctx: Context, json: Payload, action: (payload: Payload) => T | Promise<T>, steps?: InputKeeper) => {
    for (const parent of ctx.parents) parent.result = fromJson(parent.result, `the result of ${parent.name}`);
    if (!input) return action(fromJson(json, 'payload') as Payload);
    const refuse = (cause: unknown) => {
      if (!(cause instanceof NonRetryableError && steps?.isWorthHolding)) throw cause;
      throw new ReplayError(`${cause.message}; deploy a schema that accepts the payload, then retry the task`, { cause });
    };
    const start = (payload: unknown) => action((steps ? steps.keepDefaults(json, payload) : payload) as Payload);
    return failIfInvalid(() => readValue(json, 'payload', input)).then(start, refuse);
  };
  const execute: TaskHandler['execute'] = (ctx, json) =>
    withPayload(ctx, json, (payload) => handler.execute(ctx, payload), input && scopes.getStore()?.run.steps);
  const canHandle = handler.canHandle?.bind(handler);
  return {
    canHandle: canHandle && ((ctx, json) => withPayload(ctx, json, (payload) => canHandle(ctx, payload))),
    execute: !output
      ? execute
      : async (ctx, json) => {
          const result = await execute(ctx, json);
          return failIfInvalid(() => writeValue(result, 'result', output));
        },
    rollback: handler.rollback?.bind(handler),
  };
}
