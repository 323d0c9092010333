// Tasks at times: the next ten, what became of the last ones, pause, resume and run now.
import {get, post, put, remove} from '../core/api.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {full, length, useZone} from '../core/time.js';
import {Action, Dialog, html, Json, Loaded, say, Status, Table, Time, useData, useState} from '../core/ui.js';
import {Form} from './form.js';

const path = (name) => `schedules/${encodeURIComponent(name)}`;
const when = (x) => (x.cron ? `${x.cron} (${x.time_zone})` : `every ${length(x.interval)}`);
const outcomes = {submitted: 'queued', missed: 'degraded', skipped: 'degraded', waiting: 'queued', refused: 'failed'};
const Outcome = ({of: h}) => html`<${Status} value=${h.status || outcomes[h.outcome]} word=${h.status || h.outcome} />`;

const State = ({of: x}) => (x.paused ? html`<${Status} value="cancelled" word="paused" />`
  : x.next ? html`<${Status} value="healthy" word="on" />` : html`<${Status} value="completed" word="has ended" />`);

function Buttons({schedule: x, done}) {
  const act = (what, text) => async () => {
    await post(`${path(x.name)}/${what}`);
    say(text);
    done();
  };
  return html`<span class="row"><${Action} act=${act('run', `${x.name} runs now.`)} aria-label=${`Run now: ${x.name}`}>Run now</${Action}>
    ${x.paused ? html`<${Action} act=${act('resume', `${x.name} goes on.`)} aria-label=${`Resume: ${x.name}`}>Resume</${Action}>`
      : html`<${Action} act=${act('pause', `${x.name} is paused.`)} aria-label=${`Pause: ${x.name}`}>Pause</${Action}>`}</span>`;
}

const fields = [
  {key: 'cron', name: 'At', hint: 'Minute, hour, day, month, weekday: 30 2 * * mon-fri'},
  {key: 'interval', name: 'Or every', hint: 'Such as 15m or 1h30m'},
  {key: 'time_zone', name: 'Time zone', hint: 'Such as Europe/Berlin; UTC when empty'},
  {key: 'missed', name: 'Times that passed while no node ran', options: [['once', 'one task for all of them'], ['all', 'one task for each'], ['skip', 'no task']]},
  {key: 'overlap', name: 'When the task before is unfinished', options: [['skip', 'leave this time out'], ['queue', 'wait for it'], ['allow', 'submit all the same']]},
  {key: 'description', name: 'Description'},
  {key: 'task', name: 'Task, as JSON', type: 'json', rows: 8, required: true},
];

/** `of`: the schedule that is changed; nothing: a new one. */
function Edit({of: old, close, done}) {
  const save = async ({name = old?.name, ...x}) => {
    await put(path(name), {...(old && {starts_at: old.starts_at, ends_at: old.ends_at, paused: old.paused}), ...x});
    close();
    done();
    go(link(['plans', 'schedules', name]));
  };
  return html`<${Dialog} title=${old ? `Change ${old.name}` : 'New schedule'} wide onClose=${close}>
    <${Form} fields=${old ? fields : [{key: 'name', name: 'Name', required: true}, ...fields]} acts=${{Save: save}}
      value=${old || {task: {name: 'check', task_type: 'system_health'}}} /></${Dialog}>`;
}

function Schedule({name}) {
  const may = useMay('operator');
  const zone = useZone();
  const [changes, change] = useState(false);
  const all = useData(async (signal) => {
    const [x, next] = await Promise.all([get(path(name), {}, signal), get(`${path(name)}/next`, {count: 10}, signal)]);
    return {x, slots: next.slots};
  }, [name], {every: 10000, wants: (e) => e.kind === 'task_created' && e.task?.origin?.id === name});
  const {x, slots} = all.data || {};
  const drop = async () => {
    await remove(path(name));
    go(link(['plans', 'schedules']));
  };
  return html`<h1>Schedule ${name}</h1><${Loaded} of=${all}>${x && html`
    <p class="row"><${State} of=${x} /> <span>${when(x)}</span> <span class="quiet">${x.description}</span></p>
    ${may && html`<p class="row"><${Buttons} schedule=${x} done=${all.reload} /><button onClick=${() => change(true)}>Change</button>
      <${Action} act=${drop} ask=${{text: `Remove the schedule ${name}?`, yes: 'Remove'}}>Remove</${Action}></p>`}
    ${changes && html`<${Edit} of=${x} close=${() => change(false)} done=${all.reload} />`}
    <h2>The next times</h2>${x.paused && html`<p>It is paused; resumed, it would run at:</p>`}
    ${slots.length ? html`<ol>${slots.map((t) => html`<li>${full(t, zone).replace(/\.\d+/, '')} <span class="quiet"><${Time} value=${t} /></span></li>`)}</ol>`
      : html`<p class="quiet">None.</p>`}
    ${x.queued.length > 0 && html`<p>${x.queued.length} earlier times wait for the task before them.</p>`}
    <h2>History</h2><${Table} label="History of the schedule" none="It has not run yet." rows=${x.history.map((h) => ({...h, id: h.time + h.outcome}))} columns=${[
      {name: 'When', of: (h) => html`<${Time} value=${h.time} />`},
      {name: 'What', of: (h) => html`<span><${Outcome} of=${h} />${h.count > 1 && ` ${h.count} times`}${h.by_hand && ', by hand'}</span>`},
      {name: 'Duration', of: (h) => length(h.duration)},
      {name: 'Task', of: (h) => (h.task ? html`<a href=${link(['tasks', h.task])}>Task of this time</a>` : '–')},
      {name: 'Note', of: (h) => h.note || h.error || ''}]} />
    <p><a href=${link(['tasks'], {origin: 'schedule', origin_id: name})}>All its tasks</a></p>
    <h2>What it submits</h2><${Json} value=${x.task} name=${name} />`}</${Loaded}>`;
}

function List() {
  const may = useMay('operator');
  const [makes, make] = useState(false);
  const all = useData((signal) => get('schedules', {}, signal), [], {every: 10000});
  return html`<h1>Schedules</h1>${may && html`<p><button onClick=${() => make(true)}>New schedule</button></p>`}
    ${makes && html`<${Edit} close=${() => make(false)} done=${all.reload} />`}
    <${Loaded} of=${all}><${Table} label="Schedules" rows=${(all.data?.schedules || []).map((x) => ({...x, id: x.name}))} none="No schedule yet."
      open=${(x) => link(['plans', 'schedules', x.name])} columns=${[
        {name: 'Schedule', of: (x) => x.name}, {name: 'State', of: (x) => html`<${State} of=${x} />`}, {name: 'When', of: when},
        {name: 'Next', of: (x) => html`<${Time} value=${x.next} />`},
        {name: 'Last run', of: (x) => (x.last_run ? html`<${Outcome} of=${x.last_run} />` : '–')},
        {name: 'Newest task', of: (x) => (x.last_task ? html`<a href=${link(['tasks', x.last_task])}>Look at it</a>` : '–')},
        ...(may ? [{name: 'Do', of: (x) => html`<${Buttons} schedule=${x} done=${all.reload} />`}] : [])]} /></${Loaded}>`;
}

export const Schedules = ({path: [name]}) => (name ? html`<${Schedule} key=${name} name=${name} />` : html`<${List} />`);
