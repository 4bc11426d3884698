import assert from 'node:assert/strict'

export default {
  title: 'an outage drill from the button on a region to its report',
  order: 8,
  async run(s) {
    const page = await s.login()

    await s.step('the button shows the preflight, and asks first', async () => {
      await s.go(page, '/regions', 'Regions')
      await s.look(page, 'regions')
      await s.go(page, '/', 'Overview')
      await page.getByRole('button', { name: /outage of region\/us-east/ }).click()

      const box = page.getByRole('dialog')
      await s.sees(box.getByText('Preflight passed'))
      await s.field(box, 'Hold for').fill('1s')
      await s.field(box, 'Reason').fill('game day')
      await s.look(page, 'outage dialog')
      await box.getByRole('button', { name: 'Simulate outage' }).click()
    })

    await s.step('its report counts from the start of the outage', async () => {
      await s.sees(page.getByRole('list', { name: 'Phases' }))
      await s.look(page, 'outage run')
      await s.sees(page.getByText('Drill complete'), 120_000)

      const id = page.url().split('/').at(-1)
      await s.put('GET', `/drills/${id}?until=finished`)
      await s.go(page, `/drills/reports/${id}`, 'Outage of region/us-east')
      await s.sees(page.getByText('outage began'))
      await s.sees(page.getByRole('term').getByText('Not checked'))
      await s.look(page, 'outage report')
    })

    await s.step('it has one verdict, and folds the evidence except in print', async () => {
      const nodes = page.getByRole('heading', { name: 'Nodes' })
      await s.gone(nodes)
      await page.emulateMedia({ media: 'print' })
      await s.sees(nodes)
      await page.emulateMedia({ media: 'screen' })

      await page.locator('summary', { hasText: /^Evidence/ }).click()
      await s.sees(nodes)
      assert.doesNotMatch(await page.getByRole('main').innerText(), /unsafe|flowing|not reached|draining|vantage/)
    })

    await s.step("the report's table of nodes fits a laptop", async () => {
      await page.setViewportSize({ width: 1360, height: s.variant.height })
      const table = page.getByRole('table', { name: 'Nodes' })
      assert.equal(await table.evaluate((el) => el.scrollWidth - el.clientWidth), 0)
    })
  },
}
