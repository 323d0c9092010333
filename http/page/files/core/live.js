// What happens on the node, as it happens. All tabs share one stream: see stream.js.
import {signedOut} from './api.js';
import {read} from './stream.js';

const name = `overwatch ${new URL('.', document.baseURI).pathname}`;
const listeners = new Set();
const watchers = new Set();
let state = {};
let say = null;

/** {connected, since, refusal}: whether events arrive, from when on that is so, and why the node refuses them; before one knows, both are missing. */
export const connection = () => state;

/** `f(state)` now and when it changes. Returns how to end that. */
export function onConnection(f) {
  watchers.add(f);
  f(state);
  return () => watchers.delete(f);
}

/**
 * `f(events)` with all that happened, a few times a second; `null`: so much happened, or was missed, that one has to load
 * anew. Returns how to end that.
 */
export function onEvents(f) {
  listeners.add(f);
  return () => listeners.delete(f);
}

const tell = (events) => listeners.forEach((f) => f(events));

function take(data) {
  if (document.hidden) return;
  if (data.out) signedOut();
  if ('events' in data) tell(data.events);
  if (!data.state || (data.state.connected === state.connected && data.state.refusal === state.refusal)) return;
  state = data.state;
  watchers.forEach((f) => f(state));
  if (state.connected) tell(null); // views loaded their data before this tab received events
}

/** To be called when the node knows who one is, and each time that this changes. */
export function start() {
  if (say) {
    say({again: true});
    return;
  }
  if (self.SharedWorker) {
    let channel;
    // A hidden tab hears nothing, so nothing gathers in it, and looks anew when somebody looks at it.
    const listen = () => {
      channel?.close();
      if (document.hidden) return;
      channel = new BroadcastChannel(name);
      channel.onmessage = (x) => take(x.data);
      channel.postMessage({ask: true});
    };
    listen();
    document.addEventListener('visibilitychange', listen);
    say = (x) => channel.postMessage(x);
    // Its script can be refused, for example by a rate limit. This tab then reads the stream itself.
    new SharedWorker(new URL('stream.js', import.meta.url), {type: 'module', name}).onerror = () => { say = read(take); };
  } else {
    say = read(take);
  }
  document.addEventListener('visibilitychange', () => document.hidden || (say({ask: true}), tell(null)));
}
