// @ts-check
// Rules for all views against input that the user did not mean: repeated clicks and keys, and links that would empty a form.

/** Whether the user has typed into this form or dialog. @param {Element | null} place */
export const isEdited = (place) => Boolean(place?.hasAttribute('data-edited'));

/** @type {(event: Event, selector: string) => Element | null} */
const closest = ({target}, selector) => (target instanceof Element ? target.closest(selector) : null);

/** Call it once. */
export function guardInput() {
  /** @type {Element | null} */
  let first = null;
  // The second click of a double click counts only on the same control, and never on one that changes something.
  addEventListener('click', (event) => {
    const control = closest(event, 'button, a');
    if (event.detail < 2) first = control;
    else if (control && (control !== first || control.matches('[data-acts], form button:not([type])'))) {
      event.preventDefault();
      event.stopPropagation();
      return;
    }
    if (control instanceof HTMLAnchorElement && !control.matches('.button') && isEdited(control.closest('form'))) control.target = '_blank';
  }, true);
  // A key that is held down must not confirm the dialog that it has opened.
  addEventListener('keydown', (event) => {
    if (!event.repeat || event.key !== 'Enter' || closest(event, 'textarea')) return;
    event.preventDefault();
    event.stopPropagation();
  }, true);
  addEventListener('input', (event) => {
    for (const place of ['form', 'dialog:has(form)']) closest(event, place)?.setAttribute('data-edited', '');
  }, true);
}
