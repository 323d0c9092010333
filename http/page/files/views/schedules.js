// Schedules with their recent outcomes and upcoming runs.
import {get, getTagged, post} from '../core/api.js';
import {percent, plural} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel, Stat} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length, useZone} from '../core/time.js';
import {Action, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {describeCron} from './cron.js';
import {apiPath, breadcrumb, Delete, Editor} from './editor.js';
import {exactDuration, wallTime} from './inputs.js';
import {Choices, matches, Named, Search} from './parts.js';
import {Notified} from './routing.js';
import {missedPolicies, overlapPolicies, ScheduleForm} from './schedule_form.js';
import {failureOf, loadSchedules, outcomeOf, Runs, stateOf} from './schedule_runs.js';
import {useMaintenance} from './silences.js';
import {TemplateFacts} from './template.js';

const kind = {noun: 'schedule', title: 'Schedules', list: ['plans', 'schedules']};
const stripRuns = 20;

const inWords = (x) => (x.cron ? describeCron(x.cron) || x.cron : `Every ${exactDuration(x.interval)}`);
const expression = (x) => x.cron && html`<code>${x.cron}</code> ${x.time_zone}`;

const Outcome = ({run}) => html`<${Status} value=${outcomeOf(run)[0]} word=${outcomeOf(run)[1]} />`;

const states = {failing: 'failed', active: 'healthy', paused: 'paused', ended: 'cancelled'};
const State = ({of: x}) => html`<${Status} value=${states[stateOf(x)]} word=${stateOf(x)} />`;

function Buttons({schedule: x, done, look}) {
  const act = (what, text) => async () => {
    await post(`${apiPath(kind, x.name)}/${what}`);
    say(`${text} ${x.name}`);
    done();
  };
  const [what, label, text] = x.paused ? ['resume', 'Resume', 'Resumed'] : ['pause', 'Pause', 'Paused'];
  return html`<${Action} class=${look ?? 'main'} act=${act('run', 'Started')} aria-label=${`Run now: ${x.name}`}>Run now</${Action}>
    <${Action} class=${look} act=${act(what, text)} aria-label=${`${label}: ${x.name}`}>${label}</${Action}>`;
}

function Numbers({schedule: x}) {
  const ended = x.history.filter((run) => ['completed', 'failed'].includes(outcomeOf(run)[0]));
  const good = ended.filter((run) => run.status === 'completed');
  const timed = good.filter((run) => run.duration !== null);
  return html`<div class="stats"><${Stat} label="Next run" value=${html`<${Time} value=${x.next} />`} />
    <${Stat} label="Last run" value=${html`<${Time} value=${x.last_run?.time} none="never" />`} hint=${x.last_run?.status} />
    <${Stat} label="Success rate" value=${ended.length ? percent(100 * good.length / ended.length) : '–'} hint=${ended.length > 0 && `of the last ${plural(ended.length, 'run')}`}
      tone=${good.length < ended.length ? (failureOf(x) ? 'bad' : 'warn') : undefined} />
    <${Stat} label="Average duration" value=${timed.length ? length(timed.reduce((sum, run) => sum + run.duration, 0) / timed.length) : '–'} hint="of completed runs" /></div>`;
}

function Details({name}) {
  const may = useMay('operator');
  const zone = useZone();
  const all = useData(async (signal) => {
    const [{value, tag}, next] = await Promise.all([getTagged(apiPath(kind, name), signal), get(`${apiPath(kind, name)}/next`, {count: 5}, signal)]);
    return {x: value, tag, slots: next.slots};
  }, [name], {every: 5000, wants: (e) => e.task?.origin?.id === name && !['task_log', 'task_progress'].includes(e.kind)});
  const maintenance = useMaintenance(`schedule/${name}`);
  const {x, tag, slots} = all.data || {};
  const failure = x && failureOf(x);
  const policy = (all, value) => all.find(([key]) => key === value)[1];
  return html`<${PageHeader} title=${name} parent=${breadcrumb(kind)} badge=${x && html`<${State} of=${x} />`}
      meta=${x && [inWords(x) + (x.cron ? ` (${x.time_zone})` : ''), x.description].filter(Boolean).join(' · ')}>
    ${may && x && html`<${Buttons} schedule=${x} done=${all.reload} />${maintenance.button}<a class="button" href=${link([...kind.list, name], {edit: 1})}>Edit</a>
      <${Delete} kind=${kind} name=${name} tag=${tag} detail="Its tasks are kept." />`}</${PageHeader}>
    <${Loaded} of=${all}>${x && html`<div class="stack">
    ${failure && html`<${Notice} tone="bad"><p><strong>The last run ${failure.status ? 'failed' : 'was rejected'}:</strong> ${failure.error || failure.note}${' '}
      ${failure.task && failure.status && html`<a href=${link(['tasks', failure.task])}>View output</a>`}</p></${Notice}>`}
    ${maintenance.notice}<${Notified} noun="schedule" receivers=${x.receivers} />
    <${Numbers} schedule=${x} />
    <div class="split"><${Panel} title="History" flush actions=${html`<a href=${link(['tasks'], {origin: 'schedule', origin_id: name})}>All tasks</a>`}>
      ${x.history.length > 0 && html`<div class="wide-strip inset"><${Runs} schedule=${x} slots=${50} /></div>`}
      <${Table} label="Run history" limit=${15} none="No runs yet." rows=${x.history.map((run, i) => ({...run, id: `${run.time} ${run.task ?? i}`}))} columns=${[
        {name: 'Scheduled', class: 'tight', of: (run) => (run.task ? html`<a href=${link(['tasks', run.task])}>${wallTime(run.time, zone)}</a>` : wallTime(run.time, zone))},
        {name: 'Outcome', class: 'bare tight', of: (run) => html`<${Outcome} run=${run} />${run.count > 1 && ` × ${run.count}`}${run.by_hand && html` <span class="tag">manual</span>`}`},
        {name: 'Duration', class: 'number', of: (run) => length(run.duration)},
        {name: 'Message', class: 'wide bare', of: (run) => run.note || run.error || ''}]} /></${Panel}>
    <div class="stack"><${Panel} title="Upcoming runs">${x.paused && html`<p class="quiet">Paused. If resumed, it runs at:</p>`}
      ${slots.length ? html`<ol class="upcoming">${slots.map((t) => html`<li>${wallTime(t, zone)} <span class="quiet"><${Time} value=${t} /></span></li>`)}</ol>
        <p class="quiet small">Times are in ${zone}.</p>` : html`<p class="quiet">None.</p>`}
      ${x.queued.length > 0 && html`<p>${plural(x.queued.length, 'run')} queued behind the previous one.</p>`}</${Panel}>
    <${Panel} title="Task"><${TemplateFacts} task=${x.task} /></${Panel}>
    <${Panel} title="Options"><dl class="facts">${x.cron && html`<dt>Cron expression</dt><dd>${expression(x)}</dd>`}
      ${x.each_node && html`<dt>Runs on</dt><dd>Every node that has the task's placement labels</dd>`}
      <dt>Overlap</dt><dd>${policy(overlapPolicies, x.overlap)}</dd><dt>Missed runs</dt><dd>${policy(missedPolicies, x.missed)}</dd>
      ${x.starts_at && html`<dt>Start</dt><dd>${wallTime(x.starts_at, zone)}</dd>`}${x.ends_at && html`<dt>End</dt><dd>${wallTime(x.ends_at, zone)}</dd>`}</dl></${Panel}></div>
    </div></div>`}</${Loaded}>`;
}

export const Schedule = ({name, query}) => (name && !query.has('edit') ? html`<${Details} name=${name} />`
  : html`<${Editor} kind=${kind} name=${name} form=${ScheduleForm} />`);

export function Schedules({path, query}) {
  const may = useMay('operator');
  const found = useData((signal) => loadSchedules(stripRuns, signal), [], {every: 10000});
  const all = (found.data || []).map((x) => ({...x, id: x.name, state: stateOf(x)}));
  const searched = all.filter((x) => matches(query.get('q'), x.name, x.description, x.task.name));
  const state = query.get('state');
  const order = Object.keys(states);
  const having = (value) => searched.filter((x) => !value || x.state === value || x.health === value);
  const linkedOnly = [['untried', 'No result yet'], ['ended', 'Ended']].filter(([value]) => value === state);
  return html`<div class="toolbar"><${Search} path=${path} query=${query} label="Search schedules" />
      <${Choices} path=${path} query=${query} name="state" label="State" options=${[['', 'All'], ['failing', 'Failing'], ['succeeding', 'Healthy'], ['paused', 'Paused'], ...linkedOnly]
        .map(([value, title]) => [value, title, having(value).length])} />
      ${may && html`<button class="main end" onClick=${() => go(link(path, {new: 1}))}>New schedule</button>`}</div>
    <${Loaded} of=${found}><${Table} label="Schedules" limit=${50} rows=${having(state)} sort=${{by: 'State'}}
      none=${all.length ? 'No schedules match these filters.' : html`<${Empty} title="No schedules yet">A schedule submits a task by cron expression or interval.</${Empty}>`}
      columns=${[
        {name: 'Schedule', sort: (x) => x.name, of: (x) => html`<${Named} href=${link([...kind.list, x.name])} name=${x.name} detail=${x.description} />`},
        {name: 'State', class: 'bare', sort: (x) => order.indexOf(x.state), of: (x) => html`<${State} of=${x} />`},
        {name: 'When', class: 'wide bare', of: (x) => html`<div>${inWords(x)}<div class="quiet small">${expression(x)}</div></div>`},
        {name: 'Recent runs', class: 'wide bare', of: (x) => html`<${Runs} schedule=${x} slots=${stripRuns} />`},
        {name: 'Last run', class: 'tight', sort: (x) => x.last_run?.time ?? '', of: ({last_run: run}) => (run ? html`<a href=${link(['tasks', run.task])}>
          <${Status} plain value=${outcomeOf(run)[0]} word=${outcomeOf(run)[1]} /></a> <span class="quiet small below"><${Time} value=${run.time} /></span>` : '–')},
        {name: 'Next run', class: 'tight', sort: (x) => x.next ?? '9', of: (x) => html`<${Time} value=${x.next} />`},
        ...(may ? [{name: 'Actions', class: 'actions', of: (x) => html`<span class="row acts"><${Buttons} schedule=${x} done=${found.reload} look="small" /></span>`}] : []),
      ]} /></${Loaded}>`;
}
