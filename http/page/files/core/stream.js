// Reads the events of the node, once for all tabs of this browser: as a shared worker, which browsers do not slow down while
// its tabs are hidden. A server gets six connections of a browser, and each stream takes one.
const root = new URL('../../api/overwatch/', import.meta.url);
const most = 2000; // events that are held back between two rounds; above it views load anew
const pause = 250; // ms between two rounds
const kinds = [
  'task_created', 'task_queued', 'task_started', 'task_progress', 'task_log', 'task_retrying', 'task_cancelling',
  'task_completed', 'task_failed', 'task_cancelled', 'task_deleted', 'dispatch_stopped', 'dispatch_resumed', 'gap',
  'task_violation', 'task_rollback', 'task_changed', 'task_approved', 'gate_opened', 'gate_closed', 'workflow_finished',
  'alert_raised', 'alert_changed', 'alert_resolved',
];

/**
 * `share` gets {state: {connected, since, refusal}}, {events} (null: too many, or some were missed) and {out: true} when the node wants
 * to know who one is. Returns how to say {ask: true}, which repeats the state, and {again: true}, which connects anew.
 */
export function read(share) {
  let state = {};
  let gathered = [];
  let source;
  let timer;
  const become = (connected, refusal) => {
    if (state.connected === connected && (!refusal || state.refusal === refusal)) return;
    state = {connected, since: Date.now(), refusal};
    share({state});
  };
  const take = (message) => {
    if (!gathered) return;
    if (message.type === 'gap' || gathered.length >= most) gathered = null;
    else gathered.push(JSON.parse(message.data));
  };
  const connect = () => {
    clearTimeout(timer);
    source?.close();
    source = new EventSource(new URL('events', root));
    for (const kind of kinds) source.addEventListener(kind, take);
    source.onopen = () => become(true);
    source.onerror = async ({target}) => {
      become(false);
      if (target.readyState !== EventSource.CLOSED) return; // it tries again by itself
      // An EventSource does not tell why it was refused.
      const answer = await fetch(new URL('events', root), {signal: AbortSignal.timeout(5000)}).catch(() => ({}));
      const refusal = [403, 429].includes(answer.status) ? await answer.json().then((x) => x.error.message, () => '') : void answer.body?.cancel();
      if (target !== source) return;
      if (refusal) become(false, refusal);
      if (answer.status === 401) share({out: true});
      else timer = setTimeout(connect, refusal ? 10000 : 2000);
    };
  };
  connect();
  setInterval(() => {
    if (gathered && !gathered.length) return;
    share({events: gathered});
    gathered = [];
  }, pause);
  // A node that hangs ends no connection.
  setInterval(async () => {
    if (!state.connected) return;
    const lives = await fetch(new URL('health/live', root), {signal: AbortSignal.timeout(5000)}).then((x) => x.ok || x.status === 429, () => false);
    if (lives || !state.connected) return;
    become(false);
    connect();
  }, 10000);
  return ({ask, again}) => {
    if (ask && 'connected' in state) share({state});
    if (again) connect();
  };
}

if ('SharedWorkerGlobalScope' in self) {
  const channel = new BroadcastChannel(self.name);
  const say = read((x) => channel.postMessage(x));
  channel.onmessage = ({data}) => say(data);
}
