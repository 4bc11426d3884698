// Helpers for the stories of the New and Edit forms.
import assert from 'node:assert/strict'

export function forms(s, page) {
  const button = (name, within = page) => within.getByRole('button', { name, exact: true })
  return {
    button,
    preview: page.getByRole('region', { name: 'Preview' }),
    group: (name) => page.getByRole('group', { name, exact: true }),
    select: (label, option, within = page) =>
      within.getByRole('combobox', { name: label, exact: true }).selectOption({ label: option }),
    open: (heading) => page.getByRole('button', { name: new RegExp(`^${heading}`), expanded: false }).click(),
    view: (name) => page.getByRole('radiogroup', { name: 'Edit as' }).getByText(name).click(),
    async fill(values, within = page) {
      for (const [label, value] of Object.entries(values)) await s.field(within, label).fill(value)
    },
    /** Types into a picker and takes the best match. */
    async pick(label, text, within = page) {
      await s.field(within, label).click({ force: true })
      await s.field(within, label).fill(text)
      await s.sees(page.locator('[data-combobox-selected]:visible'))
      await page.keyboard.press('Enter')
    },
    /** Waits until a field is marked invalid and described by the error. */
    error: (label, pattern, within = page) =>
      s.until(`${label} shows ${pattern}`, async () => {
        const described = (el) =>
          el.ariaInvalid === 'true' &&
          el
            .getAttribute('aria-describedby')
            .split(' ')
            .map((id) => document.getElementById(id)?.textContent)
            .join()
        assert.match((await s.field(within, label).evaluate(described)) || '', pattern)
      }),
    /** Saves, even if nothing answers at the addresses that the story has made up. */
    async save(name) {
      await button(name).click()
      await s.until('the form is saved', async () => {
        if (await button(/ anyway$/).isVisible()) await button(/ anyway$/).click()
        assert.equal(await page.getByRole('region', { name: 'Save', exact: true }).count(), 0)
      })
    },
    stored: async (path) => (await s.put('GET', path)).body,
  }
}
