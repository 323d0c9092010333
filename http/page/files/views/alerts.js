// Alerts: the list, and one alert with its timeline.
import {get, post} from '../core/api.js';
import {alertTitle} from '../core/format.js';
import {Empty, Notice, PageHeader, Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {length, useZone} from '../core/time.js';
import {Action, html, Loaded, say, Status, Table, Time, useData} from '../core/ui.js';
import {AlertFilters, allStates, isWorstFirst} from './alert_filters.js';
import {wallTime} from './inputs.js';
import {DateTime, linkWith} from './parts.js';
import {Range, rangeOf, Series} from './series.js';
import {SilenceButton} from './silences.js';
import {rank} from './values.js';

const live = {wants: (x) => x.kind.startsWith('alert_'), every: 30000};

function Buttons({alert, reload, primary}) {
  if (!useMay('operator') || alert.state === 'resolved') return null;
  const act = (what, text) => async () => {
    await post(`alerts/${alert.id}/${what}`);
    say(text);
    reload();
  };
  return html`<span class="row">${alert.state === 'open' && html`
      <${Action} class=${primary ? 'main' : ''} act=${act('ack', 'Alert acknowledged')} title="Stops reminders and escalation, unless the severity rises">Acknowledge</${Action}>`}
    <${SilenceButton} button="Silence…" title="New silence" first=${{resource_type: alert.resource_type, resource_id: alert.resource_id, metric: alert.metric}} reload=${reload} />
    <${Action} act=${act('resolve', 'Alert resolved')} ask=${{text: 'Resolve this alert?', detail: 'It is raised again if it gets worse, if another run fails or is missed, or if it still fails after 24 hours.', yes: 'Resolve'}}>Resolve</${Action}></span>`;
}

const suppression = (x) => html`Notifications suppressed by ${x.held_by.startsWith('silence ') ? html`<a href=${link(['health', 'silences'])}>a silence</a>` : x.held_by}`;

/** The periods in which an alert was open, the newest first. The current one has no `resolved_at`. */
const outagesOf = (x) => [...x.earlier_outages, x].reverse();
const secondsOf = (outage) => Math.max(1, ((outage.resolved_at ? Date.parse(outage.resolved_at) : Date.now()) - Date.parse(outage.started_at)) / 1000);
const shownOutages = 5;

function Outages({alert}) {
  const all = outagesOf(alert);
  return html`${all.slice(0, shownOutages).map((x) => html`<div class="outage"><${DateTime} value=${x.started_at} />${' '}<span class="quiet">${
    x.resolved_at ? `lasted ${length(secondsOf(x))}` : `open for ${length(secondsOf(x))}`}</span></div>`)}${all.length > shownOutages && html`
    <a class="small" href=${link(['health', 'alerts', alert.id])}>${all.length - shownOutages} earlier</a>`}`;
}

/** `isPart`: there are more alerts, so sorting these by severity would not find the worst. */
export function AlertList({alerts, reload, isPart, none = 'No alerts match these filters.'}) {
  const may = useMay('operator');
  return html`<${Table} label="Alerts" still rows=${alerts} none=${none} columns=${[
    {name: 'Alert', sort: alertTitle, of: (x) => html`<a href=${link(['health', 'alerts', x.id])}>${alertTitle(x)}</a>${
      x.held_by && html`<div class="quiet small">${suppression(x)}</div>`}`},
    {name: 'Severity', class: 'bare', sort: isPart ? undefined : rank, of: (x) => html`<${Status} value=${x.severity} />`},
    {name: 'State', class: 'bare tight', sort: (x) => x.state, of: (x) => html`<${Status} plain value=${x.state} />${x.state === 'acknowledged' && x.acknowledged_by && ` by ${x.acknowledged_by}`}${
      x.flapping && html` <span class="tag">flapping</span>`}`},
    {name: 'Started', class: 'bare', sort: (x) => x.started_at, of: (x) => html`<${Outages} alert=${x} />`},
    ...(may ? [{name: 'Actions', class: 'actions', of: (x) => html`<${Buttons} alert=${x} reload=${reload} />`}] : []),
  ]} />`;
}

export function Alerts({path, query}) {
  const asked = Object.fromEntries(query);
  const zone = useZone();
  const found = useData((signal) => get('alerts', {limit: 50, ...asked, worst_first: isWorstFirst(query)}, signal), [query.toString()], live);
  const none = asked.q && !asked.state ? html`<${Empty} title="No active alerts match this search."><a href=${linkWith(path, query, {state: allStates})}>Search resolved alerts too</a></${Empty}>` : undefined;
  return html`<${AlertFilters} path=${path} query=${query} />
    <${Loaded} of=${found}>${found.data && html`<${AlertList} key=${`${query} ${found.loading}`} alerts=${found.data.alerts} reload=${found.reload} none=${none}
      isPart=${found.data.next || asked.cursor} />
      <p class="row">${asked.cursor && html`<a class="button" href=${linkWith(path, query, {cursor: ''})}>${isWorstFirst(query) ? 'First page' : 'Newest'}</a>`}
      ${found.data.next && html`<a class="button" href=${linkWith(path, query, {cursor: found.data.next})}>${isWorstFirst(query) ? 'Next page' : 'Older'}</a>`}</p>
      <p class="quiet small">Resolved alerts are kept for 30 days, and at most 10,000 of them. Times are in ${zone}. An alert starts and ends when a check confirms the change,
        ${' '}so it can lag by the monitor's interval and confirmations.</p>`}</${Loaded}>`;
}

// For each step of a timeline: the status that it looks like, and its label.
const steps = {
  raised: ['open', 'Triggered'], escalated: ['critical', 'Severity raised'], eased: ['degraded', 'Severity lowered'], lost_data: ['no_data', 'No data'],
  found_data: ['pending', 'Data resumed'], flapping: ['retrying', 'Flapping'], steady: ['pending', 'Stopped flapping'],
  acknowledged: ['acknowledged', 'Acknowledged'], silenced: ['skipped', 'Suppressed'], told: ['completed', 'Notified'], not_told: ['failed', 'Notification failed'],
  repair: ['retrying', 'Repair started'], repaired: ['completed', 'Repair succeeded'], not_repaired: ['failed', 'Repair failed'],
  gave_up: ['failed', 'Auto-remediation failed; escalated'], resolved: ['resolved', 'Resolved'],
};

// For each state of a delivery: the status that it looks like, and its label.
const deliveryStates = {
  delivered: ['completed', 'Delivered'], sending: ['running', 'Sending'], waiting: ['queued', 'Waiting'], retrying: ['retrying', 'Retrying'],
  muted: ['skipped', 'Muted'], not_routed: ['pending', 'Not routed'],
};

function Mute({by}) {
  const [kind, id] = by.split(' ');
  const to = {silence: ['health', 'silences'], alert: ['health', 'alerts', id], repair: ['tasks', id]}[kind];
  return html`by ${to ? html`<a href=${link(to)}>${by}</a>` : by}`;
}

const Deliveries = ({deliveries}) => html`<${Panel} title="Receivers" flush><${Table} label="Receivers" rows=${deliveries.map((x) => ({...x, id: x.receiver}))} columns=${[
  {name: 'Receiver', of: (x) => x.receiver},
  {name: 'Delivery', class: 'bare', of: (x) => html`<${Status} plain value=${deliveryStates[x.state]?.[0] ?? 'pending'} word=${deliveryStates[x.state]?.[1] ?? x.state} />`},
  {name: 'Detail', class: 'wide', of: (x) => html`${x.muted_by && html`<${Mute} by=${x.muted_by} />`}${x.error} ${x.task && html`<a href=${link(['tasks', x.task])}>View task</a>`}`},
  {name: 'Last accepted', of: (x) => x.accepted && html`${x.accepted}, <${Time} value=${x.accepted_at} />`},
  {name: 'Next notification', of: (x) => x.due_at && html`<${Time} value=${x.due_at} />`},
]} /></${Panel}>`;

export function Alert({name: id, path, query}) {
  const found = useData((signal) => get(`alerts/${encodeURIComponent(id)}`, {}, signal), [id], live);
  const zone = useZone();
  const x = found.data;
  const resource = x && `${x.resource_type}/${x.resource_id}`;
  return html`<${PageHeader} title=${x ? alertTitle(x) : 'Alert'} parent=${{href: link(['health', 'alerts']), title: 'Alerts'}}
      badge=${x && html`<${Status} value=${x.severity} /><${Status} value=${x.state} />`}>${x && html`<${Buttons} alert=${x} reload=${found.reload} primary />`}</${PageHeader}>
    <${Loaded} of=${found}>${x && html`<div class="stack">${x.held_by && html`<${Notice} tone="quiet"><p>${suppression(x)}</p></${Notice}>`}
    ${x.output && html`<${Panel} title="Output"><pre tabindex="0">${x.output}</pre></${Panel}>`}
    ${x.deliveries?.length > 0 && html`<${Deliveries} deliveries=${x.deliveries} />`}
    <div class="split"><${Panel} title="Timeline"><ol class="story">${x.story.map((y) => {
      const [status, label] = steps[y.step] ?? ['pending', y.step];
      return html`<li><time datetime=${y.time}>${wallTime(y.time, zone)}</time><span><strong><${Status} plain value=${status} word=${label} /></strong>${
        y.by && ` by ${y.by}`}${y.text && `: ${y.text}`} ${y.task && html`<a href=${link(['tasks', y.task])}>View task</a>`}</span></li>`;
    })}</ol></${Panel}>
    <${Panel} title="Details"><dl class="facts"><dt>Started</dt><dd><${DateTime} value=${x.started_at} /></dd>
      ${x.resolved_at && html`<dt>Resolved</dt><dd><${DateTime} value=${x.resolved_at} /></dd>`}
      <dt>Duration</dt><dd>${length(secondsOf(x))}${!x.resolved_at && ' so far'}</dd>
      ${x.reopens_at && html`<dt>Raised again</dt><dd><${Time} value=${x.reopens_at} /> if it still fails, or as soon as it gets worse</dd>`}
      ${x.monitor && html`<dt>Monitor</dt><dd><a href=${link(['health', 'monitors', x.monitor])}>${x.monitor}</a></dd>`}
      <dt>Resource</dt><dd><a href=${x.resource_type === 'receiver' ? link(['admin', 'receivers']) : link(['health', 'metrics'], {of: resource, name: x.metric})}>${x.resource_type} ${x.resource_id}</a></dd>
      ${x.node && html`<dt>Node</dt><dd>${x.node}</dd>`}</dl></${Panel}></div>
    ${x.metric && html`<div><${Range} path=${path} query=${query} /><${Series} resource=${resource} name=${x.metric}
      reading=${x.reading} ...${rangeOf(query)} path=${path} query=${query} /></div>`}</div>`}</${Loaded}>`;
}
