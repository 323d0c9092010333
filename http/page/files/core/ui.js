// What all views are made of. Text of users goes in as text: nothing here takes HTML.
import {html, useCallback, useEffect, useLayoutEffect, useRef, useState} from '../lib/preact.js';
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
 * when a load fails.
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
    run.current = async () => {
      if (busy) {
        again = true;
        return;
      }
      busy = true;
      try {
        const data = await load(gone.signal);
        if (!gone.signal.aborted) set({data, error: null, loading: false});
      } catch (error) {
        if (!gone.signal.aborted) set((x) => ({...x, error, loading: false}));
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
    return () => {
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

/** Does `act()`, which may fail, and shows that it is at it. `ask`: what `confirm` shows first. */
export function Action({act, ask, class: look = '', children, ...rest}) {
  const [busy, setBusy] = useState(false);
  const click = async () => {
    if (ask && !(await confirm({danger: look.includes('danger'), ...(typeof ask === 'string' ? {text: ask} : ask)}))) return;
    setBusy(true);
    try {
      await act();
    } catch (error) {
      say(error.message, true);
    }
    setBusy(false);
  };
  return html`<button type="button" class=${look} disabled=${busy} aria-busy=${busy} onClick=${click} ...${rest}>${children}</button>`;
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

let question = (_) => Promise.resolve(false);

/** A confirmation dialog: `{text, detail, yes, other, no, danger}`, or just the text. Resolves to whether the user confirmed, or to `'other'`. */
export const confirm = (x) => question({yes: 'Confirm', no: 'Cancel', ...(typeof x === 'string' ? {text: x} : x)});

export function Question() {
  const [open, set] = useState(null);
  question = (x) => new Promise((answer) => set({...x, answer}));
  const close = (yes) => {
    open.answer(yes);
    set(null);
  };
  return open && html`<${Dialog} title=${open.text} onClose=${() => close(false)}>
    ${open.detail && html`<div class="question">${open.detail}</div>`}
    <p class="row"><button class="main ${open.danger ? 'danger' : ''}" autofocus onClick=${() => close(true)}>${open.yes}</button>
    ${open.other && html`<button onClick=${() => close('other')}>${open.other}</button>`}
    <button onClick=${() => close(false)}>${open.no}</button></p></${Dialog}>`;
}

/** Over the page, until Escape. Focus goes back to where it was. */
export function Dialog({title, onClose, children, wide}) {
  const place = useRef();
  useLayoutEffect(() => { // at once: the next key is for it
    place.current.showModal();
    return () => place.current?.close();
  }, []);
  return html`<dialog ref=${place} class=${wide ? 'wide' : ''} aria-label=${title}
      onCancel=${(e) => { e.preventDefault(); onClose(); }} onClick=${(e) => e.target === place.current && onClose()}>
    <div><header class="row"><h2>${title}</h2>
      <button class="plain end" aria-label="Close" onClick=${onClose}>✕</button></header>${children}</div></dialog>`;
}

/** Lets the browser save `text` as a file. */
export function saveFile(name, text, type) {
  const link = Object.assign(document.createElement('a'), {href: URL.createObjectURL(new Blob([text], {type})), download: name});
  link.click();
  URL.revokeObjectURL(link.href);
}

/** JSON as people read it; long ones at first in part, the rest as a file. */
export function Json({value, name = 'value'}) {
  const most = 64 * 1024;
  const text = typeof value === 'string' ? value : JSON.stringify(value, null, 2) ?? '';
  const file = () => saveFile(`${name}.json`, text, 'application/json');
  return html`<pre tabindex="0">${text.slice(0, most)}</pre>
    <p class="row"><${Copy} text=${text} />${text.length > most &&
      html`<button onClick=${file}>Download all (${Math.ceil(text.length / 1024)} KB)</button>`}</p>`;
}

export function Copy({text, children = 'Copy'}) {
  const copy = async () => {
    if (navigator.clipboard) await navigator.clipboard.writeText(text);
    else { // plain HTTP on another host
      const field = document.body.appendChild(Object.assign(document.createElement('textarea'), {value: text}));
      field.select();
      document.execCommand('copy');
      field.remove();
    }
    say('Copied');
  };
  return html`<${Action} class="plain" act=${copy}>${children}</${Action}>`;
}

/** A field with its name above it, and what is wrong with it below. */
export function Field({name, error, hint, children}) {
  return html`<label class="field"><span>${name}</span>${children}${hint && html`<small>${hint}</small>`}
    ${error && html`<small class="problem" role="alert">${error}</small>`}</label>`;
}
