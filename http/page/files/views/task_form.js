// The form for a new task, blank or copied from another. Its fields come from the OpenAPI document, so it has all of them.
import {aboutField, get, parseJson, plainMessage, submit as submitOnce} from '../core/api.js';
import {PageHeader, Panel} from '../core/layout.js';
import {useMayChange} from '../core/me.js';
import {go, link} from '../core/route.js';
import {useZone} from '../core/time.js';
import {Field, html, Loaded, useData, useLayoutEffect, useRef, useState} from '../core/ui.js';
import {apiDuration, readLines as lines, readTime} from './inputs.js';
import './values.js';

const first = ['name', 'task_type', 'payload', 'priority', 'scheduled_at', 'tags']; // have their own places, above the others
const hidden = ['id', 'metadata', 'origin', 'cpu_requirement', 'memory_requirement', 'io_requirement'];
const groups = [
  ['Metadata', ['description', 'assigned_to', 'subsystem', 'context']],
  ['Timing and retries', ['deadline', 'timeout', 'retry']],
  ['Gates and dependencies', ['required_gates', 'on_closed_gate', 'cancel_on_gate_close', 'depends_on', 'on_dependency_failure']],
  ['Rollback', ['snapshot', 'keep_snapshot']],
];

/** What a field takes, without the ways to leave it out. */
function kindOf(schema, all) {
  let x = schema;
  const {description, default: preset} = schema;
  for (;;) {
    const next = x.$ref ? all[x.$ref.split('/').pop()] : (x.allOf || x.oneOf || (x.type ? null : x.anyOf))?.find((y) => y.type !== 'null');
    if (!next) break;
    x = next;
  }
  const type = [x.type].flat().find((y) => y !== 'null');
  const mixed = JSON.stringify(schema).includes('DurationInput');
  const properties = x.additionalProperties?.type ? undefined : x.properties; // a map is one field, even if it describes some keys
  return {...x, properties, description: description || x.description, preset: preset ?? x.default, type: mixed ? 'duration' : type};
}

const times = ['scheduled_at', 'deadline'];

// They replace descriptions that are about requests.
const hints = (zone) => ({priority: '', tags: '', scheduled_at: `Such as 2030-06-01 12:00 (${zone}) or +5m`,
  deadline: `The task fails if unfinished by then: 2030-06-01 12:00 (${zone}) or +1h`});

const words = (name) => name[0].toUpperCase() + name.slice(1).replace(/_/g, ' ');

/** A value as the text of its field. */
function shown(value, {type}) {
  if (value === undefined || value === null) return '';
  if (type === 'array') return [value].flat().join('\n');
  if (type === 'object') return Object.entries(value).map(([name, x]) => `${name}=${x}`).join('\n');
  return String(value);
}

/** A field's value for the API; undefined if it is empty. An unedited field keeps `initial`, which its text may not represent exactly. */
function read(schema, all, form, name, initial) {
  const kind = kindOf(schema, all);
  if (kind.properties) {
    const found = Object.entries(kind.properties).map(([x, y]) => [x, read(y, all, form, `${name}.${x}`, initial?.[x])]).filter(([, x]) => x !== undefined);
    if (found.length) return Object.fromEntries(found);
    return Array.isArray(initial) ? initial : undefined; // the form has fields for one limit only
  }
  const text = form.get(name)?.trim();
  if (!text) return undefined;
  if (times.includes(name)) return readTime(text, name);
  const unedited = form.get(name).replace(/[\r\n]/g, '') === shown(initial, kind).replace(/[\r\n]/g, '') &&
    (kind.type === 'string' || lines(text).length === lines(shown(initial, kind).replaceAll('\r', '\n')).length);
  if (unedited && (kind.type === 'string' || typeof initial === 'object')) return initial;
  if (kind.type === 'array') return lines(text);
  if (kind.type === 'object') return Object.fromEntries(lines(text).map((x) => [x.split('=')[0].trim(), x.slice(x.indexOf('=') + 1).trim()]));
  if (kind.type === 'boolean') return text === 'true';
  return ['number', 'integer', 'duration'].includes(kind.type) && Number.isFinite(Number(text)) ? Number(text) : kind.type === 'duration' ? apiDuration(text) : text;
}

function Input({name, schema, all, value, errors}) {
  const kind = kindOf(schema, all);
  const zone = useZone();
  const title = words(name.split('.').pop());
  if (kind.properties)
    return html`<fieldset><legend>${title}</legend><small class="quiet">${kind.description}</small><div class="pair">${Object.entries(kind.properties).map(([x, y]) => html`
      <${Input} name=${`${name}.${x}`} schema=${y} all=${all} value=${value?.[x]} errors=${errors} />`)}</div></fieldset>`;
  const choices = kind.type === 'boolean' ? ['true', 'false'] : kind.enum;
  const text = shown(value, kind);
  const preset = kind.preset === undefined || typeof kind.preset === 'object' || kind.preset === '' ? '' : String(kind.preset);
  const said = (x) => ({true: 'yes', false: 'no'}[x] || x || '–');
  const input = choices ? html`<select name=${name}><option value="">${said(preset)}</option>${choices.filter((x) => x !== preset).map((x) => html`
      <option value=${x} defaultSelected=${x === text}>${said(x)}</option>`)}</select>` :
    kind.type === 'array' || kind.type === 'object' ? html`<textarea name=${name} rows="1" placeholder=${kind.type === 'array' ? 'One per line' : 'name=value, one per line'} defaultValue=${text} />` :
    html`<input name=${name} defaultValue=${text} placeholder=${preset} autocomplete="off" />`;
  const hint = hints(zone)[name] ?? kind.description?.split('. ')[0].replace(/`|\.$/g, '');
  return html`<${Field} name=${title} hint=${hint} error=${errors[name]}>${input}</${Field}>`;
}

/** The fields of an old task that a new one should have, too: all that differ from what they are without a word. */
function taken(old, properties) {
  const found = {};
  for (const name of Object.keys(properties))
    if (!hidden.includes(name) && old[name] !== null && old[name] !== undefined && old[name] !== '') found[name] = old[name];
  for (const name of ['scheduled_at', 'deadline', 'unique_key', 'unique_for', 'on_conflict', 'max_delay', 'cache']) delete found[name]; // were for then
  return found;
}

function Form({api, config, types, old, query}) {
  const all = api.components.schemas;
  const {properties} = all.NewTask;
  const start = useRef({task_type: 'user_task', ...(old ? taken(old, properties) : {}), ...Object.fromEntries(query)}).current;
  const [type, setType] = useState(start.task_type);
  const [payload, setPayload] = useState(() => start.payload ? JSON.stringify(start.payload, null, 2) : '{}');
  const [errors, setErrors] = useState({});
  const [busy, setBusy] = useState(false);
  const begin = useRef();
  const running = useRef(false); // `busy` changes only with the next render
  useLayoutEffect(() => begin.current.focus(), []); // after the paint, it could take the focus from another field
  let parsed;
  try {
    parsed = parseJson(payload || '{}');
  } catch {
    // reported on submit
  }
  const submit = async (event) => {
    event.preventDefault();
    if (running.current) return;
    const form = event.target;
    const data = new FormData(form);
    const task = {};
    try {
      task.payload = parseJson(payload || '{}');
    } catch (error) {
      setErrors({payload: `Invalid JSON: ${error.message}`});
      return;
    }
    if (old) task.origin = {kind: 'task', id: old.id};
    running.current = true;
    setBusy(true);
    try {
      for (const [name, schema] of Object.entries(properties))
        if (name !== 'payload' && !hidden.includes(name)) task[name] = read(schema, all, data, name, start[name]);
      const made = await submitOnce('tasks', task);
      if (made.isOlder) setErrors({'': html`No task was created, because <a href=${link(['tasks', made.id])}>${made.name}</a> holds this unique key.`});
      else go(link(['tasks', made.id]));
    } catch (error) {
      const told = {};
      const fields = [];
      for (const x of error.fields || []) {
        const field = x.field.replace(/^\//, '').replace(/\/\d+$/, '').replaceAll('/', '.');
        const input = form.elements.namedItem(field);
        if (!input) continue;
        told[field] = aboutField(x.field.slice(field.length + 1), plainMessage(x.message.replace(/^\/\S+: /, '')));
        fields.push(input);
        if (input.closest('details')) input.closest('details').open = true;
      }
      setErrors(fields.length && fields.length === error.fields.length ? told : {...told, '': error.message});
      fields[0]?.focus();
    }
    running.current = false;
    setBusy(false);
  };
  const one = (name) => html`<${Input} key=${name} name=${name} schema=${properties[name]} all=${all} value=${start[name]} errors=${errors} />`;
  const placed = new Set([...first, ...hidden, ...groups.flatMap(([, x]) => x)]);
  const rest = Object.keys(properties).filter((x) => !placed.has(x));
  const commands = Object.entries(config.commands || {});
  const choose = (event) => setPayload(JSON.stringify({...parsed, command: event.target.value}, null, 2));
  return html`<form class="editor stack" onSubmit=${submit}><${Panel} title="Task">
    <${Field} name="Name" error=${errors.name}><input name="name" required maxlength="256" ref=${begin} autocomplete="off" defaultValue=${start.name || ''} /></${Field}>
    <div class="pair"><${Field} name="Type" error=${errors.task_type} hint=${types.get(type)}>
        <select name="task_type" onChange=${(e) => setType(e.target.value)}>${[...new Set([...types.keys(), type])].map((x) => html`<option value=${x} selected=${x === type}>${x}</option>`)}</select></${Field}>
      ${type === 'user_task' && parsed && html`<${Field} name="Command" hint=${config.commands?.[parsed.command] || (commands.length ? "From the node's configuration" : "This node's configuration has no named commands")}>
        <select onChange=${choose}><option value="">–</option>${[...new Set([...commands.map(([x]) => x), parsed.command])].filter(Boolean).map((x) => html`<option value=${x} selected=${x === parsed.command}>${x}</option>`)}</select></${Field}>`}
    </div>
    <${Field} name="Payload" hint="A JSON object for the handler" error=${errors.payload}><textarea rows="3" spellcheck=${false} value=${payload} onInput=${(e) => setPayload(e.target.value)} /></${Field}>
    <div class="pair">${['priority', 'scheduled_at', 'tags'].map(one)}</div></${Panel}>
    <${Panel} title="Options">${[...groups, ['Limits and placement', rest]].map(([name, fields]) => html`<details open=${old && fields.some((x) => start[x] && shown(start[x], {}) !== String(properties[x].default) && typeof start[x] !== 'object')}>
      <summary>${name}</summary><div class="pair">${fields.map(one)}</div></details>`)}</${Panel}>
    ${errors[''] && html`<p class="problem" role="alert">${errors['']}</p>`}
    <div class="row"><button class="main" disabled=${busy}>Create task</button><a class="button" href=${old ? link(['tasks', old.id]) : '#/tasks'}>Cancel</a></div></form>`;
}

/** `query`: `from`: the id of a task to begin with; all else are values of fields. */
export function NewTask({query}) {
  const from = query.get('from');
  const may = useMayChange();
  const known = useData(async (signal) => {
    const [api, config, {pools, types_without_handler: others}, old] = await Promise.all([
      get('openapi.json', {}, signal), get('config', {}, signal), get('pools', {}, signal), from && get(`tasks/${from}`, {}, signal)]);
    const types = new Map([...pools.map((x) => [x.task_type, x.description]), ...others.map((x) => [x, 'No worker is connected for this type, so the task will wait.'])]);
    const rest = new URLSearchParams(query);
    rest.delete('from');
    return {api, config, old, types, query: rest};
  }, [from]);
  return html`<${PageHeader} title=${from ? 'Edit and run again' : 'New task'} parent=${{href: '#/tasks', title: 'Tasks'}}
    meta=${known.data?.old && html`Creates a new task. <a href=${link(['tasks', from])}>${known.data.old.name}</a> is not changed.`} />
    ${!may ? html`<p>Your access key may not create tasks.</p>` : html`<${Loaded} of=${known}>${known.data && html`
    <${Form} ...${known.data} />`}</${Loaded}>`}`;
}
