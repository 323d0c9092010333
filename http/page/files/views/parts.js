// Components that several views share: tabs, filters, dialogs with fields, and the progress of a task that a view started.
import {get, submit} from '../core/api.js';
import {useCommands} from '../core/commands.js';
import {count} from '../core/format.js';
import {Empty, PageHeader, Tabs} from '../core/layout.js';
import {go, link} from '../core/route.js';
import {full, useZone} from '../core/time.js';
import {Dialog, Field, html, openDialog, say, Status, useData} from '../core/ui.js';
import {Form, Select} from './form.js';

/** `80.6 KB` */
export function size(bytes) {
  const at = bytes < 1000 ? 0 : Math.min(4, Math.floor(Math.log10(bytes) / 3));
  return `${at ? (bytes / 1000 ** at).toFixed(1) : bytes} ${['bytes', 'KB', 'MB', 'GB', 'TB'][at]}`;
}

/** The heading and tabs of a view. `parts`: [[name, title]]; the first needs no name in the URL. `at`: the current one. */
export function Parts({view, label, parts, at, children}) {
  const to = (name) => link(name === parts[0][0] ? [view] : [view, name]);
  useCommands(parts.map(([name, title]) => ({name: `Go to ${label}: ${title}`, act: () => go(to(name))})), [parts.length]);
  return html`<${PageHeader} title=${label}>${children}</${PageHeader}>
    <${Tabs} label=${label} tabs=${parts.map(([name, title]) => ({href: to(name), title, current: name === at}))} />`;
}

export const NotFound = () => html`<${Empty} title="Page not found">There is nothing at this address.</${Empty}>`;

/** A link to `path` with some parameters of `query` changed. */
export const linkWith = (path, query, change) => link(path, {...Object.fromEntries(query), ...change});

/** A search box whose text is the URL parameter `name`. */
export const Search = ({path, query, label, name = 'q'}) => html`<input type="search" aria-label=${label} placeholder=${label}
  value=${query.get(name) || ''} onInput=${(e) => go(linkWith(path, query, {[name]: e.target.value}), {replace: true})} />`;

/** Whether `texts` contain every word of the search. */
export function matches(search, ...texts) {
  const all = texts.join(' ').toLowerCase();
  return (search || '').toLowerCase().split(/\s+/).every((x) => all.includes(x));
}

/** Chips that set the URL parameter `name`. `options`: [[value, title, count]]; the value '' is the default. */
export const Choices = ({path, query, name, label, options}) => html`<nav class="chips" aria-label=${label}>${options.map(([value, title, n]) => {
  const on = (query.get(name) || '') === value;
  return html`<a class="chip ${on ? 'on' : ''}" aria-current=${on ? 'true' : undefined} href=${linkWith(path, query, {[name]: value, cursor: ''})}>${title}${
    n !== undefined && html` <b>${count(n)}</b>`}</a>`;
})}</nav>`;

/** A row's name as a link, with a line below it. */
export const Named = ({href, name, detail}) => html`<div class="named">${href ? html`<a href=${href}>${name}</a>` : html`<strong>${name}</strong>`}${
  detail && html`<div class="quiet small">${detail}</div>`}</div>`;

/** A date and a time to the minute or with `seconds`, in the selected zone. A narrow column breaks only between the two. */
export function DateTime({value, weekday, seconds}) {
  const text = full(value, useZone());
  const day = weekday ? `${new Date(text.slice(0, 10)).toUTCString().slice(0, 3)} ` : '';
  return html`<time class="date" datetime=${new Date(value).toISOString()} title=${text}><span>${day}${text.slice(0, 10)}</span> ${text.slice(11, seconds ? 19 : 16)}</time>`;
}

/** The end of a form from `useForm`: its remaining errors and its buttons. */
export const Submit = ({form, label, back, children}) => html`<div>${form.problem}<div class="row">
  <button class="main" disabled=${form.busy} aria-busy=${form.busy}>${label}</button>${children}<a class="button" href=${back}>Cancel</a></div></div>`;

// Browsers list some zones under the names that they had first.
const renamedZones = {Calcutta: 'Kolkata', Kiev: 'Kyiv', Katmandu: 'Kathmandu', Rangoon: 'Yangon', Saigon: 'Ho_Chi_Minh', Godthab: 'Nuuk', Faeroe: 'Faroe', Asmera: 'Asmara'};
const allZones = () => Intl.supportedValuesOf('timeZone').map((x) => x.replace(/\w+$/, (city) => renamedZones[city] ?? city)).sort();

export const ZoneField = ({value, hint, error, ...rest}) => html`<${Field} name="Time zone" hint=${hint} error=${error}><${Select} name="time_zone" value=${value}
  options=${[...new Set([value, 'UTC', ...allZones()])]} ...${rest} /></${Field}>`;

/** Recurring time windows in words. */
export const windowsText = (windows, zone) =>
  `${windows.map((x) => `${x.days.length % 7 ? x.days.join(', ').replace('mon, tue, wed, thu, fri', 'mon–fri') : 'daily'} ${x.from}–${x.to}`).join('; ')} (${zone})`;

/** Opens a dialog with `content`, or with `content(close)`. */
export const show = ({title, wide = false}, content) => openDialog((close) => html`<${Dialog} title=${title.replace('…', '')} wide=${wide} onClose=${close}>${
  typeof content === 'function' ? content(close) : content}</${Dialog}>`);

/** A button that calls `show` with its `children`. */
export const Show = ({button, title = button, wide, children, ...rest}) => html`<button type="button" onClick=${() => show({title, wide}, children)} ...${rest}>${button}</button>`;

/**
 * Asks for `fields` like `Form`, and calls `act(values)`. The dialog stays open on an error; `done` is announced afterwards. A refresh behind
 * it changes neither its fields nor the version that `act` expects.
 */
export const askFor = ({title, wide = false, fields, yes = 'Save', act, done = '', children = null}) => show({title, wide}, (close) => html`
  <${Form} fields=${fields} close=${close} acts=${{[yes]: async (x) => {
    await act(x);
    close();
    if (done) say(done);
  }}}>${children}</${Form}>`);

/** A button that calls `askFor`. */
export const Ask = ({button, title = button, wide, fields, yes, act, done, children, ...rest}) => html`<button type="button"
  onClick=${() => askFor({title, wide, fields, yes, act, done, children})} ...${rest}>${button}</button>`;

/** The names of the cluster's nodes, those that are up first. */
export function useNodes() {
  const {data} = useData((signal) => get('cluster', {}, signal), []);
  return (data?.nodes || []).slice().sort((a, b) => (b.name === data.node) - (a.name === data.node) ||
    (a.status === 'down') - (b.status === 'down') || a.name.localeCompare(b.name)).map((x) => x.name);
}

/** Selects a node, if there are several. `to(name)`: the address for a node. */
export function OnNode({nodes, on, to}) {
  return nodes.length > 1 && html`<label class="row">Node <select onChange=${(e) => go(to(e.target.value))}>
    ${nodes.map((x) => html`<option value=${x} selected=${x === on}>${x}</option>`)}</select></label>`;
}

/** Submits a task, and puts its id into the URL as `run`. */
export async function start(task, path, query) {
  const {id} = await submit('tasks', task);
  go(link(path, {...query, run: id}));
}

/** The task with this id, kept up to date. */
export function useRun(id) {
  const run = useData((signal) => id ? get(`tasks/${id}`, {}, signal) : null, [id], {wants: (x) => x.task?.id === id});
  return {...run, data: run.data?.id === id ? run.data : undefined};
}
