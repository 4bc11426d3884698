import assert from 'node:assert/strict'

import { settled } from './lib/places.mjs'
import { equalsReloaded } from './lib/reloaded.mjs'

const plan = '/drills/plans/leave-us-east'

// Loads, shares of them and counts of probes, which the demo's clients and the nodes move all the time.
const figures = /-?[\d.,]+k?( ?%)?/g
const loads = /[\d.,]+k? \(<?[\d.]+ ?%\)/g

/** Each page, with the figures on it that change by themselves. Live events is left out: it lists what a tab has seen. */
const pages = {
  '/': [loads],
  '/health': [],
  '/health/web-us-east/a': [figures],
  '/incidents': [],
  '/controls': [],
  '/services': [],
  '/services/www.example.com': [loads, /[\d.]+ ?%/g],
  '/pools': [],
  '/regions': [],
  '/monitors': [],
  '/templates': [],
  '/what-if?name=www.example.com&client=US': [/index \d+/g],
  '/capacity': [figures],
  '/drills': [],
  [plan]: [figures],
  '/safety-rules': [],
  '/zones': [],
  '/zones/example.com': [],
  '/changes': [],
  '/changes/history': [],
  '/changes/audit': [],
  '/cluster': [figures],
  '/queries': [],
  '/notifications': [],
  '/access?tab=users': [],
  '/access?tab=tokens': [],
}

export default {
  title: 'every open page equals a reloaded one, through failures, drains, drills and colleagues’ changes',
  long: 'keeps over twenty browsers open, and reloads each page five times',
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

    for (const [path, measured] of Object.entries(pages)) await keepOpen(path, measured)

    const openDialog = async (page) => {
      await s.open(page, 'Fail over')
      await settled(s, page)
    }
    const withDialog = await keepOpen(plan)
    await openDialog(withDialog)
    open.set(withDialog, { measured: [figures], prepare: openDialog })

    await s.step('a failure', async () => {
      await s.world.faults('break', 'eu-central')
      await regionIs('eu-central', 'down')
      await compare()

      await s.world.faults('heal', 'eu-central')
      await regionIs('eu-central', 'up')
    })

    await s.step('a drain', async () => {
      const { body } = await s.put('POST', '/controls', { target: 'region/ap-southeast', action: 'drain', reason: 'x' })
      await keepOpen(`/controls/${body.id}`, [figures])
      await compare()

      await s.put('DELETE', `/controls/${body.id}`)
      await regionIs('ap-southeast', 'up')
    })

    await s.step('a drill', async () => {
      const { body } = await s.put('POST', '/drills', { outage: ['region/us-east'], hold: '1h', reason: 'game day' })
      await keepOpen(`/drills/${body.id}`, [figures])
      await regionIs('us-east', 'down')
      await compare()

      await s.put('POST', `/drills/${body.id}/abort`, undefined, { headers: { 'X-Reason': 'seen enough' } })
      await regionIs('us-east', 'up')
    })

    await s.step('a real failover', async () => {
      await s.world.faults('break', 'us-east')
      await regionIs('us-east', 'down')
      const { body } = await s.put('POST', '/drills', { plan: 'leave-us-east', real: true, reason: 'it is down' })
      await keepOpen(`/drills/${body.id}`, [figures])
      await s.put('GET', `/drills/${body.id}?until=finished`)
      await compare()
    })

    await s.step('changes by somebody else', async () => {
      const { body: service } = await s.put('GET', '/services/www.example.com')
      await s.put('PUT', '/services/www.example.com', { ...service, ttl: 7 })
      await s.put('PUT', '/zones/example.com/rrsets/mail.example.com/A', { ttl: 60, records: ['192.0.2.25'] })
      await s.put('POST', '/users', { name: 'anna', role: 'editor', password: 'anna-has-a-password' })
      await s.put('POST', '/tokens', { name: 'deploy', role: 'operator' })
      await s.put('POST', '/drafts', {
        title: 'no mail',
        changes: [{ deleteObject: { object: 'drill-plan/leave-us-east' } }],
      })
      await compare()
    })
  },
}
