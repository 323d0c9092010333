// @ts-check
// The list from which a user picks the monitors, schedules and tags of a maintenance.
import {get} from '../core/api.js';
import {count} from '../core/format.js';
import {html, Loaded, useData, useState} from '../core/ui.js';
import {nameOf} from './maintenance.js';
import {matches} from './parts.js';
import {tagsOf} from './values.js';

/** @import {Monitor, Schedule} from '../core/types.js' */
/** @import {Target} from './maintenance.js' */
/** @typedef {{kind: string, name: string, targets: Target[]}} Choice */

const mostOfAKind = 50;

/** @type {(target: Target) => Choice} */
const choiceOf = (target) => ({kind: target.split('/')[0], name: nameOf(target), targets: [target]});

/**
 * Tags, monitors and schedules, each kind in a list of its own.
 * @param {AbortSignal} signal
 * @returns {Promise<Choice[][]>}
 */
async function loadChoices(signal) {
  /** @type {[{monitors: Monitor[]}, {schedules: Schedule[]}]} */
  const [{monitors}, {schedules}] = await Promise.all([get('monitors', {}, signal), get('schedules', {}, signal)]);
  /** @type {Map<string, Choice>} */
  const tags = new Map();
  const tagged = (/** @type {Target} */ target, /** @type {string[]} */ names) => {
    for (const name of new Set(names)) {
      if (!tags.has(name)) tags.set(name, {kind: 'tag', name, targets: []});
      tags.get(name)?.targets.push(target);
    }
    return choiceOf(target);
  };
  const lists = [monitors.map((x) => tagged(`monitor/${x.name}`, tagsOf(x))), schedules.map((x) => tagged(`schedule/${x.name}`, x.task.tags ?? []))];
  return [[...tags.values()].sort((a, b) => a.name.localeCompare(b.name)), ...lists];
}

/**
 * A tag stands for the monitors and schedules that have it now. Those picked at the start come first, even if they no longer exist.
 * @param {{picked: Set<Target>, onPick: (picked: Set<Target>) => void, isAll: boolean, onAll?: (isAll: boolean) => void, error: string}} props
 */
export function Picker({picked, onPick, isAll, onAll, error}) {
  const found = useData(loadChoices, []);
  const [first] = useState(picked);
  const [search, setSearch] = useState('');
  const lists = [[...first].map(choiceOf), ...(found.data ?? []).map((list) => list.filter((x) => x.kind === 'tag' || !first.has(x.targets[0])))]
    .map((list) => list.filter((x) => matches(search, x.name)));
  const shown = lists.flatMap((list) => list.slice(0, mostOfAKind));
  const hidden = lists.flat().length - shown.length;
  const row = (/** @type {Choice} */ {kind, name, targets}) => {
    const isOn = targets.every((x) => picked.has(x));
    const toggle = () => {
      const next = new Set(picked);
      for (const x of targets) next[isOn ? 'delete' : 'add'](x);
      onPick(next);
    };
    return html`<label key="${kind}/${name}"><input type="checkbox" checked=${isOn || isAll} disabled=${isAll} onChange=${toggle} /><span>${name}</span>${' '}
      <span class="tag">${kind === 'tag' ? `tag of ${count(targets.length)}` : kind}</span></label>`;
  };
  return html`<div class="field" role="group" aria-label="What to silence">
    <input type="search" aria-label="Search monitors, schedules and tags" placeholder="Search monitors, schedules and tags" value=${search}
      onInput=${(/** @type {{target: HTMLInputElement}} */ event) => setSearch(event.target.value)}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && event.preventDefault()} />
    <div class="picker">${onAll && !search && first.size === 0 && html`<label><input type="checkbox" checked=${isAll} onChange=${() => onAll(!isAll)} /><span>All alerts</span></label>`}
      ${shown.map(row)}<${Loaded} of=${found}>${(hidden > 0 || shown.length === 0) && html`
        <p class="quiet small">${hidden > 0 ? `Search to find ${count(hidden)} more.` : 'Nothing has this name.'}</p>`}</${Loaded}></div>
    ${error && html`<small class="problem" role="alert">${error}</small>`}</div>`;
}
