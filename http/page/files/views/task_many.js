// Many tasks at once: the chosen ones, or all that match. The node decides which may be changed, and counts them before.
import {count, plural} from '../core/format.js';
import {Action, confirm, html, say, useState} from '../core/ui.js';
import {discardedText, Rejections, runBulk, skippedText} from './task_actions.js';
import {priorities} from './task_parts.js';

const actions = {
  cancel: ['Cancel', 'cancelled', 'Cancel tasks'], retry: ['Retry', 'retried', 'Retry'], delete: ['Delete', 'deleted', 'Delete'],
  priority: ['Change the priority of', 'changed', 'Change priority'], run_now: ['End the delay or backoff of', 'queued', 'Run now'],
};

export function Chosen({rows, chosen, choose, all: every, setAll, filter, clear, done}) {
  const [refused, setRefused] = useState(null);
  const act = (action, more = {}) => async () => {
    const [verb, past, yes] = actions[action];
    const body = {...(every ? {filter} : {ids: [...chosen]}), action, ...more};
    const counts = await runBulk('tasks/bulk', {...body, dry_run: true});
    const {matched} = counts;
    const skipped = counts.skipped + counts.superseded;
    if (matched === skipped) return say(`None of the selected tasks can be ${past}. ${skippedText(counts)}`, true);
    const danger = action === 'cancel' || action === 'delete';
    if (!(await confirm({text: `${verb} ${plural(matched - skipped, 'task')}?`, detail: skippedText(counts), yes, no: action === 'cancel' ? 'Keep them' : 'Cancel', danger})))
      return undefined;
    const result = await runBulk('tasks/bulk', body);
    say(`${plural(result.done, 'task')} ${past}. ${discardedText(result)}`.trim());
    if (result.failed) setRefused(result);
    clear();
    return done();
  };
  const priority = (event) => {
    const {value} = event.target;
    event.target.value = '';
    act('priority', {priority: value})().catch((error) => say(error.message, true));
  };
  const page = rows.filter((x) => !x.deleted).map((x) => x.id);
  const whole = page.length > 0 && page.every((x) => chosen.has(x));
  const toggle = () => {
    setAll(false);
    choose(new Set(whole || every ? [] : page));
  };
  return html`<label><input type="checkbox" checked=${whole || every} onChange=${toggle} /> Select page</label>
    <button class="chip" aria-pressed=${String(every)} onClick=${() => setAll(!every)}>Select all matching</button>
    ${(every || chosen.size > 0) && html`<b role="status">${every ? 'All matching tasks' : count(chosen.size)} selected</b>
      <${Action} class="small" act=${act('retry')}>Retry</${Action}><${Action} class="small" act=${act('run_now')}>Run now</${Action}>
      <select aria-label="Change priority" onChange=${priority}><option value="">Priority…</option>${priorities.map((x) => html`<option value=${x}>${x}</option>`)}</select>
      <${Action} class="small danger" act=${act('cancel')}>Cancel</${Action}><${Action} class="small danger" act=${act('delete')}>Delete</${Action}>
      <button class="plain small" onClick=${clear}>Clear selection</button>`}
    ${refused && html`<${Rejections} result=${refused} close=${() => setRefused(null)} />`}`;
}
