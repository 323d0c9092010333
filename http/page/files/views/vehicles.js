// Vehicles: trouble codes, readiness monitors, sensor values and live data.
import {get, post, postOnLeaving, submit} from '../core/api.js';
import {Sparkline} from '../core/charts.js';
import {Empty, Notice, PageHeader, Panel} from '../core/layout.js';
import {useMayChange} from '../core/me.js';
import {link} from '../core/route.js';
import {Action, html, Loaded, say, Status, Table, Time, useData, useEffect, useRef, useState} from '../core/ui.js';
import {Approve, useReason} from './gates.js';
import {useNodes} from './parts.js';
import {cancelTask} from './task_actions.js';
import {amount, isOfVehicle, resourcesOf, Value, word, worst} from './values.js';

const at = (name) => `vehicles/${encodeURIComponent(name)}`;
const ofVehicles = (x) => x.task?.task_type === 'obd2_diagnostic' && !['task_log', 'task_progress'].includes(x.kind);

const Lamp = ({on}) => on !== undefined && html`<${Status} value=${on ? 'error' : 'healthy'} word=${`Check engine light ${on ? 'on' : 'off'}`} />`;

const Health = ({resources}) => (resources.length ? html`<${Status} value=${worst(resources)} />` : html`<${Status} value="no_data" word="not monitored" />`);
const useResources = () => useData(async (signal) => resourcesOf((await get('monitors', {}, signal)).monitors), [],
  {every: 15000, wants: (x) => x.kind.startsWith('alert_')}).data;

// Reads the vehicle, and announces the outcome.
async function read(name, reload) {
  const {id} = await post(`${at(name)}/diagnose`);
  const task = await get(`tasks/${id}`, {wait: 30});
  reload();
  if (!task.finished_at) say(`Still reading ${name}, or waiting for another task`);
  else if (task.status === 'completed') say(task.result?.problem || `Read ${name}`, Boolean(task.result?.problem));
  else throw new Error(task.error_message || `The task is ${task.status}`);
}

function List() {
  const found = useData((signal) => get('vehicles', {}, signal), [], {wants: ofVehicles, every: 60000});
  const resources = useResources();
  const may = useMayChange({task_type: 'obd2_diagnostic'});
  const all = found.data?.vehicles ?? [];
  return html`<${PageHeader} title="Vehicles" /><${Loaded} of=${found}>
    ${all.length === 0 && html`<${Empty} title="No vehicles yet"><p>Add a vehicle and its OBD2 adapter to a node's configuration file:</p>
      <p><code>vehicles { van { adapter = "bluetooth:00:1D:A5:68:98:8B" } }</code></p></${Empty}>`}
    <div class="cards">${all.map((x) => html`<section class="card" key=${x.name}><h2 class="row"><a href=${link(['vehicles', x.name])}>${x.name}</a>
        ${resources && html`<${Health} resources=${resources.filter(isOfVehicle(x.name))} />`}</h2>
      ${x.description && html`<p>${x.description}</p>`}
      ${!x.present && html`<p class="problem">Its node ${x.node} is unreachable.</p>`}
      ${x.problem && html`<p class="problem">${x.problem}</p>`}
      ${x.timestamp ? html`<p class="row"><${Lamp} on=${x.malfunction_lamp} /> ${x.battery_voltage !== undefined && html`<span>Battery ${amount(x.battery_voltage, 'V')}</span>`}</p>
        ${x.diagnostic_codes?.length > 0 ? html`<dl class="facts">${x.diagnostic_codes.map((y) => html`<dt class="mono">${y.code}</dt><dd>${y.description}</dd>`)}</dl>`
          : x.diagnostic_codes && html`<p>No stored trouble codes${x.problem && ' at the last successful read'}</p>`}` : html`<p class="quiet">No response yet.</p>`}
      <p class="quiet small">${x.timestamp && html`${x.problem ? 'The last read failed' : 'Last read'} <${Time} value=${x.timestamp} />${x.problem && x.diagnostic_codes && ', so the codes are older'} · `}${x.adapter ?? 'Adapter'} on ${x.node}</p>
      ${may && x.present && html`<${Action} act=${() => read(x.name, found.reload)}>Read now</${Action}>`}</section>`)}</div></${Loaded}>`;
}

const unfinished = ['pending', 'queued', 'running', 'retrying'];

// What is done with the vehicle, and was done last.
const useWork = (name) => useData(async (signal) => {
  const [open, last] = await Promise.all([get('tasks', {task_type: 'obd2_diagnostic', status: unfinished, limit: 200}, signal),
    get('tasks', {task_type: 'obd2_diagnostic', limit: 100}, signal)]);
  const all = [...open, ...last.filter((x) => !unfinished.includes(x.status))];
  return all.filter((x) => x.resources.exclusive.includes(`obd2:${name}`));
}, [name], {wants: ofVehicles, every: 60000});

// A task that clears waits here for its approval.
function Work({title, rows, done}) {
  const may = useMayChange({task_type: 'obd2_diagnostic'});
  return rows.length > 0 && html`<${Panel} title=${title} flush><${Table} label=${title} rows=${rows} open=${(x) => link(['tasks', x.id])} columns=${[
    {name: 'Task', of: (x) => x.name},
    {name: 'Status', class: 'bare', of: (x) => html`<${Status} value=${x.status} />${x.waits_for?.startsWith('gate:') && ' awaiting approval'}${x.error_message && html`<div class="problem">${x.error_message}</div>`}`},
    {name: 'Created', class: 'tight', of: (x) => html`<${Time} value=${x.created_at} />`},
    {name: 'Actions', class: 'actions', of: (x) => may && unfinished.includes(x.status) && html`<span class="row">
      ${x.required_gates.includes('clear-codes') && x.waits_for === 'gate:clear-codes' && html`<${Approve} id=${x.id} task=${x.name} gate="clear-codes" done=${done} class="main" />`}
      <${Action} act=${() => cancelTask(x.id, done)}>Cancel</${Action}></span>`}]} /></${Panel}>`;
}

// One task reads the values again and again; it is cancelled when one leaves, and ends by itself.
function Live({name, namedByNode, known}) {
  const [chosen, choose] = useState([]);
  const [task, setTask] = useState(null);
  const [all, set] = useState({});
  const running = useRef(null);
  const end = () => {
    if (running.current) postOnLeaving(`tasks/${running.current}/cancel`);
    running.current = null;
    setTask(null);
  };
  const start = async () => {
    set({});
    const made = await submit('tasks', {name: `Live values of ${name}`, task_type: 'obd2_diagnostic',
      ...(namedByNode && {placement: {node: name}}),
      payload: {vehicle: namedByNode ? undefined : name, action: 'live', for: '10m', ...(chosen.length && {values: chosen})}});
    running.current = made.id;
    setTask(made.id);
  };
  useEffect(() => {
    addEventListener('pagehide', end);
    return () => {
      removeEventListener('pagehide', end);
      end();
    };
  }, [name]);
  useEffect(() => {
    if (!task) return undefined;
    let after = 0;
    const timer = setInterval(async () => {
      try {
        const log = await get(`tasks/${task}/logs`, {after, limit: 100});
        if (running.current !== task) return;
        if (log.entries.length) {
          after = log.entries.at(-1).sequence;
          set((old) => {
            const next = {...old};
            for (const {data} of log.entries) for (const [key, x] of Object.entries(data ?? {}))
              if (x && 'value' in x) next[key] = {unit: x.unit, values: [...next[key]?.values ?? [], x.value].slice(-300)};
            return next;
          });
        } else {
          const x = await get(`tasks/${task}`);
          if (!x.finished_at || running.current !== task) return;
          running.current = null;
          setTask(null);
          if (x.error_message) say(x.error_message, true);
        }
      } catch (error) {
        say(error.message, true);
        end();
      }
    }, 1000);
    return () => clearInterval(timer);
  }, [task]);
  const flip = (x) => choose(chosen.includes(x) ? chosen.filter((y) => y !== x) : [...chosen, x]);
  const rows = Object.entries(all).map(([id, x]) => ({id, ...x}));
  const numeric = (show) => (x) => typeof x.values[0] === 'number' && show(x);
  return html`<${Panel} title="Live data" actions=${task ? html`<${Status} value="running" word=${rows.length ? 'reading every second' : 'waiting for the adapter'} />
      <button onClick=${end}>Stop</button>` : html`<${Action} act=${start}>Start live data</${Action}>`}>
    ${!task && known.length > 0 && html`<details><summary>Select values${chosen.length ? ` (${chosen.length} selected)` : ''}</summary><p class="chips">${known.map((x) => html`
      <button class="chip" aria-pressed=${chosen.includes(x)} onClick=${() => flip(x)}>${word(x)}</button>`)}</p></details>`}
    ${rows.length > 0 && html`<${Table} label="Live values" rows=${rows} columns=${[
      {name: 'Value', of: (x) => word(x.id)},
      {name: 'Current', class: 'number', of: (x) => amount(x.values.at(-1), x.unit)},
      {name: 'Min', class: 'number', of: numeric((x) => amount(Math.min(...x.values), x.unit))},
      {name: 'Max', class: 'number', of: numeric((x) => amount(Math.max(...x.values), x.unit))},
      {name: 'Trend', class: 'bare', of: numeric((x) => html`<${Sparkline} values=${x.values} label=${`Trend of ${word(x.id)}`} />`)}]} />`}</${Panel}>`;
}

// Each code once, with all lists that it stands in.
function codes(report) {
  const all = new Map();
  for (const [list, kind] of [['diagnostic_codes', 'stored'], ['pending_codes', 'pending'], ['permanent_codes', 'permanent']])
    for (const x of report[list] ?? []) {
      const id = `${x.code} ${x.unit}`;
      const old = all.get(id) ?? {id, ...x, kinds: []};
      all.set(id, {...old, kinds: [...old.kinds, kind]});
    }
  return [...all.values()];
}

function Values({live, units = {}, watched = {}, name}) {
  return html`<dl class="values">${Object.entries(live ?? {}).map(([id, value]) => html`<div key=${id}>
    <dt>${watched[id] ? html`<a href=${link(['health', 'metrics'], {of: `vehicle/${name}`, name: id})}>${word(id)}</a>` : word(id)}</dt>
    <dd>${amount(value, units[id])}${watched[id] && (watched[id].value !== value || watched[id].status !== 'healthy') &&
      html`, <${Value} of=${watched[id]} now="now " />`}</dd></div>`)}</dl>`;
}

function Report({x, name, watched}) {
  const names = Object.fromEntries((x.control_units ?? []).map((y) => [y.unit, y.name]));
  const found = codes(x);
  const ready = Object.entries(x.readiness ?? {});
  const open = ready.filter(([, done]) => !done).length;
  return html`${x.problem && html`<${Notice} tone="bad" role="status"><p>${x.problem}</p></${Notice}>`}
    ${x.notes?.length > 0 && html`<${Notice}>${x.notes.map((y) => html`<p>${y}</p>`)}</${Notice}>`}
    <${Panel} title="Trouble codes" flush><${Table} label="Trouble codes" rows=${found} none=${x.diagnostic_codes ? 'No trouble codes.' : 'The codes were not read.'} columns=${[
      {name: 'Code', class: 'tight', of: (y) => html`<strong>${y.code}</strong>`},
      {name: 'Description', class: 'wide bare', of: (y) => y.description ?? 'Manufacturer-specific; see the service manual'},
      {name: 'Kind', class: 'bare', of: (y) => html`<${Status} value=${y.kinds.includes('stored') ? 'error' : 'warning'} word=${y.kinds.join(', ')} />`},
      {name: 'ECU', of: (y) => names[y.unit] ?? y.unit}]} />
    ${found.length > 0 && html`<p class="quiet small">A code names a symptom, not always the faulty part. Permanent codes clear once the vehicle's own test passes.</p>`}</${Panel}>
    ${(x.freeze_frames ?? []).map((y) => html`<${Panel} key=${`${y.unit} ${y.frame}`} title=${`Freeze frame${y.code ? ` for ${y.code}` : ''}`}>
      <${Values} live=${y.live_data} units=${x.units} /></${Panel}>`)}
    ${ready.length > 0 && html`<${Panel} title="Readiness monitors"><p>${open ? `Incomplete: ${open} of ${ready.length}. A few days of city and highway driving usually complete them.`
      : `All ${ready.length} are complete.`}</p>
      <p class="chips">${ready.map(([part, done]) => html`<${Status} value=${done ? 'completed' : 'waiting'} word=${`${word(part)}${done ? '' : ': incomplete'}`} />`)}</p></${Panel}>`}
    <${Panel} title="Sensor values"><${Values} live=${x.live_data} units=${x.units} watched=${watched} name=${name} /></${Panel}>
    ${x.control_units && html`<${Panel} title="ECUs" flush><${Table} label="ECUs" rows=${x.control_units.map((y) => ({...y, id: y.unit}))} columns=${[
      {name: 'Address', of: (y) => y.unit}, {name: 'Name', of: (y) => y.name ?? '–'},
      {name: 'Calibration', of: (y) => (y.calibration_ids ?? []).map((z, i) => `${z} ${y.calibration_numbers?.[i] ?? ''}`).join(', ')}]} /></${Panel}>`}`;
}

function Vehicle({name}) {
  const found = useData((signal) => get(at(name), {}, signal), [name], {wants: ofVehicles, every: 5000});
  const may = useMayChange({task_type: 'obd2_diagnostic'});
  const ask = useReason();
  const servers = useNodes(); // an edge node cannot clear codes
  const work = useWork(name);
  const tasks = work.data ?? [];
  const open = (y) => unfinished.includes(y.status);
  const last = tasks.find((y) => !open(y));
  const again = () => {
    work.reload();
    found.reload();
  };
  const x = found.data;
  const report = x?.report;
  const seen = x?.watched.find((y) => !y.resource_id.includes('/'));
  const watched = Object.fromEntries((seen?.readings ?? []).map((y) => [y.name, y]));
  const resources = useResources()?.filter(isOfVehicle(name));
  const monitor = resources?.[0]?.monitor;
  const clear = () => ask({title: `Clear the trouble codes of ${name}`, yes: 'Request approval',
    detail: 'This also erases freeze frames and readiness monitors. The engine must be off.', act: async (body) => {
      await post(`${at(name)}/clear`, body);
      say('The vehicle is read first. Then approve the task on this page.');
      again();
    }});
  const problem = (text) => html`<${Notice} tone="bad" role="status"><p>${text}</p></${Notice}>`;
  return html`<${PageHeader} title=${name} parent=${{href: link(['vehicles']), title: 'Vehicles'}} meta=${x?.description}
      badge=${html`${resources && html`<${Health} resources=${resources} />`}<${Lamp} on=${report?.malfunction_lamp} />`}>
    ${may && x && html`<${Action} class="main" act=${() => read(name, again)}>Read now</${Action}>
      ${servers.includes(x.node) && (report?.diagnostic_codes?.length > 0 || report?.pending_codes?.length > 0) && html`<button class="danger" onClick=${clear}>Clear codes…</button>`}`}</${PageHeader}>
    <${Loaded} of=${found}>${x && html`<div class="split"><div class="stack">
    ${!x.present && problem(`Its node ${x.node} is unreachable.`)}
    ${last?.status === 'failed' ? problem(html`<a href=${link(['tasks', last.id])}>${last.name}</a> failed: ${last.error_message}`) : x.problem && problem(x.problem)}
    <${Work} title="In progress" rows=${tasks.filter(open)} done=${again} />
    ${!report && !x.problem && html`<${Empty} title="No response yet">The ignition must be on. A hybrid or electric vehicle must be in READY mode.</${Empty}>`}
    ${report && html`<${Report} x=${report} name=${seen?.resource_id ?? name} watched=${watched} />`}
    ${may && html`<${Live} name=${name} namedByNode=${x.named_by_node} known=${Object.entries(report?.live_data ?? {}).filter(([, y]) => typeof y === 'number').map(([y]) => y)} />`}
    <${Work} title="History" rows=${tasks.filter((y) => !open(y)).slice(0, 10)} /></div>
    <${Panel} title="Details"><dl class="facts">${report && html`<dt>Last read</dt><dd><${Time} value=${report.timestamp} />${
        x.task && html` <a href=${link(['tasks', x.task])}>View task</a>`}</dd>
        <dt>Battery</dt><dd>${amount(watched.battery_voltage?.value ?? report.battery_voltage, 'V')}</dd>
        <dt>VIN</dt><dd>${report.vin ?? '–'}</dd><dt>Protocol</dt><dd>${report.protocol ?? '–'}</dd>`}
      <dt>Adapter</dt><dd>${[x.adapter, report?.adapter].filter(Boolean).join(', ')}</dd><dt>Node</dt><dd>${x.node}</dd>
      ${monitor && html`<dt>Monitor</dt><dd><a href=${link(['health', 'monitors', monitor])}>${monitor}</a> <${Health} resources=${resources} /> ${seen?.problem}</dd>`}</dl></${Panel}>
    </div>`}</${Loaded}>`;
}

export default function Vehicles({path}) {
  return path[0] ? html`<${Vehicle} key=${path[0]} name=${path[0]} />` : html`<${List} />`;
}
