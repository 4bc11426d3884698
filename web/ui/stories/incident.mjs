/** An incident as a stranger meets it: what is wrong, who is affected and what to do, from the overview. */
import assert from 'node:assert/strict'

export default {
  title: 'the overview names a dead region and a forgotten drain, with the next step',
  order: 3,
  variants: true,
  fresh: true,
  async run(s) {
    const page = await s.login()
    const users = page.getByRole('region', { name: 'Your users' })
    let manual
    const headline = (name, limit) => s.sees(users.getByRole('heading', { name }), limit)

    await s.step('without a click, the overview has the cause, the address and the service', async () => {
      await s.go(page, '/', 'Overview')
      await s.world.faults('break', 'us-east')
      await headline(/^us-east is down; its clients are sent to .*eu-central/, 60_000)
      assert.equal(await users.getAttribute('data-state'), 'degraded')
      await s.sees(users.getByText(/refused/))
      await s.sees(users.getByText('127.0.1.1'))
      await s.sees(users.getByRole('link', { name: 'www.example.com' }))
      manual = await users.getByRole('link', { name: 'More in the manual' }).getAttribute('href')
      await s.look(page, 'dead region')
    })
    await s.step('the link in a page leads to the incident of its time and service', async () => {
      const time = new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')
      await s.go(page, `/incidents/i${time}?service=www.example.com`, /us-east.* went down/)
    })
    await s.step('its ID counts for more than an older incident of the service', async () => {
      const { body } = await s.put('GET', '/incidents')
      const older = { ...body, items: [{ ...body.items[0], id: 'i20200101-000000' }] }
      await page.route(/v1\/incidents\?.*until=/, (route) => route.fulfill({ json: older }), { times: 1 })
      await s.go(page, `/incidents/${body.items[0].id}?service=www.example.com`, /us-east.* went down/)
    })
    await s.step('search finds the server by its address', async () => {
      await page.keyboard.press('Control+k')
      await page.keyboard.type('127.0.1.1\n')
      await s.sees(page.getByRole('heading', { level: 1, name: 'a (127.0.1.1)' }))
      await s.sees(page.locator('.cause', { hasText: 'refused' }))
      await s.go(page, '/health?q=127.0.1.1', 'Health')
      await s.sees(page.getByRole('row', { name: /^a \(127\.0\.1\.1\) .*refused/ }))
      assert.equal(await page.getByRole('link', { name: 'a (127.0.2.1)' }).count(), 0)
    })
    await s.step('a pool is drained from its list, in a dialog that fits a laptop', async () => {
      const laptop = await s.login(undefined, { width: 1366, height: 650 }) // 768 pixels, less the browser's own bars
      await s.go(laptop, '/pools', 'Pools')
      await s.confirm(laptop, laptop.getByRole('button', { name: 'Drain pool web-us-east' }), {
        reason: 'INC-1, repair',
        async fill(box) {
          await s.sees(box.getByText(/no clients move/))
          assert.ok(await box.evaluate((el) => el.scrollHeight <= el.clientHeight), 'the dialog scrolls')
        },
      })
      await laptop.close()
    })
    await s.step('after the repair, the forgotten drain is the headline, and is lifted there', async () => {
      await s.world.faults('heal', 'us-east')
      await s.go(page, '/', 'Overview')
      await headline(/^Pool web-us-east is drained; its clients are sent to /, 60_000)
      await s.sees(users.getByText(/(is|are) healthy\./), 60_000)
      await s.sees(users.getByText('INC-1, repair; set by'))
      await s.look(page, 'forgotten drain')
      await s.go(page, '/services', 'Services')
      await s.sees(page.getByRole('table', { name: 'Services' }).getByText('served elsewhere'))
      await s.go(page, '/', 'Overview')
      await s.confirm(page, users.getByRole('button', { name: 'Undrain' }))
      await headline('Your service is up', 60_000)
    })
    await s.step('recent changes say what changed', async () => {
      const { body } = await s.put('GET', '/services/www.example.com')
      await s.put('PUT', '/services/www.example.com', { ...body, ttl: 7 })
      await s.sees(page.getByRole('link', { name: /^changed service www\.example\.com: ttl from 5s? to 7/ }))
    })
    await s.step('the node serves the section of the manual that the problem linked to', async () => {
      const [path, anchor] = manual.split('#')
      assert.ok((await (await fetch(s.addr + path)).text()).includes(`id="${anchor}"`), `${path} has no ${anchor}`)
    })
  },
}
