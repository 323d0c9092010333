// @ts-check
// The choice that a retry needs if a cleanup or an undo may have made completed steps invalid.
import {plainMessage, Refusal} from '../core/api.js';
import {confirm, html} from '../core/ui.js';

/** @typedef {{force?: true, fresh?: true}} RetryOptions */
/** @typedef {{field: string, message: string}} FieldError */

/** The error with which the node asks for that choice. It names the steps. @type {(errors?: FieldError[]) => FieldError | undefined} */
export const choiceAmong = (errors = []) => errors.find(({field}) => field === '/force');

/**
 * Resolves to the options of the retry, or to nothing if the user declines.
 * @param {string} subject such as a task's name
 * @param {FieldError} refusal see `choiceAmong`
 * @param {unknown} [effects] what else the retry does
 * @returns {Promise<RetryOptions | undefined>}
 */
export async function chooseRetry(subject, refusal, effects) {
  const apiAdvice = /: retry task \S+ with `force` .*/s; // the buttons take its place
  const reason = plainMessage(refusal.message).replace(apiAdvice, '.').replace(/^./, (first) => first.toUpperCase());
  const answer = await confirm({text: `Resume or restart ${subject}?`, yes: 'Resume', others: ['Restart'], detail: html`<p>${reason}</p>${effects}
    <p><strong>Resume</strong> keeps the completed steps, even if what they created is gone. It repeats only the steps that were undone or did not finish.</p>
    <p><strong>Restart</strong> repeats every step with a new idempotency key. A charge that was not refunded is made again.</p>`});
  return answer === 'Restart' ? {fresh: true} : answer ? {force: true} : undefined;
}

/**
 * Sends a retry, and sends it again with the user's choice if it needs one. Resolves to nothing if the user declines.
 * @template T
 * @param {string} subject
 * @param {(options: RetryOptions) => Promise<T>} send
 * @returns {Promise<T | undefined>}
 */
export async function retryWithChoice(subject, send) {
  try {
    return await send({});
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    const refusal = choiceAmong(error.fields);
    if (refusal) {
      const options = await chooseRetry(subject, refusal);
      return options && send(options);
    }
    if (!error.message.includes('use force')) throw error;
    const detail = `The node refused: ${error.message.replace('use force to', 'choose Retry anyway to')}.`;
    return await confirm({text: `Retry ${subject} anyway?`, detail, yes: 'Retry anyway', danger: true}) ? send({force: true}) : undefined;
  }
}
