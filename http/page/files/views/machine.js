// @ts-check
// The last health check, security scan and backup of a server, and buttons that run machine tasks on it.
import {get, parseJson, post} from '../core/api.js';
import {Panel} from '../core/layout.js';
import {mayChange, useMe} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Loaded, Time, useData} from '../core/ui.js';

const reported = [['system_health', 'Health check'], ['security_scan', 'Security scan'], ['data_backup', 'Backup']];
const shortcuts = [['health-check', 'Check health', 'system_health'], ['performance-check', 'Check performance', 'performance_check'],
  ['security-scan', 'Scan', 'security_scan'], ['backup', 'Back up', 'data_backup'], ['maintenance', 'Run maintenance', 'maintenance']];

/**
 * The last completed machine tasks of a node, by task type. They outlive their tasks.
 * @param {string} node
 */
export function useReports(node) {
  return useData(async (signal) => {
    const prefix = `machines/${node}/`;
    /** @type {{key: string, value: string}[]} */
    const keys = [];
    for (let after = ''; after !== null;) {
      const found = await get('keys', {prefix, values: true, after}, signal);
      keys.push(...found.keys);
      after = found.next;
    }
    return Object.fromEntries(keys.filter((x) => reported.some(([type]) => x.key === prefix + type))
      .map((x) => [x.key.slice(prefix.length), parseJson(x.value)]));
  }, [node], {wants: (x) => x.kind === 'task_completed' && reported.some(([type]) => type === x.task?.task_type)});
}

/** @param {{node: string}} props */
export function Machine({node}) {
  const me = useMe();
  const allowed = shortcuts.filter(([, , type]) => mayChange(me, {task_type: type, subsystem: 'core'}));
  const reports = useReports(node);
  /** @param {string} path */
  const run = (path) => async () => go(link(['tasks', (await post(`tasks/${path}`, undefined, {node})).id]));
  const ask = {text: `Run maintenance on ${node}?`, detail: 'It deletes the files that the cleanup rules select.', yes: 'Run'};
  return html`<${Panel} title="Machine tasks"><${Loaded} of=${reports}><dl class="facts">${reported.map(([type, title]) => {
    const x = reports.data?.[type];
    return html`<dt>${title}</dt><dd>${x ? html`<${Time} value=${x.finished_at} />: ${x.summary}` : 'Never completed'}</dd>`;
  })}</dl></${Loaded}>
    ${allowed.length > 0 && html`<div class="toolbar">${allowed.map(([path, title]) => html`
      <${Action} act=${run(path)} ask=${path === 'maintenance' && ask}>${title}</${Action}>`)}</div>`}</${Panel}>`;
}
