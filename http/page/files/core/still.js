// @ts-check
// Keeps the rows of a live list in place, so that a click cannot hit a row that has just moved there.
import {useMemo, useRef, useState} from '../lib/preact.js';

/**
 * Rows stay where they are while a pointer or the keyboard is among them: new ones go to the end, and of those that are gone
 * `gone(row)` stays. A row can leave a list for many reasons, so that says nothing about its state. `hold` belongs to the element around them.
 * A new `choice`, which is the user's filter or order, releases the rows.
 * @template {{id: unknown}} Row
 * @param {Row[]} rows
 * @param {(row: Row) => Row} gone
 * @param {string} [choice]
 */
export function useStill(rows, gone, choice) {
  const held = useMemo(() => ({rows: /** @type {Row[] | null} */ (null), by: new Set()}), [choice]);
  const shown = useRef(rows);
  const [, draw] = useState(0);
  /** @param {string} holder */
  const begin = (holder) => (/** @type {{target: Element}} */ event) => {
    if (holder === 'focus' && !event.target.matches(':focus-visible')) return;
    held.by.add(holder);
    held.rows ||= shown.current;
  };
  /** @param {string} holder */
  const end = (holder) => (/** @type {{currentTarget: Element, relatedTarget: Node | null}} */ event) => {
    if (event.currentTarget.contains(event.relatedTarget)) return;
    held.by.delete(holder);
    if (!event.currentTarget.contains(document.activeElement)) held.by.delete('focus'); // its element was removed
    if (held.by.size > 0) return;
    held.rows = null;
    draw((n) => n + 1);
  };
  if (held.rows) {
    const now = new Map(rows.map((x) => [x.id, x]));
    const before = new Set(held.rows.map((x) => x.id));
    held.rows = [...held.rows.map((x) => now.get(x.id) ?? gone(x)), ...rows.filter((x) => !before.has(x.id))];
  }
  shown.current = held.rows ?? rows;
  // Not `pointerenter`: it also fires when a dialog closes over the list, and it does not fire again after a new choice.
  const point = begin('pointer');
  return {rows: shown.current, hold: {onPointerMove: point, onPointerDown: point, onPointerLeave: end('pointer'), onFocusIn: begin('focus'), onFocusOut: end('focus')}};
}
