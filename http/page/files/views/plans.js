// Automation: schedules, rules, gates and limits.
import {html} from '../core/ui.js';
import {Gate, Gates} from './gates.js';
import {Limits} from './limits.js';
import {NotFound, Parts} from './parts.js';
import {Rule, Rules} from './rules.js';
import {Schedule, Schedules} from './schedules.js';
import './values.js';

const parts = [['schedules', 'Schedules', Schedules, Schedule], ['rules', 'Rules', Rules, Rule], ['gates', 'Gates', Gates, Gate],
  ['limits', 'Limits', Limits]];

export default function Plans({path: [at = 'schedules', name], query}) {
  const [, , List = NotFound, One] = parts.find(([x]) => x === at) ?? [];
  if (One && (name || query.has('new'))) return html`<${One} key=${name} name=${name} query=${query} />`;
  return html`<${Parts} view="plans" label="Automation" parts=${parts} at=${at} /><${List} path=${['plans', at]} query=${query} />`;
}
