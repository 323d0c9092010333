// A graph of steps with their states. For the eye only: whoever shows it has a list beside it that says the same.
import {loadStyle} from '../core/layout.js';
import {toneOf} from '../core/status.js';
import {html, Status, useEffect, useMemo, useRef} from '../core/ui.js';
import {fold} from './graph-fold.js';
import {layout} from './graph-layout.js';

loadStyle(new URL('graph.css', import.meta.url));

const width = 176;
const height = 44;
const order = ['failed', 'running', 'retrying', 'queued', 'pending', 'cancelled', 'completed']; // what a box of many shows first

/** Curved between the layers, straight through them: `points` are the two sides of each layer in turn. */
const line = (points, down) => points.map((p, i) => {
  if (!i) return `M${p.x} ${p.y}`;
  if (i % 2 === 0) return `L${p.x} ${p.y}`;
  const from = points[i - 1];
  const [x, y] = [(from.x + p.x) / 2, (from.y + p.y) / 2];
  return down ? `C${from.x} ${y} ${p.x} ${y} ${p.x} ${p.y}` : `C${x} ${from.y} ${x} ${p.y} ${p.x} ${p.y}`;
}).join('');

function Box({steps, to, here, note}) {
  if (steps.length === 1) {
    const [x] = steps;
    return html`<a tabindex="-1" class="${toneOf(x.status)} ${here === x.name ? 'here' : ''}" href=${to({step: x.name})} title=${x.name}>
      <span>${x.name}</span><span><${Status} plain value=${x.status} word=${note(x)} /></span></a>`;
  }
  const waits = steps.map(note).find((x) => x?.startsWith('waiting'));
  const counts = order.map((status) => [status, steps.filter((x) => x.status === status).length]).filter(([, n]) => n);
  return html`<a tabindex="-1" class="many" href=${to({open: steps[0].name})} title="Show these steps">
    <span>${steps.length} steps: ${steps[0].name}, …</span>
    <span>${waits ? html`<${Status} plain value="pending" word=${waits} />` : counts.slice(0, 2).map(([status, n]) => html`<${Status} plain value=${status} word=${`${n} ${status}`} /> `)}</span></a>`;
}

/**
 * `steps`: [{name, status, depends_on}]; `id`: steps of the same id have the same edges; `open`, `here`: the unfolded box and the
 * chosen step; `to({step | open})`: the address that chooses; `note(step)`: what a box says instead of the status.
 */
export function Graph({id, steps, open, here, to, note}) {
  const folded = useMemo(() => fold(steps, open), [id, open]);
  const down = matchMedia('(max-width: 700px)').matches;
  const places = useMemo(() => layout({count: folded.boxes.length, edges: folded.edges, down, width, height}), [folded, down]);
  const frame = useRef();
  const box = (fits) => folded.boxes.findIndex((x) => x.some((i) => fits(steps[i])));
  const wanted = here ? box((x) => x.name === here) : open ? box((x) => x.name === open) : box((x) => !['completed', 'cancelled'].includes(x.status));
  useEffect(() => { // brings what matters into sight, and leaves the page where it is
    const at = places.nodes[wanted];
    if (!at) return;
    const scale = frame.current.firstElementChild.clientWidth / places.width;
    frame.current.scrollTo({left: at.x * scale - frame.current.clientWidth / 2, top: (here ? at.y : places.height / 2) * scale - frame.current.clientHeight / 2});
  }, [places, here]);
  const size = {width: '100%', maxWidth: `${places.width}px`, minWidth: `${places.width * 0.85}px`};
  return html`<div class="graph" ref=${frame} aria-hidden="true"><svg viewBox=${`0 0 ${places.width} ${places.height}`} style=${size}>
    <defs><marker id="arrow" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto"><path d="M0 0L8 4L0 8" /></marker></defs>
    ${places.lines.map((x) => html`<path d=${line(x, down)} marker-end="url(#arrow)" />`)}
    ${places.nodes.map((at, b) => html`<foreignObject key=${b} x=${at.x - width / 2} y=${at.y - height / 2} width=${width} height=${height}>
      <${Box} steps=${folded.boxes[b].map((i) => steps[i])} to=${to} here=${here} note=${note} /></foreignObject>`)}</svg></div>`;
}
