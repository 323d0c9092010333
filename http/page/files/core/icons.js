// @ts-check
// Line icons on a 16 x 16 grid. They are decorative: the text beside an icon carries its meaning.
import {html} from '../lib/preact.js';

const circle = 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2';

const paths = {
  check: 'M3 8.5l3.5 3.5L13 4.5',
  cross: 'M4 4l8 8M12 4l-8 8',
  circle,
  clock: `${circle}M8 5v3l2 1.5`,
  blocked: `${circle}M4 12l8-8`,
  dot: 'M8 6a2 2 0 1 0 0 4a2 2 0 0 0 0-4M8 7.5v1',
  play: 'M5 3l8 5-8 5z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  retry: 'M13.5 8a5.5 5.5 0 1 1-2-4.2M12.5 1.5v3h-3',
  warning: 'M8 2l6.5 11.5h-13zM8 7v2M8 11.3v.1',
  question: 'M5 5.5a3 3 0 1 1 4.5 2.5C8.5 8.6 8 9 8 10M8 13.4v.1',
  eye: 'M1.5 8q6.5-8 13 0q-6.5 8-13 0M8 7.5v1',
  up: 'M4 10l4-4 4 4',
  down: 'M4 6l4 4 4-4',
  sort: 'M5 6l3-3 3 3M5 10l3 3 3-3',
  menu: 'M2 4h12M2 8h12M2 12h12',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 0 0 0-9M10.5 10.5L14 14',
  user: 'M8 2a3 3 0 1 0 0 6a3 3 0 0 0 0-6M2.5 14a5.5 4 0 0 1 11 0',
  overview: 'M2 2h5v6H2zM9.5 2H14v3H9.5zM9.5 7.5H14V14H9.5zM2 10.5h5V14H2z',
  tasks: 'M6 4h8M6 8h8M6 12h8M2.5 4h.1M2.5 8h.1M2.5 12h.1',
  workflows: 'M1.5 2h5v4h-5zM9.5 10h5v4h-5zM4 6v4a2 2 0 0 0 2 2h3.5',
  pulse: 'M1.5 8h3L6.5 3l3 10 2-5h3',
  nodes: 'M2 2.5h12v4.5H2zM2 9.5h12V14H2zM4.5 4.75h.1M4.5 11.75h.1',
  vehicle: 'M2 11.5V8l1.7-4.5h8.6L14 8v3.5zM2 8h12M4 11.5v2M12 11.5v2',
  sliders: 'M2 4.5h12M2 11.5h12M6 2.5v4M10.5 9.5v4',
};

/** @typedef {keyof typeof paths} IconName */

/** @param {{name: IconName}} props */
export const Icon = ({name}) => html`<svg class="icon" viewBox="0 0 16 16" aria-hidden="true"><path d=${paths[name]} /></svg>`;
