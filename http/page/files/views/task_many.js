// The bar of the task list that selects tasks and acts on them. `chosen` maps ids to tasks.
import {count} from '../core/format.js';
import {Action, html, perform} from '../core/ui.js';
import {changeMany} from './task_bulk.js';
import {priorities} from './task_parts.js';

export function Chosen({rows, chosen, choose, all: every, setAll, filter, clear, done}) {
  const act = (action, more) => async () => {
    const current = new Map(rows.map((x) => [x.id, x]));
    if (!(await changeMany(action, every ? {filter} : {tasks: [...chosen].map(([id, x]) => current.get(id) ?? x)}, more))) return;
    clear();
    done();
  };
  const priority = (event) => {
    const {value} = event.target;
    event.target.value = '';
    perform(act('priority', {priority: value}));
  };
  const page = rows.filter((x) => !x.deleted);
  const whole = page.length > 0 && page.every((x) => chosen.has(x.id));
  const toggle = () => {
    setAll(false);
    choose(new Map(whole || every ? [] : page.map((x) => [x.id, x])));
  };
  return html`<label><input type="checkbox" checked=${whole || every} onChange=${toggle} /> Select page</label>
    <button class="chip" aria-pressed=${String(every)} onClick=${() => setAll(!every)}>Select all matching</button>
    ${(every || chosen.size > 0) && html`<b role="status">${every ? 'All matching tasks' : count(chosen.size)} selected</b>
      <${Action} class="small" act=${act('retry')}>Retry</${Action}><${Action} class="small" act=${act('run_now')}>Run now</${Action}>
      <select aria-label="Change priority" onChange=${priority}><option value="">Priority…</option>${priorities.map((x) => html`<option value=${x}>${x}</option>`)}</select>
      <${Action} class="small danger" act=${act('cancel')}>Cancel</${Action}><${Action} class="small danger" act=${act('delete')}>Delete</${Action}>
      <button class="plain small" onClick=${clear}>Clear selection</button>`}`;
}
