// In version 0.2.0, an undo always got a result, and a step that threw an error had none to undo. An undo that fails for
// lack of a result is therefore skipped if the errors of its step do not suggest a lost response.

import { describe } from '../context';
import { classesOf } from '../realms';
import { causesOf } from '../step-errors';
import { type StoredStep, wasRefused } from '../stored-step';

const UNANSWERED = /connect|time(d)? ?out|deadline|network|socket|unavailable|abort|^E(CONN|PIPE|HOST|NET)|^UND_ERR/i;

/** Whether nothing in the error, or in those that it wraps, suggests a request whose outcome is unknown. */
export function isRefusal(error: unknown): boolean {
  try {
    return suggestsNoLostResponse(error);
  } catch {
    return false; // one of its getters has thrown
  }
}

function suggestsNoLostResponse(error: unknown): boolean {
  for (const each of causesOf(error)) {
    const { name, code, message, status, statusCode, response, constructor: type } = Object(each);
    if ([name, code, type?.name, message].some((text) => typeof text === 'string' && UNANSWERED.test(text))) return false;
    if (classesOf(each).includes(TypeError) && (message === 'fetch failed' || message === 'terminated')) return false;
    if ([status, statusCode, response?.status, response?.statusCode].some((x) => x >= 500 && x < 600)) return false;
  }
  return true;
}

/** Whether the step's undo, which has thrown `error`, may be skipped. */
export const maySkipUndo = (record: StoredStep, error: unknown): boolean =>
  wasRefused(record) && /\bundefined\b/.test(describe(error));
