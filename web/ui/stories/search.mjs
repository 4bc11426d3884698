/** Ctrl-K on a slow connection. */
import assert from 'node:assert/strict'

export default {
  title: 'Ctrl-K loses no letter, and finds countries, cities and forms',
  order: 2,
  variants: true,
  async run(s) {
    const page = await s.login()
    const field = page.getByRole('combobox', { name: 'Search' })
    const search = async (text) => {
      await page.keyboard.press('Control+k')
      await page.keyboard.type(text)
    }
    await s.step('letters and Enter typed before the results have loaded all count', async () => {
      let release
      const held = new Promise((resolve) => {
        release = resolve
      })
      await page.route(/PaletteResults/, (route) => held.then(() => route.continue()))
      await s.go(page, '/', 'Overview')
      await search('ghana\n') // outside the field, "g h" is the shortcut for Health
      assert.equal(await field.inputValue(), 'ghana')
      await s.sees(page.getByRole('dialog').getByText('Loading…'))
      release()
      await s.sees(page.getByRole('heading', { name: /^Answer for Ghana/ }))
    })
    await s.step('it finds a city', async () => {
      await search('nairobi\n')
      await s.sees(page.getByRole('heading', { name: /^Answer for Nairobi, Kenya/ }))
    })
    await s.step('Escape closes it, and it reopens empty', async () => {
      await search('qqqq')
      await s.sees(page.getByText('No results.'))
      await page.keyboard.press('Escape')
      await search('new')
      assert.equal(await field.inputValue(), 'new')
      await s.sees(page.getByRole('option', { name: /^New Zealand/ }))
      await s.look(page, 'results')
      await page.mouse.click(3, 3)
      await s.gone(field)
    })
    await s.step('a question leads to its answer in the manual', async () => {
      await search('how do I add an MX record?')
      const link = page.getByRole('link', { name: 'Search the manual' })
      const [manual] = await Promise.all([page.context().waitForEvent('page'), link.click()])
      await s.sees(s.watch(manual).getByRole('link', { name: /Add an MX/ }))
      await manual.close()
      await page.keyboard.press('Escape')
      await s.gone(field)
    })
    await s.step('the button opens it too, and it offers the forms', async () => {
      await page.getByRole('button', { name: /^Search/ }).click()
      await page.getByRole('option', { name: /^New service/ }).click()
      await s.sees(page.getByRole('heading', { level: 1, name: 'New service' }))
    })
  },
}
