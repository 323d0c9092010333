// What the list and the view of one task share.
import {html} from '../core/ui.js';

export const statuses = ['pending', 'queued', 'running', 'retrying', 'completed', 'failed', 'cancelled'];
export const priorities = ['critical', 'high', 'normal', 'low', 'background'];

export const ended = (x) => x.status === 'completed' || x.status === 'failed' || x.status === 'cancelled';
/** Whether its retry is under way or has succeeded. */
export const isRetried = (x) => ['unfinished', 'completed'].includes(x.retried_by?.status);
/** The signals that these steps wait for. */
export const awaitedSignals = (steps) => steps.flatMap((x) => (x.status === 'waiting' && x.signal) || []);

/** Whether an event says more than how far a task is. */
export const isChange = (x) => x.kind !== 'task_log' && x.kind !== 'task_progress';

/** The task as an event tells it. */
export function after(task, event) {
  if (event.kind === 'task_deleted') return {...task, deleted: true};
  if (event.kind === 'task_log' || (event.attempt || 0) < task.attempt || ended(task)) return task;
  const next = {...task, status: event.status, attempt: event.attempt, progress: event.progress, error: event.error,
    priority: event.task.priority, tags: event.task.tags};
  if (event.kind === 'task_started') next.started_at = event.time;
  if (ended(next)) Object.assign(next, {finished_at: event.time, execution_time: event.execution_time});
  return next;
}

export function Progress({task}) {
  const {percent, message} = task.progress;
  if (task.status !== 'running' || (!percent && !message)) return null;
  return html`<span class="progress"><progress max="100" value=${percent} aria-label="Progress" /> ${Math.round(percent)}% <span class="quiet">${message}</span></span>`;
}
