// Who one is to the node, and what that allows. The server refuses the rest all the same.
import {createContext, useContext} from '../lib/preact.js';

export const Me = createContext({role: 'viewer', key: null});

/** {role, key, address, session, limits} */
export const useMe = () => useContext(Me);

const rank = ['viewer', 'worker', 'operator', 'admin'];

const hasRole = (me, role) => rank.indexOf(me.role) >= rank.indexOf(role);

/** Whether one may do what needs this role. A limited key may change only its tasks. */
export function useMay(role) {
  const me = useMe();
  return hasRole(me, role) && !me.limits;
}

/**
 * Whether one may submit or change a task with this type and subsystem. What is not given may be any.
 * @param {object} me
 * @param {{task_type?: string, subsystem?: string}} [task]
 */
export function mayChange(me, {task_type: type, subsystem} = {}) {
  const {task_types: types = [], subsystem: only} = me.limits ?? {};
  return hasRole(me, 'operator') && (!type || types.length === 0 || types.includes(type)) && (!subsystem || !only || only === subsystem);
}

/** @param {{task_type?: string, subsystem?: string}} [task] */
export const useMayChange = (task) => mayChange(useMe(), task);
