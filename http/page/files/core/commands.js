// Everything by keyboard: Ctrl+K finds what can be done here, `/` goes to the search, `?` shows the keys.
import {go, link} from './route.js';
import {Dialog, html, perform, useEffect, useMemo, useRef, useState} from './ui.js';

const here = new Set();

/** Adds commands while a view is there: `useCommands([{name, act, key}], on)`; `key`: one letter that does it. */
export function useCommands(commands, on = []) {
  useEffect(() => {
    for (const x of commands) here.add(x);
    return () => commands.forEach((x) => here.delete(x));
  }, on);
}

let show = () => {};

/** Opens the command palette. */
export const showCommands = () => show('commands');

const writes = (x) => x.closest?.('input:not([type=checkbox], [type=radio]), textarea, select, [contenteditable]');

/** Listens to the keyboard; once. */
export function onKeys() {
  const press = (event) => {
    if ((event.ctrlKey || event.metaKey) && event.key.toLowerCase() === 'k') {
      event.preventDefault();
      show('commands');
      return;
    }
    if (event.ctrlKey || event.metaKey || event.altKey || writes(event.target) || document.querySelector('dialog[open]')) return;
    if (event.key === '?') show('keys');
    else if (event.key === '/') {
      const search = document.querySelector('input[type=search]');
      if (!search) return;
      event.preventDefault();
      search.focus();
    } else {
      const found = [...here].find((x) => x.key === event.key);
      if (!found) return;
      event.preventDefault();
      perform(found.act);
    }
  };
  addEventListener('keydown', press);
  return () => removeEventListener('keydown', press);
}

const fits = (name, words) => words.every((x) => name.toLowerCase().includes(x));

function Commands({views, close}) {
  const [text, setText] = useState('');
  const [at, setAt] = useState(0);
  const list = useRef();
  const all = useMemo(() => [
    ...here, ...views.map((x) => ({name: `Go to ${x.title}`, act: () => go(link([x.name]))}))], []);
  const found = all.filter((x) => fits(x.name, text.toLowerCase().split(/\s+/)));
  const chosen = Math.min(at, found.length - 1);
  const run = (x) => {
    close();
    if (x) perform(x.act);
  };
  const press = (event) => {
    const step = {ArrowDown: 1, ArrowUp: -1}[event.key];
    if (step) {
      event.preventDefault();
      setAt(Math.max(0, Math.min(found.length - 1, chosen + step)));
    } else if (event.key === 'Enter') {
      event.preventDefault();
      run(found[chosen]);
    }
  };
  useEffect(() => list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({block: 'nearest'}), [chosen]);
  return html`<input type="text" role="combobox" aria-expanded="true" aria-controls="commands" aria-label="Command"
      aria-activedescendant=${found.length ? `command-${chosen}` : undefined} autofocus placeholder="Type a command" value=${text}
      onInput=${(e) => { setText(e.target.value); setAt(0); }} onKeyDown=${press} />
    <ul id="commands" role="listbox" aria-label="Commands" class="commands" ref=${list}>${found.map((x, i) => html`
      <li id="command-${i}" role="option" aria-selected=${i === chosen} onClick=${() => run(x)}>${x.name}${x.key &&
        html` <kbd>${x.key}</kbd>`}</li>`)}</ul>${found.length === 0 && html`<p class="quiet">No matching commands.</p>`}`;
}

/** `views`: [{name, title}], each of which gets a "Go to" command. */
export function CommandMenu({views}) {
  const [open, set] = useState('');
  show = set;
  const close = () => set('');
  if (open === 'commands') return html`<${Dialog} title="Commands" onClose=${close}><${Commands} views=${views} close=${close} /></${Dialog}>`;
  if (open !== 'keys') return null;
  const keys = [['Ctrl K', 'Command palette'], ['/', 'Search'], ['?', 'Keyboard shortcuts'], ...[...here].filter((x) => x.key).map((x) => [x.key, x.name])];
  return html`<${Dialog} title="Keyboard shortcuts" onClose=${close}><dl class="keys">${keys.map(([key, what]) => html`
    <dt><kbd>${key}</kbd></dt><dd>${what}</dd>`)}</dl></${Dialog}>`;
}
