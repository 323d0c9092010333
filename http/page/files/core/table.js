// @ts-check
// The table of all views: sortable by its headers, and a list of cards where its columns do not fit.
import {html, useLayoutEffect, useRef, useState} from '../lib/preact.js';
import {count} from './format.js';
import {Icon} from './icons.js';
import {Empty} from './layout.js';
import {useStill} from './still.js';

/** @import {Child} from '../lib/preact.js' */
/** @typedef {number | string | null | undefined} SortKey */
/** @typedef {{by: string, descending?: boolean}} Order `by` is the name of a column. */
/**
 * @template Row
 * @typedef {object} Column
 * @property {string} name
 * @property {(row: Row) => Child} of the cell
 * @property {(row: Row) => SortKey} [sort] makes the column sortable
 * @property {string} [class] `number`, `tight`, `actions`; where space is short `wide`, `bare`, `optional`
 */

const collator = new Intl.Collator('en', {numeric: true});

/**
 * Rows without a key come last in both directions.
 * @template Row
 * @param {Row[]} rows
 * @param {(row: Row) => SortKey} keyOf
 * @param {boolean} [descending]
 */
function sorted(rows, keyOf, descending) {
  return rows.map((row) => ({row, key: keyOf(row) ?? null})).sort(({key: a}, {key: b}) => {
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    return (descending ? -1 : 1) * (typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b)));
  }).map(({row}) => row);
}

const fits = ['full', 'dense', 'essential', 'cards']; // values of `data-fit`, each narrower than the one before
const phone = matchMedia('(max-width: 700px)');

/**
 * Picks the widest layout, from `first` on, in which nothing is cut off.
 * @param {HTMLElement} region
 * @param {string} [first]
 */
function fit(region, first = 'full') {
  for (const name of fits.slice(fits.indexOf(phone.matches ? 'cards' : first))) {
    if (region.dataset.fit !== name) region.dataset.fit = name;
    if (name === 'cards' || region.scrollWidth <= region.clientWidth) return;
  }
}

/**
 * New rows can only make the layout narrower, so that it does not jump back and forth. A new width starts over.
 * @param {boolean} isShown
 */
function useFittedRegion(isShown) {
  const ref = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => {
    const region = ref.current;
    if (!region) return undefined;
    fit(region);
    let width = region.offsetWidth;
    let frame = 0;
    const observer = new ResizeObserver(() => {
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(() => { // an observer must not resize what it observes
        fit(region, width === region.offsetWidth ? region.dataset.fit : 'full');
        width = region.offsetWidth;
      });
    });
    for (const element of [region, ...region.children]) observer.observe(element);
    return () => {
      observer.disconnect();
      cancelAnimationFrame(frame);
    };
  }, [isShown]);
  return ref;
}

/**
 * `open(row)` turns the first cell into a link. `none` is shown without rows. `sort` is the initial order. With `limit`, that many
 * rows are shown after sorting, and a button adds more. With `still`, the default if there is a column of actions, rows keep their places
 * under the pointer. One that `isGone` meanwhile shows nothing but its name.
 * @template {{id: unknown, isGone?: boolean}} Row
 * @param {{label: string, columns: Column<Row>[], rows: Row[], open?: (row: Row) => string, none?: Child, sort?: Order, limit?: number,
 *   still?: boolean}} props
 */
export function Table({label, columns, rows: given, open, none = 'Nothing to show.', sort, limit = Infinity, still = columns.some((x) => x.name === 'Actions')}) {
  const [order, setOrder] = useState(sort);
  const [added, setAdded] = useState(0);
  const keyOf = columns.find((column) => column.name === order?.by)?.sort;
  const {rows, hold} = useStill(keyOf ? sorted(given, keyOf, order?.descending) : given, (row) => ({...row, isGone: true}), JSON.stringify([location.hash, order]));
  const region = useFittedRegion(rows.length > 0);
  if (rows.length === 0) return typeof none === 'string' ? html`<${Empty} title=${none} />` : none;
  /** @param {Column<Row>} column */
  const header = (column) => {
    const current = column.sort && column.name === order?.by;
    const direction = order?.descending ? 'descending' : 'ascending';
    const click = () => setOrder({by: column.name, descending: current ? !order?.descending : column.class?.includes('number')});
    return html`<th scope="col" class=${column.class} aria-sort=${current ? direction : undefined}>${column.sort
      ? html`<button type="button" onClick=${click}>${column.name}<${Icon} name=${current ? (order?.descending ? 'down' : 'up') : 'sort'} /></button>`
      : html`<span class=${column.class?.includes('actions') ? 'unseen' : undefined}>${column.name}</span>`}</th>`;
  };
  /** @type {(row: Row, column: Column<Row>, i: number) => Child} */
  const cell = (row, column, i) => {
    if (row.isGone && i > 0) return i === 1 ? html`<span class="quiet">No longer listed</span>` : html`<span class="gone">${column.of(row)}</span>`;
    return open && i === 0 ? html`<a href=${open(row)}>${column.of(row)}</a>` : column.of(row);
  };
  return html`<div class="scroll" ref=${region} tabindex="0" role="region" aria-label=${label} ...${still && hold}><table>
    <thead><tr>${columns.map(header)}</tr></thead>
    <tbody>${rows.slice(0, limit + added).map((row) => html`<tr key=${row.id}>${columns.map((column, i) => html`
      <td class=${column.class} data-name=${column.name}>${cell(row, column, i)}</td>`)}</tr>`)}
    </tbody></table></div>
    ${rows.length > limit + added && html`<p><button type="button" onClick=${() => setAdded(added + 4 * limit)}>Show more (${count(rows.length - limit - added)} left)</button></p>`}`;
}
