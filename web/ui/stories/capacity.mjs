/** Before and after a drain: will the other regions hold, and has the traffic left? */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'

import { bin } from './lib/world.mjs'

export default {
  title: 'capacity bars and moves, the forecast of a drain, its tail, and the loads of a report',
  variants: true,
  fresh: true,
  async run(s) {
    const page = await s.login()
    const panel = (name) => page.locator('section').filter({ has: page.getByRole('heading', { name, exact: true }) })
    const bar = /^[\d,.]+ now, [\d,.]+ predicted, capacity 1,300$/
    const datedShares = /Client percentages are estimated from .+, as of /
    const drainUS = page.getByRole('table', { name: 'Regions' }).getByRole('button', { name: 'Drain us-east' })

    await s.step('the capacity page has a bar for each survivor, and the same share as the CLI', async () => {
      await s.go(page, '/capacity', 'Capacity')
      const loss = panel('If region/us-east is lost')
      await s.sees(loss.getByText(bar), 90_000)
      await s.sees(loss.getByText('The same holds for provider/aws'))
      await s.gone(panel('If provider/aws is lost'))
      await s.sees(page.getByText(datedShares), 60_000)
      await s.sees(page.getByText('If any one region or provider fails, the other regions can take the traffic.'))
      await s.until(
        'the shares agree',
        async () => {
          const cli = spawnSync(bin, ['capacity', 'region/us-east'], {
            encoding: 'utf8',
            env: { ...process.env, MERIDIAN_ADDR: s.addr, MERIDIAN_TOKEN: s.token },
          })
          const share = /[\d.]+ % of clients move/.exec(cli.stdout)
          assert.ok(share && (await loss.innerText()).includes(share[0]), cli.stdout + cli.stderr)
        },
        60_000,
      )
    })
    await s.step('the map shows who moves', async () => {
      await page.getByRole('button', { name: 'Show on the map: region/us-east' }).click()
      const moves = panel('Who moves if region/us-east is lost')
      await s.sees(moves.getByRole('row', { name: /United States eu-central/ }))
      await s.sees(moves.locator('path[data-country="US"][data-shaded]'))
      await s.until('the map is in sight', async () => assert.ok((await moves.boundingBox()).y >= 0))
      await s.look(page, 'capacity')
    })
    let id
    await s.step('the drain dialog has the same forecast', async () => {
      await s.go(page, '/', 'Overview')
      await s.confirm(page, drainUS, {
        reason: 'CHG-3',
        async fill(box) {
          await s.sees(box.getByText(bar))
          await box.locator('.drainmoves summary').first().click()
          await s.sees(box.getByText(datedShares))
          await box.getByText(bar).scrollIntoViewIfNeeded()
          await s.look(page, 'drain dialog')
        },
      })
      id = (await s.put('GET', '/controls')).body.items[0].id
    })
    await s.step('the control page draws the traffic as it leaves', async () => {
      await page.getByRole('region', { name: 'Planned work' }).getByRole('link').click()
      const tail = panel('Traffic leaving')
      await s.sees(tail.locator('canvas'), 60_000)
      await s.sees(tail.getByText(/^after /).nth(2), 90_000)
      await s.sees(page.getByText('Safe to power off', { exact: true }), 60_000)
      await s.look(page, 'tail')
      await s.put('DELETE', `/controls/${id}`)
    })
    await s.step('a report sets the predicted loads beside those that were seen', async () => {
      await s.until(
        'the clients are back',
        async () => {
          const [loss] = (await s.put('GET', '/capacity?lose=region/ap-southeast')).body.losses
          assert.equal(loss.targets.find((t) => t.target === 'region/eu-central').now, 350)
        },
        90_000,
      )
      await s.put('PUT', '/drill-plans/singapore', {
        name: 'singapore',
        evacuate: ['region/ap-southeast'],
        hold: '15s',
      })
      const drill = (await s.put('POST', '/drills', { plan: 'singapore' }, { headers: { 'X-Reason': 'a story' } })).body
      await s.go(page, `/drills/${drill.id}`)
      await page.getByRole('link', { name: 'View report' }).click({ timeout: 180_000 })
      await page.locator('summary', { hasText: /^Evidence/ }).click()
      await s.sees(panel('Loads').getByRole('row', { name: /^region\/\S+ [\d,.]+ [\d,.]+ 1,[35]00$/ }))
      await s.look(page, 'report')
    })
  },
}
