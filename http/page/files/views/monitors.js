// What is looked after, with a trial before it is kept; and whose messages are held back.
import {get, post, put, remove} from '../core/api.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {length, zones} from '../core/time.js';
import {Action, Dialog, Field, html, Loaded, say, Status, Table, Time, useData, useState} from '../core/ui.js';
import {useForm} from './form.js';
import {amount, Value, word, worstFirst} from './values.js';

// What `target` means, and options that people need most.
const kinds = {
  system: [''], disk: [''], node: [''], task_queue: [''],
  service: ['http://..., https://..., tcp://HOST:PORT, tls://HOST:PORT, ping:HOST or dns:NAME', 'status=200-299,401  text=WORDS  json.status=ok'],
  process: ['Its name, or what the option "by" says', 'by=command-line  least=2'],
  filesystem: ['A path, or a pattern', 'writable=no'],
  database: ['An SQLite file, or postgresql://...'],
  heartbeat: ['A name; something has to report within the interval'],
  custom: ['A name; programs push its values, or a command prints them', 'command=NAME  format=nagios'],
  vehicle: ['Its name; empty: all of them', 'values=engine_rpm,oil_temp  may-be-away=yes'],
  agent: ['A name, a path or a pattern', 'git=needed'], workspace: ['A name, a path or a pattern', 'git=needed'],
};

export function Sight({resources}) {
  return html`${worstFirst(resources, (x) => x.resource_id).slice(0, 100).map((x) => html`<section key=${x.resource_type + x.resource_id}>
    <h3><${Status} value=${x.status} word=${`${x.resource_type} ${x.resource_id}`} /></h3>
    ${x.problem && html`<p class="problem">${x.problem}</p>`}
    <${Table} label=${`Values of ${x.resource_id}`} rows=${x.readings.map((r) => ({...r, id: r.name}))} none="It has no values."
      open=${(r) => link(['health', 'metrics'], {of: `${x.resource_type}/${x.resource_id}`, name: r.name})} columns=${[
        {name: 'Metric', of: (r) => r.name},
        {name: 'Value', of: (r) => html`<${Value} of=${r} /> ${r.note}`},
        {name: 'Warning', class: 'number', of: (r) => amount(r.warning, r.unit)},
        {name: 'Critical', class: 'number', of: (r) => amount(r.critical, r.unit)},
        {name: 'Lasting', class: 'number', of: (r) => (r.for ? length(r.for) : '–')}]} /></section>`)}`;
}

export function Monitors({query}) {
  const found = useData((signal) => get('monitors', {}, signal), [], {every: 10000});
  const may = useMay('operator');
  const words = (query.get('q') || '').toLowerCase();
  const all = (found.data?.monitors ?? []).map((x) => ({...x, id: x.name})).filter((x) => `${x.name} ${x.kind} ${x.target} ${x.description}`.toLowerCase().includes(words));
  return html`<div class="row"><input type="search" aria-label="Search monitors" placeholder="Search" defaultValue=${query.get('q') || ''}
      onInput=${(e) => go(link(['health', 'monitors'], {q: e.target.value}), {replace: true})} />
      ${may && html`<a class="end" href=${link(['health', 'new-monitor'])}>New monitor</a>`}</div>
    <${Loaded} of=${found}><${Table} label="Monitors" rows=${worstFirst(all, (x) => x.name)} open=${(x) => link(['health', 'monitors', x.name])} columns=${[
      {name: 'Name', of: (x) => x.name},
      {name: 'Status', of: (x) => (x.paused ? html`<span class="quiet"><span aria-hidden="true">‖</span> paused</span>` : html`<${Status} value=${x.status} />`)},
      {name: 'Looks at', of: (x) => html`${x.kind} ${x.target}${x.description && html`<div class="quiet">${x.description}</div>`}`},
      {name: 'Every', class: 'number', of: (x) => length(x.interval)},
      {name: 'Repair', of: (x) => x.repair?.task.name || (x.repair ? 'a task' : '–')}]} /></${Loaded}>`;
}

export function Monitor({name}) {
  const at = `monitors/${encodeURIComponent(name)}`;
  const found = useData((signal) => get(at, {}, signal), [name], {every: 5000});
  const [sight, setSight] = useState(null);
  const may = useMay('operator');
  const x = found.data;
  const change = (body, told) => async () => {
    await put(at, body);
    say(told);
    found.reload();
  };
  const gone = async () => {
    await remove(at);
    say(`${name} is removed`);
    go(link(['health', 'monitors']), {replace: true});
  };
  return html`<${Loaded} of=${found}>${x && html`<h2>${x.name}</h2>${x.description && html`<p>${x.description}</p>`}
    ${may && html`<p class="row"><${Action} act=${async () => setSight(await post('monitors/test', {name}))}>Look now</${Action}>
      <a href=${link(['health', 'new-monitor'], {like: name})}>Change</a>
      ${x.paused ? html`<${Action} act=${change({paused: false}, 'It looks again')}>Resume</${Action}>` :
        html`<${Action} act=${change({paused: true}, 'It looks no more')}>Pause</${Action}>`}
      <${Action} act=${gone} ask=${{text: `Remove the monitor ${name}? Its alerts are resolved.`, yes: 'Remove'}}>Remove</${Action}></p>`}
    <dl class="facts"><dt>Status</dt><dd>${x.paused ? 'paused' : html`<${Status} value=${x.status} />`}</dd>
      <dt>Looks at</dt><dd>${x.kind} ${x.target} ${x.node && `from ${x.node}`}</dd>
      <dt>Every</dt><dd>${length(x.interval)}, for at most ${length(x.timeout)}</dd>
      ${Object.entries(x.options).map(([option, value]) => html`<dt>${option}</dt><dd>${value}</dd>`)}
      ${x.depends_on.length > 0 && html`<dt>Depends on</dt><dd>${x.depends_on.join(', ')}</dd>`}
      ${x.repair && html`<dt>Repair</dt><dd>${x.repair.task.name || x.repair.task.task_type}, at most ${x.repair.most_per_hour} an hour, looked at again after ${length(x.repair.check_after)}</dd>`}
      <dt>Alerts</dt><dd><a href=${link(['health', 'alerts'], {monitor: name, state: 'open,acknowledged,resolved'})}>all of this monitor</a></dd></dl>
    <${Sight} resources=${x.resources} />
    ${sight && html`<${Dialog} wide title="What is seen now" onClose=${() => setSight(null)}><${Sight} resources=${sight.resources} /></${Dialog}>`}`}</${Loaded}>`;
}

const number = (text) => (text.trim() === '' ? null : Number(text));

const lasting = (x) => (x.for ? `${x.for}s` : '');

// The body that the node takes; thresholds are fields called `warning METRIC`, `critical METRIC` and `for METRIC`. Those that are
// as in `metrics` are left to the kind of the monitor.
function definition(fields, old, metrics) {
  const body = {kind: fields.kind, target: fields.target?.trim() ?? '', description: fields.description, interval: fields.interval, options: {}, thresholds: {...old?.thresholds}};
  for (const one of (fields.options ?? '').split('\n').map((x) => x.trim()).filter(Boolean)) {
    const [key, ...rest] = one.split('=');
    body.options[key.trim()] = rest.join('=').trim();
  }
  for (const [key, value] of Object.entries(fields)) {
    const [, part, metric] = /^(warning|critical|for) (.*)$/.exec(key) ?? [];
    const shown = metrics.get(metric);
    if (!shown || value.trim() === (part === 'for' ? lasting(shown) : String(shown[part] ?? ''))) continue;
    const one = part === 'for' ? value.trim() || 0 : number(value);
    body.thresholds[metric] = {...body.thresholds[metric], [part]: one};
  }
  for (const name of ['node', 'timeout', 'time_zone', 'depends_on', 'paused']) if (old) body[name] = old[name];
  if (fields.repair) body.repair = {command: fields.repair};
  else if (old?.repair && !('repair' in fields)) body.repair = {...old.repair};
  return body;
}

function Fields({old}) {
  const [kind, setKind] = useState(old?.kind ?? 'service');
  const [sight, setSight] = useState(old);
  const metrics = new Map((sight?.resources ?? []).flatMap((x) => x.readings).map((x) => [x.name, x]));
  const form = useForm(async (fields, button) => {
    const body = definition(fields, old, metrics);
    if (button === 'try') {
      setSight(await post('monitors/test', body));
      return;
    }
    const name = old?.name ?? fields.name;
    await put(`monitors/${encodeURIComponent(name)}`, body);
    say(`${name} looks every ${fields.interval}`);
    go(link(['health', 'monitors', name]), {replace: true});
  });
  const [target, options] = kinds[kind];
  return html`<form class="form" onSubmit=${form.submit}>${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required maxlength="256" /></${Field}>`}
    <${Field} name="Kind" error=${form.wrong('kind')}><select name="kind" onChange=${(e) => { setKind(e.target.value); setSight(null); }}>${Object.keys(kinds).map((x) => html`
      <option value=${x} selected=${x === kind}>${x}</option>`)}</select></${Field}>
    ${target && html`<${Field} name="What" hint=${target} error=${form.wrong('target')}><input name="target" defaultValue=${old?.target} /></${Field}>`}
    <${Field} name="Every" error=${form.wrong('interval')}><input name="interval" defaultValue=${old ? `${old.interval}s` : kind === 'heartbeat' ? '1d' : '30s'} /></${Field}>
    <${Field} name="Description" error=${form.wrong('description')}><input name="description" defaultValue=${old?.description} /></${Field}>
    <${Field} name="Options" hint=${`One a line. ${options ? `Such as: ${options}` : ''}`} error=${form.wrong('options')}><textarea name="options" rows="2" defaultValue=${
      Object.entries(old?.options ?? {}).map((x) => x.join('=')).join('\n')} /></${Field}>
    ${!old?.repair && html`<${Field} name="Repair" hint="A command of the node's configuration that is run when it is bad" error=${form.wrong('repair')}><input name="repair" /></${Field}>`}
    ${[...metrics.values()].filter((x) => x.unit !== 'bool' && !Array.isArray(old?.thresholds?.[x.name])).map((x) => html`
      <fieldset class="thresholds" key=${x.name}><legend>${word(x.name)}: now ${amount(x.value, x.unit)}</legend>
      ${[['warning', 'Warning at'], ['critical', 'Critical at'], ['for', 'Lasting']].map(([part, name]) => html`
        <${Field} name=${`${name}${part === 'for' || !x.unit ? '' : ` (${x.unit})`}`} error=${form.wrong(`thresholds/${x.name}/${part}`)}><input name=${`${part} ${x.name}`} inputmode=${part === 'for' ? undefined : 'decimal'}
          defaultValue=${part === 'for' ? lasting(x) : x[part]} /></${Field}>`)}</fieldset>`)}
    ${form.problem}
    <p class="row"><button class="main" disabled=${form.busy} >${old ? 'Change it' : 'Create it'}</button>
      <button disabled=${form.busy} value="try" formnovalidate>Try it once</button>
      <span class="quiet">A trial shows its values, and then their thresholds here.</span></p></form>
    ${sight && sight !== old && html`<h2>What the trial saw</h2><${Sight} resources=${sight.resources} />`}`;
}

/** A new one, or with `like` in the address one that is changed. */
export function MonitorForm({query}) {
  const like = query.get('like');
  const may = useMay('operator');
  const found = useData((signal) => (like ? get(`monitors/${encodeURIComponent(like)}`, {}, signal) : null), [like]);
  return html`<h2>${like ? `Change ${like}` : 'New monitor'}</h2>${!may ? html`<p>Your access key may not do that.</p>` : html`<${Loaded} of=${found}>${found.data !== undefined && html`<${Fields} old=${found.data} />`}</${Loaded}>`}`;
}

const parts = [['monitor', 'Monitor'], ['resource_type', 'Type'], ['resource_id', 'Resource'], ['metric', 'Metric']];

/** `first`: what its fields begin with. */
export function SilenceForm({first = {}, done}) {
  const [again, setAgain] = useState(false);
  const form = useForm(async (x) => {
    const body = {reason: x.reason};
    for (const [name] of parts) if (x[name]) body[name] = x[name];
    if (again) Object.assign(body, {time_zone: x.time_zone, hours: [{...(x.days && {days: x.days.replaceAll(' ', '')}), from: x.from, to: x.to}]});
    else body.ends_at = `+${x.long}`;
    await post('silences', body);
    say('Messages are held back; monitors go on looking');
    done();
  });
  return html`<form class="form" onSubmit=${form.submit}><p class="quiet">Of which alerts nobody is told. * stands for anything, an empty field fits all.</p>
    ${parts.map(([name, title]) => html`<${Field} name=${title} error=${form.wrong(name)}><input name=${name} defaultValue=${first[name]} /></${Field}>`)}
    <${Field} name="When"><select onChange=${(e) => setAgain(e.target.selectedIndex === 1)}><option>from now on, for</option><option>again and again</option></select></${Field}>
    ${again ? html`<${Field} name="Days" hint="mon-fri, sun; empty: every day" error=${form.wrong('hours')}><input name="days" /></${Field}>
      <${Field} name="From"><input name="from" type="time" required defaultValue="02:00" /></${Field}><${Field} name="To"><input name="to" type="time" required defaultValue="04:00" /></${Field}>
      <${Field} name="Time zone" error=${form.wrong('time_zone')}><input name="time_zone" defaultValue=${zones[0]} /></${Field}>` :
      html`<${Field} name="For" hint="30m, 2h, 3d" error=${form.wrong('ends_at')}><input name="long" defaultValue="2h" required /></${Field}>`}
    <${Field} name="Why" error=${form.wrong('reason')}><input name="reason" required /></${Field}>
    ${form.problem}<button class="main" disabled=${form.busy}>Hold them back</button></form>`;
}

const times = (x) => (x.hours.length ? `${x.hours.map((h) => `${h.days.length && h.days.length < 7 ? h.days.join(', ') : 'every day'} ${h.from} to ${h.to}`).join('; ')} (${x.time_zone})` : '');

export function Silences() {
  const found = useData((signal) => get('silences', {}, signal), [], {every: 30000});
  const [open, setOpen] = useState(false);
  const may = useMay('operator');
  const end = (x) => async () => {
    await remove(`silences/${encodeURIComponent(x.name)}`);
    say('It is over: what is still wrong is told now');
    found.reload();
  };
  const done = () => {
    setOpen(false);
    found.reload();
  };
  const which = (x) => parts.filter(([name]) => x[name]).map(([name, title]) => `${title.toLowerCase()} ${x[name]}`).join(', ') || 'all alerts';
  return html`${may && html`<p><button onClick=${() => setOpen(true)}>New silence…</button></p>`}
    ${open && html`<${Dialog} title="Hold messages back" onClose=${() => setOpen(false)}><${SilenceForm} done=${done} /></${Dialog}>`}
    <${Loaded} of=${found}><${Table} label="Silences" rows=${(found.data?.silences ?? []).map((x) => ({...x, id: x.name}))} none="Nothing is held back." columns=${[
      {name: 'Of', of: which},
      {name: 'Now', of: (x) => (x.active ? html`<span class="warn"><span aria-hidden="true">⊘</span> holds back</span>` : html`<span class="quiet"><span aria-hidden="true">○</span> not now</span>`)},
      {name: 'When', of: (x) => html`${times(x)} ${x.ends_at && html`ends <${Time} value=${x.ends_at} />`}`},
      {name: 'Why', of: (x) => `${x.reason}${x.by ? ` (${x.by})` : ''}`},
      {name: 'Do', of: (x) => may && html`<${Action} act=${end(x)} ask="End this silence?">End</${Action}>`}]} /></${Loaded}>`;
}
