import { afterEach, beforeEach, expect, test } from 'vitest'

import { submitOnCtrlEnter } from './submit'

beforeEach(() => window.addEventListener('keydown', submitOnCtrlEnter))
afterEach(() => window.removeEventListener('keydown', submitOnCtrlEnter))

/** Presses Ctrl-Enter on the element `#focus` of a page, and returns the text of the buttons that were clicked. */
function press(html: string, more?: KeyboardEventInit): string[] {
  document.body.innerHTML = html

  const clicked: string[] = []
  for (const button of document.querySelectorAll('button')) {
    button.addEventListener('click', (e) => {
      e.preventDefault()
      clicked.push(button.textContent)
    })
  }
  document.querySelector('[role=combobox]')?.addEventListener('keydown', (e) => e.preventDefault())

  const key = new KeyboardEvent('keydown', { key: 'Enter', ctrlKey: true, bubbles: true, cancelable: true, ...more })
  document.querySelector('#focus')!.dispatchEvent(key)
  return clicked
}

const field = '<input id="focus">'
const editor = '<button data-save>editor</button>'
const form = (inside = '') => `<form>${inside}<button type="submit">form</button></form>`
const dialog = (inside: string) => `<div aria-modal="true">${inside}</div>`

test.each([
  ['a form', form(field) + editor, ['form']],
  ['the editor', field + editor, ['editor']],
  ['a dialog, from outside its form', editor + dialog(field + form()), ['form']],
  ['a dialog that has not taken the focus yet', field + editor + dialog(form()), ['form']],
  ['a dialog without a form', editor + form(dialog(field)), []],
  ['a form that is incomplete', `<form>${field}<button type="submit" disabled>form</button></form>`, []],
  ['a list of options', form('<input id="focus" role="combobox">'), []],
  ['a link', form('<a id="focus" href="/docs"></a>'), []],
])('Ctrl-Enter in %s', (_, html, want) => {
  expect(press(html)).toEqual(want)
})

test('Enter alone, or a key that is held down, does not save the editor', () => {
  expect(press(field + editor, { ctrlKey: false })).toEqual([])
  expect(press(field + editor, { repeat: true })).toEqual([])
})
