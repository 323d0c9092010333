// The log of a task: it follows only while one is at its end, opens at the first problem, and each line has an address.
import {address, get} from '../core/api.js';
import {go, link} from '../core/route.js';
import {full, useZone} from '../core/time.js';
import {Copy, html, Loaded, useData, useEffect, useMemo, useRef, useState} from '../core/ui.js';

const most = 1000; // lines that a page keeps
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

/** Text with the colours of a terminal, as elements; its other sequences are left out. */
export function coloured(text) {
  if (!/[\x00-\x1f\x7f]/.test(text)) return text;
  const parts = [];
  let now = new Set();
  let from = 0;
  const add = (to) => to > from && parts.push(now.size ? html`<span class=${[...now].join(' ')}>${text.slice(from, to)}</span>` : text.slice(from, to));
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
const number = (x) => x.sequence % 2 ** 32;

/** The sequence number of the first line that an attempt writes. */
export const firstLine = (attempt) => attempt * 2 ** 32 + 1;

function Line({line, before, zone, chosen, to}) {
  const [mark, look = ''] = marks[line.level] || [''];
  const begins = before?.attempt !== line.attempt;
  const earlier = begins ? number(line) - 1 : 0;
  const lost = begins || line.data?.dropped_lines ? 0 : number(line) - number(before) - 1;
  return html`${begins && html`<li class="part">Attempt ${line.attempt}</li>`}
    ${earlier > 0 && html`<li class="part quiet">${earlier} earlier lines are not shown</li>`}
    ${lost > 0 && html`<li class="part quiet">${lost} lines are not shown</li>`}
    <li id="line-${line.sequence}" class="${look} ${chosen ? 'chosen' : ''}" aria-current=${chosen ? 'true' : undefined}>
      <a href=${to} title=${full(line.time, zone)} aria-label="Line ${number(line)}">${number(line)}</a>
      <span>${mark && html`<span aria-hidden="true">${mark} </span><span class="unseen">${line.level}: </span>`}${coloured(line.message)}${
        line.data !== null && !line.data.continued && html` <span class="quiet">${JSON.stringify(line.data)}</span>`}</span></li>`;
}

/** `task`: with id and status; `line`: the sequence number of the line to show. */
export function Log({task, line}) {
  const {id, status} = task;
  const zone = useZone();
  const known = useRef({lines: [], next: 0}).current;
  const log = useData(async (signal) => {
    const page = await get(`tasks/${id}/logs`, {after: known.next, limit: most}, signal);
    if (page.entries.length) {
      known.next = page.next;
      known.lines = [...known.lines, ...page.entries].slice(-most);
    }
    return known.lines;
  }, [id], {wants: (x) => x.task?.id === id && x.kind !== 'task_progress'});
  const lines = log.data;
  const problems = useMemo(() => (lines || []).filter(isProblem), [lines]);
  const place = useRef();
  const at = useRef({placed: false, end: true, top: 0}).current;
  const [follows, setFollows] = useState(true);
  const show = (x) => {
    const found = lines?.find((y) => y.sequence >= x);
    const element = found && document.getElementById(`line-${found.sequence}`);
    at.end = false;
    if (element) place.current.scrollTop = element.offsetTop - place.current.clientHeight / 3;
  };
  const toEnd = () => {
    place.current.scrollTop = place.current.scrollHeight;
  };
  useEffect(() => {
    if (!lines?.length || !place.current) return;
    if (at.placed) {
      if (at.end) toEnd();
      return;
    }
    at.placed = true;
    const last = lines[lines.length - 1].attempt;
    const first = line || (status === 'failed' && problems.find((x) => x.attempt === last)?.sequence);
    if (first) show(first);
    else toEnd();
  }, [lines]);
  useEffect(() => {
    if (line && at.placed) show(line);
  }, [line]);
  const scroll = () => {
    const x = place.current;
    const up = x.scrollTop < at.top; // else new lines came meanwhile
    at.top = x.scrollTop;
    at.end = x.scrollHeight - x.scrollTop - x.clientHeight < 30 || (at.end && !up);
    if (at.end !== follows) setFollows(at.end);
  };
  const to = (x) => link(['tasks', id], {line: x});
  const nextProblem = () => {
    const next = problems.find((x) => x.sequence > (line || 0)) || problems[0];
    go(to(next.sequence), {replace: true});
  };
  const text = useMemo(() => (lines || []).map((x) => `${x.time} ${x.level} ${x.message}`).join('\n'), [lines]);
  return html`<${Loaded} of=${log}>${lines && (lines.length === 0 ? html`<p class="quiet">It has written nothing.</p>` : html`
    <ol class="log" ref=${place} onScroll=${scroll} tabindex="0" aria-label="Log">${lines.map((x, i) => html`
      <${Line} key=${x.sequence} line=${x} before=${lines[i - 1]} zone=${zone} chosen=${x.sequence === line} to=${to(x.sequence)} />`)}</ol>
    <p class="row">${problems.length > 0 && html`<button onClick=${nextProblem}>Next of ${problems.length} problems</button>`}
      ${!follows && html`<button onClick=${toEnd}>To the end</button>`}<${Copy} text=${text}>Copy all</${Copy}>
      <a href=${address(`tasks/${id}/logs/download`).href} download>Download the whole log</a></p>`)}</${Loaded}>`;
}
