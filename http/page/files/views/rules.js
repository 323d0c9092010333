// Rules: conditions that create tasks, with a test before saving.
import {get, getTagged, post, put} from '../core/api.js';
import {count, plural} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel, Stat} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, Field, html, Json, Loaded, say, Status, Table, Time, useData, useEffect, useRef, useState} from '../core/ui.js';
import {apiPath, breadcrumb, Delete, Editor} from './editor.js';
import {useForm, withLineEnds} from './form.js';
import {apiDuration, durationText, exactDuration, readLines} from './inputs.js';
import {matches, Named, Search, Submit} from './parts.js';
import {TemplateFacts, useTemplate} from './template.js';

const kind = {noun: 'rule', title: 'Rules', list: ['plans', 'rules']};

const stateOf = (x) => (!x.enabled ? ['paused', 'disabled'] : x.error ? ['failed', 'error'] : x.lost_events ? ['degraded', 'lost events']
  : x.holds_since ? ['running', 'condition met'] : ['healthy', 'enabled']);
const State = ({of: x}) => html`<${Status} value=${stateOf(x)[0]} word=${stateOf(x)[1]} />`;

function Toggle({rule: x, done, look}) {
  const verb = x.enabled ? 'Disable' : 'Enable';
  return html`<${Action} class=${look} aria-label=${`${verb}: ${x.name}`} act=${async () => {
    await put(apiPath(kind, x.name), {enabled: !x.enabled});
    say(`${verb}d ${x.name}`);
    done();
  }}>${verb}</${Action}>`;
}

function TestResult({of: x}) {
  const place = useRef();
  useEffect(() => {
    place.current.scrollIntoView({block: 'nearest'});
  }, [x]);
  return html`<div role="status" ref=${place}><${Panel} title="Test result">
    <p><${Status} value=${x.error ? 'failed' : x.would_fire ? 'completed' : 'skipped'} word=${x.error ? 'error' : x.would_fire ? 'would fire' : 'would not fire'} /> ${x.why}</p>
    ${x.error && html`<pre class="problem">${x.error}</pre>`}
    ${x.printed.length > 0 && html`<h3>Output</h3><pre tabindex="0">${x.printed.join('\n')}</pre>`}
    ${x.tasks.length > 0 && html`<h3>Tasks it would create</h3><${Json} value=${x.tasks} name="tasks" />`}</${Panel}></div>`;
}

function RuleForm({old, save, back}) {
  const [result, setResult] = useState(null);
  const [scripted, setScripted] = useState(Boolean(old?.make));
  const template = useTemplate(old?.task ?? {});
  const form = useForm(async (sent, button) => {
    const name = old?.name ?? sent.name.trim();
    const timing = {for: apiDuration(sent.for) || 0, cooldown: apiDuration(sent.cooldown) || 0};
    const body = old?.built_in ? timing : {
      ...timing, enabled: old?.enabled, description: sent.description, on: readLines(sent.on), condition: withLineEnds(sent.condition, old?.condition ?? ''),
      ...(scripted ? {make: withLineEnds(sent.make, old?.make ?? '')} : {task: template.read(sent, name || 'test')}),
    };
    if (button === 'test') setResult(await post(old ? `${apiPath(kind, name)}/test` : 'rules/test', body));
    else await save(name, body);
  });
  const own = !old?.built_in;
  return html`<form class="editor stack" onSubmit=${form.submit} onInput=${() => setResult(null)}>
    <${Panel} title="Rule">${own ? html`<div class="pair">
        ${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required autocomplete="off" /></${Field}>`}
        <${Field} name="Description" error=${form.wrong('description')}><textarea name="description" rows="1" defaultValue=${old?.description} /></${Field}></div>
      <${Field} name="Condition" hint="Lua, such as stats.failed_last_minute > 10. Empty: always true" error=${form.wrong('condition')}>
        <textarea name="condition" rows="3" spellcheck=${false} defaultValue=${old?.condition} /></${Field}>`
      : html`<p class="quiet">Only the timing of a built-in rule can be changed.</p>`}
      <div class="pair"><${Field} name="Sustained for" hint="Such as 1m" error=${form.wrong('for')}><input name="for" defaultValue=${durationText(old?.for)} /></${Field}>
        <${Field} name="Cooldown" hint="Minimum time between firings" error=${form.wrong('cooldown')}><input name="cooldown" defaultValue=${durationText(old?.cooldown)} /></${Field}>
        ${own && html`<${Field} name="Trigger events" hint="One per line, such as task_failed" error=${form.wrong('on')}>
          <textarea name="on" rows="1" defaultValue=${old?.on.join('\n')} /></${Field}>`}</div></${Panel}>
    ${own && html`<${Panel} title="Task"><div class="chips" role="group" aria-label="How tasks are defined">${[false, true].map((x) => html`
        <button type="button" class="chip" aria-pressed=${x === scripted} onClick=${() => setScripted(x)}>${x ? 'Lua script' : 'Fixed task'}</button>`)}</div>
      <div hidden=${!scripted}><${Field} name="Script" hint='Returns a task or a list of tasks: return {name = "check", task_type = "system_health"}' error=${form.wrong('make')}>
        <textarea name="make" rows="6" spellcheck=${false} defaultValue=${old?.make} /></${Field}></div>
      <div hidden=${scripted}>${template.fields(form.wrong)}</div></${Panel}>`}
    <${Submit} form=${form} back=${back} label=${old ? 'Save' : 'Create rule'}><button value="test" formnovalidate disabled=${form.busy}>Test</button></${Submit}>
    ${result && html`<${TestResult} of=${result} />`}</form>`;
}

function Details({name}) {
  const may = useMay('operator');
  const [result, setResult] = useState(null);
  const all = useData((signal) => getTagged(apiPath(kind, name), signal), [name], {every: 10000});
  const {value: x, tag} = all.data ?? {};
  return html`<${PageHeader} title=${name} parent=${breadcrumb(kind)} badge=${x && html`<${State} of=${x} />`} meta=${x?.description}>
    ${may && x && html`<${Action} act=${async () => setResult(await post(`${apiPath(kind, name)}/test`))}>Test</${Action}>
      <${Toggle} rule=${x} done=${all.reload} /><a class="button" href=${link([...kind.list, name], {edit: 1})}>Edit</a>
      ${!x.built_in && html`<${Delete} kind=${kind} name=${name} tag=${tag} />`}`}</${PageHeader}>
    <${Loaded} of=${all}>${x && html`<div class="stack">
    ${x.error && html`<${Notice} tone="bad"><p><strong>The last evaluation failed:</strong> ${x.error}</p></${Notice}>`}
    ${x.lost_events > 0 && html`<${Notice} label="Lost events"><div class="row"><p><strong>${plural(x.lost_events, 'event was', 'events were')} lost</strong> since the rule was saved,
      ${' '}because its script failed for them or it fell behind. The node log has the errors.</p>
      ${may && html`<${Action} class="small end" act=${() => put(apiPath(kind, name), {enabled: true}).then(all.reload)}>Reset the count</${Action}>`}</div></${Notice}>`}
    <div class="stats"><${Stat} label="Last evaluated" value=${html`<${Time} value=${x.judged_at} none="never" />`} />
      <${Stat} label="Last fired" value=${html`<${Time} value=${x.fired_at} none="never" />`} /><${Stat} label="Times fired" value=${count(x.fired)} />
      <${Stat} label="Tasks created" value=${count(x.created)} href=${link(['tasks'], {origin: 'rule', origin_id: name})} /></div>
    ${result && html`<${TestResult} of=${result} />`}
    <div class="columns"><${Panel} title="Condition">${x.condition ? html`<pre tabindex="0">${x.condition}</pre>` : html`<p>Always true</p>`}
      <dl class="facts"><dt>Sustained for</dt><dd>${exactDuration(x.for)}</dd><dt>Cooldown</dt><dd>${exactDuration(x.cooldown)}</dd>
        ${x.holds_since && html`<dt>Met since</dt><dd><${Time} value=${x.holds_since} /></dd>`}
        ${x.on.length > 0 && html`<dt>Trigger events</dt><dd>${x.on.join(', ')}</dd>`}</dl></${Panel}>
    <${Panel} title="Task">${x.make ? html`<pre tabindex="0">${x.make}</pre>` : x.task ? html`<${TemplateFacts} task=${x.task} />` : html`<p class="quiet">Built in</p>`}
      ${x.tasks.length > 0 && html`<p>Latest tasks: ${x.tasks.map((id, i) => html`${i > 0 && ', '}<a class="mono" href=${link(['tasks', id])}>${id.slice(-8)}</a>`)}</p>`}</${Panel}></div>
    </div>`}</${Loaded}>`;
}

export const Rule = ({name, query}) => (name && !query.has('edit') ? html`<${Details} name=${name} />`
  : html`<${Editor} kind=${kind} name=${name} form=${RuleForm} />`);

export function Rules({path, query}) {
  const may = useMay('operator');
  const found = useData((signal) => get('rules', {}, signal), [], {every: 10000});
  const all = (found.data?.rules || []).map((x) => ({...x, id: x.name}));
  return html`<div class="toolbar"><${Search} path=${path} query=${query} label="Search rules" />
      ${may && html`<button class="main end" onClick=${() => go(link(path, {new: 1}))}>New rule</button>`}</div>
    <${Loaded} of=${found}><${Table} label="Rules" limit=${50} rows=${all.filter((x) => matches(query.get('q'), x.name, x.description, x.condition))}
      none=${all.length ? 'No rules match this search.' : html`<${Empty} title="No rules yet">A rule creates tasks when its condition is met.</${Empty}>`} columns=${[
        {name: 'Rule', sort: (x) => x.name, of: (x) => html`<${Named} href=${link([...kind.list, x.name])} name=${x.name} detail=${x.description} />`},
        {name: 'State', class: 'bare', sort: (x) => stateOf(x)[1], of: (x) => html`<${State} of=${x} />`},
        {name: 'Condition', class: 'wide bare', of: (x) => (x.condition ? html`<span><code>${x.condition.slice(0, 120)}${x.condition.length > 120 && '…'}</code>${
          x.for > 0 && ` for ${exactDuration(x.for)}`}</span>` : 'Always true')},
        {name: 'Last fired', class: 'tight', sort: (x) => x.fired_at ?? '', of: (x) => html`<${Time} value=${x.fired_at} none="never" />`},
        ...(may ? [{name: 'Actions', class: 'actions', of: (x) => html`<${Toggle} rule=${x} done=${found.reload} look="small" />`}] : [])]} /></${Loaded}>`;
}
