// What all views are made of. Text of users goes in as text: nothing here takes HTML.
import {createContext, html, useCallback, useContext, useEffect, useLayoutEffect, useRef, useState} from '../lib/preact.js';
import {onOutdated} from './api.js';
import {isEdited} from './guards.js';
import {Loading, Notice} from './layout.js';
import {onEvents} from './live.js';
import {ago, full, useZone} from './time.js';

export {html, useCallback, useEffect, useErrorBoundary, useLayoutEffect, useMemo, useRef, useState} from '../lib/preact.js';
export {Status} from './status.js';
export {Table} from './table.js';

/** A time as people say it, with all of it in the title. */
export function Time({value, none = '–'}) {
  const zone = useZone();
  useTick(value ? 10000 : 0);
  return value ? html`<time datetime=${value} title=${full(value, zone)}>${ago(value)}</time>` : none;
}

/** Draws anew every so many milliseconds; 0: never. */
export function useTick(ms) {
  const [, set] = useState(0);
  useEffect(() => {
    if (!ms) return undefined;
    const timer = setInterval(() => set((n) => n + 1), ms);
    return () => clearInterval(timer);
  }, [ms]);
}

/**
 * What `load(signal)` gives, loaded again when `wants(event)` is true of an event, or after `every` ms. Keeps what was there
 * when a load fails, unless the node refuses new inputs.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T> | T} load
 * @param {unknown[]} on the inputs of `load`
 * @param {{wants?: (event: import('./types.js').LiveEvent) => unknown, every?: number}} [options]
 * @returns {{data: T | undefined, error: Error | null, loading: boolean, reload: () => void}}
 */
export function useData(load, on, {wants, every} = {}) {
  const [state, set] = useState({data: undefined, error: null, loading: true});
  const run = useRef(null);
  const reload = useCallback(() => run.current?.(), []);
  useLayoutEffect(() => { // it asks before what is there is painted
    const gone = new AbortController();
    let busy = false;
    let again = false;
    let hasLoaded = false;
    run.current = async () => {
      if (busy) {
        again = true;
        return;
      }
      busy = true;
      try {
        const data = await load(gone.signal);
        hasLoaded = true;
        if (!gone.signal.aborted) set({data, error: null, loading: false});
      } catch (error) {
        const isRefused = !hasLoaded && [400, 404, 422].includes(error.status);
        if (!gone.signal.aborted) set((x) => ({data: isRefused ? undefined : x.data, error, loading: false}));
      }
      busy = false;
      if (again && !gone.signal.aborted) {
        again = false;
        setTimeout(() => run.current?.(), 500); // many events are one load
      }
    };
    set((x) => ({...x, loading: true}));
    run.current();
    const timer = every ? setInterval(() => document.hidden || run.current(), every) : 0;
    const end = wants && onEvents((events) => (!events || events.some(wants)) && run.current());
    // What is read once belongs to a form, which a new version would empty.
    const endOutdated = onOutdated(() => (every || wants || !hasLoaded) && run.current());
    return () => {
      endOutdated();
      gone.abort();
      clearInterval(timer);
      end?.();
    };
  }, on);
  return {...state, reload};
}

/** What is shown while something loads, or cannot be loaded; else `children`. */
export function Loaded({of, children}) {
  if (of.error && of.data === undefined)
    return html`<${Notice} tone="bad" role="alert"><div class="row"><p><strong>Could not load:</strong> ${of.error.message}</p>
      <button class="small end" onClick=${of.reload}>Try again</button></div></${Notice}>`;
  if (of.data === undefined) return html`<${Loading} />`;
  return html`${of.error && html`<${Notice} role="status"><p>This data may be out of date: ${of.error.message}</p></${Notice}>`}${children}`;
}

/** Runs an action of a button, a command or a shortcut, and shows its error. */
export async function perform(act) {
  try {
    await act();
  } catch (error) {
    say(error.message.replace(/^./, (x) => x.toUpperCase()), true);
  }
}

/** Does `act()`, which may fail, and shows that it is at it. `ask`: what `confirm` shows first, or a function that loads it. */
export function Action({act, ask, class: look = '', children, ...rest}) {
  const [busy, setBusy] = useState(false);
  const running = useRef(false); // `busy` changes only with the next render
  const click = async () => {
    if (running.current) return;
    running.current = true;
    setBusy(true);
    await perform(async () => {
      const asked = typeof ask === 'function' ? await ask() : ask;
      if (!asked || await confirm({danger: look.includes('danger'), ...asked})) await act();
    });
    running.current = false;
    setBusy(false);
  };
  // It is not disabled, because it would lose the focus.
  return html`<button type="button" class=${look} data-acts aria-disabled=${busy} aria-busy=${busy} onClick=${click} ...${rest}>${children}</button>`;
}

let announce = () => {};

/** Tells the person, for some seconds; what is `bad` until it is closed. */
export const say = (text, bad = false) => announce({text, bad, id: Math.random()});

export function Messages() {
  const [all, set] = useState([]);
  announce = (x) => {
    set((old) => [...old.slice(-4), x]);
    if (!x.bad) setTimeout(() => set((old) => old.filter((y) => y !== x)), 5000);
  };
  return html`<div class="messages" aria-live="polite">
    ${all.map((x) => html`<div key=${x.id} class=${x.bad ? 'problem' : ''} role=${x.bad ? 'alert' : 'status'}>
      <span>${x.text}</span><button class="plain" aria-label="Close this message" onClick=${() => set((old) => old.filter((y) => y !== x))}>✕</button>
    </div>`)}</div>`;
}

let host = (_) => {};

/**
 * Opens the dialog that `content(close)` returns. It belongs to the page, so it stays when the row that opened it goes. `onEnd` is called
 * when it closes, which also happens when the user goes to another page.
 */
export function openDialog(content, onEnd = () => {}) {
  const entry = {id: Math.random()};
  entry.close = () => {
    host((all) => all.filter((x) => x !== entry));
    onEnd();
  };
  entry.content = content(entry.close);
  host((all) => [...all, entry]);
}

/** Shows the dialogs of `openDialog`. `page` names the current page. */
export function Dialogs({page}) {
  const [all, set] = useState([]);
  host = set;
  useLayoutEffect(() => all.forEach((x) => x.close()), [page]);
  return all.map((x) => html`<div key=${x.id}>${x.content}</div>`);
}

/**
 * A confirmation dialog. Resolves to whether the user confirmed, or to the label of the button among `others`.
 * @type {(question: {text: string, detail?: unknown, yes: string, others?: string[], no?: string, danger?: boolean}) => Promise<boolean | string>}
 */
export const confirm = ({text, detail, yes, others = [], no = 'Cancel', danger}) => new Promise((answer) => openDialog((close) => {
  const end = (value) => () => {
    answer(value);
    close();
  };
  return html`<${Dialog} title=${text} onClose=${close}>${detail && html`<div class="question">${detail}</div>`}
    <p class="row"><button class="main ${danger ? 'danger' : ''}" autofocus=${!danger} onClick=${end(true)}>${yes}</button>
      ${others.map((x) => html`<button onClick=${end(x)}>${x}</button>`)}<button autofocus=${danger} onClick=${close}>${no}</button></p></${Dialog}>`;
}, () => answer(false)));

/** True while the user has to sign in again. */
export const Suspended = createContext(false);

/**
 * Over the page, until Escape. Focus goes back to where it was. A click outside closes it, unless the user has typed into it or it shows a
 * `secret`. Only such a dialog stays in front of the sign-in form.
 */
export function Dialog({title, onClose, children, wide, secret}) {
  const place = useRef();
  const pressed = useRef();
  const isHidden = useContext(Suspended) && !secret;
  useLayoutEffect(() => { // at once: the next key is for it
    const dialog = place.current;
    if (!isHidden) dialog.showModal();
    return () => dialog.close();
  }, [isHidden]);
  const click = ({target, detail}) => target === place.current && pressed.current === target && detail < 2 && !secret && !isEdited(target) && onClose();
  return html`<dialog ref=${place} class=${wide ? 'wide' : ''} aria-label=${title} onCancel=${(e) => { e.preventDefault(); onClose(); }}
      onPointerDown=${(e) => { pressed.current = e.target; }} onClick=${click}>
    <div><header class="row"><h2>${title}</h2>
      <button class="plain end" aria-label="Close" onClick=${onClose}>✕</button></header>${children}</div></dialog>`;
}

/** Shows a secret that the node returns only once. `before` and `after` explain it. */
export const showSecret = ({title, secret, before, after}) => openDialog((close) => html`<${Dialog} title=${title} secret onClose=${close}>
  <p>${before}</p><div class="copy-line"><pre tabindex="0">${secret}</pre><${Copy} text=${secret} /></div>${after && html`<p>${after}</p>`}
  <p><button class="main" onClick=${close}>Done</button></p></${Dialog}>`);

/** Lets the browser save `text` as a file. */
export function saveFile(name, text, type) {
  const link = Object.assign(document.createElement('a'), {href: URL.createObjectURL(new Blob([text], {type})), download: name});
  link.click();
  URL.revokeObjectURL(link.href);
}

function isJson(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** JSON as people read it; long ones at first in part, the rest as a file. A string has quotes if it looks like JSON, unless it is `verbatim`. */
export function Json({value, name = 'value', verbatim}) {
  const most = 64 * 1024;
  const text = typeof value === 'string' && (verbatim || !isJson(value)) ? value : JSON.stringify(value, null, 2) ?? '';
  const file = () => saveFile(`${name}.json`, text, 'application/json');
  return html`<pre tabindex="0">${text.slice(0, most)}</pre>
    <p class="row"><${Copy} text=${text} />${text.length > most &&
      html`<button onClick=${file}>Download all (${Math.ceil(text.length / 1024)} KB)</button>`}</p>`;
}

// Over plain HTTP from another host there is no clipboard API. While a dialog is open, nothing outside it can be selected.
function copyBySelection(text) {
  const focused = document.activeElement;
  const field = Object.assign(document.createElement('textarea'), {value: text, className: 'unseen'});
  ([...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body).append(field);
  field.focus({preventScroll: true});
  field.select();
  const isCopied = document.activeElement === field && document.execCommand('copy');
  field.remove();
  focused?.focus();
  return isCopied;
}

/** The button shows the outcome itself, because a dialog would cover a message. */
export function Copy({text, children = 'Copy'}) {
  const [outcome, set] = useState('');
  useEffect(() => {
    const timer = outcome === 'Copied' ? setTimeout(() => set(''), 3000) : 0;
    return () => clearTimeout(timer);
  }, [outcome]);
  const copy = async () => {
    const isCopied = await navigator.clipboard?.writeText(text).then(() => true, () => false) || copyBySelection(text);
    set(isCopied ? 'Copied' : 'Not copied: select the text and copy it');
  };
  return html`<${Action} class="plain" aria-live="polite" act=${copy}>${outcome || children}</${Action}>`;
}

/** A field with its name above it, and what is wrong with it below. */
export function Field({name, error, hint, children}) {
  return html`<label class="field"><span>${name}</span>${children}${hint && html`<small>${hint}</small>`}
    ${error && html`<small class="problem" role="alert">${error}</small>`}</label>`;
}
