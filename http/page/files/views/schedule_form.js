// @ts-check
// The form of a schedule.
import {Panel} from '../core/layout.js';
import {currentZone} from '../core/time.js';
import {Field, html, useState} from '../core/ui.js';
import {describeCron} from './cron.js';
import {Select, useForm} from './form.js';
import {apiDuration, durationText, readTime, wallTime} from './inputs.js';
import {Submit, ZoneField} from './parts.js';
import {useRouting} from './routing.js';
import {useTemplate} from './template.js';

/**
 * @typedef {{name: string, description: string, cron: string | null, interval: number | null, time_zone: string, missed: string,
 *   overlap: string, starts_at: string | null, ends_at: string | null, paused: boolean, each_node?: boolean,
 *   task: import('./template.js').Template}} Schedule
 * @typedef {{target: HTMLInputElement}} Edit
 */

export const missedPolicies = [['once', 'Run once'], ['all', 'Run each'], ['skip', 'Skip']];
export const overlapPolicies = [['skip', 'Skip this run'], ['queue', 'Queue behind it'], ['allow', 'Allow overlap']];
const presets = [['Hourly', '0 * * * *'], ['Nightly', '0 3 * * *'], ['Weekdays', '0 9 * * mon-fri'], ['Weekly', '0 3 * * sun'], ['Monthly', '0 3 1 * *']];

/** @param {{old: Schedule | null, save: (name: string, body: object) => Promise<void>, back: string}} props */
export function ScheduleForm({old, save, back}) {
  const [byCron, setByCron] = useState(!old || Boolean(old.cron));
  const [cron, setCron] = useState(old?.cron ?? '');
  const [zone, setZone] = useState(old?.time_zone ?? currentZone());
  const [displayZone] = useState(currentZone);
  const template = useTemplate(old?.task ?? {});
  const routing = useRouting('schedule', 'task.tags', {name: old?.name, tags: old?.task.tags?.join('\n')});
  const shown = (/** @type {'starts_at' | 'ends_at'} */ field) => (old?.[field] ? wallTime(old[field], displayZone) : '');
  const form = useForm((/** @type {Record<string, string>} */ sent) => {
    const name = old?.name ?? sent.name.trim();
    const time = (/** @type {'starts_at' | 'ends_at'} */ field) =>
      (sent[field] === shown(field) ? old?.[field] : readTime(sent[field].trim(), field, displayZone)) || null;
    return save(name, {
      ...(byCron ? {cron: cron.trim()} : {interval: apiDuration(sent.interval)}), time_zone: zone, description: sent.description, missed: sent.missed,
      overlap: sent.overlap, starts_at: time('starts_at'), ends_at: time('ends_at'), paused: old?.paused, task: template.read(sent, name),
      each_node: 'each_node' in sent || undefined,
    });
  });
  return html`<form class="editor stack" onSubmit=${form.submit} onInput=${routing.onInput}>
    <${Panel} title="Schedule"><div class="pair">
      ${!old && html`<${Field} name="Name" error=${form.wrong('name')}><input name="name" required maxlength="200" autocomplete="off" /></${Field}>`}
      <${Field} name="Description" error=${form.wrong('description')}><textarea name="description" rows="1" defaultValue=${old?.description} /></${Field}></div>
      <div class="chips" role="group" aria-label="Timing">${[true, false].map((x) => html`
        <button type="button" class="chip" aria-pressed=${x === byCron} onClick=${() => setByCron(x)}>${x ? 'Cron' : 'Fixed interval'}</button>`)}</div>
      ${byCron ? html`<div class="pair" key="cron">
          <${Field} name="Cron expression" hint="Minute, hour, day, month, weekday" error=${form.wrong('cron')}><input name="cron" class="mono" required
            placeholder="30 2 * * mon-fri" autocomplete="off" value=${cron} onInput=${(/** @type {Edit} */ e) => setCron(e.target.value)} /></${Field}>
          <${ZoneField} value=${zone} error=${form.wrong('time_zone')} onChange=${(/** @type {Edit} */ e) => setZone(e.target.value)} /></div>
        <div class="row small"><span class="quiet">Presets</span>${presets.map(([title, x]) => html`
          <button type="button" class="plain" onClick=${() => setCron(x)}>${title}</button>`)}</div>
        <p class="preview" role="status"><strong>${describeCron(cron)}</strong></p>`
      : html`<div class="pair" key="interval"><${Field} name="Interval" hint="Such as 15m or 1h30m" error=${form.wrong('interval')}>
          <input name="interval" required autocomplete="off" defaultValue=${durationText(old?.interval)} /></${Field}></div>`}</${Panel}>
    <${Panel} title="Task">${template.fields(form.wrong)}
      <${Field} name="Run on every node that has the node labels" error=${form.wrong('each_node')}>
        <input type="checkbox" name="each_node" defaultChecked=${old?.each_node} /></${Field}>${routing.view}</${Panel}>
    <${Panel} title="Options"><div class="pair two">
      <${Field} name="If the previous run is unfinished"><${Select} name="overlap" options=${overlapPolicies} value=${old?.overlap} /></${Field}>
      <${Field} name="Missed runs" hint="Runs that were due while no node was running"><${Select} name="missed" options=${missedPolicies} value=${old?.missed} /></${Field}>
      ${/** @type {const} */ ([['starts_at', 'Start', 'Now'], ['ends_at', 'End', 'Never']]).map(([field, title, empty]) => html`
        <${Field} name=${title} hint=${`Such as 2030-06-01 12:00, in ${displayZone}`} error=${form.wrong(field)}>
          <input name=${field} placeholder=${empty} autocomplete="off" defaultValue=${shown(field)} /></${Field}>`)}</div></${Panel}>
    <${Submit} form=${form} back=${back} label=${old ? 'Save' : 'Create schedule'} /></form>`;
}
