// The KV store.
import {get, put, remove} from '../core/api.js';
import {Empty, Panel} from '../core/layout.js';
import {useMay} from '../core/me.js';
import {go, link} from '../core/route.js';
import {Action, html, Json, Loaded, Table, Time, useData} from '../core/ui.js';
import {fieldError} from './inputs.js';
import {Ask} from './parts.js';

const here = ['admin', 'space'];
// Slashes are not encoded, except where a browser or the node would misread them: next to dots, and at the start.
const path = (key) => `keys/${key.split('/').map(encodeURIComponent).join(/^\/|(^|\/)\.\.?(\/|$)/.test(key) ? '%2F' : '/')}`;
const text = {key: 'value', name: 'Value', type: 'code', rows: 8};

/** Sets a key if it has `version`; 0: if it does not exist. Otherwise it throws `conflict`. */
const set = (key, value, version, conflict) => put(path(key), {value}, {version}).catch((error) => {
  throw error.status === 409 ? conflict : error;
});

function Key({name}) {
  const may = useMay('operator');
  const found = useData((signal) => get(path(name), {}, signal), [name], {every: 10000});
  const x = found.data;
  const change = ({value = ''}) => set(name, value, x.version,
    new Error('Not saved: someone else changed or deleted this key after you opened it. Copy your edits, cancel, and edit it again.')).finally(found.reload);
  const drop = async () => {
    await remove(path(name), {version: x.version});
    go(link(here));
  };
  return html`<p><a href=${link(here)}>← All keys</a></p><${Loaded} of=${found}>${x && html`<${Panel} title=${name} actions=${may && html`
      ${x.value !== undefined && html`<${Ask} button="Edit…" title="Edit ${name}" act=${change} done="Saved" wide fields=${[{...text, value: x.value}]} />`}
      <${Action} class="danger" act=${drop} ask=${{text: `Delete key ${name}?`, yes: 'Delete'}}>Delete</${Action}>`}>
    <p class="quiet">Version ${x.version}, changed <${Time} value=${x.changed_at} />${x.value_base64 && '. The value is binary, and shown as base64.'}</p>
    <${Json} value=${x.value ?? x.value_base64} name=${name} verbatim /></${Panel}>`}</${Loaded}>`;
}

function List({query}) {
  const may = useMay('operator');
  const [prefix, after] = ['prefix', 'after'].map((x) => query.get(x) || '');
  const found = useData((signal) => get('keys', {prefix, after, limit: 100}, signal), [prefix, after], {every: 10000});
  const create = async ({key, value = ''}) => {
    await set(key, value, 0, fieldError('key', `A key named "${key}" already exists. Choose another name.`));
    go(link(here, {key}));
  };
  return html`<div class="toolbar"><input type="search" aria-label="Filter by prefix" placeholder="Filter by prefix" value=${prefix}
      onInput=${(e) => go(link(here, {prefix: e.target.value}), {replace: true})} />
      ${may && html`<${Ask} class="main end" button="New key" yes="Create key" act=${create} wide fields=${[{key: 'key', name: 'Key', required: true}, text]} />`}</div>
    <${Loaded} of=${found}><${Table} label="Keys" rows=${(found.data?.keys || []).map((x) => ({...x, id: x.key}))}
      none=${prefix ? 'No keys have this prefix.' : html`<${Empty} title="No keys yet">Tasks, rules and programs share values here.</${Empty}>`}
      open=${(x) => link(here, {key: x.key})} columns=${[{name: 'Key', of: (x) => x.key}, {name: 'Version', class: 'number', of: (x) => x.version},
        {name: 'Changed', class: 'number', of: (x) => html`<${Time} value=${x.changed_at} />`}]} />
      <p class="row">${after && html`<a class="button" href=${link(here, {prefix})}>First page</a>`}
        ${found.data?.next && html`<a class="button" href=${link(here, {prefix, after: found.data.next})}>Next page</a>`}</p></${Loaded}>`;
}

export default function Space({query}) {
  const key = query.get('key');
  return key ? html`<${Key} key=${key} name=${key} />` : html`<${List} query=${query} />`;
}
