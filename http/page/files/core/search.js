// @ts-check
// A search box for searches that cost a request.
import {html, useEffect, useRef} from '../lib/preact.js';

const typingPause = 250; // ms

/**
 * Calls `onSearch` on Enter and when the user stops typing. `value` is the search in effect.
 * @param {{label: string, value: string, onSearch: (text: string) => void, onKeyDown?: (event: KeyboardEvent) => void}} props
 */
export function SearchBox({label, value, onSearch, onKeyDown}) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const timer = useRef(0);
  const newest = useRef(onSearch); // other filters may change during the pause
  newest.current = onSearch;
  useEffect(() => {
    if (input.current && document.activeElement !== input.current) input.current.value = value;
  }, [value]);
  useEffect(() => () => clearTimeout(timer.current), []);
  const search = () => {
    clearTimeout(timer.current);
    if (input.current) newest.current(input.current.value.trim());
  };
  const type = () => {
    clearTimeout(timer.current);
    timer.current = setTimeout(search, typingPause);
  };
  return html`<input type="search" ref=${input} aria-label=${label} placeholder=${label} maxlength="256" onInput=${type}
    onKeyDown=${(/** @type {KeyboardEvent} */ event) => (event.key === 'Enter' ? search() : onKeyDown?.(event))} />`;
}
