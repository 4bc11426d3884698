const dialogs = '[aria-modal="true"]'

/** The button that saves what the user is editing: that of the topmost dialog, the focused form or the editor. */
function saveButton(focused: Element): HTMLButtonElement | null {
  const dialog = focused.closest(dialogs) ?? [...document.querySelectorAll(dialogs)].at(-1)
  const form = dialog ?? focused.closest('form')

  return form ? form.querySelector('button[type="submit"]') : document.querySelector('button[data-save]')
}

/**
 * Makes Ctrl-Enter press the button that saves, so it does nothing while that is disabled or busy. Links keep the key,
 * and so does a field that has used it to choose an option.
 */
export function submitOnCtrlEnter(e: KeyboardEvent) {
  const pressed = e.key === 'Enter' && (e.ctrlKey || e.metaKey) && !e.altKey && !e.shiftKey
  if (!pressed || e.repeat || e.isComposing || e.defaultPrevented) return
  if (!(e.target instanceof Element) || e.target.closest('a[href]')) return

  const button = saveButton(e.target)
  if (!button) return

  e.preventDefault()
  button.click()
}
