import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'

export default {
  title: 'a step of a real failover that stalls says so, and can be skipped during its call',
  variants: true,
  fresh: true,
  order: 9,
  async run(s) {
    let calls = 0
    const receiver = createServer(() => calls++)
    await once(receiver.listen(0, '127.0.0.1').unref(), 'listening')

    const webhook = { url: `http://127.0.0.1:${receiver.address().port}/promote` }
    const steps = [
      { name: 'out', drain: ['region/us-east'] },
      { name: 'promote', webhook },
    ]
    await s.put('PUT', '/drill-plans/leave-us', { name: 'leave-us', steps })
    const { id } = (await s.put('POST', '/drills', { plan: 'leave-us', real: true, reason: 'outage' })).body
    const page = await s.login()

    await s.step('the overview names the command that skips it', async () => {
      await s.go(page, '/')
      await s.sees(page.getByText(`meridian failover skip ${id} --step promote`), 90_000)
      await s.look(page, 'overview')
    })

    await s.step('its page says what it waits for, and a skip warns of the call', async () => {
      await page.getByRole('link', { name: id, exact: true }).click()
      await s.sees(page.getByText('It waits for the response of its webhook.'))
      await s.look(page, 'stalled')

      await s.confirm(page, 'Skip', {
        async fill(box) {
          await s.sees(box.getByText('A call in flight may still act'))
          await s.look(page, 'skip')
        },
      })
      await s.sees(page.getByRole('alert', { name: 'Failover complete' }))
      assert.equal(calls, 1)
    })

    await s.step('the overview’s changes say who started it', async () => {
      await s.go(page, '/')
      await s.sees(page.getByText(`failover ${id} (leave-us) drained region/us-east; started by bootstrap`))
    })
  },
}
