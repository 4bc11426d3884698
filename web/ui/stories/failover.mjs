import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'

/**
 * Stores a plan with three webhooks, whose receiver refuses every path that is not in `working`. It returns the actors that the
 * calls have named.
 */
async function addPlan(s, working) {
  const actors = new Set()
  const receiver = createServer(async (request, response) => {
    actors.add((await json(request)).actor)
    response.writeHead(working.has(request.url) ? 200 : 409).end('pg2 lags by 42 s')
  })
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening')

  const call = (name) => ({ name, webhook: { url: `http://127.0.0.1:${receiver.address().port}/${name}` } })
  const steps = [{ name: 'out', drain: ['region/us-east'] }, call('promote'), call('scale'), call('announce')]
  await s.put('PUT', '/drill-plans/leave-us', { name: 'leave-us', steps })
  return actors
}

/** Follows a run that a safety rule refuses and that needs approval, until its service is down. */
async function guardedRun(s, admin) {
  const carl = { name: 'carl', password: 'carl-has-a-password' }
  const steps = [{ name: 'out', drain: ['region/eu-central'] }]
  await s.put('POST', '/users', { ...carl, role: 'operator' })
  await s.put('PUT', '/drill-plans/leave-eu', { name: 'leave-eu', approvals: 1, steps })
  await s.put('PUT', '/safety-rules/keep-all', { name: 'keep-all', atLeast: { regions: 3 } })
  const operator = await s.login({ user: carl.name, password: carl.password })

  await s.step('the dialog names the override before anything is submitted', async () => {
    await s.go(operator, '/drills/plans/leave-eu')
    const box = await s.open(operator, 'Fail over')
    await s.sees(box.getByText('An admin can override the safety rule keep-all.'))

    await s.go(admin, '/drills/plans/leave-eu')
    await s.confirm(admin, 'Fail over', {
      reason: 'fire',
      async fill(box) {
        await box.getByLabel('Override the safety rule keep-all').check()
        await s.look(admin, 'override')
      },
    })
  })

  await s.step('a run that needs approval shows no clock, and its approver sees who moves', async () => {
    await s.sees(admin.getByRole('alert', { name: 'Waiting for approval' }).getByText('It has no drain in force.'))
    assert.equal(await admin.getByRole('timer').count(), 0)
    await s.look(admin, 'approval')

    await s.go(operator, new URL(admin.url()).pathname)
    await s.confirm(operator, 'Approve', {
      async fill(box) {
        await s.sees(box.getByText('of all clients get a different answer'))
        await s.sees(box.getByText('its drains may break these safety rules: keep-all'))
        await s.look(operator, 'approve')
      },
    })
    await s.sees(admin.getByRole('alert', { name: 'Failover complete' }))
    await s.look(admin, 'complete')
  })

  await s.step('it is no good news once the service is down', async () => {
    await s.world.faults('break', 'eu-central')
    await s.world.faults('break', 'ap-southeast')
    await s.sees(admin.getByRole('alert', { name: 'has run its steps, but a service is down' }))
    await s.look(admin, 'down')

    await admin.getByRole('link', { name: 'View report' }).click()
    await s.sees(admin.getByText('Report of a real failover'))
    await s.sees(admin.getByText('done; a service is down'))
    await s.look(admin, 'down-report')

    await s.go(admin, '/drills')
    await s.sees(admin.getByText('done; a service is down'))
    await s.go(admin, '/')
    await s.sees(admin.getByText('(leave-eu) drained region/eu-central; started by bootstrap'))
    await s.look(admin, 'changes')
  })
}

/** Checks on every page that the dead region is both down and kept out, and returns to the run. */
async function showsBothFacts(s, page) {
  const run = new URL(page.url()).pathname
  const words = `down, and kept out by failover ${run.split('/').at(-1)}`
  const pages = {
    overview: '/',
    health: '/health?state=down',
    drains: '/controls',
    regions: '/regions',
    pools: '/pools',
    service: '/services/www.example.com',
    server: '/health/web-us-east/a',
  }

  for (const [name, path] of Object.entries(pages)) {
    await s.go(page, path)
    await s.sees(page.locator('main').getByText(words).first())
    assert.doesNotMatch(await page.locator('main').innerText(), /Planned work|Safe to power off|Down \(0\)/)
    await s.look(page, `dead region, ${name}`)
  }
  await s.go(page, run)
}

export default {
  title: 'a real failover pauses at failed steps, and its drain outlasts it',
  variants: true,
  fresh: true,
  order: 9,
  async run(s) {
    const working = new Set()
    const actors = await addPlan(s, working)
    await s.world.faults('break', 'us-east')

    const page = await s.login()
    const paused = (step) => s.sees(page.getByRole('alert', { name: `Paused at step ${step}` }))
    const drained = async () => (await s.put('GET', '/controls')).body.items.map((control) => control.target)

    await s.step('the outage’s box offers the plan, and shows its steps first', async () => {
      await s.go(page, '/')
      await s.confirm(page, 'Fail over', {
        reason: 'us-east is down',
        async fill(box) {
          await s.sees(box.getByText('promote', { exact: true }))
          await s.look(page, 'start')
        },
      })
    })

    await s.step('one failed step is retried, and the next is skipped', async () => {
      await paused('promote')
      await s.sees(page.getByText('409 Conflict: pg2 lags by 42 s'))
      assert.deepEqual([...actors], ['bootstrap'])
      await s.look(page, 'paused')
      working.add('/promote')
      await s.confirm(page, 'Retry')

      await paused('scale')
      await s.confirm(page, 'Skip')

      await paused('announce')
      const { body } = await s.put('GET', new URL(page.url()).pathname)
      const state = (name) => body.steps.find((step) => step.name === name).state
      assert.deepEqual(['promote', 'scale'].map(state), ['done', 'skipped'])
    })

    await s.step('an abort leaves the drain, until a person lifts it', async () => {
      await s.confirm(page, 'Abort')
      await s.sees(page.getByRole('alert', { name: 'Failover aborted' }))
      await s.sees(page.getByRole('link', { name: 'View report' }))
      await s.look(page, 'aborted')
      assert.deepEqual(await drained(), ['region/us-east'])

      await showsBothFacts(s, page)

      await s.confirm(page, 'Undrain', {
        reason: 'the data is current again',
        async fill(box) {
          await s.sees(box.getByText('so its data may be stale'))
          await s.sees(box.getByText(/^It is down, and kept out by failover/))
          await s.look(page, 'lift')
        },
      })
      assert.deepEqual(await drained(), [])
    })

    await s.step('the report has the checks, and the list has the run', async () => {
      await page.getByRole('link', { name: 'View report' }).click()
      await s.sees(page.getByText('Report of a real failover'))
      await page.locator('summary', { hasText: /^Evidence/ }).click()
      await s.sees(page.getByText('Preflight', { exact: true }), 10_000)
      await s.look(page, 'report')

      await s.go(page, '/drills', 'Drills')
      await s.sees(page.getByText('leave-us: us-east is down'))
      await s.look(page, 'list')
    })

    await guardedRun(s, page)
  },
}
