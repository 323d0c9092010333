// @ts-check
// The overview's list of problems, each with a link to its cause and, where there is one, the action that fixes it.
import {get, post} from '../core/api.js';
import {alertTitle, count, failureTitle, plural} from '../core/format.js';
import {Loading, Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {link} from '../core/route.js';
import {useStill} from '../core/still.js';
import {Action, html, Status, Time, useData, useEffect, useRef} from '../core/ui.js';
import {exactDuration} from './inputs.js';
import {ResumeLimit} from './limits.js';
import {ResumeWorkflow} from './task_actions.js';
import {RetryGroup} from './task_bulk.js';
import {loadPausedTenants, ResumeTenant} from './tenants.js';

/** @import {Child} from '../lib/preact.js' */
/** @import {Data, Edge, FailurePage, Task, Workflow} from '../core/types.js' */
/** @import {TypeRow} from './overview.js' */
/**
 * @typedef {object} Problem
 * @property {string} id
 * @property {string} status for the badge
 * @property {string} kind the badge's text
 * @property {string} title
 * @property {string} href
 * @property {string} [detail]
 * @property {string | null} [time]
 * @property {(done: () => void) => Child} [action]
 */
/** @typedef {{problems: Problem[], more?: {href: string, text: string} | false}} Findings `more` leads to those that are left out. */
/** @typedef {{id: string, severity: string, message: string, monitor: string | null, started_at: string, resource_type: string, resource_id: string}} Alert */
/** @typedef {(signal: AbortSignal) => Promise<Findings>} Source */

const perSource = 3;

/** @type {(problems: Problem[], href: string, noun: string, total?: number) => Findings} */
const firstOf = (problems, href, noun, total = problems.length) =>
  ({problems: problems.slice(0, perSource), more: total > perSource && {href, text: plural(total - perSource, `more ${noun}`)}});

/** @type {Source} */
async function nodes(signal) {
  /** @type {{nodes: {name: string, status: string, since: string, problem: string | null}[]}} */
  const cluster = await get('cluster', {}, signal);
  return firstOf(cluster.nodes.filter((node) => node.status === 'down' || node.problem).map((node) => ({
    id: `node ${node.name}`, status: 'down', kind: 'Node', href: link(['nodes']), time: node.status === 'down' ? node.since : null,
    title: node.status === 'down' ? `${node.name} is unreachable` : `${node.name}: ${node.problem}`})), link(['nodes']), 'node');
}

/** Edge nodes that have been offline for longer than their allowance. @type {Source} */
async function edges(signal) {
  /** @type {{edges: Edge[]}} */
  const page = await get('edges', {}, signal);
  return firstOf(page.edges.filter((edge) => edge.status === 'overdue').map((edge) => ({
    id: `node ${edge.name}`, status: 'down', kind: 'Node', title: `${edge.name} is overdue`, href: link(['nodes', 'cluster', edge.name]),
    detail: `its offline allowance is ${exactDuration(edge.offline)}`, time: edge.since})), link(['nodes'], {state: 'overdue'}), 'overdue node');
}

/** @type {(alert: Alert) => Problem} */
const alertProblem = (alert) => ({id: alert.id, status: alert.severity, kind: 'Alert', title: alertTitle(alert), href: link(['health', 'alerts', alert.id]), time: alert.started_at});

/** @type {Source} */
async function alerts(signal) {
  /** @type {{alerts: Alert[], open: number}} */
  const page = await get('alerts', {state: 'open', worst_first: true, limit: 200}, signal);
  const others = page.alerts.filter((alert) => alert.resource_type !== 'schedule');
  return firstOf(others.map(alertProblem), link(['health', 'alerts']), 'alert', others.length + page.open - page.alerts.length);
}

/** @type {Source} */
async function failures(signal) {
  /** @type {FailurePage} */
  const page = await get('failures', {limit: perSource, hide_recovered: true}, signal);
  return firstOf(page.groups.map((group) => ({
    id: group.id, status: group.retrying === group.count ? 'retrying' : 'failed',
    kind: Object.entries({failed: group.count - group.held, held: group.held}).filter(([, n]) => n > 0)
      .map(([word, n]) => `${count(n)}${page.complete ? '' : '+'} ${word}`).join(', '),
    title: failureTitle(group), href: link(['failures', group.id]), time: group.last_seen,
    detail: `${group.task_type}${group.retrying ? `, ${count(group.retrying)} retrying` : ''}`,
    action: (done) => html`<${RetryGroup} class="small" group=${group} done=${done} />`})), link(['failures']), 'failure group', page.total_groups);
}

/** Failed ones among the newest 200. @type {Source} */
async function workflows(signal) {
  /** @type {{workflows: Workflow[]}} */
  const page = await get('workflows', {limit: 200}, signal);
  return firstOf(page.workflows.filter((workflow) => workflow.status === 'failed').map((workflow) => ({
    id: workflow.id, status: 'failed', kind: 'Workflow', title: workflow.name, href: link(['workflows', workflow.id]), time: workflow.finished_at,
    detail: workflow.failed_task ? `step ${workflow.failed_task} failed` : undefined,
    action: (done) => html`<${ResumeWorkflow} class="small" workflow=${workflow} done=${done} />`})), link(['workflows']), 'failed workflow');
}

/** Schedules with an open alert. If a run failed, the problem leads to that run. @type {Source} */
async function schedules(signal) {
  /** @type {{alerts: Alert[]}} */
  const page = await get('alerts', {state: 'open', resource_type: 'schedule', worst_first: true, limit: 200}, signal);
  const problems = await Promise.all(page.alerts.slice(0, perSource).map(async (alert) => {
    /** @type {Task[]} */
    const [run] = await get('tasks', {origin: 'schedule', origin_id: alert.resource_id, status: ['completed', 'failed'], limit: 1}, signal);
    if (run?.status !== 'failed') return alertProblem(alert);
    return {id: alert.id, status: 'failed', kind: 'Schedule', title: alert.resource_id, detail: run.error?.message, href: link(['plans', 'schedules', alert.resource_id]),
      time: run.finished_at, action: () => html`<a class="button small" href=${link(['tasks', run.id])}>View log</a>`};
  }));
  return firstOf(problems, link(['plans', 'schedules']), 'failing schedule', page.alerts.length);
}

/** @type {Source} */
const tenants = async (signal) => firstOf((await loadPausedTenants(signal)).map(({fairness_key: key, since}) => ({
  id: `tenant ${key}`, status: 'paused', kind: 'Paused', title: `Tenant ${key}`, href: link(['tasks'], {fairness_key: key, status: 'queued'}), time: since,
  action: (done) => html`<${ResumeTenant} class="small" tenant=${key} done=${done} />`})), link(['plans', 'limits']), 'paused tenant');

/** Paused and held ones with waiting tasks, among the first 1,000. @type {Source} */
async function limits(signal) {
  /** @type {{limits: import('./limits.js').Limit[]}} */
  const page = await get('limits', {limit: 1000}, signal);
  return firstOf(page.limits.filter((x) => (x.paused || x.held_until) && x.waiting > 0).map(({name, waiting, paused}) => ({
    id: `limit ${name}`, status: 'paused', kind: paused ? 'Paused' : 'Held', title: `Limit ${name}`, detail: `${plural(waiting, 'task')} queued`,
    href: link(['plans', 'limits'], {prefix: name}), action: (done) => html`<${ResumeLimit} class="small" name=${name} done=${done} />`})), link(['plans', 'limits']), 'paused limit');
}

/** @type {Source} */
async function approvals(signal) {
  /** @type {{waiting: number}} */
  const {waiting} = await get('approvals', {}, signal);
  return {problems: waiting ? [{id: 'approvals', status: 'waiting', kind: 'Approval', title: `${plural(waiting, 'task')} awaiting approval`,
    href: link(['tasks'], {waits_for: 'approval'})}] : []};
}

const sources = {nodes, edges, alerts, approvals, failures, workflows, schedules, tenants, limits};

/**
 * A source that cannot be read is a problem itself, and its known problems stay. So the list never claims that all is well without knowing.
 * @param {Map<string, Findings>} known the latest findings of each source
 * @param {AbortSignal} signal
 * @returns {Promise<Findings[]>}
 */
async function loadFindings(known, signal) {
  /** @type {[string, string][]} */
  const errors = [];
  await Promise.all(Object.entries(sources).map(([name, source]) => source(signal).then((x) => known.set(name, x), (error) => errors.push([name, error.message]))));
  const title = `Could not check ${errors.map(([name]) => name).sort().join(', ')}`;
  const unknown = errors.slice(0, 1).map(([, detail]) => ({id: 'unknown', status: 'no_data', kind: 'Unknown', title, detail, href: link(['nodes'])}));
  return [{problems: unknown}, ...Object.keys(sources).flatMap((name) => known.get(name) ?? [])];
}

/** Queued and waiting tasks can be stalled for reasons that only their own pages show. @type {(types: TypeRow[], areKnown: boolean) => string} */
function calmText(types, areKnown) {
  const waiting = types.reduce((n, type) => n + type.backlog + type.waiting, 0);
  if (areKnown && waiting === 0) return 'No open alerts, failures or stalled queues.';
  return `No open alerts or failures.${areKnown ? ` ${plural(waiting, 'task is', 'tasks are')} queued or waiting.` : ''}`;
}

/** @type {(types: TypeRow[], may: boolean) => Findings} */
const stalledTypes = (types, may) => firstOf(types.filter((type) => type.queued > 0 && (type.paused || type.slots === 0)).map((type) => ({
  id: `type ${type.id}`, status: type.paused ? 'paused' : 'waiting', kind: type.paused ? 'Paused' : 'No worker', title: type.id,
  detail: `${plural(type.queued, 'task')} queued`, href: link(['tasks'], {task_type: type.id, status: 'queued'}),
  action: (done) => may && type.paused && html`<${Action} class="small"
    act=${() => post(`task-types/${encodeURIComponent(type.id)}/resume`).then(done)}>Resume</${Action}>`})), link(['nodes', 'pools']), 'stalled task type');

/** `onChange` is called when problems come or go. @param {{types: TypeRow[], areTypesKnown: boolean, reloadTypes: () => void, onChange: () => void}} props */
export function Attention({types, areTypesKnown, reloadTypes, onChange}) {
  const known = useRef(new Map());
  /** @type {Data<Findings[]>} */
  const found = useData((signal) => loadFindings(known.current, signal), [], {every: 10000, wants: (event) => event.kind === 'alert_raised' || event.kind === 'alert_resolved'});
  const ids = found.data?.flatMap(({problems}) => problems.map(({id}) => id)).join();
  const before = useRef(ids);
  useEffect(() => {
    if (before.current !== undefined && before.current !== ids) onChange();
    before.current = ids;
  }, [ids]);
  const findings = [...found.data ?? [], stalledTypes(types, useMay('operator'))];
  const done = () => {
    found.reload();
    reloadTypes();
  };
  /** @type {{rows: Problem[], hold: object}} */
  const {rows, hold} = useStill(found.data ? findings.flatMap(({problems}) => problems) : [],
    (problem) => ({...problem, status: 'pending', kind: 'Not listed', action: undefined}));
  const more = findings.flatMap((finding) => finding.more || []);
  return html`<${Panel} title="Needs attention" flush>${!found.data ? html`<${Loading} />` : rows.length === 0
    ? html`<p><${Status} plain value="healthy" word=${calmText(types, areTypesKnown)} /></p>`
    : html`<ul class="problems" aria-label="Needs attention" ...${hold}>${rows.map((problem) => html`<li key=${problem.id}>
        <span><${Status} value=${problem.status} word=${problem.kind} /></span>
        <span class="clip" title="${problem.title} ${problem.detail ?? ''}"><a class="title" href=${problem.href}>${problem.title}</a> <span class="quiet">${problem.detail}</span></span>
        <small class="quiet"><${Time} value=${problem.time} none="" /></small><span class="actions">${problem.action?.(done)}</span></li>`)}</ul>
      ${more.length > 0 && html`<p class="more">${more.map(({href, text}) => html`<a class="title small" href=${href}>${text}</a>`)}</p>`}`}</${Panel}>`;
}
