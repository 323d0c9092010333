// Where one is: `#/tasks/ID?status=failed`. All that a view shows is in the address, so it can be sent to somebody.
import {useLayoutEffect, useState} from '../lib/preact.js';
import {appendQuery} from './api.js';

function decoded(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

export function parse(hash = location.hash) {
  const [path, query = ''] = hash.replace(/^#\/?/, '').split('?');
  return {path: path.split('/').filter(Boolean).map(decoded), query: new URLSearchParams(query)};
}

/** `link(['tasks', id], {status: 'failed'})`; a value may be a list, empty ones are left out. */
export function link(path, query = {}) {
  const search = new URLSearchParams();
  appendQuery(search, query);
  const text = search.toString();
  return `#/${path.map(encodeURIComponent).join('/')}${text ? `?${text}` : ''}`;
}

/** `replace`: the address before is not one to come back to, as while one types into a filter. */
export function go(to, {replace = false} = {}) {
  if (to === location.hash) return;
  history[replace ? 'replaceState' : 'pushState'](null, '', to);
  dispatchEvent(new HashChangeEvent('hashchange'));
}

// Who goes back comes to where one was, once what was there has come again.
addEventListener('scrollend', () => history.replaceState({at: scrollY}, ''));
addEventListener('popstate', ({state}) => {
  const last = Date.now() + 2000;
  const scroll = () => {
    scrollTo(0, state.at);
    if (scrollY < state.at - 1 && Date.now() < last) requestAnimationFrame(scroll);
  };
  if (state?.at) requestAnimationFrame(scroll);
});

export function useRoute() {
  const [route, set] = useState(parse);
  useLayoutEffect(() => { // the URL may change before the first paint
    const follow = () => set(parse());
    addEventListener('hashchange', follow);
    addEventListener('popstate', follow);
    return () => {
      removeEventListener('hashchange', follow);
      removeEventListener('popstate', follow);
    };
  }, []);
  return route;
}
