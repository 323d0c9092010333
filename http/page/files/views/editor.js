// @ts-check
// Creates, edits and deletes definitions with conditional requests: creating never overwrites, and an edit never undoes another's.
import {getTagged, putIf, removeIf} from '../core/api.js';
import {PageHeader} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Loaded, say, useData} from '../core/ui.js';
import {fieldError} from './inputs.js';

/**
 * @typedef {object} Kind
 * @property {string} noun such as `schedule`; its plural is the collection in the API
 * @property {string} title of the list
 * @property {string[]} list the route of the list
 * @property {string} [role] that may change it; default: operator
 * @property {boolean} [listOnly] its definitions have no page of their own
 */

/**
 * @param {Kind} kind
 * @param {string} name
 */
export const apiPath = (kind, name) => `${kind.noun}s/${encodeURIComponent(name)}`;

/** @param {Kind} kind */
export const breadcrumb = (kind) => ({href: link(kind.list), title: kind.title});

/** @param {unknown} error */
const isConflict = (error) => /** @type {{status?: number}} */ (error).status === 412;

/**
 * Fails at the field `name` if the name is in use.
 * @param {Kind} kind
 * @param {string} name
 * @param {object} body
 */
export async function create(kind, name, body) {
  if (/^\.{0,2}$/.test(name)) throw fieldError('name', 'Enter a name that has more than dots.'); // the browser would resolve them in the URL
  try {
    return await putIf(apiPath(kind, name), body, null);
  } catch (error) {
    throw isConflict(error) ? fieldError('name', `A ${kind.noun} named "${name}" already exists. Choose another name.`) : error;
  }
}

/**
 * The page around a definition's form. The definition is read once, so that its tag belongs to what the form shows. The form gets
 * `old` (null for a new one), `save(name, body)` and `back`, the address of Cancel.
 * @param {{kind: Kind, name?: string | null, form: Function}} props
 */
export function Editor({kind, name, form}) {
  const may = useMay(kind.role ?? 'operator');
  const found = useData(async (signal) => (name ? getTagged(apiPath(kind, name), signal) : {value: null, tag: null}), [name]);
  const pageOf = (/** @type {string | null | undefined} */ x) => link(x && !kind.listOnly ? [...kind.list, x] : kind.list);
  const replace = (/** @type {string} */ target, /** @type {object} */ body) => putIf(apiPath(kind, target), body, found.data?.tag).catch((error) => {
    if (!isConflict(error)) throw error;
    throw Object.assign(new Error(`Not saved: someone else changed or deleted this ${kind.noun} after you opened it.`),
      {action: {label: 'Discard my edits and load the current version', act: found.reload}});
  });
  const save = async (/** @type {string} */ target, /** @type {object} */ body) => {
    const stored = await (name ? replace(name, body) : create(kind, target, body));
    say(`${name ? 'Saved' : 'Created'} ${kind.noun}${kind.listOnly ? '' : ` ${stored.name}`}`);
    for (const warning of stored.warnings ?? []) say(warning, true);
    go(pageOf(stored.name), {replace: true});
  };
  return html`<${PageHeader} title=${name ? `Edit ${kind.listOnly ? kind.noun : name}` : `New ${kind.noun}`} parent=${breadcrumb(kind)} />
    ${may ? html`<${Loaded} of=${found}>${found.data && html`
      <${form} key=${found.data.tag} old=${found.data.value} save=${save} back=${pageOf(name)} />`}</${Loaded}>`
      : html`<p>Your access key may not change ${kind.noun}s.</p>`}`;
}

/**
 * Deletes the definition as it was shown when the button was pressed.
 * @param {{kind: Kind, name: string, tag: string, detail?: string | (() => Promise<string>)}} props
 */
export function Delete({kind, name, tag, detail}) {
  const act = async () => {
    await removeIf(apiPath(kind, name), tag);
    say(`Deleted ${kind.noun} ${name}`);
    go(link(kind.list), {replace: true});
  };
  const ask = async () => ({text: `Delete ${kind.noun} ${name}?`, detail: typeof detail === 'function' ? await detail() : detail, yes: 'Delete'});
  return html`<${Action} class="danger" act=${act} ask=${ask}>Delete</${Action}>`;
}
