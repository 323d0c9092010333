// The frame around the views: who one is, where one is, and whether the node is heard.
import {render} from './lib/preact.js';
import {get, onSignedOut, post, remove, signedIn} from './core/api.js';
import {CommandMenu, onKeys, showCommands} from './core/commands.js';
import {alertTitle} from './core/format.js';
import {guardInput} from './core/guards.js';
import {Icon} from './core/icons.js';
import {Empty, Loading, Notice} from './core/layout.js';
import {onConnection, onEvents, start} from './core/live.js';
import {Me, useMay} from './core/me.js';
import {link, parse, useRoute} from './core/route.js';
import {currentZone, setZone, zones} from './core/time.js';
import {Action, Dialogs, Field, html, Messages, say, Status, Suspended, Time, useData, useEffect, useErrorBoundary, useLayoutEffect, useState} from './core/ui.js';
import {views} from './views/views.js';

// The tag of the page as the node has it now: another one after an upgrade.
const newestPage = () => fetch(new URL('.', document.baseURI), {method: 'HEAD', headers: {Accept: 'text/html'}})
  .then((x) => x.headers.get('ETag'), () => null);
let page = null;

function Connection() {
  const [state, set] = useState({});
  const [old, setOld] = useState(false);
  useEffect(() => onConnection(set), []);
  useEffect(() => {
    if (state.connected) newestPage().then((newest) => newest && setOld(newest !== (page ??= newest)));
  }, [state]);
  return html`<div role="status">${state.refusal ? html`<p class="banner warn"><span><strong>No live updates:</strong> ${state.refusal}</span></p>` : state.connected === false
    ? html`<p class="banner bad"><span><strong>Connection lost</strong> <${Time} value=${new Date(state.since).toISOString()} />. The data shown may be out of date. Reconnecting…</span></p>`
    : old && html`<p class="banner busy">The node was upgraded. <button class="small" onClick=${() => location.reload()}>Reload</button></p>`}</div>`;
}

// A global pause explains why nothing runs, so every view shows it.
function Paused() {
  const may = useMay('operator');
  const status = useData((signal) => get('status', {}, signal), [], {wants: (x) => x.kind.startsWith('dispatch_'), every: 60000});
  const resume = async () => {
    await post('start');
    status.reload();
  };
  return html`<div role="status">${status.data?.node.dispatching === false && html`<p class="banner warn">
    <span><strong>Dispatch is paused.</strong> Tasks are accepted, but none starts.${status.data.paused_by_restore && html` A restore has paused it. If this cluster
      replaces the original, run <code>overwatch resume --restored</code>, which also resumes the receivers.`}</span>
    ${may && html`<${Action} class="small" act=${resume}>Resume dispatch</${Action}>`}</p>`}</div>`;
}

const logo = html`<img src="page/icon.svg" alt="" width="24" height="24" />`;

const workerKey = 'This key has the role worker, which cannot read anything. Sign in with a viewer, operator or admin key.';

function SignIn({done, problem}) {
  const [error, setError] = useState('');
  const submit = async (event) => {
    event.preventDefault();
    setError('');
    try {
      await post('access/session', {key: new FormData(event.target).get('key').trim()});
      localStorage.setItem('overwatch.signed-in', Date.now());
      done();
    } catch (refusal) {
      setError(refusal.message);
    }
  };
  return html`<main class="sign-in"><h1>${logo}Overwatch</h1><form onSubmit=${submit}>
    <${Field} name="Access key" error=${error || problem} hint="An administrator creates one with: overwatch access create NAME --role operator">
      <input name="key" type="password" autocomplete="current-password" required autofocus /></${Field}>
    <button class="main">Sign in</button></form></main>`;
}

const nameOf = (route) => route.path[0] || 'overview';
const viewOf = (route) => views.find((x) => x.name === nameOf(route));
const opened = {}; // views that have come
const loads = {};
const load = (x) => loads[x.name] ||= x.load().then((y) => {
  opened[x.name] = y.default;
}).finally(() => delete loads[x.name]);
// Both are asked for before anything is drawn.
let session = get('access/session');
session.catch(() => {});
if (viewOf(parse())) load(viewOf(parse())).catch(() => {});

// A view comes from the server when it is opened first.
function View({route}) {
  const [, draw] = useState(0);
  const [problem] = useErrorBoundary((error) => console.error(error));
  const [missing, setMissing] = useState('');
  const known = viewOf(route);
  const Found = opened[known?.name];
  useLayoutEffect(() => {
    document.title = known ? `${known.title} · Overwatch` : 'Overwatch';
    if (known && !Found) load(known).then(() => draw(1), () => get('access/session').then(() => setMissing('Reload the page.'), (error) => setMissing(error.message)));
  }, []);
  if (!known) return html`<h1>Page not found</h1><${Empty} title="There is no view at this URL."><p><a href="#/">Go to the overview</a></p></${Empty}>`;
  if (problem || missing) return html`<h1>${known.title}</h1><${Notice} tone="bad" role="alert"><div class="row"><p>${
    missing ? `This view could not be loaded. ${missing}` : `This view failed: ${problem.message}`}</p>
    <button class="small end" onClick=${() => location.reload()}>Reload</button></div></${Notice}>`;
  return Found ? html`<${Found} path=${route.path.slice(1)} query=${route.query} />` : html`<${Loading} />`;
}

function Settings({me}) {
  const out = async () => {
    await remove('access/session');
    location.reload();
  };
  const close = (event) => {
    const place = event.currentTarget;
    if (event.type === 'keydown' ? event.key !== 'Escape' : place.contains(event.relatedTarget)) return;
    if (event.type === 'keydown') place.firstElementChild.focus();
    place.open = false;
  };
  return html`<details class="settings" onKeyDown=${close} onFocusOut=${close}><summary><${Icon} name="user" />${me.key || me.role}</summary><div>
    <p>${me.key ? `Key ${me.key}` : 'No key'}, role ${me.role}</p>
    <${Field} name="Time zone"><select onChange=${(e) => setZone(e.target.value)}>
      ${zones.map((x) => html`<option selected=${x === currentZone()}>${x}</option>`)}</select></${Field}>
    ${me.session && html`<${Action} act=${out}>Sign out</${Action}>`}</div></details>`;
}

// A sidebar, or on a narrow screen a bar with a menu.
function Navigation({me, route}) {
  const [open, setOpen] = useState(false);
  useLayoutEffect(() => setOpen(false), [route]);
  const escape = (event) => {
    if (event.key !== 'Escape' || !open) return;
    setOpen(false);
    event.currentTarget.querySelector('.menu').focus();
  };
  return html`<header class="top" onKeyDown=${escape}><a class="name" href="#/">${logo}Overwatch</a>
    <button class="menu" aria-expanded=${open} onClick=${() => setOpen(!open)}><${Icon} name="menu" />Menu</button>
    <div class="drawer ${open ? 'open' : ''}">
      <button onClick=${showCommands}><${Icon} name="search" />Jump to<kbd class="end">Ctrl K</kbd></button>
      <nav aria-label="Views" onClick=${() => setOpen(false)}>${views.map((x) => html`<a href=${link([x.name])} class=${x.startsGroup ? 'first' : ''}
        aria-current=${x.name === nameOf(route) ? 'page' : undefined}><${Icon} name=${x.icon} />${x.title}</a>`)}</nav>
      <${Settings} me=${me} /></div></header>`;
}

function App() {
  const [me, setMe] = useState(null);
  const [asks, setAsks] = useState(false);
  const [problem, setProblem] = useState('');
  const route = useRoute();
  const look = async () => {
    const asked = session || get('access/session');
    session = null;
    let caller;
    try {
      caller = await asked;
    } catch (error) {
      if (error.status === 401) {
        setAsks(true);
        return;
      }
      setProblem(error.message);
      setTimeout(look, 2000);
      return;
    }
    const isWorker = caller.role === 'worker';
    setProblem(isWorker ? workerKey : '');
    setAsks(isWorker);
    if (isWorker) return;
    setMe(caller);
    signedIn();
    setTimeout(start, 100); // what is shown first comes first
  };
  useLayoutEffect(() => {
    look();
    return onSignedOut(() => setAsks(true));
  }, []);
  useLayoutEffect(() => { // the other tabs hear of it when one signs in
    if (!asks) return undefined;
    addEventListener('storage', look);
    return () => removeEventListener('storage', look);
  }, [asks]);
  useEffect(() => onKeys(), []);
  useEffect(() => { // the link that led here has gone: who hears the page goes on at its content
    if (document.activeElement === document.body) document.getElementById('main')?.focus({preventScroll: true});
  }, [route.path.join('/')]);
  useEffect(() => onEvents((events) => { // whatever one looks at
    const raised = (events || []).filter((x) => x.kind === 'alert_raised').map((x) => /^(\S+) (\S+) (.*)/s.exec(x.message)).filter(Boolean);
    for (const [, id, severity, text] of raised.slice(-3)) get(`alerts/${id}`).then(alertTitle, () => text).then((title) =>
      say(html`<${Status} value=${severity} word=${`New alert: ${severity}`} /> <a href=${link(['health', 'alerts', id])}>${title}</a>`));
  }), []);
  const signIn = asks && html`<${SignIn} done=${look} problem=${problem} />`;
  if (!me) return signIn || html`<main><p class="quiet" role="status">${problem ? `Retrying: ${problem}` : 'Loading…'}</p></main>`;
  const here = nameOf(route);
  const main = (event) => {
    event.preventDefault();
    document.getElementById('main').focus();
  };
  // The views stay behind the sign-in form, so an expired session empties no form.
  return html`<${Me.Provider} value=${me}><${Suspended.Provider} value=${asks}>${signIn}<div hidden=${asks}>
    <a class="skip" href="#main" onClick=${main}>Skip to content</a>
    <div class="frame"><${Navigation} me=${me} route=${route} />
      <div><${Connection} /><${Paused} /><main id="main" tabindex="-1"><${View} key=${here} route=${route} /></main></div></div></div>
    <${Messages} /><${Dialogs} page=${route.path.join('/')} /><${CommandMenu} views=${views} />
  </${Suspended.Provider}></${Me.Provider}>`;
}

guardInput();
const place = document.getElementById('app');
place.textContent = '';
render(html`<${App} />`, place);
