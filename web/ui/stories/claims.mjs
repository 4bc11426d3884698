/** Colours, labels and numbers agree with what happened. */
import assert from 'node:assert/strict'

/** The state that the first status icon within a locator is coloured as. */
const colourOf = async (within) =>
  /--m-(\w+)/.exec(await within.locator('path[fill^="var(--m-"]').first().getAttribute('fill'))[1]
const heading = (page) => page.locator('h1').locator('..')

export default {
  title: 'practice runs, a missed target and unprobed endpoints look like what they are',
  variants: true,
  order: 9,
  async run(s) {
    const plan = `tight-${s.variant.name}`
    await s.put('PUT', `/drill-plans/${plan}`, {
      name: plan,
      title: 'Singapore outage',
      evacuate: ['region/ap-southeast'],
      hold: '1s',
      rto: '1s',
    })
    const page = await s.login()
    const run = async (practice) => {
      const { body } = await s.put('POST', '/drills', { plan, practice })
      await s.go(page, `/drills/${body.id}`, 'Singapore outage')
      return body.id
    }
    /** Checks a run's badge on its own page, on its report and in both lists. */
    const marked = async (id, word, colour) => {
      const check = async (within, screen) => {
        await s.sees(within.getByText(word, { exact: true }), 120_000)
        await s.until(`${screen} is coloured ${colour}`, async () => assert.equal(await colourOf(within), colour))
        await s.look(page, `${word} ${screen}`)
      }
      await check(heading(page), 'run')
      await page.getByRole('link', { name: 'View report' }).click()
      await s.sees(page.locator('summary', { hasText: /^Evidence/ }))
      await check(heading(page), 'report')
      await s.go(page, '/drills', 'Drills')
      await s.sees(
        page
          .getByRole('table', { name: 'Drill plans' })
          .getByRole('row')
          .filter({ hasText: plan })
          .getByText(word, { exact: true }),
      )
      await check(page.getByRole('row').filter({ has: page.getByRole('link', { name: id, exact: true }) }), 'list')
    }

    await s.step('the shares in the preview add up to 100 %', async () => {
      await s.go(page, `/drills/plans/${plan}`, 'Singapore outage')
      await s.sees(page.locator('.legend .num'))
      const shares = await page.locator('.legend .num').allInnerTexts()
      assert.equal(
        shares.reduce((sum, text) => sum + Math.round(Number.parseFloat(text) * 10), 0),
        1000,
      )
    })
    await s.step('a practice run is marked everywhere', async () => {
      const id = await run(true)
      await marked(id, 'Practice', 'unknown')
      await s.go(page, '/changes/audit', 'Changes')
      await s.sees(page.getByRole('row').filter({ hasText: id }).getByText('Practice', { exact: true }))
    })
    await s.step('a missed recovery target is never green', async () =>
      marked(await run(false), 'target missed', 'degraded'),
    )
    await s.step('the list links to the form of the plan', async () => {
      await page.getByRole('link', { name: `Edit ${plan}` }).click()
      await s.until('the form has the plan', async () =>
        assert.equal(await s.field(page, 'Title').inputValue(), 'Singapore outage'),
      )
    })
    await s.step('an endpoint that was never probed is not red', async () => {
      const pool = {
        name: 'unprobed',
        region: 'us-east',
        monitor: 'web',
        endpoints: [{ name: 'a', address: '127.0.1.9' }],
      }
      const service = { name: 'unprobed.example.com', steer: { pool: pool.name } }
      const { body } = await s.put('POST', '/drafts', {
        title: 'Add a service',
        changes: [{ putObject: { pool } }, { putObject: { service } }],
      })
      await s.go(page, `/changes/drafts/${body.id}`, 'Add a service')
      assert.equal(await colourOf(page.getByRole('listitem').filter({ hasText: '1 not probed yet' })), 'unknown')
      await s.look(page, 'unprobed')
      await s.put('DELETE', `/drafts/${body.id}`)
    })
    await s.step('an endpoint links to its form and to the form of its monitor', async () => {
      for (const [link, url] of [
        ['Edit server', /\/edit\/pool\/web-us-east\?endpoint=a$/],
        ['Edit monitor', /\/edit\/monitor\/web$/],
      ]) {
        await s.go(page, '/health/web-us-east/a', 'a (127.0.1.1)')
        await page.getByRole('link', { name: link }).click()
        await page.waitForURL(url)
        await s.sees(page.getByRole('heading', { level: 1, name: /^Edit/ }))
      }
    })
    await s.step('the cluster says how many nodes it can lose', async () => {
      await s.go(page, '/cluster', 'Cluster')
      await s.sees(page.getByText('Can lose 1 more node'))
      await s.look(page, 'cluster')
    })
    await s.put('DELETE', `/drill-plans/${plan}`)
  },
}
