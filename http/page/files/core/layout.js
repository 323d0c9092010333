// @ts-check
// The building blocks of a view's layout. Their styles are in style.css.
import {html, useEffect, useRef} from '../lib/preact.js';
import {count} from './format.js';

/** @import {Child} from '../lib/preact.js' */
/** @import {Tone} from './status.js' */

/**
 * Adds a view's stylesheet. A module may await the result, so that the view never appears unstyled.
 * @param {URL} url
 * @returns {Promise<unknown>} resolves when the stylesheet has loaded or failed
 */
export function loadStyle(url) {
  return new Promise((settled) => {
    document.head.append(Object.assign(document.createElement('link'), {rel: 'stylesheet', href: url.href, onload: settled, onerror: settled}));
  });
}

/**
 * The top of a view. `children` are its actions.
 * @param {{title: Child, parent?: {href: string, title: string}, badge?: Child, meta?: Child, children?: Child}} props
 */
export function PageHeader({title, parent, badge, meta, children}) {
  return html`<div class="page-header"><div>
      ${parent && html`<a class="parent" href=${parent.href}><span aria-hidden="true">← </span>${parent.title}</a>`}
      <div class="row"><h1>${title}</h1>${badge}</div>${meta && html`<p class="quiet">${meta}</p>`}</div>
    ${children && html`<div class="row">${children}</div>`}</div>`;
}

/**
 * Links to the sections of a view.
 * @param {{label: string, tabs: {href: string, title: string, current?: boolean, count?: number}[]}} props
 */
export function Tabs({label, tabs}) {
  const nav = useRef(/** @type {HTMLElement | null} */ (null));
  useEffect(() => { // on a phone the current tab may be beyond the edge
    const current = nav.current?.querySelector('[aria-current]');
    if (nav.current && current instanceof HTMLElement) nav.current.scrollLeft = current.offsetLeft - nav.current.clientWidth / 2;
  }, [tabs.findIndex((tab) => tab.current)]);
  return html`<nav class="tabs" aria-label=${label} ref=${nav}>${tabs.map((tab) => html`
    <a href=${tab.href} aria-current=${tab.current ? 'page' : undefined}>${tab.title}${
      tab.count !== undefined && html` <span class="tag">${count(tab.count)}</span>`}</a>`)}</nav>`;
}

/**
 * A titled surface. `flush` removes the padding, for a table or list.
 * @param {{title: string, actions?: Child, flush?: boolean, children?: Child}} props
 */
export function Panel({title, actions, flush, children}) {
  return html`<section class="panel"><header><h2>${title}</h2>${actions}</header><div class=${flush ? 'flush' : ''}>${children}</div></section>`;
}

/**
 * One headline number, inside an element of the class `stats`.
 * @param {{label: string, value: Child, hint?: Child, tone?: Tone, href?: string}} props
 */
export function Stat({label, value, hint, tone, href}) {
  return html`<${href ? 'a' : 'div'} class="stat" href=${href}><span>${label}</span><b class=${tone}>${value}</b>${hint && html`<small>${hint}</small>`}<//>`;
}

/**
 * Shown in place of an empty list. `children` explain how to fill it.
 * @param {{title: Child, children?: Child}} props
 */
export const Empty = ({title, children}) => html`<div class="empty"><p>${title}</p>${children}</div>`;

/**
 * A highlighted message. `label` makes it a named region.
 * @param {{tone?: Tone, label?: string, role?: string, children?: Child}} props
 */
export const Notice = ({tone = 'warn', label, role, children}) => html`<section class="notice ${tone}" aria-label=${label} role=${role}>${children}</section>`;

/** A placeholder for content that is being loaded. */
export const Loading = () => html`<div class="loading"><span class="unseen">Loading…</span><i /><i /><i /></div>`;
