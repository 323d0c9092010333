// The log of a task. It follows new output while scrolled to the end, opens at the first error, and gives each line a URL.
import {address} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Empty, Notice} from '../core/layout.js';
import {onEvents} from '../core/live.js';
import {go, link} from '../core/route.js';
import {SearchBox} from '../core/search.js';
import {full, useZone} from '../core/time.js';
import {Copy, html, Loaded, useEffect, useLayoutEffect, useMemo, useRef, useState} from '../core/ui.js';
import {lineNumber, LogWindow} from './log_window.js';

const sequences = /\x1b\[([\d;:]*)m|\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)?|.)|[\x00-\x08\x0b-\x1f\x7f]/g;

// The classes after one more sequence of a terminal: `1;31` makes bold and red.
function look(old, codes) {
  const next = new Set(old);
  const colour = (name) => {
    for (const x of next) if (x.startsWith('ink')) next.delete(x);
    if (name) next.add(name);
  };
  const all = codes.split(/[;:]/).map(Number);
  for (let i = 0; i < all.length; ++i) {
    const x = all[i];
    if (x === 0) next.clear();
    else if (x === 1) next.add('bold');
    else if (x === 22) next.delete('bold');
    else if (x === 38 || x === 48) i += all[i + 1] === 5 ? 2 : 4; // one of 256, or any: not shown
    else if (x === 39) colour('');
    else if ((x >= 30 && x < 38) || (x >= 90 && x < 98)) colour(`ink${x % 10}`);
  }
  return next;
}

// The text with the first 50 matches marked.
function marked(text, search) {
  if (!search) return text;
  const pattern = new RegExp(search.replace(/[^\w\s]/g, '\\$&'), 'gi');
  const parts = [];
  let from = 0;
  for (const found of text.matchAll(pattern)) {
    parts.push(text.slice(from, found.index), html`<mark>${found[0]}</mark>`);
    from = found.index + found[0].length;
    if (parts.length === 100) break;
  }
  return [...parts, text.slice(from)];
}

/** Text with the colours of a terminal, as elements; its other sequences are left out. Matches of `search` are marked. */
export function coloured(text, search = '') {
  if (!/[\x00-\x1f\x7f]/.test(text)) return marked(text, search);
  const parts = [];
  let now = new Set();
  let from = 0;
  const add = (to) => to > from && parts.push(now.size ? html`<span class=${[...now].join(' ')}>${marked(text.slice(from, to), search)}</span>` : marked(text.slice(from, to), search));
  for (const found of text.matchAll(sequences)) {
    add(found.index);
    from = found.index + found[0].length;
    if (found[1] !== undefined) now = look(now, found[1]);
  }
  add(text.length);
  return parts;
}

const marks = {warning: ['▲', 'warn'], error: ['✕', 'bad'], debug: ['', 'quiet']};
const isProblem = (x) => x.level === 'error' || x.level === 'warning';

export function LevelMark({level}) {
  const [mark, look] = marks[level] || [];
  return mark && html`<span class=${look} aria-hidden="true">${mark} </span><span class="unseen">${level}: </span>`;
}

// The heading between a line and the one above, if any. In search results lines are not consecutive.
function headingOf(line, before, search) {
  if (before?.attempt !== line.attempt) return `Attempt ${line.attempt}`;
  const lost = search || line.data?.dropped_lines ? 0 : line.sequence - before.sequence - 1;
  return lost > 0 && `${plural(lost, 'line')} missing`;
}

// The fields of a line as `name=value`, which wraps between fields.
const fieldsOf = (data) => (data.constructor === Object ? Object.entries(data).map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(' ') : JSON.stringify(data));

function Line({line, zone, chosen, to, search}) {
  const number = lineNumber(line.sequence);
  return html`<li data-line=${line.sequence} class="${marks[line.level]?.[1] ?? ''} ${chosen ? 'chosen' : ''}" aria-current=${chosen ? 'true' : undefined}>
      <a href=${to} aria-label="Line ${number}">${number}</a><time datetime=${line.time} title=${full(line.time, zone)}>${full(line.time, zone).slice(11, 19)}</time>
      <span><${LevelMark} level=${line.level} />${coloured(line.message, search)}${
        line.data !== null && !line.data.continued && html` <span class="quiet">${fieldsOf(line.data)}</span>`}</span></li>`;
}

/**
 * A LogWindow as state. `move(change, then)` runs `change(window)` after earlier changes have finished, and publishes the result with
 * `then`, which says where to scroll.
 */
function useWindow(id, search) {
  const [state, set] = useState({});
  const move = useMemo(() => {
    const stop = new AbortController();
    const part = new LogWindow(id, search, stop.signal);
    let queue = Promise.resolve();
    const run = (change, then) => {
      queue = queue.then(() => change(part)).then(() => ({data: {...part, search}, then, error: null}), (error) => ({error}))
        .then((next) => stop.signal.aborted || set((old) => ({...old, ...next})));
      return queue;
    };
    return Object.assign(run, {stop: () => stop.abort()});
  }, [id, search]);
  useEffect(() => move.stop, [move]);
  return {...state, move};
}

/**
 * `task`: with id and status; `line`: the sequence number of the line to show; `search`: shows only the lines with this text, which the
 * node finds in the whole log. `brief`: lower, and without the toolbar.
 */
export function Log({task, line = 0, search = '', brief = false}) {
  const {id, status} = task;
  const zone = useZone();
  const log = useWindow(id, search);
  const {move} = log;
  const part = log.data;
  const lines = part?.lines;
  const problems = useMemo(() => (lines || []).filter(isProblem), [lines]);
  const place = useRef();
  const at = useRef({end: true, top: 0}).current;
  const open = () => {
    if (search) move((x) => x.toStart(), {start: true});
    else if (line) move((x) => (x.lines.some((y) => y.sequence === line) ? null : x.toLine(line)), {line});
    else move((x) => x.toEnd(), {end: true, problem: status === 'failed'});
  };
  useLayoutEffect(open, [move, line]);
  useEffect(() => {
    let waits = false; // many events are one request
    const refresh = () => {
      if (waits) return;
      waits = true;
      move((x) => {
        waits = false;
        return search ? x.later || x.addLater() : x.refresh(at.end);
      }, {});
    };
    // Output is stored shortly after its event, and events can be lost.
    const timer = status === 'running' ? setInterval(() => document.hidden || refresh(), 2000) : 0;
    if (part) refresh();
    const end = onEvents((events) => (!events || events.some((x) => x.task?.id === id && x.kind !== 'task_progress')) && refresh());
    return () => {
      clearInterval(timer);
      end();
    };
  }, [move, status]);
  const element = (sequence) => place.current.querySelector(`[data-line="${lines.find((x) => x.sequence >= sequence)?.sequence}"]`);
  useLayoutEffect(() => {
    const list = place.current;
    const then = log.then;
    if (!list) return;
    const first = then.line || (then.problem && problems.find((x) => x.attempt === lines.at(-1).attempt)?.sequence);
    const target = element(first || then.keep);
    if (target) list.scrollTop = target.offsetTop - (first ? list.clientHeight / 3 : then.offset);
    else if (then.start) list.scrollTop = 0;
    else if (then.end || then.line || at.end) list.scrollTop = list.scrollHeight;
    else return;
    at.top = list.scrollTop;
    at.end = !part.later && list.scrollHeight - list.scrollTop - list.clientHeight < 30;
  }, [part]);
  const scroll = () => {
    const x = place.current;
    const up = x.scrollTop < at.top; // else new lines came meanwhile
    at.top = x.scrollTop;
    at.end = !part.later && (x.scrollHeight - x.scrollTop - x.clientHeight < 30 || (at.end && !up));
  };
  // The line at the edge stays where it is on the screen.
  const extend = (change, edge) => () => move(change, edge ? {keep: edge.sequence, offset: element(edge.sequence).offsetTop - place.current.scrollTop} : {});
  const to = (x) => link(['tasks', id], {line: x});
  const nextProblem = () => go(to((problems.find((x) => x.sequence > line) || problems[0]).sequence), {replace: true});
  const text = useMemo(() => (lines || []).map((x) => `${x.time} ${x.level} ${x.message}`).join('\n'), [lines]);
  // One flat, keyed list: Preact misplaces the siblings of a nested list that grows at one end and shrinks at the other.
  const rows = useMemo(() => lines?.flatMap((x, i) => {
    const heading = headingOf(x, lines[i - 1], part.search);
    const row = html`<${Line} key=${x.sequence} line=${x} zone=${zone} chosen=${x.sequence === line} to=${to(x.sequence)} search=${part.search} />`;
    return heading ? [html`<li key="before ${x.sequence}" class="part">${heading}</li>`, row] : [row];
  }), [lines, zone, line]);
  const more = (key, text, click) => html`<li key=${key} class="part"><button class="small" onClick=${click}>${text}</button></li>`;
  const tools = !brief && (search || part?.search || lines?.length > 0) && html`<div class="toolbar log-tools">
    <${SearchBox} label="Search the whole log" value=${search} onSearch=${(q) => go(link(['tasks', id], {q}), {replace: Boolean(search)})} />
    <span class="quiet small" role="status">${part?.search && `${part.earlier || part.later ? 'Showing ' : ''}${plural(lines.length, 'matching line')}`}</span>
    <span class="row end">${!search && html`${problems.length > 0 && html`<button class="small" onClick=${nextProblem}>Next error (${count(problems.length)})</button>`}
      ${(part.earlier || part.later || lines.length > 20) && html`<button class="small" onClick=${() => move((x) => x.toStart(), {start: true})}>Start</button>
        <button class="small" onClick=${() => move((x) => x.toEnd(), {end: true})}>End</button>`}`}
      <${Copy} text=${text}>${part?.earlier || part?.later ? 'Copy loaded lines' : 'Copy'}</${Copy}>
      <a class="button small" href=${address(`tasks/${id}/logs/download`).href} download>Download</a></span></div>`;
  return html`${tools}<${Loaded} of=${{...log, reload: open}}>${part && html`
    ${!part.complete && html`<${Notice}><p>Part of this log is on a node that cannot be reached.</p></${Notice}>`}
    ${lines.length === 0 && !part.later ? html`<${Empty} title=${part.search ? 'No matching lines.' : 'No logs.'} />` : html`
      <ol class="log ${brief ? 'brief' : ''}" ref=${place} onScroll=${scroll} tabindex="0" aria-label="Log">${[
        part.earlier && !part.search && more('earlier', 'Load earlier lines', extend((x) => x.addEarlier(), lines[0])),
        ...rows,
        part.later && more('later', part.search ? 'Load more matches' : 'Load later lines', extend((x) => x.addLater(), lines.at(-1))),
      ].filter(Boolean)}</ol>`}`}</${Loaded}>`;
}
