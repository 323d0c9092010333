// The `ctx` of a handler. It has only public members, and middleware may replace any of them.

import type { Assignment } from './attempt';
import type { AttemptCounts } from './attempt-counts';
import type { Context, DurableSteps } from './context';
import type { StepCalls } from './step-calls';

/** The attempt behind a context. */
export interface ContextHost {
  readonly signal: AbortSignal;
  readonly counts: AttemptCounts;
  readonly steps: { readonly calls: StepCalls; readonly replaying: boolean };
  readonly append: Context['log'];
  readonly progress: Context['progress'];
  revealStop(): void;
}

type Computed = keyof DurableSteps | keyof AttemptCounts | 'signal';

export type RunContext = { -readonly [Name in keyof Context]: Context[Name] };

/** The calls are bound on demand, so that they can be destructured and cost nothing in a handler without steps. */
const call =
  (method: keyof StepCalls & keyof Context) =>
  ({ steps }: ContextHost) =>
  (...values: unknown[]): unknown =>
    Reflect.apply(steps.calls[method], steps.calls, values);

const COMPUTED: Record<Computed, (host: ContextHost) => unknown> = {
  signal: (host) => {
    host.revealStop();
    return host.signal;
  },
  failedAttempts: (host) => host.counts.failedAttempts,
  maxAttempts: (host) => host.counts.maxAttempts,
  replaying: (host) => host.steps.replaying,
  step: call('step'),
  sleep: call('sleep'),
  sleepUntil: call('sleepUntil'),
  now: call('now'),
  defer: call('defer'),
  publish: call('publish'),
  waitForSignal: call('waitForSignal'),
  waitForFirst: call('waitForFirst'),
  version: call('version'),
  continueAsNew: call('continueAsNew'),
  submit: call('submit'),
  cancelChild: call('cancelChild'),
  call: call('call'),
  map: call('map'),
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
    this.progress = (percent, message) => host.progress(percent, message);
    this.log = (message, options) => {
      if (!host.steps.replaying) host.append(message, options);
    };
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
