// `Promise.race` does not cancel its losers. A wait that has lost would take a later signal and give it to nobody, so a
// sleep or wait reports when nothing listens to it any more, and when something does again.
// A wait inside an async function cannot be traced to the race. It gets its signal, and returns it to the queue if the
// function ends with it and nothing listens to the function.

import { type Receipt, type SignalWaits, scopes } from './current';

/** Shared by a wait's promise and those derived from it. */
export interface Audience {
  size: number;
  onChange(listening: boolean): void;
}

export class WaitPromise<T> extends Promise<T> {
  audience: Audience | undefined;
  #subscribed = false;

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const { audience } = this;
    // The first subscriber takes the place of the promise's owner.
    if (audience && this.#subscribed && audience.size++ === 0) audience.onChange(true);
    this.#subscribed = true;
    return Object.assign(super.then(onValue, onError), { audience });
  }
}

const losers = new WeakMap<object, { listeners: number; returned?: Receipt }>();

/** A plain promise becomes one of these when it loses a race, because `await` calls `then` only on a subclass. */
class LostPromise<T> extends Promise<T> {
  static override get [Symbol.species](): PromiseConstructor {
    return Promise;
  }

  // biome-ignore lint/suspicious/noThenProperty: it is a promise
  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((reason: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const loser = losers.get(this);
    if (loser) loser.listeners++;
    loser?.returned?.takeAgain();
    return super.then(onValue, onError);
  }
}

/** For the winner, `onValue` runs before any further delivery, and so finds no receipt. */
function watchLoser(member: Promise<unknown>, currentReceipt: () => Receipt | undefined): void {
  const loser: { listeners: number; returned?: Receipt } = { listeners: 0 };
  const onValue = () => {
    loser.returned = loser.listeners ? undefined : currentReceipt();
    loser.returned?.giveBack();
  };
  member.then(onValue, () => {});
  if (Reflect.setPrototypeOf(member, LostPromise.prototype)) losers.set(member, loser);
}

function onRaceEnded(members: readonly unknown[], waits: SignalWaits): void {
  for (const member of members) {
    if (member instanceof WaitPromise) {
      const { audience } = member;
      if (audience && --audience.size === 0) audience.onChange(false);
    } else if (member instanceof Promise) {
      const loser = losers.get(member);
      if (loser) loser.listeners--;
      const currentReceipt = Object.getPrototypeOf(member) === Promise.prototype && waits.watchOpenWaits();
      if (currentReceipt) watchLoser(member, currentReceipt);
    }
  }
}

/** Wraps `Promise.race` and `Promise.any`. A call outside a handler that has durable calls is passed through. */
export function observeRaces(): void {
  function apply(original: (members: unknown) => Promise<unknown>, self: unknown, values: unknown[]): Promise<unknown> {
    const scope = scopes.getStore();
    const waits = scope && !scope.place && !scope.run.ended && scope.run.signalWaits;
    if (!waits) return Reflect.apply(original, self, values);
    const members: unknown[] = [];
    function* noted() {
      for (const member of values[0] as Iterable<unknown>) {
        members.push(member);
        yield member;
      }
    }
    return original.call(self, noted()).finally(() => onRaceEnded(members, waits));
  }
  for (const method of ['race', 'any'] as const) Reflect.set(Promise, method, new Proxy(Promise[method], { apply }));
}
