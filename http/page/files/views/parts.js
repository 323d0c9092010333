// Components that several views share: tabs, filters, dialogs with fields, and the progress of a task that a view started.
import {get, post} from '../core/api.js';
import {useCommands} from '../core/commands.js';
import {count} from '../core/format.js';
import {Empty, PageHeader, Tabs} from '../core/layout.js';
import {go, link} from '../core/route.js';
import {full, useZone} from '../core/time.js';
import {Action, Dialog, Field, html, say, Status, useData, useState} from '../core/ui.js';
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

/** A date and a time to the minute, in the selected zone. A narrow column breaks only between the two. */
export function DateTime({value, weekday}) {
  const text = full(value, useZone());
  const day = weekday ? `${new Date(text.slice(0, 10)).toUTCString().slice(0, 3)} ` : '';
  return html`<time class="date" datetime=${new Date(value).toISOString()} title=${text}><span>${day}${text.slice(0, 10)}</span> ${text.slice(11, 16)}</time>`;
}

/** The end of a form from `useForm`: its remaining errors and its buttons. */
export const Submit = ({form, label, back, children}) => html`<div>${form.problem}<div class="row">
  <button class="main" disabled=${form.busy} aria-busy=${form.busy}>${label}</button>${children}<a class="button" href=${back}>Cancel</a></div></div>`;

export const ZoneField = ({value, hint, error, ...rest}) => html`<${Field} name="Time zone" hint=${hint} error=${error}><${Select} name="time_zone" value=${value}
  options=${[...new Set([value, 'UTC', ...Intl.supportedValuesOf('timeZone')])]} ...${rest} /></${Field}>`;

/** Recurring time windows in words. */
export const windowsText = (windows, zone) =>
  `${windows.map((x) => `${x.days.length % 7 ? x.days.join(', ').replace('mon, tue, wed, thu, fri', 'mon–fri') : 'daily'} ${x.from}–${x.to}`).join('; ')} (${zone})`;

/** A button that opens a dialog with `children`, or with `children(close)`. */
export function Show({button, title = button, wide, children, ...rest}) {
  const [open, set] = useState(false);
  const close = () => set(false);
  return html`<button type="button" onClick=${() => set(true)} ...${rest}>${button}</button>
    ${open && html`<${Dialog} title=${title.replace('…', '')} wide=${wide} onClose=${close}>${
      typeof children === 'function' ? children(close) : children}</${Dialog}>`}`;
}

// Keeps `fields` and `act` as they were when the dialog opened. A refresh behind it must not renew the version that `act` expects.
function AskedFields({close, children, ...props}) {
  const [{fields, yes, act, done}] = useState(props);
  return html`<${Form} fields=${fields} close=${close} acts=${{[yes]: async (x) => {
    await act(x);
    close();
    if (done) say(done);
  }}}>${children}</${Form}>`;
}

/** A button that asks for `fields` like `Form`, and calls `act(values)`. The dialog stays open on an error; `done` is announced afterwards. */
export function Ask({fields, yes = 'Save', act, done, children, ...rest}) {
  return html`<${Show} ...${rest}>${(close) => html`<${AskedFields} ...${{fields, yes, act, done, close}}>${children}</${AskedFields}>`}</${Show}>`;
}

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
  const {id} = await post('tasks', task);
  go(link(path, {...query, run: id}));
}

/** The task with this id, kept up to date. */
export function useRun(id) {
  const run = useData((signal) => id ? get(`tasks/${id}`, {}, signal) : null, [id], {wants: (x) => x.task?.id === id});
  return {...run, data: run.data?.id === id ? run.data : undefined};
}

/** A task's progress in one line. */
export function Progress({task, may}) {
  const ended = task.finished_at;
  return html`<p class="row" role="status"><${Status} value=${task.status} /><span>${task.name}: ${
      task.error_message || task.progress.message || (ended ? 'done' : `${Math.round(task.progress.percent)}%`)}</span>
    <a href=${link(['tasks', task.id])}>View task</a>
    ${may && !ended && html`<${Action} class="small" act=${() => post(`tasks/${task.id}/cancel`)}>Cancel</${Action}>`}</p>`;
}
