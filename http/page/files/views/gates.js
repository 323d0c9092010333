// Gates, and the buttons that open one or approve a task.
import {get, getTagged, post, putIf} from '../core/api.js';
import {count} from '../core/format.js';
import {Empty, PageHeader, Panel} from '../core/layout.js';
import {useMay, useMayChange, useMe} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Field, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {apiPath, breadcrumb, Delete, Editor} from './editor.js';
import {Select, useForm} from './form.js';
import {exactDuration} from './inputs.js';
import {askFor, matches, Named, Search, Submit, windowsText} from './parts.js';

const kind = {noun: 'gate', title: 'Gates', list: ['plans', 'gates']};
const path = (name) => apiPath(kind, name);

/** `const ask = useReason(); ask({title, detail, yes, act})`: asks for a name and a reason, then calls `act({by, reason})` and shows its error. */
export function useReason() {
  const me = useMe();
  return ({detail, act, ...question}) => {
    const name = localStorage.getItem('overwatch.name') || '';
    const fields = [...me.key ? [] : [{key: 'by', name: 'Your name', required: true, maxlength: 200, autocomplete: 'name', autofocus: !name, value: name}],
      {key: 'reason', name: 'Reason', required: true, maxlength: 4000, autofocus: true}];
    askFor({...question, fields, children: detail && html`<p>${detail}</p>`, act: (sent) => {
      if (sent.by) localStorage.setItem('overwatch.name', sent.by);
      return act(sent);
    }});
  };
}

export function Switch({gate, done, named, class: look}) {
  const ask = useReason();
  const open = !gate.open;
  const click = () => ask({title: `${open ? 'Open' : 'Close'} the gate ${gate.name}`, yes: open ? 'Open' : 'Close', act: async (x) => {
    await putIf(path(gate.name), {...x, open}, '*').catch((error) => {
      throw error.status === 412 ? new Error('Someone has deleted this gate.') : error;
    });
    say(`${open ? 'Opened' : 'Closed'} gate ${gate.name}`);
    done?.();
  }});
  return html`<button type="button" class=${look} onClick=${click}>${open ? 'Open' : 'Close'} ${named ? `the gate ${gate.name}` : 'gate'}</button>`;
}

export function Approve({id, task, gate, done, class: look}) {
  const ask = useReason();
  const click = () => ask({title: `Approve ${task || 'this task'}`, yes: 'Approve', act: async (x) => {
    await post(`tasks/${id}/approve`, {...x, gate});
    say('Approved');
    done?.();
  }});
  return html`<button type="button" class=${look} onClick=${click}>Approve</button>`;
}

const stateOf = (x) => (x.kind === 'approval' ? ['waiting', 'per task'] : x.open ? ['completed', 'open'] : ['degraded', 'closed']);
const GateState = ({gate}) => html`<${Status} value=${stateOf(gate)[0]} word=${stateOf(gate)[1]} />`;

/** What controls a gate, in words. */
function control(x) {
  if (x.kind === 'approval') return 'Approval for each task';
  if (x.kind === 'window') return `Open ${windowsText(x.windows, x.time_zone)}`;
  if (!x.condition) return 'Manual';
  const {metric, above, below, margin, for: lasting} = x.condition;
  return `Closes at ${metric} ${above === undefined ? `≤ ${below}` : `≥ ${above}`}${lasting ? ` for ${exactDuration(lasting)}` : ''}; margin ${margin}`;
}

/** The value of a health gate and its age, in words; nothing for other gates. */
function valueText({reading, open}) {
  if (!reading) return '';
  const age = exactDuration(Math.max(1, Math.round(reading.age)));
  if (reading.value === null) return `No value for ${age}, so the gate stays ${open ? 'open' : 'closed'}`;
  return `Value ${count(reading.value)}${reading.node ? ` on ${reading.node}` : ''}, measured ${age} ago`;
}

const scanned = 1000;

/** The newest tasks that wait for gates, oldest first. `cut`: there are older ones. */
async function waiting(signal) {
  const all = await get('tasks', {waits_for: 'gate', limit: scanned}, signal);
  return Object.assign(all.reverse(), {cut: all.length === scanned});
}

/** A task names only the first gate that it waits for. */
const waitsFor = (gate) => (task) => task.waits_for === `gate:${gate.name}` || (task.required_gates.includes(gate.name) &&
  (gate.kind === 'approval' ? !task.approvals.some((x) => x.gate === gate.name) : !gate.open));

/** One row for each task and each of these gates that it waits for. */
const waitsAt = (gates, tasks) => gates.flatMap((gate) => tasks.filter(waitsFor(gate)).map((x) => ({...x, id: `${x.id} ${gate.name}`, task: x.id, gate})));

const on = {every: 10000, wants: (x) => x.kind.startsWith('gate') || x.kind === 'task_approved'}; // not each task: the list is long

function Waiting({title, tasks, done}) {
  const may = useMayChange();
  const columns = [
    {name: 'Task', of: (x) => x.name},
    {name: 'Gate', of: (x) => x.gate.name},
    {name: 'Created', class: 'tight', of: (x) => html`<${Time} value=${x.created_at} />`},
    ...(may && tasks.some((x) => x.gate.kind === 'approval') ? [{name: 'Actions', class: 'actions',
      of: (x) => html`<${Approve} id=${x.task} task=${x.name} gate=${x.gate.name} done=${done} class="small" />`}] : []),
  ];
  return html`<${Panel} title=${title} flush><${Table} label=${title} columns=${columns} rows=${tasks} limit=${25} open=${(x) => link(['tasks', x.task])}
    none="No tasks are waiting." /></${Panel}>`;
}

const Cut = () => html`<p class="quiet small">Only the newest ${count(scanned)} waiting tasks are counted.</p>`;

function Details({name}) {
  const may = useMay('operator');
  const all = useData(async (signal) => {
    const [{value: gate, tag}, tasks] = await Promise.all([getTagged(path(name), signal), waiting(signal)]);
    return {gate, tag, cut: tasks.cut, tasks: waitsAt([gate], tasks)};
  }, [name], on);
  const {gate, tag, tasks, cut} = all.data || {};
  return html`<${PageHeader} title=${name} parent=${breadcrumb(kind)} badge=${gate && html`<${GateState} gate=${gate} />`}
      meta=${gate && [control(gate), valueText(gate), gate.description].filter(Boolean).join(' · ')}>
    ${may && gate && html`${gate.kind === 'manual' && html`<${Switch} gate=${gate} done=${all.reload} class="main" />`}
      <${Delete} kind=${kind} name=${name} tag=${tag} detail="No unfinished task or definition may require it." />`}</${PageHeader}>
    <${Loaded} of=${all}>${gate && html`<div class="stack">
    <${Waiting} title="Waiting tasks" tasks=${tasks} done=${all.reload} />${cut && html`<${Cut} />`}
    <${Panel} title="History" flush><${Table} label="Gate history" rows=${gate.history.map((x, i) => ({...x, id: gate.history.length - i}))} columns=${[
      {name: 'Change', of: (x) => (gate.kind === 'approval' ? 'Defined' : x.open ? 'Opened' : 'Closed')},
      {name: 'Time', class: 'tight bare', of: (x) => html`<${Time} value=${x.time} />`},
      {name: 'By', of: (x) => x.by || '–'}, {name: 'Reason', class: 'wide', of: (x) => x.reason || '–'}]} /></${Panel}></div>`}</${Loaded}>`;
}

function GateForm({save, back}) {
  const form = useForm(({name, ...body}) => save(name.trim(), body));
  return html`<form class="editor stack" onSubmit=${form.submit}><${Panel} title="Gate"><div class="pair">
      <${Field} name="Name" error=${form.wrong('name')}><input name="name" required autocomplete="off" /></${Field}>
      <${Field} name="Kind" hint="For metric and time window gates, see overwatch gates set --help">
        <${Select} name="kind" options=${[['manual', 'Manual: opens for all tasks'], ['approval', 'Approval: opens for one task']]} /></${Field}></div>
      <${Field} name="Description" error=${form.wrong('description')}><input name="description" autocomplete="off" /></${Field}></${Panel}>
    <${Submit} form=${form} back=${back} label="Create gate" /></form>`;
}

export const Gate = ({name}) => (name ? html`<${Details} name=${name} />` : html`<${Editor} kind=${kind} form=${GateForm} />`);

export function Gates({path: here, query}) {
  const may = useMay('operator');
  const all = useData(async (signal) => {
    const [{gates}, tasks] = await Promise.all([get('gates', {}, signal), waiting(signal)]);
    return {gates, tasks};
  }, [], on);
  const {gates, tasks} = all.data || {};
  const approvals = gates && waitsAt(gates.filter((x) => x.kind === 'approval'), tasks);
  const blocked = (x) => tasks.filter(waitsFor(x)).length;
  const columns = [
    {name: 'Gate', sort: (x) => x.name, of: (x) => html`<${Named} href=${link([...kind.list, x.name])} name=${x.name} detail=${x.description} />`},
    {name: 'State', class: 'bare', sort: (x) => stateOf(x)[1], of: (x) => html`<${GateState} gate=${x} />`},
    {name: 'Control', class: 'bare', of: (x) => [control(x), valueText(x)].filter(Boolean).join(' · ')},
    {name: 'Last change', class: 'wide', sort: (x) => x.since ?? '',
      of: (x) => html`<span><${Time} value=${x.since} />${x.by && ` by ${x.by}`}${x.reason && `: ${x.reason}`}</span>`},
    {name: 'Waiting', class: 'number', of: (x) => count(blocked(x))},
    ...(may ? [{name: 'Actions', class: 'actions', of: (x) => x.kind === 'manual' && html`<${Switch} gate=${x} done=${all.reload} class="small" />`}] : []),
  ];
  return html`<div class="toolbar"><${Search} path=${here} query=${query} label="Search gates" />
      ${may && html`<button class="main end" onClick=${() => go(link(here, {new: 1}))}>New gate</button>`}</div>
    <${Loaded} of=${all}>${gates && html`<div class="stack">
    <${Table} label="Gates" columns=${columns} limit=${50} rows=${gates.filter((x) => matches(query.get('q'), x.name, x.description)).map((x) => ({...x, id: x.name}))}
      none=${gates.length ? 'No gates match this search.'
        : html`<${Empty} title="No gates yet">A task starts only while the gates it requires are open.</${Empty}>`} />
    ${approvals.length > 0 && html`<${Waiting} title="Awaiting approval" tasks=${approvals} done=${all.reload} />`}
    ${tasks.cut && html`<${Cut} />`}</div>`}</${Loaded}>`;
}
