import assert from 'node:assert/strict'

import { settled } from './places.mjs'
import { equalsReloaded } from './reloaded.mjs'

export const plan = '/drills/plans/leave-us-east'

// Loads, shares of them and counts of probes, which the demo's clients and the nodes move all the time. A ratio
// such as 1/1 counts servers or nodes, and is compared.
export const figures = /(?<![\d.,/])-?[\d.,]+(?![\d.,]|\/\d)k?( ?%)?/g
export const loads = /[\d.,]+k? \(<?[\d.]+ ?%\)/g

/**
 * Returns a story that keeps pages open through a failure, a drain, a drill, a real failover and a colleague's changes.
 * `pages` has, by path, the figures that change by themselves. With `runs`, it also keeps open the failover dialog and
 * the pages of what it starts, and with `incident`, the page of the first failure. Each page needs a browser, so a story
 * takes only a few.
 */
export const following = (what, pages, { runs = false, incident = false } = {}) => ({
  title: `open pages on ${what} equal reloaded ones, whatever happens`,
  long: 'keeps many browsers open, and reloads each page five times',
  fresh: true,
  async run(s) {
    const second = await s.login()
    const session = await second.context().cookies() // shared, since a token has only so many
    const open = new Map()
    const keepOpen = async (path, measured) => {
      const page = await s.visitor() // a browser each, since one allows only six streams
      await page.context().addCookies(session)
      await s.go(page, path)
      await settled(s, page)
      open.set(page, { measured })
      return page
    }

    const compare = async () => {
      for (const [page, options] of open) await equalsReloaded(s, page, second, options)
    }

    const regionIs = (region, state) =>
      s.until(
        `${region} is ${state}`,
        async () => {
          const { body } = await s.put('GET', '/pool-health')
          assert.equal(body.items.find((pool) => pool.region === region).state, state)
        },
        90_000,
      )

    const newestIncident = async () => {
      let path
      await s.until('an incident is on record', async () => {
        const { body } = await s.put('GET', '/incidents')
        assert.ok(body.items.length > 0)
        path = `/incidents/${body.items[0].id}`
      })
      return path
    }

    for (const [path, measured] of Object.entries(pages)) await keepOpen(path, measured)

    const openDialog = async (page) => {
      await s.open(page, 'Fail over')
      await settled(s, page)
    }
    if (runs) {
      const changes = [{ deleteObject: { object: 'drill-plan/leave-us-east' } }]
      const { body: draft } = await s.put('POST', '/drafts', { title: 'left open', changes })
      await keepOpen(`/changes/drafts/${draft.id}`, [])

      const page = await keepOpen(plan)
      await openDialog(page)
      open.set(page, { measured: [figures], prepare: openDialog })
    }

    await s.step('a failure', async () => {
      await s.world.faults('break', 'eu-central')
      await regionIs('eu-central', 'down')
      if (incident) await keepOpen(await newestIncident(), [figures])
      await compare()

      await s.world.faults('heal', 'eu-central')
      await regionIs('eu-central', 'up')
    })

    await s.step('a drain', async () => {
      const { body } = await s.put('POST', '/controls', { target: 'region/ap-southeast', action: 'drain', reason: 'x' })
      if (runs) await keepOpen(`/controls/${body.id}`, [figures])
      await compare()

      await s.put('DELETE', `/controls/${body.id}`)
      await regionIs('ap-southeast', 'up')
    })

    await s.step('a drill', async () => {
      const { body } = await s.put('POST', '/drills', { outage: ['region/us-east'], hold: '1h', reason: 'game day' })
      if (runs) await keepOpen(`/drills/${body.id}`, [figures])
      await regionIs('us-east', 'down')
      await compare()

      await s.put('POST', `/drills/${body.id}/abort`, undefined, { headers: { 'X-Reason': 'seen enough' } })
      await regionIs('us-east', 'up')
    })

    await s.step('a real failover', async () => {
      await s.world.faults('break', 'us-east')
      await regionIs('us-east', 'down')
      const { body } = await s.put('POST', '/drills', { plan: 'leave-us-east', real: true, reason: 'it is down' })
      if (runs) await keepOpen(`/drills/${body.id}`, [figures])
      await s.put('GET', `/drills/${body.id}?until=finished`)
      if (runs) await keepOpen(`/drills/reports/${body.id}`, [figures])
      await compare()
    })

    await s.step('changes by somebody else', async () => {
      const { body: service } = await s.put('GET', '/services/www.example.com')
      await s.put('PUT', '/services/www.example.com', { ...service, ttl: 7 })
      await s.put('PUT', '/zones/example.com/rrsets/mail.example.com/A', { ttl: 60, records: ['192.0.2.25'] })
      await s.put('POST', '/users', { name: 'anna', role: 'editor', password: 'anna-has-a-password' })
      await s.put('POST', '/tokens', { name: 'deploy', role: 'operator' })
      await s.put('POST', '/drafts', {
        title: 'no plan',
        changes: [{ deleteObject: { object: 'drill-plan/leave-us-east' } }],
      })
      await compare()
    })
  },
})
