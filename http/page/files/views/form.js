// Forms: each field is read according to its type, and the node's validation errors appear at their fields.
import {aboutField, parseJson, plainMessage} from '../core/api.js';
import {Field, html, useEffect, useRef, useState} from '../core/ui.js';
import {apiDuration, fieldError, readLines, readNumber} from './inputs.js';

const errorText = (pointer, message) => aboutField(pointer, plainMessage(message));

/**
 * `send(fields, button)` gets the form's text by field name, and the value of the button. Returns {submit, busy, wrong(name), problem}.
 * `problem` goes below the fields: it has the errors that no earlier `wrong` call took, and the error's `action` as a button.
 */
export function useForm(send) {
  const [problem, set] = useState(null);
  const [busy, setBusy] = useState(false);
  const element = useRef();
  const running = useRef(false); // `busy` changes only with the next render
  useEffect(() => {
    const first = problem && element.current.querySelector('[role=alert]');
    for (let x = first?.closest('details'); x; x = x.parentElement.closest('details')) x.open = true;
    first?.scrollIntoView({block: 'nearest'});
    first?.closest('label')?.control?.focus();
  }, [problem]);
  const submit = async (event) => {
    event.preventDefault();
    if (running.current) return;
    running.current = true;
    element.current = event.target;
    set(null);
    setBusy(true);
    try {
      const blank = !event.submitter?.formNoValidate && [...event.target.querySelectorAll('[required]')].find((x) => !x.value.trim());
      if (blank) throw fieldError(blank.name, 'Enter more than spaces.');
      await send(Object.fromEntries(new FormData(event.target)), event.submitter?.value);
    } catch (error) {
      set(error);
    }
    running.current = false;
    setBusy(false);
  };
  const shown = new Set();
  const wrong = (name) => {
    const found = (problem?.fields ?? []).filter((x) => !shown.has(x) && (x.field === `/${name}` || x.field.startsWith(`/${name}/`)));
    for (const x of found) shown.add(x);
    return found.map((x) => errorText(x.field.slice(name.length + 1), x.message)).join('; ');
  };
  const rest = () => (problem?.fields?.length
    ? problem.fields.filter((x) => !shown.has(x)).map((x) => errorText(x.field, x.message)).join('; ') : problem?.message);
  return {submit, busy, wrong, get problem() {
    return rest() && html`<p class="problem" role="alert">${rest()} ${problem.action && html`
      <button type="button" class="small" onClick=${problem.action.act}>${problem.action.label}</button>`}</p>`;
  }};
}

/** `options`: values, or [value, text] pairs. */
export const Select = ({options, value, ...rest}) => html`<select ...${rest}>${options.map((x) => {
  const [key, text] = Array.isArray(x) ? x : [x, x];
  return html`<option key=${key} value=${key} defaultSelected=${key === value}>${text}</option>`;
})}</select>`;

function Input({type = 'text', name, value, options, ...rest}) {
  if (options) return html`<${Select} name=${name} options=${options} value=${value} />`;
  if (type === 'checkbox') return html`<input type="checkbox" name=${name} defaultChecked=${value} />`;
  if (!['lines', 'code', 'json'].includes(type)) return html`<input type=${type === 'duration' ? 'text' : type} name=${name} defaultValue=${value ?? ''} autocomplete="off" ...${rest} />`;
  const text = type === 'json' && value ? JSON.stringify(value, null, 2) : [value ?? []].flat().join('\n');
  return html`<textarea name=${name} rows="2" spellcheck=${false} defaultValue=${text} ...${rest} />`;
}

/** A text area turns every line end into LF. This restores those of `original`. */
export function withLineEnds(text, original = '') {
  if (text === original.replace(/\r\n?/g, '\n')) return original;
  return original.includes('\r\n') && !/(^|[^\r])\n/.test(original) ? text.replace(/\r?\n/g, '\r\n') : text;
}

function read(sent, {key, type, value}) {
  const text = sent[key] ?? '';
  if (type === 'checkbox') return key in sent;
  if (type === 'code') return withLineEnds(text, value) || undefined;
  if (text.trim() === '') return undefined;
  if (type === 'lines') return readLines(text);
  if (type === 'duration') return apiDuration(text);
  if (type !== 'json') return type === 'number' ? readNumber(text, key) : text.trim();
  try {
    return parseJson(text);
  } catch (error) {
    throw fieldError(key, `Invalid JSON: ${error.message}`);
  }
}

/**
 * `fields`: [{key, name, hint, type, value, options, ...}], where `type` is that of an input, `lines` for a list, `code` for verbatim
 * text, `duration` or `json`. `value`: initial values by key. `acts`: {button: f(values)}; the first is the primary one. Empty fields are
 * omitted. `children` goes above the fields.
 */
export function Form({fields, value = {}, acts, close, children}) {
  const form = useForm((sent, button) => {
    const values = fields.map((x) => [x.key, read(sent, x)]).filter(([, x]) => x !== undefined);
    return (acts[button] ?? Object.values(acts)[0])(Object.fromEntries(values));
  });
  return html`<form onSubmit=${form.submit}>${children}${fields.map(({key, name, hint, ...rest}) => html`
    <${Field} key=${key} name=${name} hint=${hint} error=${form.wrong(key)}><${Input} name=${key} value=${value[key]} ...${rest} /></${Field}>`)}
    ${form.problem}
    <p class="row">${Object.keys(acts).map((x, i) => html`<button class=${i ? '' : 'main'} value=${x} disabled=${form.busy} aria-busy=${form.busy}>${x}</button>`)}
      ${close && html`<button type="button" onClick=${close}>Cancel</button>`}</p></form>`;
}
