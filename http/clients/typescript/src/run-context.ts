// The `ctx` of a handler. It has only public members, and middleware may replace any of them.

import type { Assignment, AttemptCounts } from './attempt';
import type { ChildOptions, Context, DurableSteps, FirstOptions, ItemOption, SignalOptions, StepOptions } from './context';
import { describeUnknownOption, type OptionNames } from './known-options';
import type { StepCalls } from './step-calls';

/** The attempt behind a context. */
export interface ContextHost {
  readonly signal: AbortSignal;
  readonly counts: AttemptCounts;
  readonly steps: { readonly calls: StepCalls; readonly replaying: boolean; refuseOption(problem: string): Error | undefined };
  readonly append: Context['log'];
  readonly progress: Context['progress'];
  revealStop(): void;
}

type Computed = keyof DurableSteps | keyof AttemptCounts | 'signal';

export type RunContext = { -readonly [Name in keyof Context]: Context[Name] };

const ITEM_OPTION: OptionNames<ItemOption> = { item: 1 };
const STEP_OPTIONS: OptionNames<StepOptions<unknown>> = { item: 1, undo: 1, undoByKey: 1, maxAttempts: 1, retry: 1, timeout: 1, schema: 1, errors: 1 };
const BACKOFF_OPTIONS: OptionNames<NonNullable<StepOptions<unknown>['retry']>> = { maxAttempts: 1, backoff: 1, base: 1, max: 1, jitter: 1 };
const SIGNAL_OPTIONS: OptionNames<SignalOptions> = { item: 1, timeout: 1, schema: 1 };
const FIRST_OPTIONS: OptionNames<FirstOptions> = { item: 1, signals: 1, children: 1, timeout: 1 };
const CHILD_OPTIONS: OptionNames<ChildOptions> = { item: 1, undoWithParent: 1 };
const LOG_OPTIONS: OptionNames<NonNullable<Parameters<Context['log']>[1]>> = { level: 1, data: 1 };

function refusalOf(host: ContextHost, subject: string, options: unknown, known: object): Error | undefined {
  const retry = known === STEP_OPTIONS && (options as StepOptions<unknown> | undefined)?.retry;
  const problem = describeUnknownOption(subject, options, known) ?? describeUnknownOption(`the retry of ${subject}`, retry, BACKOFF_OPTIONS);
  return problem === undefined ? undefined : host.steps.refuseOption(problem);
}

/**
 * The calls are bound on demand, so that they can be destructured and cost nothing in a handler without steps.
 * The argument at `position` has the `known` options.
 */
const call =
  (method: keyof StepCalls & keyof Context, known?: object, position = 2) =>
  (host: ContextHost) =>
  (...values: unknown[]): unknown => {
    const refusal = known && refusalOf(host, `ctx.${method}`, values[position], known);
    return refusal ? Promise.reject(refusal) : Reflect.apply(host.steps.calls[method], host.steps.calls, values);
  };

const COMPUTED: Record<Computed, (host: ContextHost) => unknown> = {
  signal: (host) => {
    host.revealStop();
    return host.signal;
  },
  failedAttempts: (host) => host.counts.failedAttempts,
  maxAttempts: (host) => host.counts.maxAttempts,
  replaying: (host) => host.steps.replaying,
  step: call('step', STEP_OPTIONS),
  sleep: call('sleep', ITEM_OPTION),
  sleepUntil: call('sleepUntil', ITEM_OPTION),
  now: call('now', ITEM_OPTION, 1),
  defer: call('defer', ITEM_OPTION),
  publish: call('publish'),
  waitForSignal: call('waitForSignal', SIGNAL_OPTIONS, 1),
  waitForFirst: call('waitForFirst', FIRST_OPTIONS, 1),
  version: call('version'),
  continueAsNew: call('continueAsNew'),
  submit: call('submit', CHILD_OPTIONS),
  cancelChild: call('cancelChild'),
  call: call('call', CHILD_OPTIONS),
  map: call('map', CHILD_OPTIONS),
};

class AttemptContext implements Omit<Context, Computed> {
  readonly id;
  readonly attempt;
  readonly token;
  readonly taskType;
  readonly name;
  readonly subsystem;
  readonly priority;
  readonly tags;
  readonly payload;
  readonly context;
  readonly parents;
  readonly timeoutMs;
  readonly rollingBack;
  readonly progress: Context['progress'];
  readonly log: Context['log'];
  readonly #host: ContextHost;

  constructor(host: ContextHost, assignment: Assignment) {
    const { payload } = assignment;
    this.#host = host;
    this.id = assignment.rollbackOf ?? assignment.id;
    this.rollingBack = assignment.rollbackOf !== undefined;
    this.attempt = assignment.attempt;
    this.token = assignment.token;
    this.taskType = assignment.taskType;
    this.name = assignment.name;
    this.subsystem = assignment.subsystem;
    this.priority = assignment.priority;
    this.tags = assignment.tags;
    this.payload = typeof payload === 'string' ? {} : payload; // see `Run.execute`
    this.context = assignment.context;
    this.parents = assignment.parents;
    this.timeoutMs = assignment.timeoutMs;
    // Not in the assignments; see "Garbage" in the README.
    const progress: Context['progress'] = (percent, message) => host.progress(percent, message);
    const log: Context['log'] = (message, options) => {
      const refusal = refusalOf(host, 'ctx.log', options, LOG_OPTIONS);
      if (refusal) throw refusal;
      if (!host.steps.replaying) host.append(message, options);
    };
    this.progress = progress;
    this.log = log;
  }

  // An assignment creates an own property, so a member that a release adds cannot take a name from the application.
  static {
    for (const [name, compute] of Object.entries(COMPUTED)) {
      Object.defineProperty(AttemptContext.prototype, name, {
        configurable: true,
        get(this: AttemptContext) {
          return compute(this.#host);
        },
        set(this: AttemptContext, value: unknown) {
          Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
        },
      });
    }
  }
}

export const createContext = (host: ContextHost, assignment: Assignment) => new AttemptContext(host, assignment) as unknown as RunContext;
